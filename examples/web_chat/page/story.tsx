// The rows between the messages that say what happened to the group.

import type { Message, Story } from "@columba/client/device";
import type { JSX } from "preact";
import { ShortNames, UserName } from "./people.js";

const NAMED_MAX = 5;

function Users({ users, total }: Story): JSX.Element {
  const named = users.slice(0, NAMED_MAX);
  if (named.length === 0) return <>{total === 1 ? "a member" : `${total} members`}</>;
  return <><ShortNames users={named} />{total > named.length && ` and ${total - named.length} more`}</>;
}

export function StoryRow({ message: { number, sender, own }, story, isDirect }: { message: Message; story: Story; isDirect: boolean }): JSX.Element {
  const actor = own ? "You" : sender ? <UserName user={sender} /> : "An administrator";
  const texts = {
    created: <>{actor} {isDirect ? "started the chat" : "created the group"}</>,
    joined: <>{actor} added <Users {...story} /></>,
    left: story.total === 1 && story.users[0] === sender ? <>{actor} left</> : <>{actor} removed <Users {...story} /></>,
    renamed: <>{actor} renamed the chat{story.title && <> to “<bdi>{story.title}</bdi>”</>}</>,
    encrypted: <>{actor} turned on end-to-end encryption</>,
    earlier: "Earlier messages were encrypted before you joined on this device",
  };
  return <p class="day story" data-number={number}>{texts[story.kind]}</p>;
}
