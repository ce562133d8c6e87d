// Uses every handwritten export, option, method and field that @columba/client 0.5.0 adds to 0.4.0, and must keep
// compiling. The generated types follow from the schema in http.binpb.
import {
  type CallOptions, type Conversation, type Device, type Encryption, type GroupSettings, type ListWindow, type Message,
  type Page, type Status, type Story, openDevice,
} from "@columba/client/device";
import type { Push } from "@columba/client/push";
import { type List, useConversation } from "@columba/client/react";

declare const call: CallOptions;
const [url, token, conversation] = ["/", "a.b.c", "a"];

// Calls.
const device: Device = await openDevice({ url, token, trustPlain: true, pauseWhenHidden: true });
const settings: Encryption[] = ["plain", "encrypted"];
[
  device.createConversation({ conversation, members: [], encryption: settings[0] }),
  device.updateConversation({ conversation, encryption: settings[1] }),
  device.forgetArchiveKey(), device.forgetArchiveKey({}, call),
] satisfies Promise<unknown>[];

// Lists.
["created", "joined", "left", "renamed", "encrypted", "earlier"] satisfies Story["kind"][];
device.list({ kind: "messages", conversation, withStory: true }) satisfies Promise<Page<Message>>;
device.watch({ kind: "messages", conversation, withStory: true }, (page) => page.items[0].story) satisfies ListWindow;
useConversation(device, conversation, { withStory: true }) satisfies List<Message>;

// Results. Pick fails on a name that has gone, also if its field is optional.
type Has<Type extends Fields, Fields, Optional extends keyof Type = never> = Pick<Type, Optional>;
export type Results = [
  Has<Story, { kind: string; users: string[]; total: number; title: string }>,
  Has<Message, { conversationId?: string; story?: Story }, "conversationId" | "story">,
  Has<Conversation, { id?: string; encryption?: Encryption }, "id" | "encryption">,
  Has<GroupSettings, { encryption?: Encryption }, "encryption">,
  Has<
    Status["archive"], { current?: boolean; keepsKey?: boolean; recovering?: boolean; keyExposed?: boolean },
    "current" | "keepsKey" | "recovering" | "keyExposed"
  >,
  Has<Push, { badge_ms?: number }, "badge_ms">,
];
