// The open conversation, and its thread.

import type { Conversation, Message, Role } from "@columba/client/device";
import { useConversation, useList } from "@columba/client/react";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useApp } from "./app.js";
import { DetailsDialog } from "./details.js";
import { Form } from "./forms.js";
import { Pane } from "./pane.js";
import { ChatAvatar, ChatTitle, ShortNames, Typing } from "./people.js";
import { type Route, navigate } from "./route.js";
import { SafetyDialog } from "./safety.js";
import { Icon, IconButton } from "./widgets.js";

export interface ChatProps {
  entry: Conversation;
  members: { user: string; role: Role }[];
  /** The user's conversations, to forward to. */
  chats: Conversation[];
  route: Route;
}

// More than the header has room for.
const NAMED_MEMBERS_MAX = 30;
// How far back a conversation that was never read can open.
const COUNTED_MAX = 1000;
// A backend's announcements are unencrypted even among encrypted messages. The story's rows have this type too.
const SYSTEM_TYPE = 6;

export const closeChat = (): void => navigate({ chat: undefined, thread: undefined, dialog: undefined });

/** The device does not store member lists, so each membership event and each reconnection reads the list again. */
function useMembers(conversation: string, messages: Message[], membershipEvents: number): ChatProps["members"] {
  const { device, online } = useApp();
  const [members, setMembers] = useState<ChatProps["members"]>([]);
  // A direct conversation exists only once its first message has left.
  const exists = messages.some(({ state }) => state !== "queued" && state !== "sending");
  useEffect(() => {
    if (!online) return;
    let wanted = true;
    device.members({ conversation })
      .then(({ members }) => wanted && setMembers(members.sort((a, b) => (a.user < b.user ? -1 : 1))), console.warn);
    return () => void (wanted = false);
  }, [online, exists, membershipEvents]);
  return members;
}

interface Start {
  around?: number | string;
  readUpTo?: string;
}

/**
 * A conversation opens at the search hit, or where the user stopped reading. If it was never read, the unread count
 * says where that is, because a group's messages from before the user joined are not new. Deleted ones do not count.
 */
function useStart(entry?: Conversation, found?: number): Start | undefined {
  const { device } = useApp();
  const { name: conversation = "", unread = 0, readUpTo } = entry ?? {};
  const [start, setStart] = useState<Start | undefined>(() => {
    if (found || unread === 0) return { around: found };
    return readUpTo ? { around: readUpTo } : undefined;
  });
  useEffect(() => {
    if (start) return;
    device.list({ kind: "messages", conversation, limit: COUNTED_MAX }).then(({ items }) => {
      const lastRead = items.filter(({ own, deleted }) => !own && !deleted)[unread];
      setStart({ around: (lastRead ?? items.at(-1))?.id, readUpTo: lastRead?.id });
    }, () => setStart({}));
  }, []);
  return start;
}

function Header({ entry: { name: conversation, title, direct, typing, addedBy, encrypted, encryption }, members }: ChatProps): JSX.Element {
  const { device, online, run } = useApp();
  const isPlain = encryption === "plain";
  const encrypt = () => confirm(`Encrypt ${isPlain ? "this conversation permanently" : "what you write here"}? Some members may be unable to read it.`) &&
    run(isPlain ? device.updateConversation({ conversation, encryption: "encrypted" }) : device.allowPlain({ conversation, allowed: false }));
  const named = members.slice(0, NAMED_MEMBERS_MAX).map(({ user }) => user);
  return (
    <header>
      <IconButton id="back" name="back" label="Back" onClick={closeChat} />
      <button id="details" class="row grow" title="Details and settings" onClick={() => navigate({ dialog: "details" })}>
        <ChatAvatar title={title} direct={direct} />
        <span>
          <ChatTitle title={title} direct={direct} />
          <small>
            {typing ? <Typing typing={typing} /> : !direct && <>
              {addedBy && <>Added by <bdi>{addedBy}</bdi>{named.length > 0 && " · "}</>}
              <span id="members"><ShortNames users={named} /></span>
            </>}
          </small>
        </span>
      </button>
      {encrypted && !isPlain ? (
        <button id="safety" class="badge" disabled={!online} onClick={() => navigate({ dialog: "safety" })}>
          <Icon name="lock" label="Safety numbers" /><span>End-to-end encrypted</span>
        </button>
      ) : <button class="badge off" onClick={encrypt}>Not encrypted</button>}
    </header>
  );
}

