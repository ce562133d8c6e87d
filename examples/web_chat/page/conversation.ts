// The conversation on the screen: a live list of the device's store, with queued messages in it.

import type { Conversation, Message, Page, Watch } from "@columba/client/device";
import type { App } from "./app.js";

const PAGE_ROWS = 50;
const ROWS_MAX = 10_000;
const TYPING_REPEAT_MS = 5000;

export class OpenConversation {
  private page: Page<Message> = { items: [], hasMore: false };
  private readonly watch: Watch;
  private limit = PAGE_ROWS;
  private typingSentMs = 0;
  private readUpTo = "";

  constructor(private readonly app: App, readonly name: string, readonly found?: number) {
    const query = { kind: "messages", conversation: name, limit: this.limit } as const;
    this.watch = app.device.watch(query, (page) => this.show(page), app.report);
  }

  get entry(): Conversation | undefined {
    return this.page.conversation ?? this.app.inbox?.find(({ name }) => name === this.name);
  }

  /** Oldest first. */
  get timeline(): Message[] {
    return [...this.page.items].reverse();
  }

  get hasOlder(): boolean {
    return this.page.hasMore && this.page.items.length >= this.limit && this.limit < ROWS_MAX;
  }

  message(id: string): Message | undefined {
    return this.page.items.find((message) => message.id === id);
  }

  loadOlder(rows = PAGE_ROWS): void {
    this.limit = Math.min(this.limit + rows, ROWS_MAX);
    this.watch.setLimit(this.limit);
  }

  markRead(): void {
    const upTo = this.page.items.find(({ own }) => !own)?.id ?? "";
    if (document.hidden || upTo <= this.readUpTo || upTo <= (this.entry?.readUpTo ?? "")) return;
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
    this.watch.close();
  }

  private show(page: Page<Message>): void {
    const seeking = this.found !== undefined && ![...this.page.items, ...page.items].some(({ number }) => number === this.found);
    this.page = page;
    if (seeking && this.hasOlder) this.loadOlder(this.limit);
    this.markRead();
    this.app.redraw();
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
