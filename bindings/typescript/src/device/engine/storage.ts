// A device's durable files. They are opened in advance, because browsers can only do that
// asynchronously. An empty file stands for an absent one.

import { storageLost } from "../error.js";

/** Every method may throw. */
export interface File {
  readonly size: number;
  /** Returns the number of bytes, which is short only at the file's end. */
  read(target: Uint8Array, at: number): number;
  write(bytes: Uint8Array, at: number): void;
  truncate(size: number): void;
  /** All that was written will survive a power failure. */
  sync(): void;
  close(): void;
}

const DATABASES = ["store", "store.keys"];
const DATA = DATABASES.flatMap((name) => [name, `${name}-wal`]);
// Browsers have no portable rename. This file is not empty while the others are being created, and
// until then the device gets no token, so they can be discarded.
const CREATING = "creating";

export class Storage {
  readonly files = new Map<string, File>();
  isNew = false;

  /** The caller holds the device's lock, and calls `close` also after a failure. */
  async open(openFile: (name: string) => File | Promise<File>): Promise<void> {
    for (const name of [CREATING, ...DATA]) this.files.set(name, await openFile(name));
    const missing = DATABASES.filter((name) => this.files.get(name)!.size === 0);
    this.isNew = missing.length === DATABASES.length || this.files.get(CREATING)!.size > 0;
    if (this.isNew) {
      this.resize(CREATING, 1);
      for (const name of DATA) this.resize(name, 0);
    } else if (missing.length > 0) {
      throw storageLost(`the device's file ${missing.join()} is gone`);
    }
  }

  markCreated(): void {
    if (this.isNew) this.resize(CREATING, 0);
  }

  close(): void {
    for (const file of this.files.values()) file.close();
    this.files.clear();
  }

  private resize(name: string, size: number): void {
    const file = this.files.get(name)!;
    file.truncate(size);
    file.sync();
  }
}
