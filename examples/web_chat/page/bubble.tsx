import type { Message } from "@columba/client/device";
import type { JSX } from "preact";
import type { App } from "./app.js";
import { AttachmentView } from "./attachment.js";
import { type OpenConversation, type OpenThread, placeholderOf, summaryOf } from "./conversation.js";
import { LinkedText } from "./links.js";
import { UserAvatar, UserName } from "./people.js";
import { Icon, colourOf, timeOf } from "./widgets.js";

const QUICK_REACTIONS = ["👍", "❤️", "😂"];
const TICKS = {
  received: undefined, failed: undefined, queued: "sending", sending: "sending", stored: "sent", delivered: "delivered", read: "read",
} as const;

export interface ChatProps {
  app: App;
  conversation: OpenConversation;
}

/** The message that the composer replies to or edits. */
export interface Target {
  action: "Reply" | "Edit";
  message: Message;
}

/** A timeline and its composer: the conversation's, or with `thread` that thread's. */
export interface PaneProps extends ChatProps {
  thread?: OpenThread;
  setTarget: (target?: Target) => void;
}

interface Props extends PaneProps {
  message: Message;
  startsRun: boolean;
}

function ReactionButton({ app, message, emoji }: Props & { emoji: string }): JSX.Element {
  const { count = 0, own = false } = message.reactions.find(({ text }) => text === emoji) ?? {};
  const toggle = () => app.run(app.device.react({ number: message.number, reaction: own ? undefined : emoji }));
  return <button aria-pressed={own} onClick={toggle}>{emoji}{count > 0 && ` ${count}`}</button>;
}

function Actions(props: Props): JSX.Element {
  const { app, message, thread, setTarget } = props;
  const remove = () => {
    if (confirm("Delete this message for everyone?")) app.run(app.device.delete({ number: message.number }));
  };
  return (
    <div class="actions">
      {QUICK_REACTIONS.map((emoji) => <ReactionButton key={emoji} {...props} emoji={emoji} />)}
      {!thread && <button onClick={() => setTarget({ action: "Reply", message })}>Reply</button>}
      {message.own && message.text && <button onClick={() => setTarget({ action: "Edit", message })}>Edit</button>}
      {message.own && <button onClick={remove}>Delete</button>}
    </div>
  );
}

/** Why a message or a change has failed, or is still queued although the device is online. */
function Failure({ app, message: { number, state, change, failure } }: Props): JSX.Element | null {
  if (state !== "failed" && change !== "failed") return failure && app.online ? <p class="hint">{failure.message}</p> : null;
  return (
    <p class="error" role="alert">
      {failure?.message}
      <button onClick={() => app.run(app.device.retry({ number }))}>Retry</button>
      <button onClick={() => app.run(app.device.cancel({ number }))}>Discard</button>
    </p>
  );
}

export function Quote({ app, heading, message }: { app: App; heading?: string; message?: Message }): JSX.Element {
  return (
    <blockquote>
      <strong>{heading ?? (message && <UserName app={app} user={message.sender} />)}</strong>
      <small>{message ? summaryOf(message) : "An earlier message"}</small>
    </blockquote>
  );
}

function Content({ app, conversation, thread, message }: Props): JSX.Element {
  const { replyTo, attachment, mediaUrl, encrypted, text, problem } = message;
  const placeholder = placeholderOf(message);
  if (placeholder) return <span class="text absent" title={problem?.message}>{placeholder}</span>;
  return (
    <>
      {!encrypted && <p class="plain" title="The servers can read this message, and could have forged it.">Not encrypted</p>}
      {replyTo && (!thread || message === thread.parent) && <Quote app={app} message={conversation.message(replyTo)} />}
      {attachment && mediaUrl && <AttachmentView key={mediaUrl} app={app} mediaUrl={mediaUrl} {...attachment} />}
      <LinkedText text={text} />
    </>
  );
}

export function repliesLabel(count: number): string {
  return count === 1 ? "1 reply" : `${count} replies`;
}

const reveal = (element: HTMLElement | null) => element?.scrollIntoView({ block: "center" });

export function Bubble(props: Props): JSX.Element {
  const { app, conversation, thread, message, startsRun } = props;
  const { own, sender } = message;
  const tick = TICKS[message.state];
  const named = !own && !conversation.entry?.direct;
  const found = !thread && message.number === conversation.found;
  const outgoing = tick === "sending" || message.state === "failed";
  const classes = Object.entries({ bubble: true, own, named, first: startsRun, outgoing, found }).filter(([, applies]) => applies);
  return (
    <article class={classes.map(([name]) => name).join(" ")} tabIndex={0} ref={found ? reveal : undefined}>
      {startsRun && named && <>
        <UserAvatar app={app} user={sender} />
        <strong class="sender" style={{ color: colourOf(sender) }}><UserName app={app} user={sender} /></strong>
      </>}
      <Content {...props} />
      <time>
        {message.edited && !message.deleted && "edited "}
        {timeOf(message.createdAtMs)}
        {tick && <Icon name={tick} />}
      </time>
      <div class="reactions">{message.reactions.map(({ text }) => <ReactionButton key={text} {...props} emoji={text} />)}</div>
      {message.replyCount > 0 && message !== thread?.parent && (
        <button class="replies" onClick={() => conversation.openThread(message)}>
          <Icon name="thread" label="Open the thread" /><span>{repliesLabel(message.replyCount)}</span>
        </button>
      )}
      <Failure {...props} />
      {!message.deleted && <Actions {...props} />}
    </article>
  );
}
