export { Code, ConnectError } from "@connectrpc/connect";
export { type Chat, type TextMessage, type Upload, connect, textOf } from "./chat.js";
export type { EventOptions } from "./events.js";
export type { FileAddress, FileRange } from "./files.js";
export * from "./gen/columba/v1/backend_pb.js";
export * from "./gen/columba/v1/chat_pb.js";
export { type DeviceCredentials, type Options, errorName, newDevice } from "./transport.js";
