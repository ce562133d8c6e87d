// Safety numbers, which show that nobody has put a device of their own between two users.

import type { Person } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { App } from "./app.js";
import { Dialog, Form } from "./forms.js";
import { UserAvatar, UserName } from "./people.js";

function SafetyNumber({ app, user }: { app: App; user: string }): JSX.Element {
  const [person, setPerson] = useState<Person | undefined>(undefined);
  const [error, setError] = useState("");
  const load = () => app.device.person({ user }).then(setPerson, (reason: Error) => setError(reason.message));
  useEffect(() => void load(), [app.notices]);
  if (!person) return <p class="hint">{error || "Loading…"}</p>;
  const { digits, verified, problem } = person;
  return (
    <Form submit={() => app.device.verify({ user, digits }).finally(() => void load())}>
      {problem && <p class="error">{problem}</p>}
      {digits ? <code class="digits">{digits}</code> : <p class="hint">Has no device yet, and cannot read this chat.</p>}
      {digits && (verified ? <p class="badge">Verified</p> : <button class="primary">The numbers match</button>)}
    </Form>
  );
}

export function SafetyDialog({ app, members, close }: { app: App; members: string[]; close: () => void }): JSX.Element {
  const others = members.filter((user) => user !== app.login.user);
  const [chosen = others[0], choose] = useState<string | undefined>(undefined);
  return (
    <Dialog title="Safety numbers" close={close}>
      <p class="hint">Compare the number in person or on a call. If you both see the same, nobody is posing as either of you.</p>
      {others.map((user) => (
        <div key={user}>
          <button class="row" aria-expanded={user === chosen} onClick={() => choose(user)}>
            <UserAvatar app={app} user={user} /><strong><UserName app={app} user={user} /></strong>
          </button>
          {user === chosen && <SafetyNumber app={app} user={user} />}
        </div>
      ))}
    </Dialog>
  );
}
