// Uses every handwritten export, option, method and field that @columba/client 0.4.0 adds to 0.3.0, and must keep
// compiling. The generated types follow from the schema in http.binpb.
import { type DeviceCredentials, connect, newDevice } from "@columba/client";
import {
  type CallOptions, type ContactRule, type Conversation, type Device, type DeviceError, type GroupSettings, type ListWindow,
  type Message, type NewReport, type Page, type Status, type Watch, isPersistent, openDevice,
} from "@columba/client/device";
import { type Preview, type Push, type PushOptions, readPush, subscribeToPush } from "@columba/client/push";
import { type Connection, type List, useConnection, useConversation, useInbox, useList } from "@columba/client/react";

declare const file: Blob;
declare const data: unknown;
declare const call: CallOptions;
const [url, token, number, conversation, user, id] = ["/", "a.b.c", 1, "a", "b", "c"];

const credentials: DeviceCredentials[] = [newDevice(), newDevice("a")];
connect({ url, token, device: credentials[0] }).upload({ file }) satisfies Promise<{ mediaUrl: string }>;

// Calls.
const device: Device = await openDevice({ url, token, allowModeration: true });
const rules: ContactRule[] = ["unset", "allowed", "asks", "blocked"];
const reports: NewReport[] = [
  { number }, { number, evidence: "a", reason: "b" }, { conversation, user }, { conversation, user, id, evidence: "a" },
];
[
  device.send({ to: conversation, type: 128, data, mentionsEveryone: true }), device.edit({ number, data }, call),
  device.upload({ file, ttlSeconds: 1 }), device.allowPlain({ conversation, allowed: true }, call),
  device.updateConversation({ conversation, maySend: "all", mayAdd: "all", history: "all" }),
  device.updateConversation({ conversation, maySend: "admins", mayAdd: "admins", history: "sinceJoining" }),
  device.leave({ conversation }, call), device.pin({ conversation, id }, call), device.unpin({ conversation, id }, call),
  device.report(reports[0], call), device.setContact({ user, rule: rules[0] }, call), device.setStrangers({ rule: rules[0] }, call),
  device.deleteFile({ id }), device.deleteFile({ mediaUrl: "a" }, call),
] satisfies Promise<unknown>[];
isPersistent() satisfies Promise<boolean>;
device.evidence({ number }, call) satisfies Promise<{ evidence: string }>;
device.settings({ conversation }, call) satisfies Promise<GroupSettings & { channel: boolean }>;
[device.contacts(), device.contacts({}, call)] satisfies Promise<{ contacts: { user: string; rule: ContactRule }[]; strangers: ContactRule }>[];
[device.files(), device.files({}, call)] satisfies Promise<{
  files: { id: string; bytes: number; quotaBytes: number; uploadedAtMs: number; conversation: string }[]; quotaBytes: number;
}>[];

// Lists.
[device.list({ kind: "pinned", conversation }), device.list({ kind: "messages", conversation, around: id })] satisfies Promise<Page<Message>>[];
const rows: ListWindow = device.watch({ kind: "messages", conversation, around: number, maxRows: 1 }, (page) => page.hasNewer);
rows satisfies Watch;
[rows.older(), rows.newer(), rows.moveTo(), rows.moveTo(number), rows.moveTo(id)] satisfies void[];

// Notifications.
declare const registration: ServiceWorkerRegistration;
declare const push: Push;
const options: PushOptions[] = [{ url, token }, { url: [url], token: () => Promise.resolve(token), folder: "a", moduleUrl: "b", timeoutMs: 1 }];
subscribeToPush(device, registration, "a") satisfies Promise<void>;
readPush(push, options[0]) satisfies Promise<Preview>;

// React.
[useConnection({ url, token }), useConnection(undefined)] satisfies Connection[];
[useInbox(undefined), useInbox(device, { limit: 1 }), useList(device, { kind: "requests" })] satisfies List<Conversation>[];
[
  useConversation(undefined, undefined), useConversation(device, conversation, { limit: 1, maxRows: 1, around: id }),
  useList(device, { kind: "thread", number }),
] satisfies List<Message>[];
useList(undefined, undefined);

// Results. Pick fails on a name that has gone, also if its field is optional.
type Has<Type extends Fields, Fields, Optional extends keyof Type = never> = Pick<Type, Optional>;
export type Results = [
  Has<DeviceCredentials, { name: string; secret: string }>,
  Has<Message, { type?: number; data?: unknown; moderated?: boolean; pinned?: boolean }, "type" | "data" | "moderated" | "pinned">,
  Has<Page<Message>, { hasNewer?: boolean; loading?: boolean }, "hasNewer" | "loading">,
  Has<GroupSettings, { maySend: string; mayAdd: string; history: string; retentionSeconds: number }>,
  Has<Push, { user: string; device: string; conversation_name: string; message: string; sender: string; badge: number }>,
  Has<Preview, { message: Omit<Message, "number">; senderName: string; groupTitle?: string }, "groupTitle">,
  Has<Connection, { device?: Device; status?: Status; error?: DeviceError }, "device" | "status" | "error">,
  Has<List<Message>, Page<Message> & Pick<ListWindow, "older" | "newer" | "moveTo"> & { error?: DeviceError }, "error">,
];
