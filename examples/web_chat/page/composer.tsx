import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type PaneProps, Quote, type Target } from "./bubble.js";
import { Icon, IconButton } from "./widgets.js";

export function Composer({ app, conversation, thread, target, setTarget }: PaneProps & { target?: Target }): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null);
  const picker = useRef<HTMLInputElement>(null);
  const [file, setFile] = useState<File | undefined>(undefined);
  const [uploads, setUploads] = useState(0);
  const edited = target?.action === "Edit" ? target.message : undefined;
  const draftKey = JSON.stringify([conversation.name, thread?.parent.number]);
  const prompt = thread ? "Reply in the thread" : "Write a message";
  const draft = () => app.drafts.get(draftKey) ?? "";
  const setDraft = (text: string) => {
    app.drafts.set(draftKey, text);
    if (field.current) field.current.value = text;
  };
  useLayoutEffect(() => {
    field.current!.value = edited?.text ?? draft();
    field.current!.focus();
  }, [target]);

  /** What the device does not accept returns to the composer. */
  const send = async (text: string) => {
    setDraft("");
    setFile(undefined);
    setTarget(undefined);
    field.current?.form?.parentElement?.querySelector(".scroller")?.scrollTo(0, 0);
    if (file) setUploads((count) => count + 1);
    try {
      await conversation.send(text, (target?.message ?? thread?.parent)?.number, file);
    } catch (error) {
      setDraft(`${text}\n${draft()}`.trim());
      setFile((newer) => newer ?? file);
      throw error;
    } finally {
      if (file) setUploads((count) => count - 1);
    }
  };
  const submit = (event: Event) => {
    event.preventDefault();
    const text = field.current!.value.trim();
    if (edited && text) app.run(app.device.edit({ number: edited.number, text }).then(() => setTarget(undefined)));
    if (!edited && (text || file)) app.run(send(text));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Escape") setTarget(undefined);
    if (event.key === "Enter" && !event.shiftKey && !event.isComposing) submit(event);
  };
  const onInput = () => {
    if (edited) return;
    app.drafts.set(draftKey, field.current!.value);
    conversation.sendTyping();
  };
  const onPick = () => {
    setFile(picker.current!.files?.[0]);
    picker.current!.value = "";
    field.current!.focus();
  };
  return (
    <form class="composer" onSubmit={submit}>
      {uploads > 0 && <small role="status">Encrypting and uploading…</small>}
      {target && <>
        <Quote app={app} heading={target.action} message={target.message} />
        <IconButton name="close" label="Cancel" onClick={() => setTarget(undefined)} />
      </>}
      {file && <>
        <blockquote><strong>Attachment</strong><small>{file.name}</small></blockquote>
        <IconButton name="close" label="Remove the file" onClick={() => setFile(undefined)} />
      </>}
      <input ref={picker} type="file" hidden onChange={onPick} />
      <IconButton name="attach" label="Attach a photo or file" disabled={!app.online} onClick={() => picker.current!.click()} />
      <textarea ref={field} rows={1} dir="auto" placeholder={prompt} onKeyDown={onKeyDown} onInput={onInput} />
      <button class="round primary"><Icon name="send" /></button>
    </form>
  );
}
