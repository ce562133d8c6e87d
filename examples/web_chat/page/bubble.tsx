import type { Message } from "@columba/client/device";
import type { JSX } from "preact";
import { memo } from "preact/compat";
import { useApp } from "./app.js";
import { AttachmentView } from "./attachment.js";
import { explain } from "./errors.js";
import { isTouch } from "./keyboard.js";
import { UserAvatar, UserName } from "./people.js";
import { RichText } from "./rich-text.js";
import { navigate } from "./route.js";
import { placeholderOf, summaryOf } from "./summary.js";
import { Icon, IconButton, hueOf, timeOf } from "./widgets.js";

const TICKS = {
  received: undefined, failed: undefined, queued: "sending", sending: "sending", stored: "sent", delivered: "delivered", read: "read",
} as const;

const NOT_SENT = {
  NOT_ALLOWED: "You cannot write here at the moment.",
  TOO_LARGE: "The message or the group is too large to encrypt.",
  WRONG_KEY: "This browser cannot hide the change from members who joined later. Send a new message.",
};

interface Props {
  message: Message;
  /** The message that it replies to, if that is in the list. */
  quoted?: Message;
  isDirect: boolean;
  inThread: boolean;
  startsRun: boolean;
  isFound?: boolean;
  openMenu: (number: number) => void;
  jumpTo: (id: string) => void;
}

/** Why a message or a change has failed, or is still queued although the device is online. */
function Failure({ message: { number, state, change, failure } }: Props): JSX.Element | null {
  const { device, online, run } = useApp();
  const reason = failure && explain(failure, NOT_SENT);
  if (state !== "failed" && change !== "failed") return failure && online ? <p class="hint" title={failure.message}>{reason}</p> : null;
  return (
    <p class="error" role="alert" title={failure?.message}>
      Not sent. <bdi>{reason}</bdi>
      <button onClick={() => run(device.retry({ number }))}>Retry</button>
      <button onClick={() => run(device.cancel({ number }))}>Discard</button>
    </p>
  );
}

export function Quote({ heading, message }: { heading?: string; message?: Message }): JSX.Element {
  return (
    <span class="quote">
      <strong>{heading ?? (message && <UserName user={message.sender} />)}</strong>
      <small dir="auto">{message ? summaryOf(message) : "An earlier message"}</small>
    </span>
  );
}

function Content({ message, quoted, inThread, jumpTo }: Props): JSX.Element {
  const { replyTo, attachment, mediaUrl, encrypted, text, problem, edited, deleted } = message;
  const placeholder = placeholderOf(message);
  const tick = TICKS[message.state];
  return (
    <>
      {!placeholder && <>
        {!encrypted && <p class="plain" title="The servers can read this message, and could have forged it.">Not encrypted</p>}
        {replyTo && !inThread && <button class="row" tabIndex={-1} onClick={() => jumpTo(replyTo)}><Quote message={quoted} /></button>}
        {attachment && mediaUrl && <AttachmentView key={mediaUrl} mediaUrl={mediaUrl} {...attachment} />}
      </>}
      <p class="line" dir="auto">
        {placeholder ? <span class="text absent" title={problem?.message}>{placeholder}</span> : <RichText text={text} />}
        <span class="meta"><time dir="ltr">{edited && !deleted && "edited "}{timeOf(message.createdAtMs)}{tick && <Icon name={tick} />}</time></span>
      </p>
    </>
  );
}

function Reactions({ message: { number, reactions } }: Props): JSX.Element {
  const { device, run } = useApp();
  return (
    <div class="reactions">
      {reactions.map(({ text, count, own }) => (
        <button key={text} tabIndex={-1} aria-pressed={own} onClick={() => run(device.react({ number, reaction: own ? undefined : text }))}>
          <bdi>{text}</bdi> {count}
        </button>
      ))}
    </div>
  );
}

export function repliesLabel(count: number): string {
  return count === 1 ? "1 reply" : `${count} replies`;
}

/** Its buttons are no stops for the Tab key: the menu has the same actions. */
export const Bubble = memo((props: Props) => {
  const { message, isDirect, inThread, startsRun, isFound, openMenu } = props;
  const { number, own, sender, state, replyCount, mentionsMe } = message;
  const named = !own && !isDirect;
  const outgoing = TICKS[state] === "sending" || state === "failed";
  const flags = { bubble: true, own, named, first: startsRun, outgoing, found: isFound, mentioned: mentionsMe && !own };
  const onClick = ({ target }: Event) => isTouch() && !(target as Element).closest("a, button") && openMenu(number);
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== "Enter" || event.target !== event.currentTarget) return;
    event.preventDefault();
    openMenu(number);
  };
  return (
    <article class={Object.entries(flags).flatMap(([name, applies]) => (applies ? [name] : [])).join(" ")}
      data-number={number} tabIndex={-1} onClick={onClick} onKeyDown={onKeyDown}>
      {startsRun && named && <>
        <UserAvatar user={sender} />
        <strong class="sender" style={hueOf(sender)}><UserName user={sender} /></strong>
      </>}
      <Content {...props} />
      {message.reactions.length > 0 && <Reactions {...props} />}
      {replyCount > 0 && !inThread && (
        <button class="replies" tabIndex={-1} onClick={() => navigate({ thread: number })}>
          <Icon name="thread" label="Open the thread" /><span>{repliesLabel(replyCount)}</span>
        </button>
      )}
      {message.failure && <Failure {...props} />}
      <IconButton name="more" label="Actions" tabIndex={-1} onClick={() => openMenu(number)} />
    </article>
  );
});
