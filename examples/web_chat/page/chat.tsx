import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { ChatProps, Target } from "./bubble.js";
import { Composer } from "./composer.js";
import { ChatAvatar, ChatTitle, ShortNames, Typing } from "./people.js";
import { SafetyDialog } from "./safety.js";
import { Thread } from "./thread.js";
import { Timeline } from "./timeline.js";
import { Icon, IconButton } from "./widgets.js";

// More than the header has room for.
const NAMED_MEMBERS_MAX = 30;

/** The device does not store member lists, so each membership event and each reconnection reads the list again. */
function useMembers({ app, conversation }: ChatProps): string[] {
  const [users, setUsers] = useState<string[]>([]);
  // A direct conversation exists only once its first message has left.
  const exists = conversation.messages.page.items.some(({ state }) => state !== "queued" && state !== "sending");
  useEffect(() => {
    if (!app.online) return;
    let wanted = true;
    app.device.members({ conversation: conversation.name })
      .then(({ members }) => wanted && setUsers(members.map(({ user }) => user).sort()), console.warn);
    return () => void (wanted = false);
  }, [app.online, exists, conversation.membershipEvents]);
  return users;
}

function Header(props: ChatProps): JSX.Element {
  const { app, conversation } = props;
  const { title = "", typing, direct, addedBy } = conversation.entry ?? {};
  const members = useMembers(props);
  const [verifying, setVerifying] = useState(false);
  return (
    <header>
      <IconButton id="back" name="back" label="Back" onClick={() => app.open(undefined)} />
      <ChatAvatar app={app} title={title} direct={direct} />
      <div>
        <ChatTitle app={app} title={title} direct={direct} />
        <small>
          {typing ? <Typing app={app} typing={typing} /> : <>
            {addedBy && <>Added by <bdi>{addedBy}</bdi> · </>}
            <span id="members"><ShortNames app={app} users={members.slice(0, NAMED_MEMBERS_MAX)} /></span>
          </>}
        </small>
      </div>
      <button id="safety" class="badge" disabled={!app.online} onClick={() => setVerifying(true)}>
        <Icon name="lock" label="Safety numbers" /><span>End-to-end encrypted</span>
      </button>
      {verifying && <SafetyDialog app={app} members={members} close={() => setVerifying(false)} />}
    </header>
  );
}

function MessageRequest({ app, conversation }: ChatProps): JSX.Element {
  const accept = () => app.run(app.device.updateInbox({ conversation: conversation.name, accepted: true, archived: false }));
  return (
    <footer>
      <div>This is a message request.</div>
      <button id="decline" onClick={() => app.run(conversation.decline())}>Decline</button>
      <button id="accept" class="primary" onClick={accept}>Accept</button>
    </footer>
  );
}

export function Chat(props: ChatProps): JSX.Element {
  const { entry, thread } = props.conversation;
  const [target, setTarget] = useState<Target | undefined>(undefined);
  return (
    <>
      <main>
        <Header {...props} />
        <Timeline {...props} setTarget={setTarget} />
        {entry?.request && <MessageRequest {...props} />}
        {entry?.left ? <footer>You are no longer a member.</footer> : <Composer {...props} target={target} setTarget={setTarget} />}
      </main>
      {thread && <Thread key={thread.parent.number} {...props} thread={thread} />}
    </>
  );
}
