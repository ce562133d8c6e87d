// The methods that pass through unchanged to the bridge (docs/internals/bridge.md).

import type {
  CallOptions, ContactRule, Conversation, Details, GroupSettings, NewMessage, NewReport, PageOf, Person, Profile, Query, Role, Status,
} from "./types.js";

type Call<Input, Output = unknown> = (input: Input, options?: CallOptions) => Promise<Output>;
type BareCall<Output = unknown, Input = Record<string, never>> = (input?: Input, options?: CallOptions) => Promise<Output>;
type Members = { conversation: string; members: string[] };
type Settings = Pick<Conversation, "archived" | "pinned" | "markedUnread" | "mutedUntilMs" | "draft">;
type StoredFile = { id: string; bytes: number; quotaBytes: number; uploadedAtMs: number; conversation: string };

export interface OfflineMethods {
  /** Resolves when the message is on disk. It is encrypted and sent once, in the background. */
  send: Call<NewMessage, { number: number; conversation: string }>;
  edit: Call<{ number: number } & ({ text: string } | { data: unknown })>;
  delete: Call<{ number: number; forMe?: boolean }>;
  /** Without `reaction`, removes the user's. */
  react: Call<{ number: number; reaction?: string }>;
  /** Proof of a message's text, for `report`. It stays valid if the sender edits or deletes the message. */
  evidence: Call<{ number: number }, { evidence: string }>;
  /** Queues a failed message or change again. */
  retry: Call<{ number: number }>;
  /** Discards a message or change that has failed or not left. */
  cancel: Call<{ number: number }>;
  /** Removes a message from `incoming`. */
  acknowledge: Call<{ number: number }>;
  /** `upTo` is a message's id; the default is the newest. */
  markRead: Call<{ conversation: string; upTo?: string }>;
  /** Permanently removes the messages so far, from all devices of this user alone. */
  clear: Call<{ conversation: string }>;
  /** `accepted` moves a message request to the inbox. To decline one, `block` its sender or leave the group. */
  updateInbox: Call<{ conversation: string; accepted?: true } & Partial<Settings>>;
  block: Call<{ user: string; blocked: boolean }>;
  /**
   * Lets this device write to a conversation without encryption, as large channels and members without devices need.
   * Messages that are already queued stay encrypted. NOT_ALLOWED: the conversation is already encrypted.
   */
  allowPlain: Call<{ conversation: string; allowed: boolean }>;
  /** Approves that the user's new device, of which a notice has told, gets this device's messages of the last 14 days. */
  resend: Call<{ user: string }>;
  /** Decides for all members whether messages from now on can be shared with later members. `text` tells the group. */
  allowSharing: Call<{ conversation: string; allowed: boolean; text?: string }>;
  /** The name of the direct conversation with a user. */
  directName: Call<{ user: string }, { conversation: string }>;
  /** Reads what the device has stored. */
  list<Q extends Query>(query: Q, options?: CallOptions): Promise<PageOf<Q>>;
  status: BareCall<Status>;
  /** Returns, once, a key that `createArchive` could not return or that an earlier release has stored. */
  archiveKey: BareCall<{ recoveryKey: string }>;
  /** Erases that key unread. */
  forgetArchiveKey: BareCall;
  /** Disconnects, for all tabs. Other calls fail until `resume`. */
  suspend: BareCall;
  resume: BareCall;
  /** Reconnects at once. Browsers do so by themselves. */
  networkChanged: BareCall;
}

