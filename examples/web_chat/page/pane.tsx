// A list of messages and its composer: the conversation's, or with `parent` that message's thread.

import type { Message } from "@columba/client/device";
import type { List } from "@columba/client/react";
import { type ComponentChildren, Fragment, type JSX } from "preact";
import { useCallback, useRef, useState } from "preact/hooks";
import { useApp } from "./app.js";
import { Bubble, repliesLabel } from "./bubble.js";
import type { ChatProps } from "./chat.js";
import { Composer, type Target } from "./composer.js";
import { MessageDialog } from "./message-dialog.js";
import { navigate } from "./route.js";
import { type Jump, Scroller } from "./scroller.js";
import { StoryRow } from "./story.js";
import { IconButton, dayOf } from "./widgets.js";

interface Props extends ChatProps {
  list: List<Message>;
  parent?: Message;
  /** Stands in for the read marker of a conversation that has none. */
  readUpTo?: string;
  /** Shown above the composer. */
  children?: ComponentChildren;
}

const TO_UNREAD: Jump = { selector: ".new", isInitial: true };

const dateOf = (message?: Message) => message && new Date(message.createdAtMs).toDateString();

/** The first message that was unread when the conversation was opened, even if the device receives it only afterwards. */
function useFirstUnread({ entry, list, parent, readUpTo = "" }: Props, oldestFirst: Message[]): Message | undefined {
  const [opened] = useState({ readUpTo: entry.readUpTo ?? readUpTo, atMs: Date.now() });
  const index = oldestFirst.findIndex(({ own, story, id = "" }) => !own && !story && id > opened.readUpTo);
  const first = oldestFirst[index];
  const mayHaveOlder = list.hasMore && !oldestFirst.slice(0, index).some(({ id }) => id && id <= opened.readUpTo);
  return !parent && !mayHaveOlder && first && first.createdAtMs <= opened.atMs ? first : undefined;
}

/** Marks as read only what has been on the screen. */
function useMarkRead({ entry, list, parent }: Props): (number: number) => void {
  const { device, run } = useApp();
  const marked = useRef("");
  return (number) => {
    const index = list.items.findIndex((message) => message.number === number);
    const upTo = list.items.slice(index).find(({ own, story }) => !own && (!story || story.kind === "earlier"))?.id ?? "";
    if (parent || index < 0 || upTo <= marked.current || upTo <= (entry.readUpTo ?? "")) return;
    marked.current = upTo;
    run(device.markRead({ conversation: entry.name, upTo }));
  };
}

export function Pane(props: Props): JSX.Element {
  const { entry, list, parent, route, children } = props;
  const [target, setTarget] = useState<Target>();
  const [found, setFound] = useState<number | string | undefined>(parent ? undefined : route.found);
  const [jump, setJump] = useState<Jump | undefined>(found ? { selector: ".found" } : undefined);
  const oldestFirst = [...list.items].reverse();
  const firstUnread = useFirstUnread(props, oldestFirst);
  const markRead = useMarkRead(props);
  const menu = parent ? "reply" : "message";
  const chosen = route.dialog === menu && [...list.items, parent].find((message) => message?.number === route.message);

  // These never change, so that a bubble is drawn again only when its message has changed.
  const openMenu = useCallback((message: number) => navigate({ dialog: menu, message }), []);
  const jumpTo = useCallback((id?: string) => {
    list.moveTo(id);
    setFound(id);
    setJump({ selector: id && ".found" });
  }, []);

  const byId = new Map(list.items.map((message) => [message.id, message]));
  const rows = oldestFirst.map((message, index) => {
    const previous = oldestFirst[index - 1];
    const startsDay = dateOf(previous ?? parent) !== dateOf(message);
    return (
      <Fragment key={message.number}>
        {previous && message.gapBefore && <p class="day">Some messages are not loaded yet</p>}
        {startsDay && <p class="day">{dayOf(message.createdAtMs)}</p>}
        {message === firstUnread && <p class="divider new">New messages</p>}
        {message.story ? <StoryRow message={message} story={message.story} isDirect={entry.direct} /> : <Bubble message={message}
          quoted={message.replyTo ? byId.get(message.replyTo) : undefined} isDirect={entry.direct}
          inThread={Boolean(parent)} startsRun={startsDay || message === firstUnread || previous?.sender !== message.sender || Boolean(previous.story)}
          isFound={found !== undefined && (found === message.number || found === message.id)} openMenu={openMenu} jumpTo={jumpTo} />}
      </Fragment>
    );
  });
  return (
    <>
      <Scroller list={list} jump={jump ?? (firstUnread && TO_UNREAD)} onSeen={markRead}
        toNewest={<IconButton name="down" label="Go to the newest message" onClick={() => jumpTo()} />}>
        {parent && !list.hasMore && <>
          <Bubble message={parent} isDirect={entry.direct} inThread startsRun openMenu={openMenu} jumpTo={jumpTo} />
          <p class="divider">{repliesLabel(parent.replyCount)}</p>
        </>}
        {rows}
      </Scroller>
      {children}
      {entry.left ? <footer>You are no longer a member.</footer> : <Composer {...props} target={target} setTarget={setTarget} onSend={jumpTo} />}
      {chosen && <MessageDialog message={chosen} chats={props.chats} isMember={!entry.left} inThread={Boolean(parent)} setTarget={setTarget} />}
    </>
  );
}
