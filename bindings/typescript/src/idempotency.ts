// Makes idempotency keys and call times that rise for each target, and follow what the client has seen.

import { v7 as uuidV7 } from "uuid";
import type { ClusterClock } from "./clock.js";

// The nodes reject a time that is further ahead, so nothing beyond it is followed.
const AHEAD_MAX_MS = 10_000;
// A target matters for a few seconds, until the clock has passed it. This many take about 1 MB.
const TARGETS_MAX = 10_000;
// A message id keeps the key's time and the 12 bits after the version. Together they are its tick.
const TICKS_PER_MS = 4096n;
const UUID_V7 = /^([0-9a-f]{8})-([0-9a-f]{4})-7([0-9a-f]{3})-/i;

const tickAt = (unixMs: number): bigint => BigInt(unixMs) * TICKS_PER_MS;
const timeOfTick = (tick: bigint): number => Number(tick / TICKS_PER_MS);

function tickOf(id: string | undefined): bigint {
  const parts = UUID_V7.exec(id ?? "");
  return parts ? BigInt(`0x${parts.slice(1).join("")}`) : 0n;
}

function keyOf(tick: bigint): string {
  const key = uuidV7({ msecs: timeOfTick(tick) });
  return key.slice(0, 15) + (tick % TICKS_PER_MS).toString(16).padStart(3, "0") + key.slice(18);
}

/** An id above those of this millisecond, and below all later ones. */
export function idAfter(unixMs: number): string {
  return `${keyOf(tickAt(unixMs + 1)).slice(0, 19)}8000-000000000000`;
}

/** The highest tick of each target that was used lately. */
class Watermarks {
  private readonly ticks = new Map<string, bigint>();

  get(target: string): bigint {
    return this.ticks.get(target) ?? 0n;
  }

  raise(target: string, tick: bigint): void {
    if (tick > this.get(target)) this.set(target, tick);
  }

  set(target: string, tick: bigint): void {
    this.ticks.delete(target);
    this.ticks.set(target, tick);
    if (this.ticks.size > TARGETS_MAX) this.ticks.delete(this.ticks.keys().next().value!);
  }
}

/** The clock must be synchronized before a key or a time is made. */
export class KeySource {
  private readonly messages = new Watermarks();
  private readonly calls = new Watermarks();

  constructor(private readonly clock: ClusterClock) {}

  /** Records a message id that a gateway has reported. */
  see(target: string, id: string | undefined): void {
    this.messages.raise(target, tickOf(id));
  }

  /** The time of the newest message that was seen or sent, or 0. */
  newestMs(target: string): number {
    return timeOfTick(this.messages.get(target));
  }

  nextKey(target: string, replyTo?: string): string {
    const tick = this.tickFrom(this.messages.get(target) + 1n, tickOf(replyTo) + 1n);
    this.messages.set(target, tick);
    return keyOf(tick);
  }

  /** `leastMs` is the time that the cluster has asked for, if any. */
  nextCallTimeMs(target: string, leastMs = 0): number {
    const timeMs = Math.max(leastMs, timeOfTick(this.tickFrom(this.calls.get(target) + TICKS_PER_MS)));
    this.calls.set(target, tickAt(timeMs));
    return timeMs;
  }

  private tickFrom(...floors: bigint[]): bigint {
    const nowMs = this.clock.nowMs();
    const limit = tickAt(nowMs + AHEAD_MAX_MS);
    return floors.reduce((tick, floor) => (floor > tick && floor < limit ? floor : tick), tickAt(nowMs));
  }
}
