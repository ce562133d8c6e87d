// The values that a device accepts and returns. All are plain data.

export interface DeviceName {
  user: string;
  device: string;
  /** The folder for devices' files: a path in Node.js, a name in browsers. The default is "columba-devices". */
  folder?: string;
}

/**
 * `user` and `device` default to the token's `sub` and `did`. If the token has no `did`, the device gets a random name,
 * and keeps it. Pass `user` to open such a device without waiting for a token; with a `did`, pass `device` too. Also pass
 * them if other claims of the token name the user or the device.
 */
export interface DeviceOptions extends Partial<DeviceName> {
  /** A gateway's URL, or several, which are tried in turn. */
  url: string | readonly string[];
  /**
   * A JWT, or a function that fetches one. A function is called again when it has failed or its token expires.
   * Once the gateway rejects a string, `connect` and `flush` fail with UNTRUSTED instead of waiting.
   */
  token: string | (() => string | Promise<string>);
  /** Encrypts the files in Node.js. Browsers always encrypt them, with a key of their own. */
  passphrase?: string;
  /** Lets a new device in Node.js do without `passphrase`. Whoever can read its folder then has its keys and messages. */
  plainFiles?: boolean;
  /** The limit for a request to the cluster. */
  timeoutMs?: number;
  /** Lets the servers remove encrypted messages from this device, as BackendService's RemoveMessage does. Give it in every tab. */
  allowModeration?: boolean;
  /** Writes without encryption where the nodes report the setting "plain", unless the device knows the conversation as encrypted. */
  trustPlain?: boolean;
  /** A hidden tab releases the device, and its calls wait until it is visible. Set it on iOS, which suspends tabs without notice. */
  pauseWhenHidden?: boolean;
  /** Called at first, and after each change. The default logs errors. */
  onStatus?: (status: Status) => void;
  /** A user's devices changed, or the device rejected something. It is reported once, to the open tabs: show it to the user. */
  onNotice?: (notice: Notice) => void;
  /** A conversation's members changed. It is reported once, to the open tabs, and is not stored. */
  onMembers?: (change: MembersChange) => void;
}

export interface Problem {
  /** One of Columba's error names, or STORAGE_LOST, INTERRUPTED or CLOSED. */
  code: string;
  message: string;
  retryable: boolean;
}

export interface Status {
  /** With `needsLink`, nobody encrypts for this device: `link` it from another one, or call `resetDevices` if all are lost. */
  state: "offline" | "catchingUp" | "live" | "needsLink" | "stopped" | "suspended";
  /** Messages and changes that have not been sent yet. */
  queued: number;
  /** Those that were given up: `retry` or `cancel` them. */
  failed: number;
  error?: Problem;
  archive: {
    exists: boolean;
    loading: boolean;
    loaded: number;
    unsaved: number;
    /** The recovery key restores everything that this device has, or is sent. */
    current?: boolean;
    /** `archiveKey` has yet to return the recovery key. */
    keepsKey?: boolean;
    /** Until the recovery ends, this device keeps a key that reads as much as the recovery key. */
    recovering?: boolean;
    /** A device was removed that may have kept the recovery key. If it was stolen, replace the key. */
    keyExposed?: boolean;
    error?: Problem;
  };
}

export interface Notice {
  user: string;
  text: string;
  problem: boolean;
}

export interface MembersChange {
  conversation: string;
  /** "left" includes removals and bans. "changed" is a role or a setting. */
  change: "joined" | "left" | "changed";
  /** At most 100. */
  users: string[];
  /** Empty if a backend did it. */
  by: string;
}

/** Of a user or a conversation. They are not encrypted. In a change, "" or {} removes one. */
export interface Details {
  /** Any line of text that a user chose, such as a URL or the `mediaUrl` of an upload. */
  avatar: string;
  /** The application's own: up to 16, with 4,096 bytes in all. A change replaces all of them. */
  fields: Record<string, string>;
}

/** Empty if the user has set nothing, or has blocked this one. */
export interface Profile extends Details {
  user: string;
  /** For display. It is not unique. */
  name: string;
  /** Reported only to that user. */
  hidePresence: boolean;
}

export type MessageState = "received" | "queued" | "sending" | "stored" | "delivered" | "read" | "failed";

/** As its sender describes it: trust neither name nor type. */
export interface Attachment {
  name: string;
  type: string;
  bytes: number;
}

export interface Message {
  /** Identifies the message on this device, also while it is queued. */
  number: number;
  /** Identifies it everywhere, once it has left the queue. */
  id?: string;
  conversation: string;
  /** As `Conversation.id`. */
  conversationId?: string;
  sender: string;
  own: boolean;
  /** 1 text, 2 image, 3 file, 4 audio, 5 video, 6 system, or one of the application's from 8 to 255. */
  type?: number;
  text: string;
  /** `text`, parsed, if the type is the application's and the text is JSON. Any member can send any value: check it. */
  data?: unknown;
  createdAtMs: number;
  expiresAtMs?: number;
  /** The id of the message that it replies to. */
  replyTo?: string;
  /** The messages in its thread that are on this device. */
  replyCount: number;
  state: MessageState;
  /** The state of the user's pending edit, deletion or reaction. */
  change?: MessageState;
  /** Why it has failed, or has not left yet. With the code REJECTED, `message` is the backend's reason, for the user. */
  failure?: Problem;
  /** If false, the servers can read it and could have forged it. */
  encrypted: boolean;
  edited: boolean;
  deleted: boolean;
  /** It was deleted by a moderator or a group's admin, and not by its sender. */
  moderated?: boolean;
  /** The device could not decrypt its text or, without a `problem`, its last edit, and has asked the sender for it. */
  resend?: "waiting" | "failed";
  pinned?: boolean;
  /** Older messages may be missing between this one and the next in the list. */
  gapBefore: boolean;
  mentionsMe: boolean;
  /** Why this device cannot read it. */
  problem?: Problem;
  mediaUrl?: string;
  attachment?: Attachment;
  reactions: { text: string; count: number; own: boolean }[];
  /** Set for a row that `withStory` has added. `sender` did it, or a backend if that is empty. */
  story?: Story;
}

