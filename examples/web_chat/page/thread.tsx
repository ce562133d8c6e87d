import { textOf } from "@columba/client";
import { Fragment, type JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Bubble, OutgoingBubble, Quote, type Target, type ThreadProps } from "./bubble.js";
import { Avatar, Icon, Typing, dayOf } from "./widgets.js";

interface Props extends ThreadProps {
  target?: Target;
  setTarget: (target?: Target) => void;
}

function Header({ app, conversation }: ThreadProps): JSX.Element {
  const title = app.inbox?.find((entry) => entry.conversation === conversation.name)?.title ?? "";
  const { typing, members } = conversation;
  return (
    <header>
      <button id="back" class="round" onClick={() => void app.run(app.open(undefined))}><Icon name="back" /></button>
      <Avatar name={title} />
      <div>
        <strong>{title}</strong>
        <small>{typing.length > 0 ? <Typing users={typing} /> : members.map(({ user }) => user).join(", ")}</small>
      </div>
    </header>
  );
}

function Timeline(props: Props): JSX.Element {
  const { app, conversation } = props;
  const bubbles = conversation.timeline.map((message, index, all) => {
    const previous = all[index - 1];
    const startsDay = !previous || dayOf(previous.createdAtMs) !== dayOf(message.createdAtMs);
    return (
      <Fragment key={message.id}>
        {startsDay && <p class="day">{dayOf(message.createdAtMs)}</p>}
        <Bubble {...props} message={message} startsRun={startsDay || previous.sender !== message.sender} />
      </Fragment>
    );
  });
  const loadOlder = () => void app.run(conversation.loadOlder());
  return (
    <div id="scroller">
      <div class="timeline" role="log">
        {conversation.older && <button id="older" class="day" onClick={loadOlder}>Show older messages</button>}
        {bubbles}
        {conversation.outbox.map((outgoing) => <OutgoingBubble key={outgoing} {...props} outgoing={outgoing} />)}
      </div>
    </div>
  );
}

/** A failed edit stays in the composer; a failed send stays in the outbox. */
async function submit({ app, conversation, target, setTarget }: Props, field: HTMLTextAreaElement): Promise<void> {
  const text = field.value.trim();
  if (!text) return;
  if (target?.action === "Edit") {
    const content = { case: "text", value: text } as const;
    await app.chat.edit({ conversation: conversation.name, messageId: target.message.id, content });
    return setTarget(undefined);
  }
  field.value = conversation.draft = "";
  setTarget(undefined);
  document.getElementById("scroller")?.scrollTo(0, 0);
  await conversation.send({ text, replyTo: target?.message.id });
}

function Composer(props: Props): JSX.Element {
  const { app, conversation, target, setTarget } = props;
  const field = useRef<HTMLTextAreaElement>(null);
  const edited = target?.action === "Edit" ? target.message : undefined;
  useLayoutEffect(() => {
    field.current!.value = textOf(edited) ?? conversation.draft;
    field.current!.focus();
  }, [target]);

  const send = (event: Event) => {
    event.preventDefault();
    void app.run(submit(props, field.current!));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === "Escape") setTarget(undefined);
    if (event.key === "Enter" && !event.shiftKey && !event.isComposing) send(event);
  };
  const onInput = () => {
    if (edited) return;
    conversation.draft = field.current!.value;
    conversation.sendTyping();
  };
  return (
    <form class="composer" onSubmit={send}>
      {target && <>
        <Quote heading={target.action} message={target.message} />
        <button type="button" class="round" onClick={() => setTarget(undefined)}><Icon name="close" /></button>
      </>}
      <textarea ref={field} rows={1} dir="auto" placeholder="Write a message" onKeyDown={onKeyDown} onInput={onInput} />
      <button class="round primary"><Icon name="send" /></button>
    </form>
  );
}

export function Thread(props: ThreadProps): JSX.Element {
  const [target, setTarget] = useState<Target | undefined>(undefined);
  return (
    <main>
      <Header {...props} />
      <Timeline {...props} setTarget={setTarget} />
      <Composer {...props} target={target} setTarget={setTarget} />
    </main>
  );
}
