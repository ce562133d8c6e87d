// How users and conversations are named and pictured.

import type { Conversation } from "@columba/client/device";
import { Fragment, type JSX } from "preact";
import type { App } from "./app.js";
import { Avatar } from "./widgets.js";

interface UserProps {
  app: App;
  user: string;
}

type TitleProps = { app: App } & Partial<Pick<Conversation, "title" | "direct">>;

/** Anybody can choose any display name, so the user id follows it, and a long name cannot push the id out of view. */
export function UserName({ app, user }: UserProps): JSX.Element {
  const name = app.profiles.nameOf(user);
  return <span class="name" title={`@${user}`}><bdi>{name}</bdi>{name !== user && <> <bdi class="id">@{user}</bdi></>}</span>;
}

/** For summaries, which have no room for ids. */
export function ShortNames({ app, users }: { app: App; users: string[] }): JSX.Element {
  const names = users.map((user, index) => (
    <Fragment key={user}>{index > 0 && ", "}<bdi title={`@${user}`}>{app.profiles.nameOf(user)}</bdi></Fragment>
  ));
  return <>{names}</>;
}

export function UserAvatar({ app, user }: UserProps): JSX.Element {
  return <Avatar id={user} {...app.profiles.of(user)} />;
}

export function ChatTitle({ app, title = "", direct }: TitleProps): JSX.Element {
  return <strong>{direct ? <UserName app={app} user={title} /> : title}</strong>;
}

export function ChatAvatar({ app, title = "", direct }: TitleProps): JSX.Element {
  return direct ? <UserAvatar app={app} user={title} /> : <Avatar id={title} group />;
}

export function Typing({ app, typing }: { app: App; typing: string }): JSX.Element {
  const users = typing.split(", ");
  return <span class="typing"><ShortNames app={app} users={users} /> {users.length > 1 ? "are" : "is"} typing…</span>;
}
