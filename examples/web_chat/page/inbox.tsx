import type { Conversation, Message } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { App } from "./app.js";
import { summaryOf } from "./conversation.js";
import { DevicesDialog } from "./devices.js";
import { NewChatDialog } from "./forms.js";
import { ChatAvatar, ChatTitle, ShortNames, Typing, UserAvatar, UserName } from "./people.js";
import { ProfileDialog } from "./profile-dialog.js";
import { IconButton, dayOf, timeOf } from "./widgets.js";

interface EntryProps extends Partial<Conversation> {
  app: App;
  name: string;
  /** A search result, shown instead of the newest message. */
  found?: Message;
}

function Preview({ app, message, direct }: { app: App; message?: Message; direct?: boolean }): JSX.Element {
  if (!message) return <>No messages yet</>;
  const sender = message.own ? "You" : !direct && <ShortNames app={app} users={[message.sender]} />;
  return <>{sender && <>{sender}: </>}{summaryOf(message)}</>;
}

function Entry({ app, name, title = name, direct, typing, unread = 0, newest, found }: EntryProps): JSX.Element {
  const message = found ?? newest;
  const isCurrent = name === app.current?.name && (!found || found.number === app.current.found);
  return (
    <button class="entry" aria-current={isCurrent} onClick={() => app.open(name, found?.number)}>
      <ChatAvatar app={app} title={title} direct={direct} />
      <ChatTitle app={app} title={title} direct={direct} />
      <time>{message && dayOf(message.createdAtMs, timeOf(message.createdAtMs))}</time>
      <small>{typing ? <Typing app={app} typing={typing} /> : <Preview app={app} message={message} direct={direct} />}</small>
      {unread > 0 && <span class="unread">{unread > 999 ? "999+" : unread}</span>}
    </button>
  );
}

/** The device searches its own store, since the servers cannot read the messages. */
function SearchResults({ app, text }: { app: App; text: string }): JSX.Element {
  const [results, setResults] = useState<Message[] | undefined>(undefined);
  useEffect(() => {
    const watch = app.device.watch({ kind: "search", text }, ({ items }) => setResults(items), (error) => {
      setResults([]);
      if (error.code !== "INVALID") app.report(error); // INVALID: the text has no words
    });
    return () => watch.close();
  }, [text]);
  const entries = results?.map((message) => {
    const { title, direct } = app.inbox?.find(({ name }) => name === message.conversation) ?? {};
    return <Entry key={message.number} app={app} name={message.conversation} title={title} direct={direct} found={message} />;
  });
  return <nav class="results">{entries?.length === 0 ? <p class="empty">No messages found.</p> : entries}</nav>;
}

export function Inbox({ app }: { app: App }): JSX.Element {
  const [dialog, setDialog] = useState<"chat" | "devices" | "profile" | undefined>(undefined);
  const [search, setSearch] = useState("");
  const close = () => setDialog(undefined);
  return (
    <aside>
      <header>
        <img src="logo.svg" alt="" width="30" height="30" />
        <h1>Chats</h1>
        <IconButton id="new-chat" name="plus" label="New chat" onClick={() => setDialog("chat")} />
      </header>
      <input type="search" placeholder="Search messages" onInput={(event) => setSearch(event.currentTarget.value.trim())} />
      {search ? <SearchResults app={app} text={search} /> : (
        <nav>
          {app.inbox?.map((entry) => <Entry key={entry.name} app={app} {...entry} />)}
          {!app.inbox?.length && <p class="empty">No conversations yet.</p>}
          {app.requests.length > 0 && (
            <section id="requests">
              <p class="empty">Message requests</p>
              {app.requests.map((entry) => <Entry key={entry.name} app={app} {...entry} />)}
            </section>
          )}
        </nav>
      )}
      <footer>
        <button id="profile" class="row" title="Edit your profile" onClick={() => setDialog("profile")}>
          <UserAvatar app={app} user={app.login.user} />
          <span>
            <strong><UserName app={app} user={app.login.user} /></strong>
            <small id="state">{app.online && app.me ? "Online" : "Connecting…"}</small>
          </span>
        </button>
        <button id="devices" onClick={() => setDialog("devices")}>Devices</button>
      </footer>
      {dialog === "chat" && <NewChatDialog app={app} close={close} />}
      {dialog === "devices" && <DevicesDialog app={app} close={close} />}
      {dialog === "profile" && <ProfileDialog app={app} close={close} />}
    </aside>
  );
}
