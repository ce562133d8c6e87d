// The event loop. Requesting a page confirms the previous one, so nothing here reads ahead.

import type { Client } from "@connectrpc/connect";
import { type ChatService, type Event, EventType, type SyncResponse } from "./gen/columba/v1/chat_pb.js";
import { pollInTurn } from "./polls.js";

export interface EventOptions {
  /** The cursor of the last page that you stored. The default is the position that the cluster recorded. */
  cursor?: Uint8Array;
  /** Ends the loop, without an error. */
  signal?: AbortSignal;
}

// Only recent events repeat after a change of gateway. This many identities take about 2 MB.
const REMEMBERED_MAX = 10_000;

/** Undefined for events that cannot be told from a later one of their kind; those are safe to repeat. */
function identityOf(event: Event): string | undefined {
  const isUnique = event.changeId || event.type === EventType.MESSAGE || event.type === EventType.DELETED;
  return isUnique ? [event.type, event.messageId, event.changeId, event.conversation].join() : undefined;
}

function remember(seen: Set<string>, event: Event): "new" | "repeated" {
  const identity = identityOf(event);
  if (identity === undefined) return "new";
  if (seen.has(identity)) return "repeated";
  seen.add(identity);
  if (seen.size > REMEMBERED_MAX) seen.delete(seen.values().next().value!);
  return "new";
}

export async function* pages(
  client: Client<typeof ChatService>,
  gateway: string,
  { cursor, signal }: EventOptions = {},
): AsyncGenerator<SyncResponse, void> {
  const seen = new Set<string>();
  const poll = (turn?: AbortSignal) => client.sync({ cursor }, { signal: turn, timeoutMs: 0 });
  while (!signal?.aborted) {
    let page: SyncResponse;
    try {
      page = await (cursor ? pollInTurn(gateway, poll, signal) : poll(signal));
    } catch (error) {
      if (signal?.aborted) return;
      throw error;
    }
    cursor = page.cursor;
    yield { ...page, events: page.events.filter((event) => remember(seen, event) === "new") };
  }
}
