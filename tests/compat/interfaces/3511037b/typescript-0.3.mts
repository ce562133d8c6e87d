// Uses every handwritten export, option, method and field that @columba/client 0.3.0 adds to 0.2.0, and must keep
// compiling. The generated types follow from the schema in http.binpb.
import {
  BackendService, type Chat, type FileAddress, type FileRange, type SendResponse, type Upload as FileUpload,
} from "@columba/client";
import {
  type Attachment, type CallOptions, type Conversation, type Details, type Device, DeviceError, type DeviceName,
  type DeviceOptions, type Endpoint, type MembersChange, type Message, type MessageState, type NewMessage, type Notice,
  type OfflineMethods, type OnlineMethods, type Page, type PageOf, type Person, type Problem, type Profile, type Query,
  type Role, type Status, type Upload, type Watch, eraseDevice, openDevice,
} from "@columba/client/device";

declare const chat: Chat;
declare const file: Blob;
const signal = AbortSignal.abort();

const address: FileAddress = { conversation: "a", messageId: "b" };
const range: FileRange = { start: 0, end: 1 };
const plain: FileUpload[] = [{ conversation: "a", file, name: "b" }, { toUser: "a", file }];
[chat.upload(plain[0]), chat.upload(plain[1], { signal })] satisfies Promise<{ mediaUrl: string }>[];
[chat.download(address), chat.download({ ...address, ...range }, { signal })] satisfies Promise<Blob>[];
[chat.fileUrl(address), chat.fileUrl(address, { signal })] satisfies Promise<string>[];
chat.sendText({ toUser: "a", text: "b", mediaUrl: "c", type: 2 }) satisfies Promise<SendResponse>;
BackendService.typeName satisfies string;

// Opening and closing.
const name: DeviceName = { user: "a", device: "b", folder: "c" };
const options: DeviceOptions[] = [
  { url: "/", token: "a.b.c" },
  { url: ["/"] as readonly string[], token: () => "a.b.c", user: "a", device: "b", folder: "c", passphrase: "d", timeoutMs: 1 },
  {
    url: "/", token: () => Promise.resolve("a.b.c"), onStatus: (status: Status) => status,
    onNotice: (notice: Notice) => notice, onMembers: (change: MembersChange) => change,
  },
];
const device: Device = await openDevice(options[0]);
device satisfies OfflineMethods & OnlineMethods & { user: string; name: string };
[device.close(), eraseDevice(name), eraseDevice({ user: "a", device: "b" })] satisfies Promise<void>[];
[new DeviceError("A", "b"), new DeviceError("A", "b", true)] satisfies (Error & Problem)[];

// Calls.
const call: CallOptions = { signal };
const [number, conversation, user, members] = [1, "a", "b", ["c"]];
const details: Details = { avatar: "a", fields: { b: "c" } };
const endpoint: Endpoint = { endpoint: "a", authorization: "b" };
const message: NewMessage = { to: "a", text: "b", replyTo: 1, mediaUrl: "c", mentions: ["d"], ttlSeconds: 1 };
const upload: Upload = { file, name: "a", conversation, ...endpoint };
const roles: Role[] = ["member", "admin", "owner"];
[
  device.edit({ number, text: "a" }, call), device.delete({ number }), device.delete({ number, forMe: true }, call),
  device.react({ number }), device.react({ number, reaction: "a" }, call), device.retry({ number }, call),
  device.cancel({ number }, call), device.acknowledge({ number }, call), device.markRead({ conversation }),
  device.markRead({ conversation, upTo: "a" }, call), device.clear({ conversation }, call),
  device.updateInbox({ conversation }), device.block({ user, blocked: true }, call),
  device.updateInbox({ conversation, accepted: true, archived: true, pinned: true, markedUnread: true, mutedUntilMs: 1, draft: "a" }, call),
  device.suspend(), device.resume(), device.networkChanged(), device.createConversation({ conversation, members }),
  device.createConversation({ conversation, members, title: "a", avatar: "b", fields: {} }, call),
  device.updateConversation({ conversation }),
  device.updateConversation({ conversation, title: "a", retentionSeconds: 1, avatar: details.avatar, fields: {} }, call),
  device.addMembers({ conversation, members }, call), device.removeMembers({ conversation, members }, call),
  device.ban({ conversation, members }, call), device.unban({ conversation, members }, call),
  device.setRole({ conversation, members, role: roles[0] }, call), device.typing({ conversation }, call),
  device.setProfile({}), device.setProfile({ name: "a", avatar: "b", fields: {}, hidePresence: true }, call),
  device.setPushToken({}), device.setPushToken({ token: "a" }, call), device.verify({ user }),
  device.verify({ user, digits: "1" }, call), device.link({ device: "a", digits: "1" }, call),
  device.unlink({ device: "a" }, call), device.resetDevices(), device.syncArchive(), device.shareArchive({ device: "a" }, call),
  device.joinArchive(), device.joinArchive({ recoveryKey: "a" }, call),
  device.deleteArchive(), device.deleteArchive({ recoveryKey: "a" }, call),
] satisfies Promise<unknown>[];
[device.send(message, call), device.send({ toUser: "a" })] satisfies Promise<{ number: number; conversation: string }>[];
[device.status(), device.connect(), device.flush({}, call)] satisfies Promise<Status>[];
[device.archiveKey(), device.createArchive({}, call)] satisfies Promise<{ recoveryKey: string }>[];
[device.person(), device.person({ user }, call)] satisfies Promise<Person>[];
[device.upload({ file }), device.upload(upload, call)] satisfies Promise<{ mediaUrl: string }>[];
[device.download({ mediaUrl: "a" }), device.download({ mediaUrl: "a", ...endpoint }, call)] satisfies Promise<Blob>[];
[device.incoming(), device.incoming({ signal, allowPlain: true })] satisfies AsyncGenerator<Message, void>[];
device.directName({ user }, call) satisfies Promise<{ conversation: string }>;
device.members({ conversation }, call) satisfies Promise<{ members: { user: string; role: Role }[] }>;
device.bans({ conversation }, call) satisfies Promise<{ users: string[] }>;
device.receipts({ conversation, id: "a" }, call) satisfies Promise<{ receipts: { user: string; status: string }[] }>;
device.profiles({ users: members }, call) satisfies Promise<{ profiles: Profile[] }>;
device.presence({ user }, call) satisfies Promise<{ online: boolean; lastSeenMs: number }>;
device.devices() satisfies Promise<{ devices: { name: string; online: boolean; lastSeenMs: number }[] }>;
device.compare({ conversation }, call) satisfies Promise<{ epoch: number; deviceCount: number; digits: string; waiting: string[] }>;