export interface Story {
  /** "earlier" stands for encrypted messages from before the user or this device joined. */
  kind: "created" | "joined" | "left" | "renamed" | "encrypted" | "earlier";
  /** Up to 100 of the `total` affected. */
  users: string[];
  total: number;
  /** The new one, if it is known. */
  title: string;
}

/** The only kind of message that the nodes accept in a conversation. "encrypted" is permanent. */
export type Encryption = "plain" | "encrypted";

export interface Conversation extends Details {
  /** Push notifications name the conversation by it. Calls accept it in place of the name. */
  id?: string;
  name: string;
  /** Any member may have chosen it. Let only a `direct` conversation look like a person. */
  title: string;
  /** Who added the user to a group, if that is known. */
  addedBy?: string;
  /** The user's own, once it is known. */
  role?: Role;
  unread: number;
  /** Who is typing, such as "ann, bob". */
  typing: string;
  draft: string;
  activeMs: number;
  mutedUntilMs: number;
  readUpTo?: string;
  newest?: Message;
  direct: boolean;
  encrypted: boolean;
  /** Absent if it is not set, or not known yet. */
  encryption?: Encryption;
  /** What is written now can be shared with later members: see `allowSharing`. Show it beside the input. */
  allowsSharing?: boolean;
  archived: boolean;
  pinned: boolean;
  markedUnread: boolean;
  left: boolean;
  request: boolean;
}

export type Query = {
  limit?: number;
  /** Centers messages, a thread or search results on the message with this number or id, instead of showing the newest. */
  around?: number | string;
  /** How large `older` and `newer` let a watch grow. The default is 200. */
  maxRows?: number;
} & (
  | { kind: "inbox" | "requests" }
  | { kind: "messages"; conversation: string; withStory?: boolean }
  /** The nodes say which messages are pinned, so an offline device reports none, and `hasMore`. */
  | { kind: "pinned"; conversation: string }
  /** The direct replies to the message with this number. */
  | { kind: "thread"; number: number }
  | { kind: "search"; text: string; conversation?: string }
);

export interface Page<Item> {
  /** Newest first. In a watch, a row that has not changed is the same object as in the previous page. */
  items: Item[];
  /** Whether there may be older rows. */
  hasMore: boolean;
  hasNewer?: boolean;
  /** Whether a watch is fetching rows that the device lacks. */
  loading?: boolean;
  /** Set in a list of one conversation's messages. */
  conversation?: Conversation;
}

export type PageOf<Q extends Query> = Page<Q["kind"] extends "inbox" | "requests" ? Conversation : Message>;

export interface Watch {
  /** Shows more or fewer rows, up to 10,000. */
  setLimit(limit: number): void;
  close(): void;
}

/** What `watch` returns: a window that moves over the list. */
export interface ListWindow extends Watch {
  /** Shows older messages, and beyond `maxRows` drops newer ones. It does nothing while the page is `loading`. */
  older(): void;
  /** The reverse. At the newest message, the watch follows new messages again. */
  newer(): void;
  /** Shows the first number of rows `around` this message, or without one, the newest. */
  moveTo(message?: number | string): void;
}

export type NewMessage = ({ to: string; toUser?: never } | { toUser: string; to?: never }) & {
  text?: string;
  /** A message's number. */
  replyTo?: number;
  /** From `upload`. */
  mediaUrl?: string;
  mentions?: string[];
  mentionsEveryone?: boolean;
  /** As in a Message. The default follows from the attachment. */
  type?: number;
  /** Sent as JSON, in place of `text`. It needs a `type` from 8 to 255. */
  data?: unknown;
  ttlSeconds?: number;
};

export interface Person {
  user: string;
  devices: { name: string; sinceMs: number }[];
  /** The safety number. For the device's own user, the digits with which another device links this one. */
  digits: string;
  verified: boolean;
  /** Whether this device is one of its own user's. */
  linked: boolean;
  problem?: string;
}

/** A message by its number, a message that may have left the device, or a user. `reason` has at most 1,024 bytes. */
export type NewReport = { reason?: string } & (
  | { number: number; evidence?: string }
  | { conversation: string; user: string; id: string; evidence: string }
  | { conversation: string; user: string }
);

export type Role = "member" | "admin" | "owner";

export interface GroupSettings {
  /** "admins" includes owners. */
  maySend: "all" | "admins";
  mayAdd: "all" | "admins";
  /** Which unencrypted messages a user who is added later can read. */
  history: "all" | "sinceJoining";
  /** 0 keeps messages. */
  retentionSeconds: number;
  encryption?: Encryption;
}

/** With "asks", the other user's conversations arrive as message requests. "unset" leaves it to the rule for strangers. */
export type ContactRule = "unset" | "allowed" | "asks" | "blocked";

/** An HTTP server of yours that stores encrypted attachments, instead of the nodes. */
export interface Endpoint {
  endpoint?: string;
  /** The value of the Authorization header. */
  authorization?: string;
}

export interface CallOptions {
  /** Fails the call with CANCELLED. It may still take effect. */
  signal?: AbortSignal;
}
