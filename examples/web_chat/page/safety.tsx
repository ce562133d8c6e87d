// Safety numbers, which show that nobody has put a device of their own between two users.

import type { Person } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useApp } from "./app.js";
import { explain } from "./errors.js";
import { Dialog, Form } from "./forms.js";
import { MemberList, UserLabel } from "./people.js";

const CHANGED = { WRONG_KEY: "The number has just changed. Compare it again." };

function SafetyNumber({ user }: { user: string }): JSX.Element {
  const app = useApp();
  const [person, setPerson] = useState<Person | undefined>(undefined);
  const [error, setError] = useState("");
  const load = () => app.device.person({ user }).then(setPerson, (reason) => setError(explain(reason)));
  useEffect(() => void load(), []);
  if (!person) return <p class="hint">{error || "Loading…"}</p>;
  const { digits, verified, problem } = person;
  return (
    <Form submit={() => app.device.verify({ user, digits }).finally(() => void load())} errors={CHANGED}>
      {problem && <p class="error">{problem}</p>}
      {digits ? <code class="digits">{digits}</code> : <p class="hint">Has no device yet, and cannot read this chat.</p>}
      {digits && (verified ? <p class="badge">Verified</p> : <button class="primary">The numbers match</button>)}
    </Form>
  );
}

export function SafetyDialog({ members }: { members: { user: string }[] }): JSX.Element {
  const { device } = useApp();
  const others = members.filter(({ user }) => user !== device.user);
  const [chosen = others[0]?.user, choose] = useState<string | undefined>(undefined);
  return (
    <Dialog title="Safety numbers">
      <p class="hint">Compare the number in person or on a call. If you both see the same, nobody is posing as either of you.</p>
      <MemberList members={others} row={({ user }) => (
        <div key={user} class="stack">
          <button class="row" aria-expanded={user === chosen} onClick={() => choose(user)}><UserLabel user={user} /></button>
          {user === chosen && <SafetyNumber user={user} />}
        </div>
      )} />
    </Dialog>
  );
}
