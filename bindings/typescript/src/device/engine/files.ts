// The module's one folder: the durable files, and in memory the lock files and first drafts that
// the library makes beside them.

import { isFull } from "../error.js";
import { ERRNO, type Memory } from "./memory.js";
import type { File } from "./storage.js";

export const FOLDER = "/device";
// A database under any other name must fail instead of living in memory.
const TRANSIENT = /-(lock|journal|new|new-wal)$/;

export class MemoryFile implements File {
  /** The start of a buffer that may be larger. */
  bytes = new Uint8Array();

  get size(): number {
    return this.bytes.length;
  }

  read(target: Uint8Array, at: number): number {
    const part = this.bytes.subarray(at, at + target.length);
    target.set(part);
    return part.length;
  }

  write(bytes: Uint8Array, at: number): void {
    this.truncate(Math.max(this.size, at + bytes.length));
    this.bytes.set(bytes, at);
  }

  truncate(size: number): void {
    if (size <= this.bytes.buffer.byteLength) {
      this.bytes = new Uint8Array(this.bytes.buffer, 0, size).fill(0, this.size);
      return;
    }
    // Doubling keeps a log that grows by small appends from being copied for each.
    const grown = new Uint8Array(new ArrayBuffer(Math.max(size, 2 * this.size)), 0, size);
    grown.set(this.bytes);
    this.bytes = grown;
  }

  sync(): void {}
  close(): void {}
}

/** An exception must not unwind through C. */
function attempt(file: File | undefined, operation: (file: File) => number | void): number {
  try {
    return file ? (operation(file) ?? 0) : -ERRNO.NOENT;
  } catch (error) {
    return isFull(error) ? -ERRNO.NOSPC : -ERRNO.IO;
  }
}

export function fileImports(memory: Memory, durable: Map<string, File>) {
  const paths = new Map([...durable].map(([name, file]) => [`${FOLDER}/${name}`, file]));
  paths.set(`${FOLDER}/`, new MemoryFile()); // opened only to be synced
  const descriptors = new Map<number, { file: File; position: number }>();
  let lastFd = 2;
  const transfer = (move: (file: File, bytes: Uint8Array, at: number) => number) =>
    (fd: number, pointer: number, size: number, at: number) => attempt(descriptors.get(fd)?.file, (file) => {
      const descriptor = descriptors.get(fd)!;
      const start = at < 0 ? descriptor.position : at;
      const moved = move(file, memory.bytes(pointer, size), start);
      descriptor.position = start + moved;
      return moved;
    });
  return {
    file_open(pointer: number, creates: number) {
      const path = memory.text(pointer);
      if (creates && !paths.has(path) && TRANSIENT.test(path)) paths.set(path, new MemoryFile());
      return attempt(paths.get(path), (file) => {
        descriptors.set(++lastFd, { file, position: 0 });
        return lastFd;
      });
    },
    file_close: (fd: number) => (descriptors.delete(fd) ? 0 : -ERRNO.BADF),
    file_size: (fd: number) => attempt(descriptors.get(fd)?.file, (file) => file.size),
    file_read: transfer((file, target, at) => file.read(target, at)),
    file_write: transfer((file, bytes, at) => {
      file.write(bytes, at);
      return bytes.length;
    }),
    file_truncate: (fd: number, size: number) => attempt(descriptors.get(fd)?.file, (file) => file.truncate(size)),
    file_sync: (fd: number) => attempt(descriptors.get(fd)?.file, (file) => file.sync()),
    file_remove: (path: number) => attempt(paths.get(memory.text(path)), (file) => {
      if (TRANSIENT.test(memory.text(path))) paths.delete(memory.text(path));
      else file.truncate(0);
    }),
    // Copying is not atomic, so it may only fill an empty file: storage.ts covers that case.
    file_rename: (from: number, to: number) => attempt(paths.get(memory.text(to)), (target) => {
      const source = paths.get(memory.text(from));
      if (!(source instanceof MemoryFile) || target.size > 0) return -ERRNO.NOSYS;
      target.write(source.bytes, 0);
      target.sync();
      paths.delete(memory.text(from));
      return 0;
    }),
  };
}
