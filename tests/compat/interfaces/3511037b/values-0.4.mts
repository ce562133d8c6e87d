// Constructs the smallest value of each result type that @columba/client 0.4.0 adds, as an application does for an initial
// state or a test. It must keep compiling, so a field that is added to one of these types must be optional.
import type { DeviceCredentials } from "@columba/client";
import type { GroupSettings, ListWindow, Message } from "@columba/client/device";
import type { Preview, Push } from "@columba/client/push";
import type { Connection, List } from "@columba/client/react";

declare const message: Omit<Message, "number">;

export const credentials: DeviceCredentials = { name: "", secret: "" };
export const settings: GroupSettings = { maySend: "all", mayAdd: "all", history: "all", retentionSeconds: 0 };
export const rows: ListWindow = { setLimit() {}, close() {}, older() {}, newer() {}, moveTo() {} };
export const push: Push = { user: "", device: "", conversation_name: "", message: "", sender: "", badge: 0 };
export const preview: Preview = { message, senderName: "" };
export const connection: Connection = {};
export const list: List<Message> = { items: [], hasMore: false, older() {}, newer() {}, moveTo() {} };
