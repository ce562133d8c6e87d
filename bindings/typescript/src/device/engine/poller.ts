// The module's clocks, its timer, and the list of what is ready for its next dispatch.

import type { Memory } from "./memory.js";

export const READABLE = 1;
export const WRITABLE = 4;
const TIMEOUT_MAX_MS = 2 ** 31 - 1;
// performance.now() can stand still while the machine sleeps. The wall clock then gains at least this on it.
const SLEEP_MIN_MS = 5000;

export class Poller {
  private readonly ready = new Map<number, number>();
  private timer?: ReturnType<typeof setTimeout>;
  private isWoken = false;
  private sleptMs = 0;
  private lastLeadMs = Date.now() - performance.now();

  /** `schedule` runs a dispatch in a later task. */
  constructor(private readonly memory: Memory, private readonly schedule: () => void) {}

  report(mark: number, events: number): void {
    this.ready.set(mark, (this.ready.get(mark) ?? 0) | events);
    this.wake();
  }

  forget(mark: number): void {
    this.ready.delete(mark);
  }

  private wake(): void {
    if (!this.isWoken) this.schedule();
    this.isWoken = true;
  }

  private monotonicMs(): number {
    const nowMs = performance.now();
    const leadMs = Date.now() - nowMs;
    if (leadMs - this.lastLeadMs > SLEEP_MIN_MS) this.sleptMs += leadMs - this.lastLeadMs;
    this.lastLeadMs = leadMs;
    return nowMs + this.sleptMs;
  }

  private take(pointer: number, countMax: number): number {
    const taken = [...this.ready].slice(0, countMax);
    this.memory.words(pointer, 2 * countMax).set(taken.flat());
    for (const [mark] of taken) this.forget(mark);
    this.isWoken = false;
    if (this.ready.size > 0) this.wake();
    return taken.length;
  }

  readonly imports = {
    wall_ms: () => Date.now(),
    monotonic_ms: () => this.monotonicMs(),
    wake: () => this.wake(),
    ready_take: (pointer: number, countMax: number) => this.take(pointer, countMax),
    timer_set: (mark: number, afterMs: number) => {
      clearTimeout(this.timer);
      // Browsers stretch nested timeouts to 4 ms.
      if (afterMs <= 0) this.report(mark, READABLE);
      else this.timer = setTimeout(() => this.report(mark, READABLE), Math.min(afterMs, TIMEOUT_MAX_MS));
    },
    timer_clear: () => clearTimeout(this.timer),
  };
}
