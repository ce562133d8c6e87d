// A Device's calls and watches, which outlive the worker that serves them. A request that one worker
// may have run goes to the next only if it is repeatable.

import { DeviceError, errorOf, problemOf } from "./error.js";
import { snapshot } from "./input.js";
import type { Repeat } from "./methods.js";
import type { DeviceEvent, ListEvent, Output, Request, Response } from "./protocol.js";
import type { Problem } from "./types.js";

// As many as the store's queue holds.
const PENDING_MAX = 10_000;
const INTERRUPTED = problemOf(new DeviceError(
  "INTERRUPTED", "the tab that ran the device closed during this call: check whether it took effect"));

interface Pending {
  request: Request;
  repeat: Repeat;
  mayHaveRun: boolean;
  deliver: (output: Response | ListEvent) => void;
}

export interface Watching {
  /** Calls the bridge's method for this watch. The next worker's watch starts with `change` too. */
  update(method: "setLimit" | "moveTo", change: Request["input"]): Promise<unknown>;
  close(): void;
}

/** Keeps an exception in the application's callback from interrupting ours. */
export function notify<T>(callback: ((value: T) => void) | undefined, value: T): void {
  queueMicrotask(() => callback?.(value));
}

export class Calls {
  /** Resolves, with the reason, when no call can succeed any more. */
  readonly ended: Promise<DeviceError>;
  private onEnded!: (reason: DeviceError) => void;
  private reason?: DeviceError;
  private readonly pending = new Map<number, Pending>();
  private readonly refusals = new Map<string, Problem | undefined>();
  private lastId = 0;
  private post?: (request: Request) => void;

  constructor(private readonly onEvent: (event: DeviceEvent) => void) {
    this.ended = new Promise((resolve) => (this.onEnded = resolve));
  }

  call(method: string, input: unknown, repeat: Repeat, signal?: AbortSignal, bytes?: Uint8Array): Promise<Response> {
    return new Promise((resolve, reject) => {
      const cancelled = () => new DeviceError("CANCELLED", `${method} was cancelled`);
      if (signal?.aborted) throw cancelled();
      const abort = () => {
        this.abort(id);
        reject(cancelled());
      };
      const { id } = this.add({ method, input: snapshot(method, input), bytes }, repeat, (output) => {
        signal?.removeEventListener("abort", abort);
        if (output.error) reject(errorOf(output.error));
        else resolve(output as Response);
      });
      signal?.addEventListener("abort", abort, { once: true });
    });
  }

  watch(query: unknown, deliver: Pending["deliver"]): Watching {
    const { id, input } = this.add({ method: "watch", input: snapshot("watch", query) }, "repeatable", deliver);
    return {
      update: async (method, change) => {
        if (!this.pending.has(id)) return;
        const before = Object.fromEntries(Object.keys(change).map((key) => [key, input[key]]));
        Object.assign(input, change);
        if (!this.post) return;
        await this.call(method, { ...change, watch: id }, "repeatable").catch((error) => {
          Object.assign(input, before);
          if (this.pending.has(id)) throw error;
        });
      },
      close: () => this.abort(id),
    };
  }

  /** `post` reaches the worker that the output came from. */
  receive(output: Output, post: (request: Request) => void): void {
    if (this.reason) return;
    switch (output.event) {
      case undefined:
        return this.respond(output);
      case "list":
        return this.pending.get(output.watch)?.deliver(output);
      case "ready":
        return this.attach(post);
      case "retired":
        for (const [id, each] of this.pending) each.mayHaveRun &&= id <= output.lastId;
        return this.detach();
      case "failed":
        return this.end(errorOf(output.error));
      default:
        return this.onEvent(output);
    }
  }

  /** Holds new requests back. Those in flight are judged later, as their responses may be on the way. */
  detach(): void {
    this.post = undefined;
  }

  /** Fails a method's calls, in flight and new, until this is called without a problem. */
  refuse(method: string, problem: Problem | undefined): void {
    this.refusals.set(method, problem);
    if (!problem) return;
    for (const [id, { request, deliver }] of this.pending) {
      if (request.method !== method) continue;
      this.abort(id);
      deliver({ id, error: problem });
    }
  }

  end(reason: DeviceError): void {
    this.reason ??= reason;
    this.detach();
    for (const id of this.pending.keys()) this.respond({ id, error: reason });
    this.onEnded(this.reason);
  }

  private attach(post: (request: Request) => void): void {
    this.post = post;
    for (const [id, each] of this.pending) {
      if (each.mayHaveRun && each.repeat === "once") this.respond({ id, error: INTERRUPTED });
      else this.send(each);
    }
  }

  private add(content: Omit<Request, "id">, repeat: Repeat, deliver: Pending["deliver"]): Request {
    const refusal = this.reason ?? this.refusals.get(content.method);
    if (refusal) throw errorOf(refusal);
    if (this.pending.size >= PENDING_MAX) {
      throw new DeviceError("OVERLOADED", `${PENDING_MAX} calls are in flight: await some of them`, true);
    }
    const pending = { request: { ...content, id: ++this.lastId }, repeat, mayHaveRun: false, deliver };
    this.pending.set(this.lastId, pending);
    this.send(pending);
    return pending.request;
  }

  private send(pending: Pending): void {
    pending.mayHaveRun = this.post !== undefined;
    this.post?.(pending.request);
  }

  private respond(response: Response): void {
    const pending = this.pending.get(response.id);
    if (pending?.request.method === "watch" && !response.error) return;
    this.pending.delete(response.id);
    pending?.deliver(response);
  }

  private abort(id: number): void {
    if (this.pending.delete(id)) this.post?.({ id: ++this.lastId, method: "abort", input: { call: id } });
  }
}
