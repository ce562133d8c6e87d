// One conversation's state. Messages are kept by id, so history and events can overlap freely.

import { type Chat, type Event, EventType, type Member, type Message, textOf } from "@columba/client";

const TYPING_SHOWN_MS = 10_000;
const TYPING_REPEAT_MS = 5000;
// The characters of a UUIDv7 that hold its time, which a message's id shares with its key unless it was late.
const TIME_PREFIX = 13;

/** A message of this user that has not come back as an event yet. */
export interface Outgoing {
  text: string;
  replyTo?: string;
  idempotencyKey?: string;
  messageId?: string;
  error?: string;
}

export class Conversation {
  readonly messages = new Map<string, Message>();
  members: Member[] = [];
  outbox: Outgoing[] = [];
  draft = "";
  /** Where older history continues: undefined before the first page, empty after the last. */
  older?: string;
  private readonly typingUntilMs = new Map<string, number>();
  private typingSentMs = 0;
  private readUpTo = "";

  constructor(readonly name: string, private readonly chat: Chat, private readonly user: string) {}

  /** Oldest first. An event may bring a message from before the loaded pages; it waits for them. */
  get timeline(): Message[] {
    return [...this.messages.values()]
      .filter(({ id, expiresAtMs }) => id >= (this.older ?? "") && (!expiresAtMs || expiresAtMs > Date.now()))
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  get typing(): string[] {
    return [...this.typingUntilMs].filter(([, untilMs]) => untilMs > Date.now()).map(([user]) => user);
  }

  get awaitsReceipt(): boolean {
    const last = this.timeline.filter(({ sender }) => sender === this.user).at(-1);
    return last !== undefined && this.receipt(last) !== "read";
  }

  receipt({ id }: Message): "sent" | "delivered" | "read" {
    if (this.members.length === 0) return "sent";
    const unread = this.members.filter((member) => member.user !== this.user && member.readUpTo < id);
    if (unread.length === 0) return "read";
    return unread.every((member) => member.deliveredUpTo >= id) ? "delivered" : "sent";
  }

  apply({ type, actor, own, message, messageId }: Event): void {
    const member = this.members.find(({ user }) => user === actor);
    if (message) this.store(message);
    if (message && type === EventType.MESSAGE) this.typingUntilMs.delete(message.sender);
    if (type === EventType.HIDDEN) this.messages.delete(messageId);
    if (type === EventType.TYPING && !own) this.typingUntilMs.set(actor, Date.now() + TYPING_SHOWN_MS);
    if (type === EventType.READ && member && member.readUpTo < messageId) member.readUpTo = messageId;
    if (type === EventType.DELIVERED && member && member.deliveredUpTo < messageId) member.deliveredUpTo = messageId;
  }

  forgetHistory(): void {
    this.messages.clear();
    this.older = undefined;
  }

  async loadOlder(): Promise<void> {
    const page = await this.chat.getHistory({ conversation: this.name, before: this.older });
    // What an event brought while this call was in flight may be newer than the page.
    for (const message of page.messages) if (!this.messages.has(message.id)) this.store(message);
    this.older = page.next;
  }

  /** A send that was retried during a failure can be announced before its text is readable. */
  async loadUndecided(): Promise<void> {
    for (const { id } of this.timeline.filter(({ problem }) => problem === "UNDECIDED")) {
      const page = await this.chat.getHistory({ conversation: this.name, around: id, limit: 3 });
      for (const message of page.messages) if (message.id === id) this.store(message);
    }
  }

  async loadMembers(): Promise<void> {
    this.members = (await this.chat.listMembers({ conversation: this.name })).members;
  }

  async markRead(): Promise<void> {
    const messageId = this.timeline.at(-1)?.id ?? "";
    if (messageId <= this.readUpTo) return;
    this.readUpTo = messageId;
    try {
      await this.chat.markRead({ conversation: this.name, messageId });
    } catch (error) {
      this.readUpTo = "";
      throw error;
    }
  }

  /** Also sends a failed message again. It keeps its key, because the first attempt may have arrived. */
  async send(outgoing: Outgoing): Promise<void> {
    if (!this.outbox.includes(outgoing)) this.outbox.push(outgoing);
    outgoing.error = undefined;
    this.typingSentMs = 0;
    try {
      outgoing.idempotencyKey ??= await this.chat.newIdempotencyKey();
      outgoing.messageId = (await this.chat.sendText({ conversation: this.name, ...outgoing })).messageId;
      if (this.messages.has(outgoing.messageId)) this.outbox = this.outbox.filter((other) => other !== outgoing);
    } catch (error) {
      outgoing.error = (error as Error).message;
    }
  }

  sendTyping(): void {
    if (Date.now() - this.typingSentMs < TYPING_REPEAT_MS) return;
    this.typingSentMs = Date.now();
    // Best effort: channels reject it, and a late one would mislead.
    this.chat.sendTyping({ conversation: this.name }, { timeoutMs: TYPING_REPEAT_MS }).catch(() => {});
  }

  private store(message: Message): void {
    this.messages.set(message.id, message);
    if (message.sender !== this.user) return;
    const time = message.id.slice(0, TIME_PREFIX);
    this.outbox = this.outbox.filter((sent) => sent.messageId !== message.id && !sent.idempotencyKey?.startsWith(time));
  }
}

export function displayText(message: Message): string {
  if (message.deleted) return "This message was deleted";
  return textOf(message) ?? (message.problem === "UNDECIDED" ? "Loading…" : "Encrypted or binary message");
}
