import type { Conversation, Device, Problem } from "@columba/client/device";
import type { JSX } from "preact";
import { useApp } from "./app.js";
import { UserError } from "./errors.js";
import { Dialog, type Fields, Form } from "./forms.js";
import { openChat } from "./route.js";

const TITLE_MAX_CHARACTERS = 64;

const partnersOf = (chats: Conversation[]) => chats.filter(({ direct }) => direct).map(({ title }) => title);

/** The nodes accept any name as a member's. A name without a device is most likely mistyped. */
export async function readUsers(device: Device, input: string, chats: Conversation[]): Promise<string[]> {
  const names = input.normalize("NFC").split(",").map((name) => name.trim().replace(/^@/, ""));
  const users = [...new Set(names)].filter((name) => name && name !== device.user);
  const exists = async (user: string) => partnersOf(chats).includes(user) || (await device.person({ user })).devices.length > 0;
  if (users.length === 0) throw new UserError("Enter the name of another user.");
  for (const user of users) {
    if (await exists(user)) continue;
    const guess = user.toLowerCase();
    throw new UserError(`Nobody has signed in as “${user}”. ${await exists(guess) ? `Did you mean “${guess}”?` : "Check the spelling."}`);
  }
  return users;
}

export function UsersInput({ label, chats }: { label: string; chats: Conversation[] }): JSX.Element {
  return (
    <label>
      {label}
      <input name="members" list="partners" dir="auto" placeholder="@name, @name" autocapitalize="off" required />
      <datalist id="partners">{partnersOf(chats).map((user) => <option key={user} value={user} />)}</datalist>
    </label>
  );
}

/** One other user without a title makes a direct conversation; anything else makes a group. */
async function startChat(device: Device, members: string[], title: string, text: string, chats: Conversation[]): Promise<string> {
  const [user] = members;
  if (user && members.length === 1 && !title) {
    const { conversation } = await device.directName({ user });
    if (!partnersOf(chats).includes(user)) {
      await device.createConversation({ conversation, members, encryption: "encrypted" }).catch((error: Problem) => {
        // It may exist without the setting.
        if (error.code !== "NOT_ALLOWED" && error.code !== "NOT_SUPPORTED") throw error;
      });
    }
    return (await device.send({ toUser: user, text })).conversation;
  }
  const conversation = crypto.randomUUID();
  title ||= [...[device.user, ...members].join(", ")].slice(0, TITLE_MAX_CHARACTERS).join("");
  await device.createConversation({ conversation, members, title, encryption: "encrypted" }).catch((error: Problem) => {
    if (error.code !== "NOT_SUPPORTED") throw error;
    return device.createConversation({ conversation, members, title }); // the cluster's upgrade is not finalized
  });
  await device.send({ to: conversation, text });
  return conversation;
}

export function NewChatDialog({ chats }: { chats: Conversation[] }): JSX.Element {
  const { device } = useApp();
  const submit = async ({ members = "", title = "", text = "" }: Fields) => {
    openChat(await startChat(device, await readUsers(device, members, chats), title.trim(), text, chats));
  };
  return (
    <Dialog title="New chat">
      <Form submit={submit}>
        <UsersInput label="To" chats={chats} />
        <label>Group name <input name="title" dir="auto" autocomplete="off" placeholder="Optional" /></label>
        <label>Message <input name="text" dir="auto" autocomplete="off" required /></label>
        <button class="primary">Send</button>
      </Form>
    </Dialog>
  );
}
