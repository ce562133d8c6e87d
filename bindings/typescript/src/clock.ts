// The cluster's time, as far as a device with a wrong clock and a slow link can know it.

import { type CallOptions, createClient } from "@connectrpc/connect";
import { ChatService } from "./gen/columba/v1/chat_pb.js";
import type { RetryingTransport } from "./transport.js";

// The offset is measured again after this long, or when the device's clock has been set.
const LIFETIME_MS = 600_000;
const CLOCK_STEP_MS = 1000;
// A longer round trip gives only a rough offset. That is kept briefly, and twice as long each time
// in a row, so that a link that is always slow does not pay for a measurement with every call.
const ROUND_TRIP_MAX_MS = 250;
const ROUGH_LIFETIME_MS = 1000;

/** A moment on both of the device's clocks. The wall clock can be set, and the other stops in sleep. */
export class Moment {
  readonly wallMs = Date.now();
  readonly monotonicMs = performance.now();

  ageMs(): number {
    return Math.max(Date.now() - this.wallMs, performance.now() - this.monotonicMs);
  }

  hasClockStepped(): boolean {
    return Math.abs(Date.now() - this.wallMs - (performance.now() - this.monotonicMs)) >= CLOCK_STEP_MS;
  }
}

export class ClusterClock {
  /** Whom the token names. GetIdentity reports it with the time. */
  user = "";
  private offsetMs = 0;
  private measured?: Moment;
  private lifetimeMs = 0;
  private roughInARow = 0;

  constructor(private readonly transport: RetryingTransport) {}

  /** Valid after `synchronize`. */
  nowMs(): number {
    return Date.now() + this.offsetMs;
  }

  async synchronize(call: CallOptions = {}): Promise<void> {
    if (this.measured && this.measured.ageMs() < this.lifetimeMs && !this.measured.hasClockStepped()) return;
    // Only the attempt that succeeds is timed.
    await this.transport.retry(async ({ transport }, headers, timeoutMs) => {
      const startMs = performance.now();
      const identity = await createClient(ChatService, transport).getIdentity({}, { signal: call.signal, headers, timeoutMs });
      this.user = identity.user;
      this.adjust(Number(identity.serverTimeMs), Math.ceil(performance.now() - startMs));
    }, call);
  }

  /** The gateway read `serverMs` at some point of the round trip that has just ended. */
  private adjust(serverMs: number, roundTripMs: number): void {
    const leastMs = serverMs - Date.now();
    // A slow response is no evidence against an offset that agrees with it.
    if (this.offsetMs < leastMs || this.offsetMs > leastMs + roundTripMs) {
      this.offsetMs = leastMs + Math.floor(Math.min(roundTripMs, ROUND_TRIP_MAX_MS) / 2);
    }
    const isRough = roundTripMs > ROUND_TRIP_MAX_MS;
    this.lifetimeMs = isRough ? Math.min(ROUGH_LIFETIME_MS * 2 ** this.roughInARow, LIFETIME_MS) : LIFETIME_MS;
    this.roughInARow = isRough ? this.roughInARow + 1 : 0;
    this.measured = new Moment();
  }
}
