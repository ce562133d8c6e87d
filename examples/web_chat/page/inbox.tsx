import type { InboxEntry } from "@columba/client";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { App } from "./app.js";
import { displayText } from "./conversation.js";
import { NewChatDialog } from "./forms.js";
import { Avatar, Icon, Typing, dayOf, timeOf } from "./widgets.js";

function previewOf({ preview, title }: InboxEntry, user: string): string {
  if (!preview) return "No messages yet";
  if (preview.sender === title) return displayText(preview);
  return `${preview.sender === user ? "You" : preview.sender}: ${displayText(preview)}`;
}

function Entry({ app, entry }: { app: App; entry: InboxEntry }): JSX.Element {
  const conversation = app.conversation(entry.conversation);
  const { typing } = conversation;
  const atMs = entry.preview?.createdAtMs;
  const open = () => void app.run(app.open(entry.conversation));
  return (
    <button class="entry" aria-current={conversation === app.current} onClick={open}>
      <Avatar name={entry.title} />
      <strong>{entry.title}</strong>
      <time>{atMs ? dayOf(atMs, timeOf(atMs)) : ""}</time>
      <small>{typing.length > 0 ? <Typing users={typing} /> : previewOf(entry, app.login.user)}</small>
      {entry.unread > 0 && <span class="unread">{entry.unread}{entry.unreadIsAtLeast && "+"}</span>}
    </button>
  );
}

export function Inbox({ app }: { app: App }): JSX.Element {
  const [creating, setCreating] = useState(false);
  return (
    <aside>
      <header>
        <img src="logo.svg" alt="" width="30" height="30" />
        <h1>Chats</h1>
        <button id="new-chat" class="round" disabled={!app.inbox} onClick={() => setCreating(true)}>
          <Icon name="plus" label="New chat" />
        </button>
      </header>
      <nav>
        {app.inbox?.map((entry) => <Entry key={entry.conversation} app={app} entry={entry} />)}
        {!app.inbox?.length && <p class="empty">{app.inbox ? "No conversations yet." : "Loading…"}</p>}
      </nav>
      <footer>
        <Avatar name={app.login.user} />
        <strong>{app.login.user}</strong>
        <button id="sign-out" onClick={() => void app.run(app.signOut())}>Sign out</button>
      </footer>
      {creating && <NewChatDialog app={app} close={() => setCreating(false)} />}
    </aside>
  );
}
