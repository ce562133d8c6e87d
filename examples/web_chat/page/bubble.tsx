import { type Message, textOf } from "@columba/client";
import type { JSX } from "preact";
import type { App } from "./app.js";
import { type Conversation, type Outgoing, displayText } from "./conversation.js";
import { Icon, colourOf, timeOf } from "./widgets.js";

const QUICK_REACTIONS = ["👍", "❤️", "😂"];

export interface ThreadProps {
  app: App;
  conversation: Conversation;
}

/** The message that the composer replies to or edits. */
export interface Target {
  action: "Reply" | "Edit";
  message: Message;
}

interface Props extends ThreadProps {
  message: Message;
  startsRun: boolean;
  setTarget: (target: Target) => void;
}

function ReactionButton({ app, conversation, message, emoji }: Props & { emoji: string }): JSX.Element {
  const reactions = message.reactions.filter(({ text }) => text === emoji);
  const count = message.reactionTotals.find(({ text }) => text === emoji)?.count ?? reactions.length;
  const isOwn = reactions.some(({ userId }) => userId === app.userId);
  const request = { conversation: conversation.name, messageId: message.id, reaction: isOwn ? "" : emoji };
  return (
    <button aria-pressed={isOwn} onClick={() => void app.run(app.chat.react(request))}>
      {emoji}{count > 0 && ` ${count}`}
    </button>
  );
}

function Actions(props: Props): JSX.Element {
  const { app, conversation, message, setTarget } = props;
  const isOwn = message.sender === app.login.user;
  const remove = () => {
    if (!confirm("Delete this message for everyone?")) return;
    void app.run(app.chat.delete({ conversation: conversation.name, messageId: message.id }));
  };
  return (
    <div class="actions">
      {QUICK_REACTIONS.map((emoji) => <ReactionButton key={emoji} {...props} emoji={emoji} />)}
      <button onClick={() => setTarget({ action: "Reply", message })}>Reply</button>
      {isOwn && textOf(message) && <button onClick={() => setTarget({ action: "Edit", message })}>Edit</button>}
      {isOwn && <button onClick={remove}>Delete</button>}
    </div>
  );
}

export function Quote({ heading, message }: { heading?: string; message?: Message }): JSX.Element {
  return (
    <blockquote>
      <strong>{heading ?? message?.sender}</strong>
      <small>{message ? displayText(message) : "An earlier message"}</small>
    </blockquote>
  );
}

export function Bubble(props: Props): JSX.Element {
  const { app, conversation, message, startsRun } = props;
  const isOwn = message.sender === app.login.user;
  const showsSender = startsRun && !isOwn && !conversation.name.startsWith("direct:");
  const emojis = [...new Set([...message.reactionTotals, ...message.reactions].map(({ text }) => text))].filter(Boolean);
  return (
    <article class={`bubble ${isOwn ? "own" : ""} ${startsRun ? "first" : ""}`} tabIndex={0}>
      {showsSender && <strong class="sender" style={{ color: colourOf(message.sender) }}>{message.sender}</strong>}
      {message.replyTo && <Quote message={conversation.messages.get(message.replyTo)} />}
      <bdi class={textOf(message) === undefined ? "text absent" : "text"}>{displayText(message)}</bdi>
      <time>
        {message.editNumber > 0 && !message.deleted && "edited "}
        {timeOf(message.createdAtMs)}
        {isOwn && <Icon name={conversation.receipt(message)} />}
      </time>
      <div class="reactions">{emojis.map((emoji) => <ReactionButton key={emoji} {...props} emoji={emoji} />)}</div>
      {!message.deleted && <Actions {...props} />}
    </article>
  );
}

export function OutgoingBubble({ app, conversation, outgoing }: ThreadProps & { outgoing: Outgoing }): JSX.Element {
  const discard = () => {
    conversation.outbox = conversation.outbox.filter((each) => each !== outgoing);
    app.redraw();
  };
  return (
    <article class="bubble own outgoing">
      <bdi class="text">{outgoing.text}</bdi>
      {outgoing.error ? (
        <p class="error" role="alert">
          {outgoing.error}
          <button onClick={() => void app.run(conversation.send(outgoing))}>Retry</button>
          <button onClick={discard}>Discard</button>
        </p>
      ) : <time><Icon name="sending" /></time>}
    </article>
  );
}
