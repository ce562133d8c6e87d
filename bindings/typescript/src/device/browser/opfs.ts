// Durable files in the origin private file system.

import type { File } from "../engine/storage.js";
import { DeviceError, kindOf } from "../error.js";
import type { Location } from "../settings.js";

/** TypeScript declares FileSystemSyncAccessHandle only for workers. */
interface Handle {
  getSize(): number;
  read(target: Uint8Array, options: { at: number }): number;
  write(bytes: Uint8Array, options: { at: number }): number;
  truncate(size: number): void;
  flush(): void;
  close(): void;
}

// A worker's files stay locked for a moment after its tab has gone.
const BUSY_ATTEMPTS = 600;
const BUSY_WAIT_MS = 50;
// WebKit reports a locked file by the second name.
const BUSY = ["NoModificationAllowedError", "InvalidStateError"];

class PrivateFile implements File {
  size: number;

  constructor(private readonly handle: Handle) {
    this.size = handle.getSize();
  }

  read(target: Uint8Array, at: number): number {
    return this.handle.read(target, { at });
  }

  write(bytes: Uint8Array, at: number): void {
    if (this.handle.write(bytes, { at }) !== bytes.length) {
      this.size = this.handle.getSize();
      throw new DOMException("a write was cut short", "QuotaExceededError");
    }
    this.size = Math.max(this.size, at + bytes.length);
  }

  truncate(size: number): void {
    this.handle.truncate(size);
    this.size = size;
  }

  sync(): void {
    this.handle.flush();
  }

  close(): void {
    this.handle.close();
  }
}

async function whenFree<T>(operation: () => Promise<T>): Promise<T> {
  for (let attempt = 0; attempt < BUSY_ATTEMPTS; attempt++) {
    try {
      return await operation();
    } catch (error) {
      if (!BUSY.includes(kindOf(error))) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, BUSY_WAIT_MS));
  }
  throw new DeviceError("IN_USE", "another tab does not release the device's files: close it", true);
}

async function parentOf({ folder }: Location, create: boolean): Promise<FileSystemDirectoryHandle> {
  const root = await navigator.storage.getDirectory().catch((error: unknown) => {
    // WebKit's private windows deny storage by this name, and other browsers by SecurityError.
    throw kindOf(error) === "UnknownError" ? new DOMException(String(error), "SecurityError") : error;
  });
  return root.getDirectoryHandle(encodeURIComponent(folder), { create });
}

export async function openFolder(where: Location): Promise<FileSystemDirectoryHandle> {
  return (await parentOf(where, true)).getDirectoryHandle(where.subfolder, { create: true });
}

export async function openFile(folder: FileSystemDirectoryHandle, name: string): Promise<File> {
  const file = (await folder.getFileHandle(name, { create: true })) as unknown as { createSyncAccessHandle(): Promise<Handle> };
  return new PrivateFile(await whenFree(() => file.createSyncAccessHandle()));
}

/** Works in a service worker, and while a tab has the file open. It creates nothing. */
export async function readFile(where: Location, name: string): Promise<Uint8Array> {
  try {
    const folder = await (await parentOf(where, false)).getDirectoryHandle(where.subfolder);
    return new Uint8Array(await (await (await folder.getFileHandle(name)).getFile()).arrayBuffer());
  } catch (error) {
    throw kindOf(error) === "NotFoundError" ? new DeviceError("NOT_FOUND", "this browser does not have the device") : error;
  }
}

export async function removeFolder(where: Location): Promise<void> {
  try {
    const parent = await parentOf(where, false);
    await whenFree(() => parent.removeEntry(where.subfolder, { recursive: true }));
  } catch (error) {
    if (kindOf(error) !== "NotFoundError") throw error;
  }
}