export interface OnlineMethods {
  /** Waits, without a timeout, until the device has caught up. From then on, others can encrypt for it. */
  connect: BareCall<Status>;
  /**
   * Waits, without a timeout, until the queue is empty. Check `failed` in the result. A message stays queued while
   * no recipient has a device.
   */
  flush: BareCall<Status>;
  /** A name that exists fails with `ALREADY_EXISTS`, except for that of the user's own direct conversation. */
  createConversation: Call<Members & { title?: string } & Partial<Details> & Pick<GroupSettings, "encryption">>;
  /** If the name exists and the user is a member, adds the missing members, whoever owns that conversation. */
  createOrJoinConversation: Call<
    Members & { title?: string } & Partial<Details> & Pick<GroupSettings, "encryption">, { conversation: string }
  >;
  /** Creates a conversation under a generated name. */
  createUnnamedConversation: Call<
    Omit<Members, "conversation"> & { title?: string } & Partial<Details> & Pick<GroupSettings, "encryption">,
    { conversation: string }
  >;
  updateConversation: Call<{ conversation: string; title?: string } & Partial<Details & GroupSettings>>;
  /** `channel` is set for a large conversation, which has no typing events. */
  settings: Call<{ conversation: string }, GroupSettings & { channel: boolean }>;
  leave: Call<{ conversation: string }>;
  /** For all members, up to 50 messages. The nodes see which ones are pinned. */
  pin: Call<{ conversation: string; id: string }>;
  unpin: Call<{ conversation: string; id: string }>;
  members: Call<{ conversation: string }, { members: { user: string; role: Role }[] }>;
  addMembers: Call<Members>;
  removeMembers: Call<Members>;
  /** Removes users, members or not, so that nobody can add them. Bans are for admins and owners. */
  ban: Call<Members>;
  /** Adds nobody back. */
  unban: Call<Members>;
  bans: Call<{ conversation: string }, { users: string[] }>;
  setRole: Call<Members & { role: Role }>;
  /** Reports to the application's backend, which can then read that one message. */
  report: Call<NewReport>;
  typing: Call<{ conversation: string }>;
  receipts: Call<{ conversation: string; id: string }, { receipts: { user: string; status: "sent" | "delivered" | "read" }[] }>;
  /** Changes what is given in the user's own profile. */
  setProfile: Call<Partial<Omit<Profile, "user">>>;
  /** Of up to 100 users, in their order. The device does not store them. */
  profiles: Call<{ users: string[] }, { profiles: Profile[] }>;
  setContact: Call<{ user: string; rule: ContactRule }>;
  /** The rule for all users who have none of their own. "unset" allows them. */
  setStrangers: Call<{ rule: ContactRule }>;
  contacts: BareCall<{ contacts: { user: string; rule: ContactRule }[]; strangers: ContactRule }>;
  presence: Call<{ user: string }, { online: boolean; lastSeenMs: number }>;
  /** The user's devices that the cluster knows, linked or not. */
  devices: BareCall<{ devices: { name: string; online: boolean; lastSeenMs: number }[] }>;
  setPushToken: Call<{ token?: string }>;
  /** The files that the user has uploaded from any device, and the quota that they count against (0: none). */
  files: BareCall<{ files: StoredFile[]; quotaBytes: number }>;
  /** Removes one of the user's files, even if messages refer to it. Give either field. */
  deleteFile: Call<{ id?: string; mediaUrl?: string }>;
  /** A user's linked devices and safety number; by default, those of the device's own user. */
  person: BareCall<Person, { user?: string }>;
  /** Records that the user reported this safety number. WRONG_KEY: it differs. Without `digits`, undoes that. */
  verify: Call<{ user: string; digits?: string }>;
  /** Digits that are equal for members who see the same group, and the members who cannot read yet. */
  compare: Call<{ conversation: string }, { epoch: number; deviceCount: number; digits: string; waiting: string[] }>;
  /** Adds another device of the user, by the digits of its `person()`. It joins this device's archive by itself. */
  link: Call<{ device: string; digits: string; withoutArchive?: boolean }>;
  /** Removes a device permanently. */
  unlink: Call<{ device: string }>;
  /** Makes this the user's only device, after the others were lost. Its first messages can wait a minute. */
  resetDevices: BareCall;
  /** Tells the group with `text`, and gives another member up to `limit` of the newest shareable messages. */
  shareHistory: Call<{ conversation: string; user: string; limit: number; text?: string }, { count: number }>;
  /** Starts saving the history on the nodes, encrypted under a new recovery key, which the device does not keep. */
  createArchive: BareCall<{ recoveryKey: string }>;
  /** Waits until everything is saved. */
  syncArchive: BareCall;
  /** Lets a linked device call `joinArchive` without the key. */
  shareArchive: Call<{ device: string }>;
  /** Loads the history. */
  joinArchive: BareCall<unknown, { recoveryKey?: string }>;
  deleteArchive: BareCall<unknown, { recoveryKey?: string }>;
}

export type Methods = OfflineMethods & OnlineMethods;

/** Whether a call may run again when the tab that ran it has died. Even an edit could undo a later one. */
export type Repeat = "repeatable" | "once";

export const METHODS: Record<keyof Methods, Repeat> = {
  send: "once", edit: "once", delete: "once", react: "once", retry: "once", cancel: "once", updateInbox: "once",
  block: "once", markRead: "once", createConversation: "once", updateConversation: "once", addMembers: "once",
  createOrJoinConversation: "once", createUnnamedConversation: "once",
  removeMembers: "once", setRole: "once", setPushToken: "once", verify: "once", link: "once", unlink: "once",
  archiveKey: "once",
  resetDevices: "once", createArchive: "once", shareArchive: "once", joinArchive: "once", deleteArchive: "once",
  clear: "once", ban: "once", unban: "once", setProfile: "once", allowPlain: "once", leave: "once", pin: "once",
  unpin: "once", setContact: "once", setStrangers: "once", deleteFile: "once", report: "once",
  resend: "once", allowSharing: "once", shareHistory: "once",

  acknowledge: "repeatable", directName: "repeatable", list: "repeatable", status: "repeatable",
  suspend: "repeatable", resume: "repeatable", networkChanged: "repeatable",
  connect: "repeatable", flush: "repeatable", members: "repeatable", typing: "repeatable", receipts: "repeatable",
  presence: "repeatable", devices: "repeatable", person: "repeatable", compare: "repeatable", syncArchive: "repeatable",
  bans: "repeatable", profiles: "repeatable", settings: "repeatable", contacts: "repeatable", files: "repeatable",
  evidence: "repeatable", forgetArchiveKey: "repeatable",
};
