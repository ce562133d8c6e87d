// Makes every write safe to repeat, and keeps the writes to one target in the order of their calls.

import { type DescMessage, type DescMethodUnary, type MessageInitShape, create } from "@bufbuild/protobuf";
import { type CallOptions, Code, ConnectError, type Transport, type UnaryResponse } from "@connectrpc/connect";
import { NIL as NIL_UUID } from "uuid";
import { ClusterClock, Moment } from "./clock.js";
import {
  ChatService, type GetHistoryResponse, type GetInboxResponse, type SendResponse, type SyncResponse,
} from "./gen/columba/v1/chat_pb.js";
import { KeySource, idAfter } from "./idempotency.js";
import { Deadline, Queues } from "./queues.js";
import type { RetryingTransport } from "./transport.js";

const CALL_TIME_HEADER = "Columba-Call-Time";
const NEXT_CALL_TIME_HEADER = "Columba-Next-Call-Time";
// A call needs another time only if another client has just written the same thing.
const RENEWALS_MAX = 8;
// "The newest message" is the one that a read finds within this time of the call.
const PROMPT_MS = 1000;

/** The fields of all requests that matter here. */
interface Fields {
  conversation?: string;
  recipient?: { case?: "conversation" | "toUser"; value?: string };
  target?: { value?: string | boolean };
  user?: string;
  messageId?: string;
  replyTo?: string;
  idempotencyKey?: string;
}

interface Write {
  /** Writes with the same target keep their order. `user` is the caller. */
  target: (input: Fields, user: string) => string;
  /** It overwrites, so it carries the time of its call. */
  isTimed?: true;
  /** Without a message id it means the newest message, which is looked up once. */
  coversNewest?: true;
}

/** Both spellings of a direct conversation, by its name and by the other user, are one target. */
function conversationTarget(name: unknown): string {
  const text = typeof name === "string" ? name : "";
  const users = /^direct:(.*)/s.exec(text)?.[1];
  return `conversation ${users === undefined ? text : `direct:${users.split(",").sort().join()}`}`;
}

const inConversation: Write = { target: (input) => conversationTarget(input.conversation) };
const overwrite: Write = { ...inConversation, isTimed: true };
const upToMessage: Write = { ...inConversation, coversNewest: true };

/** "unordered" is a read, or a write that does no harm whenever and however often it arrives. */
const METHODS: Record<keyof typeof ChatService.method, Write | "unordered"> = {
  send: {
    target: ({ recipient }, user) =>
      conversationTarget(recipient?.case === "toUser" ? `direct:${user},${recipient.value}` : recipient?.value),
  },
  delete: inConversation, report: overwrite, markRead: upToMessage, clearConversation: upToMessage,
  edit: overwrite, react: overwrite, pin: overwrite, updateInbox: overwrite, createConversation: overwrite,
  updateConversation: overwrite, addMembers: overwrite, removeMembers: overwrite, setRole: overwrite,
  banMembers: overwrite, unbanMembers: overwrite,
  unlinkDevice: { target: () => "devices" },
  setPushToken: { target: () => "devices", isTimed: true },
  updateProfile: { target: (input, user) => `profile ${input.user || user}`, isTimed: true },
  setContact: { target: ({ target }) => `contact ${target?.value}`, isTimed: true },

  deleteFile: "unordered", sendTyping: "unordered", sync: "unordered", getIdentity: "unordered",
  getHistory: "unordered", getFileLink: "unordered", listFiles: "unordered", getInbox: "unordered",
  getReceipts: "unordered", getConversation: "unordered", getConversations: "unordered", listMembers: "unordered",
  listBans: "unordered", getProfiles: "unordered", listDevices: "unordered", getPresence: "unordered",
  listContacts: "unordered",
};

interface Call<I extends DescMessage, O extends DescMessage> {
  method: DescMethodUnary<I, O>;
  input: MessageInitShape<I> & Fields;
  headers: Headers;
  deadline: Deadline;
  context?: CallOptions["contextValues"];
}

/** What the client knew when the application made a call. */
interface Origin {
  moment: Moment;
  newestMs: number;
}

export class OrderingTransport implements Transport {
  private readonly clock: ClusterClock;
  private readonly keys: KeySource;
  private readonly queues = new Queues();

  constructor(private readonly transport: RetryingTransport) {
    this.clock = new ClusterClock(transport);
    this.keys = new KeySource(this.clock);
  }

  unary: Transport["unary"] = async (method, signal, timeoutMs, header, input, context) => {
    const deadline = new Deadline(timeoutMs ?? this.transport.timeoutMs, signal);
    // The application may reuse its object while the call waits.
    const call = { method, input: { ...input } as typeof input & Fields, headers: new Headers(header), deadline, context };
    // Protobuf would not send the empty id, and without one these calls cover every message.
    if (["markRead", "clearConversation"].includes(method.localName) && call.input.messageId === "" && !("$typeName" in input)) {
      throw new ConnectError("messageId: is empty; give it a value, or omit it", Code.InvalidArgument);
    }
    const write = METHODS[method.localName as keyof typeof METHODS];
    return write === "unordered" ? this.request(call) : this.enqueue(call, write);
  };

