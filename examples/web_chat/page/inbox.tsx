import type { Conversation, Message } from "@columba/client/device";
import { type List, useList } from "@columba/client/react";
import type { JSX } from "preact";
import { memo } from "preact/compat";
import { useState } from "preact/hooks";
import { useApp } from "./app.js";
import { EVICTION_WARNING, useIsPersistent } from "./devices.js";
import { explain } from "./errors.js";
import { moveFocus } from "./keyboard.js";
import { type Notifications, isMuted } from "./notify.js";
import { ChatAvatar, ChatTitle, ShortNames, Typing, UserAvatar, UserName } from "./people.js";
import { type Route, navigate, openChat } from "./route.js";
import { summaryOf } from "./summary.js";
import { Icon, IconButton, dayOf, timeOf } from "./widgets.js";

interface EntryProps {
  entry: Partial<Conversation> & { name: string };
  /** A search hit, shown instead of the newest message. */
  found?: Message;
  isCurrent: boolean;
}

interface Props {
  route: Route;
  inbox: List<Conversation>;
  notifications: Notifications;
  hasBackup?: boolean;
  backupProblem?: string;
}

function Preview({ entry: { typing, draft, newest, direct }, found, isCurrent }: EntryProps): JSX.Element {
  const message = found ?? newest;
  if (typing && !found) return <Typing typing={typing} />;
  if (draft?.trim() && !found && !isCurrent) return <><span class="typing">Draft: </span><bdi>{draft}</bdi></>;
  if (!message) return <>No messages yet</>;
  if (message.state === "failed") return <><span class="error">Not sent: </span><bdi>{summaryOf(message)}</bdi></>;
  const sender = message.own ? "You" : !direct && <ShortNames users={[message.sender]} />;
  return <>{sender && <span>{sender}: </span>}<bdi>{summaryOf(message)}</bdi></>;
}

const Entry = memo((props: EntryProps) => {
  const { entry, found, isCurrent } = props;
  const { name, title = name, direct, unread = 0, newest } = entry;
  const sentMs = (found ?? newest)?.createdAtMs;
  const muted = isMuted(entry as Conversation);
  return (
    <button class="entry" tabIndex={-1} aria-current={isCurrent} onClick={() => openChat(name, found?.number)}>
      <ChatAvatar title={title} direct={direct} />
      <ChatTitle title={title} direct={direct} />
      <time>{sentMs && dayOf(sentMs, timeOf(sentMs))}</time>
      <small class="preview"><Preview {...props} /></small>
      {!found && (
        <span class="marks">
          {muted && <Icon name="muted" />}
          {entry.pinned && <Icon name="pinned" />}
          {unread > 0 && newest?.mentionsMe && <b class="typing" title="You were mentioned">@</b>}
          {unread > 0 && <span class={muted ? "unread quiet" : "unread"}>{unread > 999 ? "999+" : unread}</span>}
        </span>
      )}
    </button>
  );
});

/** The device searches its own store, since the servers cannot read the messages. */
function SearchResults({ text, route, inbox }: Props & { text: string }): JSX.Element {
  const hits = useList(useApp().device, { kind: "search", text });
  const chats = inbox.items.filter(({ title }) => title.toLowerCase().includes(text.toLowerCase()));
  // INVALID: the text has no words.
  const nothing = hits.error && hits.error.code !== "INVALID" ? explain(hits.error) : "No messages found.";
  return (
    <>
      {chats.map((entry) => <Entry key={entry.name} entry={entry} isCurrent={entry.name === route.chat && !route.found} />)}
      {hits.hasNewer && <button class="wide" onClick={hits.newer}>Show newer results</button>}
      <div class="results">
        {hits.items.map((hit) => {
          const entry = inbox.items.find(({ name }) => name === hit.conversation) ?? { name: hit.conversation };
          return <Entry key={hit.number} entry={entry} found={hit} isCurrent={Boolean(route.chat) && hit.number === route.found} />;
        })}
      </div>
      {hits.hasMore && <button class="wide" onClick={hits.older}>Show older results</button>}
      {hits.items.length === 0 && !hits.loading && <p class="empty">{nothing}</p>}
    </>
  );
}

