// What the user can do with one message.

import type { Conversation, Message } from "@columba/client/device";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "./app.js";
import { Quote } from "./bubble.js";
import type { Target } from "./composer.js";
import { Dialog, Form, closeDialog } from "./forms.js";
import { moveFocus } from "./keyboard.js";
import { ChatAvatar, ChatTitle } from "./people.js";
import { ReportDialog } from "./report.js";
import { navigate, openChat } from "./route.js";
import { placeholderOf } from "./summary.js";

const QUICK_REACTIONS = ["👍", "❤️", "😂", "😮", "😢", "🙏"];
const REACTION_MAX_CHARACTERS = 16;

interface Props {
  message: Message;
  chats: Conversation[];
  isMember: boolean;
  inThread: boolean;
  setTarget: (target: Target) => void;
}

/** The copy is the user's own message. Its file is not uploaded again. */
function Forward({ message: { text, mediaUrl }, chats }: Props): JSX.Element {
  const { device } = useApp();
  return (
    <Form submit={({ to = "" }) => device.send({ to, text, mediaUrl }).then(() => openChat(to))}>
      {chats.map(({ name, title, direct, encrypted }) => (
        <button key={name} class="row" name="to" value={name}>
          <ChatAvatar title={title} direct={direct} />
          <span><ChatTitle title={title} direct={direct} />{!encrypted && <small class="plain">Not encrypted</small>}</span>
        </button>
      ))}
    </Form>
  );
}

/** A user has one reaction to a message. Choosing it again removes it. */
function React({ message: { number, reactions } }: Props): JSX.Element {
  const { device } = useApp();
  const own = reactions.find(({ own }) => own)?.text;
  const react = (text = "") => device.react({ number, reaction: text === own ? undefined : text }).then(closeDialog);
  return (
    <>
      <Form submit={({ quick }) => react(quick)}>
        <div class="quick">
          {[...new Set([...QUICK_REACTIONS, ...(own ? [own] : [])])].map((text) => (
            <button key={text} name="quick" value={text} aria-pressed={text === own}>{text}</button>
          ))}
        </div>
      </Form>
      <Form submit={({ reaction }) => react(reaction?.trim())}>
        <input name="reaction" aria-label="Another reaction" placeholder="React with any emoji" autocomplete="off" enterkeyhint="send"
          maxLength={REACTION_MAX_CHARACTERS} required />
      </Form>
    </>
  );
}

export function MessageDialog(props: Props): JSX.Element {
  const { message, isMember, inThread, setTarget } = props;
  const { number, own, text } = message;
  const { device, run } = useApp();
  const [step, setStep] = useState<"forward" | "report">();
  const action = (label: string, act: () => unknown) => (
    <button onClick={() => run(Promise.resolve(act()).finally(closeDialog))}>{label}</button>
  );
  if (step === "report") return <ReportDialog conversation={message.conversation} user={message.sender} message={message} />;
  if (step === "forward") return <Dialog key="forward" title="Forward to"><Forward {...props} /></Dialog>;
  const hasContent = !placeholderOf(message);
  const mayChange = hasContent && isMember;
  return (
    <Dialog title="Message">
      <Quote message={message} />
      <div class="stack" onKeyDown={(event) => moveFocus(event, ".menu button")}>
        {mayChange && <React {...props} />}
        <div class="menu">
          {mayChange && !inThread && action("Reply", () => setTarget({ action: "Reply", message }))}
          {!inThread && action("Open the thread", () => navigate({ thread: number, dialog: undefined }))}
          {hasContent && <button onClick={() => setStep("forward")}>Forward</button>}
          {hasContent && text && action("Copy the text", () => navigator.clipboard.writeText(text))}
          {mayChange && own && text && action("Edit", () => setTarget({ action: "Edit", message }))}
          {!own && message.sender && <button onClick={() => setStep("report")}>Report</button>}
          {action("Delete for me", () => confirm("Delete this message from your devices?") && device.delete({ number, forMe: true }))}
          {mayChange && own && action("Delete for everyone", () => confirm("Delete this message for everyone?") && device.delete({ number }))}
        </div>
      </div>
    </Dialog>
  );
}