/** The sender of a direct message is not told that it was declined. */
function MessageRequest({ entry: { name: conversation, direct } }: ChatProps): JSX.Element {
  const { device, run } = useApp();
  const accept = () => run(device.updateInbox({ conversation, accepted: true, archived: false }));
  const decline = () => run((direct ? device.updateInbox({ conversation, archived: true }) : device.leave({ conversation })).then(closeChat));
  return (
    <footer>
      <div class="grow">This is a message request.</div>
      <button id="decline" onClick={decline}>Decline</button>
      <button id="accept" class="primary" onClick={accept}>Accept</button>
    </footer>
  );
}

/**
 * Bots and large channels cannot read encrypted messages. The servers could feign either, so the user decides. The
 * choice takes the composer's place, because without a setting the first encrypted message settles it permanently.
 */
function EncryptionChoice({ entry: { name: conversation, encrypted, encryption, newest }, messages }: ChatProps & { messages: Message[] }): JSX.Element | null {
  const { device } = useApp();
  const [insists, setInsists] = useState(false);
  const allow = async () => confirm("The servers will be able to read what you write here.") && device.allowPlain({ conversation, allowed: true });
  const looksPlain = !encryption && !insists && !newest?.encrypted && messages.some(({ deleted, type }) => !deleted && type !== SYSTEM_TYPE) &&
    messages.every((message) => !message.encrypted && message.story?.kind !== "earlier");
  if (!encrypted || !(looksPlain || encryption === "plain")) return null;
  return (
    <div id="choice">
      <Form submit={allow} errors={{ NOT_ALLOWED: "This conversation is already encrypted." }}>
        <p>The messages here are not encrypted. {looksPlain ? "If you encrypt yours, some members may be unable to read them." : "The servers can read them."}</p>
        <div>
          {looksPlain && <button id="encrypt" type="button" onClick={() => setInsists(true)}>Encrypt</button>}
          <button id="plain">Write unencrypted</button>
        </div>
      </Form>
    </div>
  );
}

/** A message and its replies, beside the conversation or, on a narrow screen, in its place. */
function Thread({ number, ...props }: ChatProps & { number: number }): JSX.Element {
  const { device } = useApp();
  const replies = useList(device, { kind: "thread", number });
  const around = useConversation(device, props.entry.name, { around: number, limit: 1 });
  const parent = around.items.find((message) => message.number === number);
  return (
    <section id="thread" aria-label="Thread">
      <header>
        <h1>Thread</h1>
        <IconButton name="close" label="Close the thread" onClick={() => navigate({ thread: undefined })} />
      </header>
      {parent ? <Pane {...props} list={replies} parent={parent} /> : !around.loading && <p class="empty">That message no longer exists.</p>}
    </section>
  );
}

export function Chat({ name, route, chats, membershipEvents }: Pick<ChatProps, "route" | "chats"> & { name: string; membershipEvents: number }): JSX.Element {
  const { device, profiles } = useApp();
  const start = useStart(chats.find((chat) => chat.name === name), route.found);
  const list = useConversation(device, start && name, { around: start?.around, withStory: true });
  const members = useMembers(name, list.items, membershipEvents);
  useEffect(() => profiles.refresh(), []);
  if (!list.conversation) {
    return <main>{list.error && <p class="empty">This conversation cannot be opened. <button onClick={closeChat}>Back</button></p>}</main>;
  }
  const props = { entry: list.conversation, members, chats, route };
  return (
    <>
      <main>
        <Header {...props} />
        <Pane {...props} list={list} readUpTo={start?.readUpTo}>
          {!props.entry.left && props.entry.request && <MessageRequest {...props} />}
          {!props.entry.left && <EncryptionChoice {...props} messages={list.items} />}
        </Pane>
      </main>
      {route.thread && <Thread key={route.thread} {...props} number={route.thread} />}
      {route.dialog === "details" && <DetailsDialog {...props} />}
      {route.dialog === "safety" && <SafetyDialog members={members} />}
    </>
  );
}
