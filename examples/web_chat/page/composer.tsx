import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Quote, type Target, type ThreadProps } from "./bubble.js";
import { Icon, IconButton } from "./widgets.js";

export interface ComposerProps extends ThreadProps {
  target?: Target;
  setTarget: (target?: Target) => void;
}

export function Composer({ app, conversation, target, setTarget }: ComposerProps): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null);
  const picker = useRef<HTMLInputElement>(null);
  const [file, setFile] = useState<File | undefined>(undefined);
  const [uploads, setUploads] = useState(0);
  const edited = target?.action === "Edit" ? target.message : undefined;
  const draft = () => app.drafts.get(conversation.name) ?? "";
  const setDraft = (text: string) => {
    app.drafts.set(conversation.name, text);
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
    document.getElementById("scroller")?.scrollTo(0, 0);
    if (file) setUploads((count) => count + 1);
    try {
      await conversation.send(text, target?.message.number, file);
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
    app.drafts.set(conversation.name, field.current!.value);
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
        <Quote heading={target.action} message={target.message} />
        <IconButton name="close" label="Cancel" onClick={() => setTarget(undefined)} />
      </>}
      {file && <>
        <blockquote><strong>Attachment</strong><small>{file.name}</small></blockquote>
        <IconButton name="close" label="Remove the file" onClick={() => setFile(undefined)} />
      </>}
      <input ref={picker} type="file" hidden onChange={onPick} />
      <IconButton name="attach" label="Attach a photo or file" disabled={!app.online} onClick={() => picker.current!.click()} />
      <textarea ref={field} rows={1} dir="auto" placeholder="Write a message" onKeyDown={onKeyDown} onInput={onInput} />
      <button class="round primary"><Icon name="send" /></button>
    </form>
  );
}
