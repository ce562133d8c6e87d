// The few WASI calls that the C library and libsodium make: randomness, clocks and stderr.

import { ERRNO, type Memory } from "./memory.js";

// The limit of getRandomValues.
const RANDOM_MAX_BYTES = 65_536;

export function wasiImports(memory: Memory, fillRandom: (bytes: Uint8Array<ArrayBuffer>) => void): WebAssembly.ModuleImports {
  let stderr = "";
  const calls: WebAssembly.ModuleImports = {
    random_get(pointer: number, size: number) {
      for (let at = 0; at < size; at += RANDOM_MAX_BYTES) {
        fillRandom(memory.bytes(pointer + at, Math.min(size - at, RANDOM_MAX_BYTES)));
      }
      return 0;
    },
    clock_time_get(clock: number, _precision: bigint, pointer: number) {
      const ms = clock === 0 ? Date.now() : Math.floor(performance.now());
      new DataView(memory.source.buffer).setBigUint64(pointer, BigInt(ms) * 1_000_000n, true);
      return 0;
    },
    fd_write(_fd: number, vectors: number, count: number, outSize: number) {
      const words = memory.words(vectors, 2 * count);
      let size = 0;
      for (let i = 0; i < words.length; i += 2) {
        stderr += memory.text(words[i]!, words[i + 1]);
        size += words[i + 1]!;
      }
      if (stderr.endsWith("\n")) {
        console.error(stderr.trimEnd());
        stderr = "";
      }
      memory.words(outSize, 1)[0] = size;
      return 0;
    },
    environ_sizes_get(outCount: number, outSize: number) {
      memory.words(outCount, 1)[0] = 0;
      memory.words(outSize, 1)[0] = 0;
      return 0;
    },
    fd_prestat_get: () => ERRNO.BADF,
  };
  return new Proxy(calls, { get: (_, name: string) => calls[name] ?? (() => ERRNO.NOSYS) });
}
