// Uses every handwritten export, option and method of @columba/client 0.2.0, and must keep compiling.
// The generated types follow from the schema in http.binpb.
import {
  type Chat, ChatService, Code, ConnectError, type Event, type EventOptions, EventType, type Message, MessageSchema,
  type Options, type SendResponse, type SyncResponse, type TextMessage, connect, errorName, textOf,
} from "@columba/client";
import type { CallOptions, Client } from "@connectrpc/connect";

declare const call: CallOptions;
declare const message: Message | undefined;
declare const error: unknown;

const options: Options[] = [
  { url: "/", token: "a.b.c" },
  { url: ["/"] as readonly string[], token: () => "a.b.c", timeoutMs: 1, json: true },
  { url: "/", token: () => Promise.resolve("a.b.c"), onConnection: (connected: boolean) => connected },
];
const chat: Chat = connect(options[0]);
chat satisfies Client<typeof ChatService>;

const text: TextMessage = {
  conversation: "a", text: "b", idempotencyKey: "c", replyTo: "d", mentions: ["e"], mentionsEverybody: true,
  ttlSeconds: 1,
};
[chat.sendText({ toUser: "a", text: "b" }), chat.sendText(text, call)] satisfies Promise<SendResponse>[];
[chat.newIdempotencyKey(), chat.newIdempotencyKey(call)] satisfies Promise<string>[];

const loop: EventOptions = { cursor: new Uint8Array(), signal: AbortSignal.abort() };
[chat.events(), chat.events({}), chat.events(loop)] satisfies AsyncGenerator<Event, void>[];
[chat.pages(), chat.pages({}), chat.pages(loop)] satisfies AsyncGenerator<SyncResponse, void>[];

[textOf(message), errorName(error)] satisfies (string | undefined)[];
new ConnectError("a", Code.Unavailable) satisfies Error;
[ChatService.typeName, MessageSchema.typeName, EventType[EventType.MESSAGE]] satisfies string[];
