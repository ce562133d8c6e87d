// A live list of the device's store, with queued messages in it: a conversation or a thread.

import type { Message, Page, Query, Watch } from "@columba/client/device";
import type { App } from "./app.js";

const PAGE_ROWS = 50;
const ROWS_MAX = 10_000;

export class MessageList {
  page: Page<Message> = { items: [], hasMore: false, hasNewer: false, loading: false };
  private readonly watch: Watch;
  private limit = PAGE_ROWS;

  constructor(app: App, query: Extract<Query, { kind: "messages" | "thread" }>, onChange: (earlier: Message[]) => void) {
    this.watch = app.device.watch({ ...query, limit: this.limit }, (page) => {
      const earlier = this.page.items;
      this.page = page;
      onChange(earlier);
    }, app.report);
  }

  /** Oldest first. */
  get timeline(): Message[] {
    return [...this.page.items].reverse();
  }

  get hasOlder(): boolean {
    return this.page.hasMore && this.page.items.length >= this.limit && this.limit < ROWS_MAX;
  }

  loadOlder(rows = PAGE_ROWS): void {
    this.limit = Math.min(this.limit + rows, ROWS_MAX);
    this.watch.setLimit(this.limit);
  }

  close(): void {
    this.watch.close();
  }
}