// Lists.
const query: Query = { kind: "search", text: "a", conversation, limit: 1 };
[device.list({ kind: "inbox" }), device.list({ kind: "requests", limit: 1 }, call)] satisfies Promise<Page<Conversation>>[];
[
  device.list({ kind: "messages", conversation }), device.list({ kind: "thread", number }),
  device.list({ kind: "search", text: "a" }), device.list(query),
] satisfies Promise<Page<Message>>[];
const watch: Watch = device.watch({ kind: "inbox" }, (page: PageOf<{ kind: "inbox" }>) => page.items[0].title);
device.watch(query, (page) => page.items[0].text, (error: DeviceError) => error).close();
watch.setLimit(1);

// Results. Pick fails on a name that has gone, also if its field is optional.
type Has<Type extends Fields, Fields, Optional extends keyof Type = never> = Pick<Type, Optional>;
export type Results = [
  Has<Problem, { code: string; message: string; retryable: boolean }>,
  Has<Status, { state: string; queued: number; failed: number; error?: Problem }, "error">,
  Has<Status["archive"], { exists: boolean; loading: boolean; loaded: number; unsaved: number; error?: Problem }, "error">,
  Has<Notice, { user: string; text: string; problem: boolean }>,
  Has<MembersChange, { conversation: string; change: string; users: string[]; by: string }>,
  Has<Details, { avatar: string; fields: Record<string, string> }>,
  Has<Profile, Details & { user: string; name: string; hidePresence: boolean }>,
  Has<Attachment, { name: string; type: string; bytes: number }>,
  Has<Page<Message>, { items: Message[]; hasMore: boolean; conversation?: Conversation }, "conversation">,
  Has<Person, {
    user: string; devices: { name: string; sinceMs: number }[]; digits: string; verified: boolean; linked: boolean; problem?: string;
  }, "problem">,
  Has<Message, {
    number: number; id?: string; conversation: string; sender: string; own: boolean; text: string; createdAtMs: number;
    expiresAtMs?: number; replyTo?: string; replyCount: number; state: MessageState; change?: MessageState; failure?: Problem;
    encrypted: boolean; edited: boolean; deleted: boolean; gapBefore: boolean; mentionsMe: boolean; problem?: Problem;
    mediaUrl?: string; attachment?: Attachment; reactions: { text: string; count: number; own: boolean }[];
  }, "id" | "expiresAtMs" | "replyTo" | "change" | "failure" | "problem" | "mediaUrl" | "attachment">,
  Has<Conversation, Details & {
    name: string; title: string; addedBy?: string; role?: Role; unread: number; typing: string; draft: string; activeMs: number;
    mutedUntilMs: number; readUpTo?: string; newest?: Message; direct: boolean; encrypted: boolean; archived: boolean;
    pinned: boolean; markedUnread: boolean; left: boolean; request: boolean;
  }, "addedBy" | "role" | "readUpTo" | "newest">,
];
["offline", "catchingUp", "live", "stopped", "suspended"] satisfies Status["state"][];
["joined", "left", "changed"] satisfies MembersChange["change"][];
["received", "queued", "sending", "stored", "delivered", "read", "failed"] satisfies MessageState[];
