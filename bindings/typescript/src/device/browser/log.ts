// SQLite appends to its log in small pieces, and a browser takes longer for a call than for its bytes.
// This joins the pieces until the next sync or the end of the task. A sync is never deferred.
//
// Space is reserved ahead, so a full quota fails the write that needs it. SQLite takes the zeros
// behind the last frame for the log's end.

import type { File } from "../engine/storage.js";

const BUFFER_BYTES = 256 * 1024;

export class LogFile implements File {
  size: number;
  private readonly buffer = new Uint8Array(BUFFER_BYTES);
  private bufferAt = 0;
  private buffered = 0;
  // SQLite was told that these bytes are written, so nothing may succeed once they are lost.
  private failure?: Error;

  constructor(private readonly file: File) {
    this.size = file.size;
  }

  read(target: Uint8Array, at: number): number {
    if (this.failure || at + target.length > this.bufferAt) this.drain();
    return this.file.read(target.subarray(0, Math.max(0, this.size - at)), at);
  }

  write(bytes: Uint8Array, at: number): void {
    const end = at + bytes.length;
    if (this.failure || at !== this.bufferAt + this.buffered || this.buffered + bytes.length > BUFFER_BYTES) this.drain();
    if (end > this.file.size) this.file.truncate(end + BUFFER_BYTES);
    if (this.buffered === 0) {
      this.bufferAt = at;
      queueMicrotask(() => this.tryDrain());
    }
    this.buffer.set(bytes, this.buffered);
    this.buffered += bytes.length;
    this.size = Math.max(this.size, end);
  }

  truncate(size: number): void {
    this.drain();
    this.file.truncate(size);
    this.size = size;
  }

  sync(): void {
    this.drain();
    this.file.sync();
  }

  close(): void {
    this.tryDrain();
    this.file.close();
  }

  private drain(): void {
    this.tryDrain();
    if (this.failure) throw this.failure;
  }

  private tryDrain(): void {
    try {
      if (this.buffered > 0) this.file.write(this.buffer.subarray(0, this.buffered), this.bufferAt);
    } catch (error) {
      this.failure = error as Error;
    }
    this.buffered = 0;
  }
}
