// The conversation on the screen, and its open thread.

import type { Conversation, Message } from "@columba/client/device";
import type { App } from "./app.js";
import { MessageList } from "./message-list.js";

const TYPING_REPEAT_MS = 5000;

export interface OpenThread {
  parent: Message;
  replies: MessageList;
}

export class OpenConversation {
  readonly messages: MessageList;
  thread?: OpenThread;
  membershipEvents = 0;
  private typingSentMs = 0;
  private readUpTo = "";

  constructor(private readonly app: App, readonly name: string, readonly found?: number) {
    this.messages = new MessageList(app, { kind: "messages", conversation: name }, (earlier) => this.show(earlier));
  }

  get entry(): Conversation | undefined {
    return this.messages.page.conversation ?? this.app.inbox?.find(({ name }) => name === this.name);
  }

  message(id: string): Message | undefined {
    return this.messages.page.items.find((message) => message.id === id);
  }

  openThread(parent: Message | undefined): void {
    this.thread?.replies.close();
    this.thread = parent && { parent, replies: new MessageList(this.app, { kind: "thread", number: parent.number }, this.app.redraw) };
    this.markRead();
    this.app.redraw();
  }

  /** Declines a message request. The sender of a direct message is not notified. */
  async decline(): Promise<void> {
    const { device } = this.app;
    if (this.entry?.direct) await device.updateInbox({ conversation: this.name, archived: true });
    else await device.removeMembers({ conversation: this.name, members: [device.user] });
    if (this.app.current === this) this.app.open(undefined);
  }

  markRead(): void {
    const upTo = this.messages.page.items.find(({ own }) => !own)?.id ?? "";
    const isCovered = this.thread && !document.querySelector("main")?.clientWidth;
    if (document.hidden || isCovered || upTo <= this.readUpTo || upTo <= (this.entry?.readUpTo ?? "")) return;
    this.readUpTo = upTo;
    this.app.run(this.app.device.markRead({ conversation: this.name, upTo }));
  }

  async send(text: string, replyTo?: number, file?: File): Promise<void> {
    const { device } = this.app;
    this.typingSentMs = 0;
    const attachment = file && (await device.upload({ file, conversation: this.name }));
    await device.send({ to: this.name, text, replyTo, mediaUrl: attachment?.mediaUrl });
  }

  sendTyping(): void {
    if (!this.app.online || Date.now() - this.typingSentMs < TYPING_REPEAT_MS) return;
    this.typingSentMs = Date.now();
    // Best effort: channels reject it.
    this.app.device.typing({ conversation: this.name }).catch(() => {});
  }

  close(): void {
    this.messages.close();
    this.thread?.replies.close();
  }

  private show(earlier: Message[]): void {
    const { items } = this.messages.page;
    const seeking = this.found !== undefined && ![...earlier, ...items].some(({ number }) => number === this.found);
    if (this.thread) this.followParent(this.thread);
    if (seeking && this.messages.hasOlder) this.messages.loadOlder(items.length);
    this.markRead();
    this.app.redraw();
  }

  /** Keeps the parent in the list as newer messages arrive, so that its edits show and its expiry closes the thread. */
  private followParent(thread: OpenThread): void {
    const { items, hasMore } = this.messages.page;
    const parent = items.find(({ number }) => number === thread.parent.number);
    const oldest = items.at(-1)?.id;
    if (parent) thread.parent = parent;
    else if (!hasMore || (oldest && oldest < (thread.parent.id ?? ""))) this.openThread(undefined);
    else if (this.messages.hasOlder) this.messages.loadOlder();
  }
}

/** What stands in for a message that has no content to show. */
export function placeholderOf({ deleted, problem }: Message): string | undefined {
  if (deleted) return "This message was deleted";
  return problem && (problem.code === "UNDECIDED" ? "Loading…" : "This device cannot read this message");
}

export function summaryOf(message: Message): string {
  return placeholderOf(message) ?? (message.text || (message.attachment?.name ?? ""));
}
