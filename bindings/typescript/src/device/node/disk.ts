// Durable files on Node.js's file system.

import fs from "node:fs";
import { dirname } from "node:path";
import type { File } from "../engine/storage.js";

export class DiskFile implements File {
  size: number;
  private readonly fd: number;

  constructor(path: string) {
    this.fd = fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT | fs.constants.O_NOFOLLOW, 0o600);
    this.size = fs.fstatSync(this.fd).size;
  }

  read(target: Uint8Array, at: number): number {
    return fs.readSync(this.fd, target, 0, target.length, at);
  }

  write(bytes: Uint8Array, at: number): void {
    for (let done = 0; done < bytes.length; ) {
      done += fs.writeSync(this.fd, bytes, done, bytes.length - done, at + done);
      this.size = Math.max(this.size, at + done);
    }
  }

  truncate(size: number): void {
    fs.ftruncateSync(this.fd, size);
    this.size = size;
  }

  sync(): void {
    fs.fdatasyncSync(this.fd);
  }

  close(): void {
    fs.closeSync(this.fd);
  }
}

/** Makes the entries of `folder` and of its ancestors up to `top` durable. Windows cannot open a folder. */
export function syncFolders(folder: string, top: string): void {
  if (process.platform === "win32") return;
  const fd = fs.openSync(folder, "r");
  try {
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
  if (folder.length > top.length) syncFolders(dirname(folder), top);
}
