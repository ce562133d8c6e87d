import { type CallOptions, type Client, Code, ConnectError, createClient } from "@connectrpc/connect";
import { type EventOptions, pages } from "./events.js";
import { type FileAddress, type FileRange, type NewFile, download, fileUrl, upload } from "./files.js";
import {
  ChatService, type Event, type Message, type SendRequest, type SendResponse, type SyncResponse,
} from "./gen/columba/v1/chat_pb.js";
import { type Options, RetryingTransport } from "./transport.js";
import { OrderingTransport } from "./writes.js";

type Recipient = { conversation: string; toUser?: never } | { toUser: string; conversation?: never };
type SendExtras = Pick<
  SendRequest, "idempotencyKey" | "replyTo" | "mentions" | "mentionsEverybody" | "ttlSeconds" | "mediaUrl" | "type"
>;
export type TextMessage = Recipient & { text: string } & Partial<SendExtras>;
export type Upload = (Recipient | { conversation?: never; toUser?: never }) & NewFile;

/** One device of one user: every call of ChatService, with retries, and the methods below. */
export interface Chat extends Client<typeof ChatService> {
  /** A shorter `send` for text. */
  sendText(message: TextMessage, options?: CallOptions): Promise<SendResponse>;
  /**
   * Stores a file. Send its `mediaUrl` in messages, or set it as an avatar, which needs no recipient. An upload or download may take a second
   * longer than `timeoutMs` for each 8 kB; a `signal` ends it at once.
   */
  upload(input: Upload, options?: CallOptions): Promise<{ mediaUrl: string }>;
  /** A message's file, or a range of it. To stream a large one, fetch its `fileUrl`. */
  download(input: FileAddress & FileRange, options?: CallOptions): Promise<Blob>;
  /** A URL for an <img> or a <video>. It needs no token, and expires after an hour or with the current token. */
  fileUrl(input: FileAddress, options?: CallOptions): Promise<string>;
  /**
   * The device's events: its backlog, then live ones. Reconnects without limit and drops repeats.
   * An event is confirmed only after the loop's body has run for it. Run one loop per device.
   */
  events(options?: EventOptions): AsyncGenerator<Event, void>;
  /** Like `events`, page by page, for applications that store the cursor or need `caughtUp`. */
  pages(options?: EventOptions): AsyncGenerator<SyncResponse, void>;
  /**
   * A key to store with a queued message, so that sending it again after a restart counts once. With `conversation`, the
   * key sorts after every message that this client has seen or sent there.
   */
  newIdempotencyKey(options?: CallOptions & { conversation?: string }): Promise<string>;
}

function recipientOf({ conversation, toUser }: Recipient): { case: keyof Recipient; value: string } {
  if (conversation && !toUser) return { case: "conversation", value: conversation };
  if (toUser && !conversation) return { case: "toUser", value: toUser };
  throw new ConnectError("set either conversation or toUser", Code.InvalidArgument);
}

/** Creates a client. It contacts a gateway at its first call, and needs no closing. */
export function connect(options: Options): Chat {
  const transport = new RetryingTransport(options);
  const ordering = new OrderingTransport(transport);
  const client = createClient(ChatService, ordering);
  return {
    ...client,
    async sendText(message, call) {
      if (typeof message.text !== "string") throw new ConnectError("text must be a string", Code.InvalidArgument);
      const content = { case: "text", value: message.text } as const;
      return client.send({ ...message, recipient: recipientOf(message), content }, call);
    },
    async upload(input, call) {
      if (input.conversation === undefined && input.toUser === undefined) return upload(transport, {}, input, call);
      const recipient = recipientOf(input);
      return upload(transport, { [recipient.case]: recipient.value }, input, call);
    },
    download: (input, call) => download(transport, input, call),
    fileUrl: (input, call) => fileUrl(transport, input, call),
    async *events(loop) {
      for await (const page of pages(client, String(options.url), loop)) yield* page.events;
    },
    pages: (loop) => pages(client, String(options.url), loop),
    newIdempotencyKey: (call = {}) => ordering.newKey(call.conversation, call),
  };
}

/** A message's text, or undefined if it is deleted or binary. */
export function textOf(message: Message | undefined): string | undefined {
  return message?.content.case === "text" ? message.content.value : undefined;
}
