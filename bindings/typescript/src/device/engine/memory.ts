// The module's memory. Growing it voids every view, so callers keep none.

/** WASI's numbers. A host function returns one negated. */
export const ERRNO = { AGAIN: 6, BADF: 8, IO: 29, NOENT: 44, NOSPC: 51, NOSYS: 52, PIPE: 64 } as const;

const decoder = new TextDecoder();

export class Memory {
  source!: WebAssembly.Memory;

  bytes(pointer: number, size?: number): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.source.buffer, pointer, size);
  }

  words(pointer: number, count: number): Uint32Array {
    return new Uint32Array(this.source.buffer, pointer, count);
  }

  /** Up to the NUL, unless a size is given. */
  text(pointer: number, size = this.bytes(pointer).indexOf(0)): string {
    return decoder.decode(this.bytes(pointer, size));
  }

  writeText(text: string, pointer: number, capacity: number): void {
    const target = this.bytes(pointer, capacity).fill(0);
    new TextEncoder().encodeInto(text, target.subarray(0, -1));
  }
}