function Chats({ route, inbox }: Props): JSX.Element {
  const requests = useList(useApp().device, { kind: "requests" }).items.filter(({ left }) => !left);
  const archive = inbox.items.filter(({ archived, left }) => archived || left);
  const shown = route.archive ? archive : inbox.items.filter((entry) => !archive.includes(entry));
  const entryOf = (entry: Conversation) => <Entry key={entry.name} entry={entry} isCurrent={entry.name === route.chat} />;
  return (
    <>
      {shown.map(entryOf)}
      {shown.length === 0 && !inbox.loading && <p class="empty">{route.archive ? "Nothing is archived." : "No conversations yet."}</p>}
      {inbox.hasMore && <button class="wide" onClick={inbox.older}>Show older chats</button>}
      {!route.archive && requests.length > 0 && <section id="requests"><h2>Message requests</h2>{requests.map(entryOf)}</section>}
      {!route.archive && archive.length > 0 && (
        <button id="archive" class="wide" onClick={() => navigate({ archive: true })}>Archived ({archive.length})</button>
      )}
    </>
  );
}

/** Stays away for good once it is dismissed. The dialogs have the same advice. */
function Tip({ id, text, action, act }: { id: string; text: string; action: string; act: () => void }): JSX.Element | null {
  const [isDismissed, setIsDismissed] = useState(localStorage.getItem(id) !== null);
  const dismiss = () => {
    localStorage.setItem(id, "dismissed");
    setIsDismissed(true);
  };
  if (isDismissed) return null;
  return <div id={id} class="tip"><p>{text}</p><button onClick={act}>{action}</button><button onClick={dismiss}>Not now</button></div>;
}

export function Inbox(props: Props): JSX.Element {
  const { route, inbox, notifications, hasBackup, backupProblem } = props;
  const { device, online } = useApp();
  const [search, setSearch] = useState("");
  const isAtRisk = !useIsPersistent(notifications.state) && !hasBackup && inbox.items.length > 0;
  return (
    <aside onKeyDown={(event) => moveFocus(event, "[type=search], nav button")}>
      <header>
        {route.archive
          ? <IconButton name="back" label="Back to the chats" onClick={() => navigate({ archive: undefined })} />
          : <img src="logo.svg" alt="" width="30" height="30" />}
        <h1>{route.archive ? "Archived" : "Chats"}</h1>
        <IconButton id="new-chat" name="plus" label="New chat" onClick={() => navigate({ dialog: "new" })} />
      </header>
      <input type="search" dir="auto" aria-label="Search" placeholder="Search"
        onInput={(event) => setSearch(event.currentTarget.value.trim())} />
      <nav tabIndex={0} aria-label="Conversations">{search ? <SearchResults {...props} text={search} /> : <Chats {...props} />}</nav>
      {notifications.state === "default" && (
        <Tip id="notifications-tip" text="Get a notification when a message arrives." action="Turn on" act={notifications.allow} />
      )}
      {isAtRisk && <Tip id="eviction-tip" text={EVICTION_WARNING} action="Back up" act={() => navigate({ dialog: "devices" })} />}
      {backupProblem && (
        <div id="backup-warning" class="tip warning" role="alert">
          <p class="error">{backupProblem}</p>
          <button onClick={() => navigate({ dialog: "devices" })}>Fix the backup</button>
        </div>
      )}
      <footer>
        <button id="profile" class="row" title="Profile and settings" onClick={() => navigate({ dialog: "settings" })}>
          <UserAvatar user={device.user} />
          <span><strong><UserName user={device.user} /></strong><small id="state">{online ? "Online" : "Connecting…"}</small></span>
        </button>
        <button id="devices" onClick={() => navigate({ dialog: "devices" })}>Devices</button>
      </footer>
    </aside>
  );
}
