// One instance of the C library, driven through client/bridge/bridge.h.

import { DeviceError, errorOf, problemOf } from "../error.js";
import type { DeviceEvent, ListEvent, Request, Response, Settings } from "../protocol.js";
import { fetchImports } from "./fetches.js";
import { FOLDER, fileImports } from "./files.js";
import { Memory } from "./memory.js";
import { Poller } from "./poller.js";
import type { Storage } from "./storage.js";
import { streamImports } from "./streams.js";
import { wasiImports } from "./wasi.js";

/** What differs between browsers and Node.js. */
export interface Host {
  module: WebAssembly.Module;
  storage: Storage;
  /** Wiped once the files are open. */
  storeKey?: Uint8Array;
  connect: (url: string) => WebSocket;
  fillRandom: (bytes: Uint8Array<ArrayBuffer>) => void;
  /** Runs the task soon, without starving I/O. */
  schedule: (task: () => void) => void;
}

interface Exports {
  memory: WebAssembly.Memory;
  _initialize(): void;
  malloc(size: number): number;
  free(pointer: number): void;
  http_finished(http: number, status: number, bytes: number): void;
  columba_bridge_open(json: number, key: number, keyBytes: number): number;
  columba_bridge_close(bridge: number): void;
  columba_bridge_call(bridge: number, id: number, method: number, json: number, bytes: number, size: number): number;
  columba_bridge_dispatch(bridge: number, timeoutMs: number): void;
  columba_bridge_next(bridge: number): number;
  columba_bridge_bytes(bridge: number): number;
}

export type EngineOutput = Response | ListEvent | DeviceEvent;
const OVERLOADED = new DeviceError("OVERLOADED", "the device has too many calls in flight, or no memory for this one", true);

export class Engine {
  private readonly memory = new Memory();
  private exports!: Exports;
  private bridge = 0;

  /** `onOutput` must not call the engine. */
  constructor(private readonly onOutput: (output: EngineOutput) => void) {}

  async open(host: Host, { user, device, urls, passphrase, plainFiles, timeoutMs, allowModeration, trustPlain }: Settings): Promise<void> {
    await this.instantiate(host, urls);
    const json = JSON.stringify({ folder: FOLDER, url: urls[0], user, device, passphrase, plainFiles, timeoutMs, allowModeration, trustPlain });
    const key = host.storeKey ?? new Uint8Array();
    this.bridge = this.withCopies([json, key], (text, bytes) => this.exports.columba_bridge_open(text, bytes, key.length)) ?? 0;
    key.fill(0);
    if (!this.bridge) throw new DeviceError("NO_MEMORY", "there is not enough memory to open the device");
    const { error } = this.next() as Response;
    if (error) throw errorOf(error);
    host.storage.markCreated();
    this.dispatch();
  }

  call({ id, method, input, bytes }: Request): void {
    this.enter(() => {
      const refusal = this.withCopies([method, JSON.stringify(input), bytes ?? ""], (name, json, data) =>
        this.exports.columba_bridge_call(this.bridge, id, name, json, bytes ? data : 0, bytes?.length ?? 0));
      if (refusal !== 0) this.onOutput({ id, error: problemOf(OVERLOADED) });
    });
  }

  close(): void {
    const { bridge } = this;
    this.bridge = 0;
    if (bridge) this.exports.columba_bridge_close(bridge);
  }

  private async instantiate(host: Host, urls: string[]): Promise<void> {
    const { memory } = this;
    const poller = new Poller(memory, () => host.schedule(() => this.dispatch()));
    const instance = await WebAssembly.instantiate(host.module, {
      wasi_snapshot_preview1: wasiImports(memory, host.fillRandom),
      host: {
        ...poller.imports,
        ...fileImports(memory, host.storage.files),
        ...streamImports(memory, poller, urls, host.connect),
        ...fetchImports(memory, (...outcome) => this.enter(() => this.exports.http_finished(...outcome))),
      },
    });
    this.exports = instance.exports as unknown as Exports;
    memory.source = this.exports.memory;
    this.exports._initialize();
  }

  private dispatch(): void {
    this.enter(() => this.exports.columba_bridge_dispatch(this.bridge, 0));
  }

  private enter(work: () => void): void {
    if (!this.bridge) return;
    try {
      work();
      for (let output = this.next(); output; output = this.next()) this.onOutput(output);
    } catch (error) {
      // A trap leaves the library in the middle of a step: it must not write or send again.
      this.bridge = 0;
      throw error;
    }
  }

  private next(): EngineOutput | undefined {
    const pointer = this.exports.columba_bridge_next(this.bridge);
    if (!pointer) return undefined;
    const output = JSON.parse(this.memory.text(pointer)) as EngineOutput & { bytes?: number };
    if (!output.event && output.bytes) {
      output.file = this.memory.bytes(this.exports.columba_bridge_bytes(this.bridge), output.bytes).slice();
    }
    return output;
  }

  /** Lends the module a copy of each value, ended by a NUL. Undefined: it has no memory for them. */
  private withCopies(values: (string | Uint8Array)[], use: (...pointers: number[]) => number): number | undefined {
    const parts = values.map((value) => (typeof value === "string" ? new TextEncoder().encode(value) : value));
    const size = parts.reduce((sum, part) => sum + part.length + 1, 0);
    const start = size < 2 ** 31 ? this.exports.malloc(size) : 0;
    if (!start) return undefined;
    const pointers = [];
    let at = start;
    for (const part of parts) {
      this.memory.bytes(at, part.length + 1).fill(0, -1).set(part);
      pointers.push(at);
      at += part.length + 1;
    }
    const result = use(...pointers);
    this.memory.bytes(start, size).fill(0);
    this.exports.free(start);
    return result;
  }
}
