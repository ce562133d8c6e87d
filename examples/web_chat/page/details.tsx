// A conversation's settings: the user's own, and in a group those of all members.

import type { GroupSettings, Role } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useApp } from "./app.js";
import { type ChatProps, closeChat } from "./chat.js";
import { Dialog, type Fields, Form, Switch } from "./forms.js";
import { UsersInput, readUsers } from "./new-chat.js";
import { isMuted } from "./notify.js";
import { MemberList, UserLabel } from "./people.js";
import { BlockSwitch, ReportDialog } from "./report.js";

const SHARED_MESSAGES = 1000;
const FOREVER_MS = Date.UTC(2200, 0);
const ADMINS_ONLY = { NOT_ALLOWED: "Only the group's admins may do this." };
const ROLE_NAMES = { member: undefined, admin: "Admin", owner: "Owner" };

function OwnSettings({ entry }: ChatProps): JSX.Element {
  const { device } = useApp();
  const conversation = entry.name;
  return (
    <>
      <Switch name="mute" label="Mute, except for mentions" isOn={isMuted(entry)}
        change={(isOn) => device.updateInbox({ conversation, mutedUntilMs: isOn ? FOREVER_MS : 0 })} />
      <Switch name="pin" label="Keep at the top" isOn={entry.pinned} change={(pinned) => device.updateInbox({ conversation, pinned })} />
      <Switch name="archive" label="Archive" isOn={entry.archived} change={(archived) => device.updateInbox({ conversation, archived })} />
    </>
  );
}

interface MemberProps {
  conversation: string;
  user: string;
  role: Role;
  mayManage: boolean;
  mayShare: boolean;
}

function Member({ conversation, user, role, mayManage, mayShare }: MemberProps): JSX.Element {
  const { device } = useApp();
  const members = [user];
  const submit = async ({ action }: Fields) => {
    if (action === "role") await device.setRole({ conversation, members, role: role === "admin" ? "member" : "admin" });
    else if (action === "share") {
      if (confirm(`Give ${user} up to ${SHARED_MESSAGES} earlier messages?`)) await device.shareHistory({ conversation, user, limit: SHARED_MESSAGES });
    } else if (confirm(`Remove ${user} from the group?`)) await device.removeMembers({ conversation, members });
  };
  return (
    <Form submit={submit} errors={{ NOT_ALLOWED: "Only the group's owner may do this.", STALE_MEMBERS: `${user} has to sign in first.` }}>
      <div class="row member" data-user={user}>
        <UserLabel user={user} note={ROLE_NAMES[role]} />
        {mayShare && user !== device.user && <button name="action" value="share">Share history</button>}
        {mayManage && role !== "owner" && user !== device.user && <>
          <button name="action" value="role">{role === "admin" ? "Demote" : "Make admin"}</button>
          <button name="action" value="remove">Remove</button>
        </>}
      </div>
    </Form>
  );
}

function Group({ entry: { name: conversation, title, encrypted, allowsSharing = false }, members, chats }: ChatProps): JSX.Element {
  const { device, online } = useApp();
  const [settings, setSettings] = useState<Partial<GroupSettings>>({});
  useEffect(() => void (online && device.settings({ conversation }).then(setSettings, console.warn)), [online, members]);
  const isAdmin = members.some(({ user, role }) => user === device.user && role !== "member");
  const restrict = (rule: "maySend" | "mayAdd") => async (isOn: boolean) => {
    const change = { [rule]: isOn ? "admins" : "all" };
    await device.updateConversation({ conversation, ...change });
    setSettings({ ...settings, ...change });
  };
  const add = async (fields: Fields) => device.addMembers({ conversation, members: await readUsers(device, fields.members ?? "", chats) });
  const leave = async () => confirm("Leave this group?") && device.leave({ conversation }).then(closeChat);
  if (!online) return <p class="hint">Managing the group needs a connection.</p>;
  return (
    <>
      {isAdmin && <>
        <h2>Group</h2>
        <Form submit={({ title = "" }) => device.updateConversation({ conversation, title: title.trim() })} errors={ADMINS_ONLY}>
          <div class="row">
            <input key={title} name="title" dir="auto" aria-label="Group name" defaultValue={title} autocomplete="off" required />
            <button>Rename</button>
          </div>
        </Form>
        <Switch name="maySend" label="Only admins write" isOn={settings.maySend === "admins"} change={restrict("maySend")} />
        <Switch name="mayAdd" label="Only admins add members" isOn={settings.mayAdd === "admins"} change={restrict("mayAdd")} />
        {encrypted && <Switch name="sharing" label="New messages can be shared with later members" isOn={allowsSharing}
          change={(allowed) => device.allowSharing({ conversation, allowed })} />}
      </>}
      <h2>{members.length === 1 ? "1 member" : `${members.length} members`}</h2>
      <MemberList members={members} row={(member) => <Member key={member.user} conversation={conversation} mayManage={isAdmin}
        mayShare={allowsSharing && settings.history === "all"} {...member} />} />
      {(isAdmin || settings.mayAdd === "all") && (
        <Form submit={add} errors={{ NOT_ALLOWED: "That person cannot be added to this group." }}>
          <div class="row bottom"><UsersInput label="Add members" chats={chats} /><button>Add</button></div>
        </Form>
      )}
      <Form submit={leave}><button id="leave" class="danger">Leave the group</button></Form>
    </>
  );
}

export function DetailsDialog(props: ChatProps): JSX.Element {
  const { name: conversation, title, direct, left } = props.entry;
  const { device } = useApp();
  const [isReporting, setIsReporting] = useState(false);
  if (isReporting) return <ReportDialog conversation={conversation} user={title} />;
  const clear = async () => confirm("Delete all messages of this chat from your devices?") && device.clear({ conversation }).then(closeChat);
  return (
    <Dialog title={direct ? `@${title}` : title}>
      {!left && <OwnSettings {...props} />}
      {direct ? <BlockSwitch user={title} /> : !left && <Group {...props} />}
      {direct && <button id="report" class="danger" onClick={() => setIsReporting(true)}>Report this person</button>}
      <Form submit={clear}><button class="danger">Clear the history</button></Form>
    </Dialog>
  );
}
