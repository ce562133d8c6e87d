// Pages as the application sees them, and the window that a watch moves over a list.

import { type Calls, notify } from "./calls.js";
import { DeviceError, problemOf } from "./error.js";
import { APPLICATION_TYPE_MIN, placeOf } from "./input.js";
import type { Conversation, ListWindow, Message, Page, PageOf, Problem, Query } from "./types.js";

const LIST_ROWS_MAX = 10_000;
const LIMIT_DEFAULT = 50;
// Several screens on either side of the row that is being read.
const MAX_ROWS_DEFAULT = 200;
// A window of fewer rows could not move both ways.
const WINDOW_ROWS_MIN = 3;

type Row = Message | Conversation;

export function parseData<T extends Row>(row: T): T {
  const known: Row = row;
  const message = "sender" in known ? known : known.newest;
  try {
    if (message?.type && message.type >= APPLICATION_TYPE_MIN) message.data = JSON.parse(message.text);
  } catch {
    // Such a type may carry any text.
  }
  return row;
}

export function parsePage(page: Page<unknown>, parse: <T extends Row>(row: T) => T = parseData): Page<Row> {
  const { items, conversation } = page as Page<Row>;
  return { ...page, items: items.map(parse), ...(conversation && { conversation: parse(conversation) }) };
}

/** Reuses the previous page's rows where they are equal, so that a UI redraws only the others. */
function pageParser(): (page: Page<unknown>) => Page<Row> {
  let rows = new Map<string, Row>();
  return (page) => {
    const previous = rows;
    rows = new Map();
    return parsePage(page, (row) => {
      const text = JSON.stringify(row);
      const kept = (previous.get(text) as typeof row | undefined) ?? parseData(row);
      rows.set(text, kept);
      return kept;
    });
  };
}

/** An id stays a valid place after its message has left the device. */
const nameOf = ({ id, number }: Message) => id ?? number;

function rowCount(name: string, count: number): number {
  if (!Number.isInteger(count) || count < 1) throw new DeviceError("INVALID", `${name} must be a positive integer, not ${count}`);
  return Math.min(count, LIST_ROWS_MAX);
}

export function watchList<Q extends Query>(
  calls: Calls, query: Q, onPage: (page: PageOf<Q>) => void, onError: (problem: Problem) => void,
): ListWindow {
  const parse = pageParser();
  const maxRows = Math.max(rowCount("maxRows", query?.maxRows ?? MAX_ROWS_DEFAULT), WINDOW_ROWS_MIN);
  let page: Page<Row> | undefined;
  const watching = calls.watch(query, (output) => {
    if (output.event === "list" && output.page) notify(onPage, (page = parse(output.page)) as PageOf<Q>);
    else if (output.error) onError(output.error);
  });
  const isMovable = ["messages", "thread", "search"].includes(query.kind);
  const firstLimit = query.limit || LIMIT_DEFAULT;
  let limit = firstLimit;
  let center = query.around;
  // From a jump until the bridge has made it, the page is of the place that was left.
  let jumps = 0;

  function update(method: "setLimit" | "moveTo", change: Record<string, unknown>): Promise<unknown> {
    return watching.update(method, change).catch((error) => {
      center = NaN; // unknown, and so unlike any
      onError(problemOf(error));
    });
  }

  function move(around: typeof center, rows: number): Promise<unknown> | undefined {
    if (around === center && rows === limit) return undefined;
    [center, limit] = [around, rows];
    return update("moveTo", { ...placeOf(around), limit });
  }

  function setLimit(rows: number): void {
    limit = rowCount("limit", rows);
    void update("setLimit", { limit });
  }

  function scroll(step: (rows: number, page: Page<Message>) => unknown): void {
    if (!page || page.loading || page.items.length === 0 || jumps > 0) return;
    const doubled = Math.min(Math.max(2 * page.items.length, WINDOW_ROWS_MIN), isMovable ? maxRows : LIST_ROWS_MAX);
    step(Math.max(limit, doubled), page as Page<Message>);
  }

  return {
    setLimit,
    older: () => scroll((rows, { items, hasMore }) => hasMore && (isMovable ? move(nameOf(items.at(-1)!), rows) : setLimit(rows))),
    newer: () => scroll((rows, { items, hasNewer }) => (hasNewer ? move(nameOf(items[0]!), rows) : move(undefined, limit))),
    moveTo(message) {
      const moving = move(message, firstLimit);
      if (!moving) return;
      jumps++;
      void moving.then(() => jumps--);
    },
    close: () => watching.close(),
  };
}
