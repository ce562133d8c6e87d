import type { Message } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useApp } from "./app.js";
import { Quote } from "./bubble.js";
import type { ChatProps } from "./chat.js";
import { useDraft } from "./draft.js";
import { UserError, explain } from "./errors.js";
import { isTouch } from "./keyboard.js";
import { mentionsIn, useSuggestions } from "./mentions.js";
import { Icon, IconButton } from "./widgets.js";

/** The message that the composer replies to or edits. */
export interface Target {
  action: "Reply" | "Edit";
  message: Message;
}

interface Props extends ChatProps {
  parent?: Message;
  target?: Target;
  setTarget: (target?: Target) => void;
  onSend: () => void;
}

const TYPING_REPEAT_MS = 5000;
const TOO_LARGE = { TOO_LARGE: "That is too large. Shorten the text, or choose a file of up to 16 MB." };

export function Composer({ entry, members, parent, target, setTarget, onSend }: Props): JSX.Element {
  const { device, online, run } = useApp();
  const field = useRef<HTMLTextAreaElement>(null);
  const picker = useRef<HTMLInputElement>(null);
  const typingSentMs = useRef(0);
  const [file, setFile] = useState<File>();
  const [uploads, setUploads] = useState(0);
  const draft = useDraft(entry, parent);
  const others = entry.direct ? [] : members.map(({ user }) => user).filter((user) => user !== device.user);
  const suggestions = useSuggestions(field, others);
  const edited = target?.action === "Edit" ? target.message : undefined;
  const conversation = entry.name;

  const show = (text: string) => {
    const area = field.current;
    if (!area) return;
    if (area.value !== text) area.value = text;
    area.style.height = "";
    if (text && area.scrollHeight > 0) area.style.height = `${area.scrollHeight}px`;
  };
  const setDraft = (text: string) => {
    draft.save(text);
    show(text);
  };
  useLayoutEffect(() => show(edited?.text ?? draft.text), [edited]);
  // Not before the dialog that chose the target has closed.
  useEffect(() => void ((target || !isTouch()) && field.current!.focus()), [target]);
  // The focus has nowhere to go when its thread closes or its message is deleted.
  useEffect(() => void (document.activeElement === document.body && !isTouch() && field.current?.focus()));

  /** What the device does not accept returns to the composer. */
  const send = async (text: string) => {
    setDraft("");
    setFile(undefined);
    setTarget(undefined);
    typingSentMs.current = 0;
    if (file) setUploads((count) => count + 1);
    try {
      const { mediaUrl } = file ? await device.upload({ file, conversation }) : {};
      const mentions = entry.direct ? [] : mentionsIn(text, others);
      await device.send({ to: conversation, text, mediaUrl, mentions, replyTo: (target?.message ?? parent)?.number });
      onSend();
    } catch (error) {
      setDraft(`${text}\n${draft.text}`.trim());
      setFile((newer) => newer ?? file);
      if (target) setTarget(target);
      throw new UserError(explain(error, TOO_LARGE));
    } finally {
      if (file) setUploads((count) => count - 1);
    }
  };
  const submit = (event: Event) => {
    event.preventDefault();
    const text = field.current!.value.trim();
    if (edited && text) run(device.edit({ number: edited.number, text }).then(() => setTarget(undefined)));
    if (!edited && (text || file)) run(send(text));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing || suggestions.takeKey(event)) return;
    if (event.key === "Enter" && !event.shiftKey && !isTouch()) submit(event);
    if (event.key === "Escape" && target) {
      event.preventDefault();
      setTarget(undefined);
    }
    if (event.key === "ArrowUp" && !event.altKey && !field.current!.value) {
      event.preventDefault();
      field.current!.form!.parentElement!.querySelector<HTMLElement>(".bubble:last-child")?.focus();
    }
  };
  const onInput = () => {
    (edited ? show : setDraft)(field.current!.value);
    suggestions.update();
    if (edited || !online || Date.now() - typingSentMs.current < TYPING_REPEAT_MS) return;
    typingSentMs.current = Date.now();
    device.typing({ conversation }).catch(() => {}); // best effort: channels reject it
  };
  const onPaste = ({ clipboardData }: ClipboardEvent) => setFile((earlier) => clipboardData?.files[0] ?? earlier);
  const onPick = () => {
    setFile(picker.current!.files?.[0]);
    picker.current!.value = "";
    field.current!.focus();
  };
  const prompt = parent ? "Reply in the thread" : "Write a message";
  return (
    <form class="composer" onSubmit={submit}>
      {suggestions.list}
      {uploads > 0 && <small role="status">Encrypting and uploading…</small>}
      {target && <>
        <Quote heading={target.action} message={target.message} />
        <IconButton name="close" label="Cancel" onClick={() => setTarget(undefined)} />
      </>}
      {file && !edited && <>
        <span class="quote"><strong>Attachment</strong><small dir="auto">{file.name}</small></span>
        <IconButton name="close" label="Remove the file" onClick={() => setFile(undefined)} />
      </>}
      <input ref={picker} type="file" hidden onChange={onPick} />
      <IconButton name="attach" label="Attach a photo or file" disabled={Boolean(edited)} onClick={() => picker.current!.click()} />
      <textarea ref={field} rows={1} dir="auto" aria-label={prompt} placeholder={prompt} onKeyDown={onKeyDown} onInput={onInput} onPaste={onPaste} />
      {/* Without the focus, a phone would hide its keyboard. */}
      <button id={parent ? undefined : "send"} class="round primary" onMouseDown={(event) => event.preventDefault()}><Icon name="send" /></button>
    </form>
  );
}
