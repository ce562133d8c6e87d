// Gives each send, edit, reaction and pin a key before its first attempt, so that retries count once.

import { type CallOptions, type Transport, createClient } from "@connectrpc/connect";
import { v7 as uuidV7 } from "uuid";
import { ChatService } from "./gen/columba/v1/chat_pb.js";
import type { RetryingTransport } from "./transport.js";

// Keys made in one millisecond get successive times to keep their order, but no further ahead.
const AHEAD_MAX_MS = 250;
// The offset is measured again after this long, or when the device's clock has been set.
const OFFSET_LIFETIME_MS = 600_000;
const CLOCK_STEP_MS = 1000;

/** A key's time becomes the message's, so it follows the gateway's clock rather than the device's. */
export class KeySource {
  private clock?: { offsetMs: number; wallMs: number; monotonicMs: number };
  private lastMs = 0;

  constructor(private readonly transport: Transport) {}

  async next(options?: CallOptions): Promise<string> {
    const offsetMs = this.knownOffsetMs() ?? (await this.measureOffsetMs(options));
    const nowMs = Date.now() + offsetMs;
    this.lastMs = Math.min(Math.max(nowMs, this.lastMs + 1), nowMs + AHEAD_MAX_MS);
    return uuidV7({ msecs: this.lastMs });
  }

  private knownOffsetMs(): number | undefined {
    if (!this.clock) return undefined;
    const ageMs = performance.now() - this.clock.monotonicMs;
    const stepMs = Math.abs(Date.now() - this.clock.wallMs - ageMs);
    return ageMs < OFFSET_LIFETIME_MS && stepMs < CLOCK_STEP_MS ? this.clock.offsetMs : undefined;
  }

  private async measureOffsetMs(options?: CallOptions): Promise<number> {
    const startMs = Date.now();
    const identity = await createClient(ChatService, this.transport).getIdentity({}, options);
    const serverMs = Number(identity.serverTimeMs);
    const wallMs = Date.now();
    // A slow response is no evidence against a clock that agrees with the gateway's.
    const offsetMs = startMs <= serverMs && serverMs <= wallMs ? 0 : serverMs - wallMs;
    this.clock = { offsetMs, wallMs, monotonicMs: performance.now() };
    return offsetMs;
  }
}

export function withIdempotencyKeys(transport: RetryingTransport, keys: KeySource): Transport {
  return {
    async unary(method, signal, timeoutMs = transport.timeoutMs, header, input, context) {
      if ("idempotencyKey" in method.input.field && !("idempotencyKey" in input && input.idempotencyKey)) {
        const startMs = performance.now();
        input = { ...input, idempotencyKey: await keys.next({ signal, timeoutMs, headers: header }) };
        timeoutMs &&= Math.max(1, timeoutMs - (performance.now() - startMs));
      }
      return transport.unary(method, signal, timeoutMs, header, input, context);
    },
    stream: () => transport.stream(),
  };
}