  stream(): never {
    return this.transport.stream();
  }

  async newKey(conversation: string | undefined, options: CallOptions): Promise<string> {
    const deadline = new Deadline(options.timeoutMs ?? this.transport.timeoutMs, options.signal);
    return this.whenSynchronized(deadline, options.headers, () => this.keys.nextKey(conversationTarget(conversation)));
  }

  /** All calls pass one queue here, so they share a measurement and continue in their order. */
  private async whenSynchronized<T>(deadline: Deadline, headers: HeadersInit | undefined, next: () => T): Promise<T> {
    const { result } = await this.queues.run("clock", deadline, async () => {
      await this.clock.synchronize({ ...deadline.options(), headers });
      return { result: next() }; // wrapped, so that the queue does not wait for a promise
    });
    return result;
  }

  private async enqueue<I extends DescMessage, O extends DescMessage>(call: Call<I, O>, write: Write): Promise<UnaryResponse<I, O>> {
    const origin = { moment: new Moment(), newestMs: this.keys.newestMs(conversationTarget(call.input.conversation)) };
    return this.whenSynchronized(call.deadline, call.headers, () => {
      const target = write.target(call.input, this.clock.user);
      return this.queues.run(target, call.deadline, async () => {
        // Keys and times are made at the call's turn, above those that the earlier calls ended with.
        await this.whenSynchronized(call.deadline, call.headers, () => undefined);
        if ("idempotencyKey" in call.method.input.field) {
          call.input.idempotencyKey ||= this.keys.nextKey(target, call.input.replyTo);
        }
        if (write.coversNewest && !call.input.messageId) return this.coverNewest(call, origin);
        if (write.isTimed && !call.headers.has(CALL_TIME_HEADER)) return this.requestTimed(call, target);
        return this.request(call, target);
      });
    });
  }

  private async requestTimed<I extends DescMessage, O extends DescMessage>(call: Call<I, O>, target: string): Promise<UnaryResponse<I, O>> {
    let leastMs = 0;
    for (let renewals = 0; ; renewals++) {
      call.headers.set(CALL_TIME_HEADER, String(this.keys.nextCallTimeMs(target, leastMs)));
      try {
        return await this.request(call);
      } catch (error) {
        leastMs = Number(ConnectError.from(error).metadata.get(NEXT_CALL_TIME_HEADER));
        if (!Number.isSafeInteger(leastMs) || leastMs <= 0 || renewals === RENEWALS_MAX) throw error;
      }
    }
  }

  private async coverNewest<I extends DescMessage, O extends DescMessage>(call: Call<I, O>, origin: Origin): Promise<UnaryResponse<I, O>> {
    const { method, input: { conversation } } = call;
    const readBefore = (before: string) =>
      this.request({ ...call, method: ChatService.method.getHistory, input: { conversation, before, limit: 1 } });
    let page = await readBefore("");
    if (origin.moment.ageMs() > PROMPT_MS) {
      const calledMs = Math.floor(this.clock.nowMs() - origin.moment.ageMs());
      page = await readBefore(idAfter(Math.max(calledMs, origin.newestMs)));
    }
    while (page.message.messages.length === 0 && page.message.next) page = await readBefore(page.message.next);
    const newest = page.message.messages[0]?.id;
    if (!newest && method.localName === "markRead") return { ...page, method, message: create(method.output) };
    // A clearing up to no message still completes an earlier one that stopped half way.
    call.input.messageId = newest ?? NIL_UUID;
    return this.request(call);
  }

  private async request<I extends DescMessage, O extends DescMessage>(call: Call<I, O>, target?: string): Promise<UnaryResponse<I, O>> {
    const { signal, timeoutMs } = call.deadline.options();
    const response = await this.transport.unary(call.method, signal, timeoutMs, call.headers, call.input, call.context);
    this.observe(response.message, target ?? conversationTarget(call.input.conversation));
    return response;
  }

  private observe(response: { $typeName: string }, target: string): void {
    const known = response as SendResponse | GetHistoryResponse | GetInboxResponse | SyncResponse;
    const see = (conversation: string, id: string) => this.keys.see(conversationTarget(conversation), id);
    switch (known.$typeName) {
      case "columba.v1.SendResponse":
        this.keys.see(target, known.messageId);
        return see(known.conversation, known.messageId);
      case "columba.v1.GetHistoryResponse":
        return known.messages.forEach(({ id }) => this.keys.see(target, id));
      case "columba.v1.GetInboxResponse":
        return known.entries.forEach((entry) => see(entry.conversation, entry.lastMessageId));
      case "columba.v1.SyncResponse":
        return known.events.forEach((event) => see(event.conversation, event.messageId));
    }
  }
}
