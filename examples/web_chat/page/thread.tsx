import { Fragment, type JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Bubble, type Target, type ThreadProps } from "./bubble.js";
import { Composer, type ComposerProps } from "./composer.js";
import { SafetyDialog } from "./safety.js";
import { Avatar, Icon, IconButton, Typing, dayOf } from "./widgets.js";

const MEMBERS_REFRESH_MS = 15_000;

/** The device does not store member lists. */
function useMembers({ app, conversation }: ThreadProps): string[] {
  const [users, setUsers] = useState<string[]>([]);
  // A direct conversation exists only once its first message has left.
  const exists = conversation.timeline.some(({ state }) => state !== "queued" && state !== "sending");
  useEffect(() => {
    if (!app.online) return;
    const load = () => void app.device.members({ conversation: conversation.name })
      .then(({ members }) => setUsers(members.map(({ user }) => user).sort()), console.warn);
    const timer = setInterval(() => document.hidden || load(), MEMBERS_REFRESH_MS);
    load();
    return () => clearInterval(timer);
  }, [app.online, exists]);
  return users;
}

function Header(props: ThreadProps): JSX.Element {
  const { app, conversation } = props;
  const { title = "", typing, direct, addedBy } = conversation.entry ?? {};
  const members = useMembers(props);
  const [verifying, setVerifying] = useState(false);
  return (
    <header>
      <IconButton id="back" name="back" label="Back" onClick={() => app.open(undefined)} />
      <Avatar name={title} group={!direct} />
      <div>
        <strong>{title}</strong>
        <small>
          {typing ? <Typing users={typing} /> : <>{addedBy && <>Added by <bdi>{addedBy}</bdi> · </>}{members.join(", ")}</>}
        </small>
      </div>
      <button id="safety" class="badge" disabled={!app.online} onClick={() => setVerifying(true)}>
        <Icon name="lock" label="Safety numbers" /><span>End-to-end encrypted</span>
      </button>
      {verifying && <SafetyDialog app={app} members={members} close={() => setVerifying(false)} />}
    </header>
  );
}

function Timeline(props: ComposerProps): JSX.Element {
  const { conversation } = props;
  const bubbles = conversation.timeline.map((message, index, all) => {
    const previous = all[index - 1];
    const startsDay = !previous || dayOf(previous.createdAtMs) !== dayOf(message.createdAtMs);
    return (
      <Fragment key={message.number}>
        {previous && message.gapBefore && <p class="day">Some messages are not loaded yet</p>}
        {startsDay && <p class="day">{dayOf(message.createdAtMs)}</p>}
        <Bubble {...props} message={message} startsRun={startsDay || previous.sender !== message.sender} />
      </Fragment>
    );
  });
  return (
    <div id="scroller">
      <div class="timeline" role="log">
        {conversation.hasOlder && <button id="older" class="day" onClick={() => conversation.loadOlder()}>Show older messages</button>}
        {bubbles}
      </div>
    </div>
  );
}

function MessageRequest({ app, conversation }: ThreadProps): JSX.Element {
  const accept = () => app.run(app.device.updateInbox({ conversation: conversation.name, accepted: true }));
  return <footer><div>This is a message request.</div><button id="accept" onClick={accept}>Accept</button></footer>;
}

export function Thread(props: ThreadProps): JSX.Element {
  const [target, setTarget] = useState<Target | undefined>(undefined);
  return (
    <main>
      <Header {...props} />
      <Timeline {...props} setTarget={setTarget} />
      {props.conversation.entry?.request && <MessageRequest {...props} />}
      {props.conversation.entry?.left
        ? <footer>You are no longer a member.</footer>
        : <Composer {...props} target={target} setTarget={setTarget} />}
    </main>
  );
}
