// How users and conversations are named and pictured.

import type { Conversation } from "@columba/client/device";
import { Fragment, type JSX } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "./app.js";
import { Avatar } from "./widgets.js";

const LISTED_MAX = 30;

type TitleProps = Partial<Pick<Conversation, "title" | "direct">>;

/** Anybody can choose any display name, so the user id follows it, and a long name cannot push the id out of view. */
export function UserName({ user }: { user: string }): JSX.Element {
  const name = useApp().profiles.of(user).name || user;
  return <span class="name" title={`@${user}`}><bdi>{name}</bdi>{name !== user && <> <bdi class="id">@{user}</bdi></>}</span>;
}

/** For summaries, which have no room for ids. */
export function ShortNames({ users }: { users: string[] }): JSX.Element {
  const { profiles } = useApp();
  const names = users.map((user, index) => (
    <Fragment key={user}>{index > 0 && ", "}<bdi title={`@${user}`}>{profiles.of(user).name || user}</bdi></Fragment>
  ));
  return <>{names}</>;
}

export function UserAvatar({ user }: { user: string }): JSX.Element {
  return <Avatar id={user} {...useApp().profiles.of(user)} />;
}

export function UserLabel({ user, note }: { user: string; note?: string }): JSX.Element {
  return <><UserAvatar user={user} /><span class="grow"><strong><UserName user={user} /></strong>{note && <small>{note}</small>}</span></>;
}

/** A channel has thousands of members, so a long list shows its first rows and a search field. */
export function MemberList<T extends { user: string }>({ members, row }: { members: T[]; row: (member: T) => JSX.Element }): JSX.Element {
  const [search, setSearch] = useState("");
  const found = members.filter(({ user }) => user.toLowerCase().includes(search));
  return (
    <>
      {(members.length > LISTED_MAX || search) && (
        <input name="member" dir="auto" aria-label="Find a member" placeholder="Find a member by @name" autocomplete="off"
          onInput={(event) => setSearch(event.currentTarget.value.trim().replace(/^@/, "").toLowerCase())} />
      )}
      {found.slice(0, LISTED_MAX).map(row)}
      {found.length > LISTED_MAX && <p class="hint">and {found.length - LISTED_MAX} more</p>}
    </>
  );
}

export function ChatTitle({ title = "", direct }: TitleProps): JSX.Element {
  return <strong>{direct ? <UserName user={title} /> : <span class="name"><bdi>{title}</bdi></span>}</strong>;
}

export function ChatAvatar({ title = "", direct }: TitleProps): JSX.Element {
  return direct ? <UserAvatar user={title} /> : <Avatar id={title} group />;
}

export function Typing({ typing }: { typing: string }): JSX.Element {
  const users = typing.split(", ");
  return <span class="typing"><ShortNames users={users} /> {users.length > 1 ? "are" : "is"} typing…</span>;
}
