// Runs the calls to one target one after the other. Overlapping calls could not keep their order:
// an outage may lose the first and let the second through.

import { type CallOptions, Code, ConnectError } from "@connectrpc/connect";
import { TIMER_MAX_MS, within } from "./transport.js";

/** The time that a call has left, over all its steps. */
export class Deadline {
  private startMs = performance.now();

  /** A timeout of 0 is unlimited. */
  constructor(private readonly timeoutMs: number, readonly signal?: AbortSignal) {}

  leftMs(): number {
    return this.startMs + (this.timeoutMs || Infinity) - performance.now();
  }

  /** For the call's next step. */
  options(): CallOptions {
    return { signal: this.signal, timeoutMs: this.timeoutMs && Math.max(1, this.leftMs()) };
  }

  restartAt(monotonicMs: number): void {
    this.startMs = Math.max(this.startMs, monotonicMs);
  }
}

interface Queue {
  /** Resolves when all its calls so far have ended. */
  drained: Promise<true>;
  /** When the gateway last answered one of them. */
  progressMs: number;
}

function isAnswer(error: unknown): boolean {
  const unanswered = [Code.Canceled, Code.DeadlineExceeded, Code.Unavailable];
  return !unanswered.includes(ConnectError.from(error).code);
}

/** The timeout counts from the queue's latest progress, so a long queue is no reason to fail. */
async function awaitTurn(queue: Queue, earlier: Promise<true>, deadline: Deadline): Promise<void> {
  for (;;) {
    const isTurn = await within(Math.min(Math.max(0, deadline.leftMs()), TIMER_MAX_MS), deadline.signal, earlier);
    deadline.restartAt(queue.progressMs);
    if (isTurn) return;
    if (deadline.leftMs() <= 0) {
      throw new ConnectError("the call timed out behind an earlier one, and was not sent", Code.DeadlineExceeded);
    }
  }
}

export class Queues {
  private readonly queues = new Map<string, Queue>();

  /** The call has its place in the queue when this returns. */
  async run<T>(target: string, deadline: Deadline, work: () => Promise<T>): Promise<T> {
    const queue: Queue = this.queues.get(target) ?? { drained: Promise.resolve(true), progressMs: -Infinity };
    const earlier = queue.drained;
    let leave!: (value: true) => void;
    const left = new Promise<true>((resolve) => (leave = resolve));
    const drained = earlier.then(() => left);
    queue.drained = drained;
    this.queues.set(target, queue);
    void drained.then(() => queue.drained === drained && this.queues.delete(target));
    try {
      await awaitTurn(queue, earlier, deadline);
      const result = await work();
      queue.progressMs = performance.now();
      return result;
    } catch (error) {
      if (isAnswer(error)) queue.progressMs = performance.now();
      throw error;
    } finally {
      leave(true);
    }
  }
}
