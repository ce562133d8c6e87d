// Reports a message or a user to the application's moderators.

import type { Message } from "@columba/client/device";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "./app.js";
import { Quote } from "./bubble.js";
import { Dialog, type Fields, Form, Switch, closeDialog } from "./forms.js";
import { useBlocked } from "./settings.js";

// Each takes up to three of the 1,024 bytes that a reason may have.
const REASON_MAX_CHARACTERS = 300;
const ERRORS = { RATE_LIMITED: "You have sent many reports. Try again later." };

export function BlockSwitch({ user }: { user: string }): JSX.Element {
  const [blocked, block] = useBlocked();
  return <Switch name="block" label="Block this person" isOn={blocked.includes(user)} change={(isOn) => block(user, isOn)} />;
}

export function ReportDialog({ conversation, user, message }: { conversation: string; user: string; message?: Message }): JSX.Element {
  const { device } = useApp();
  // Taken at once, or the sender could edit or delete the text while the user types a reason.
  const [seen] = useState(() => message && { message, proof: device.evidence(message) });
  const [isSent, setIsSent] = useState(false);
  const submit = async ({ reason }: Fields) => {
    await device.report(seen ? { number: seen.message.number, ...(await seen.proof), reason } : { conversation, user, reason });
    setIsSent(true);
  };
  return isSent ? (
    <Dialog key="sent" title="Report sent">
      <p>Thank you. The moderators will look at it.</p>
      <BlockSwitch user={user} />
      <button class="primary" autofocus onClick={closeDialog}>Done</button>
    </Dialog>
  ) : (
    <Dialog title={seen ? "Report this message" : `Report @${user}`}>
      {seen && <Quote message={seen.message} />}
      <Form submit={submit} errors={ERRORS}>
        <label>What is wrong? <input name="reason" dir="auto" autocomplete="off" placeholder="Optional" maxLength={REASON_MAX_CHARACTERS} /></label>
        <p class="hint">The moderators will see your name{seen ? " and this message, but no other" : ", but no"} encrypted message.</p>
        <button class="primary">Send the report</button>
      </Form>
    </Dialog>
  );
}
