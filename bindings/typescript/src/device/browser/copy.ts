// Runs a device on a copy of its key file, in memory and in this thread. client/bridge/preview.c
// explains why that cannot harm the real device.

import type { Calls } from "../calls.js";
import { MemoryFile } from "../engine/files.js";
import { Hub } from "../engine/hub.js";
import { Storage } from "../engine/storage.js";
import { errorOf, storageError } from "../error.js";
import type { Request, Settings } from "../protocol.js";
import { compile, hostOf } from "./host.js";
import { loadKey, openKeyDatabase } from "./key.js";
import { nameOf } from "./lobby.js";
import { readFile } from "./opfs.js";

// Not the store, which can be far larger and has nothing that decrypting needs.
const KEY_FILES = ["store.keys", "store.keys-wal"];

/** It takes no lock, so it never holds up a tab. A copy that a tab's write has torn merely fails to decrypt. */
async function copyStorage(settings: Settings): Promise<{ storage: Storage; storeKey: Uint8Array }> {
  const storage = new Storage();
  await storage.open(() => new MemoryFile());
  for (const name of KEY_FILES) storage.files.get(name)!.write(await readFile(settings, name), 0);
  const database = await openKeyDatabase(nameOf(settings));
  return { storage, storeKey: await loadKey(database).finally(() => database.close()) };
}

export async function runCopy(settings: Settings, calls: Calls, moduleUrl: string): Promise<void> {
  const [module, files] = await Promise.all([
    compile(moduleUrl),
    copyStorage(settings).catch((error) => Promise.reject(storageError(error))),
  ]);
  const hub = new Hub(settings);
  try {
    await hub.open(hostOf({ module, ...files }));
    // The device gets its token through a client of the hub, so until here it cannot log in.
    const { error } = await hub.call("declareCopy");
    if (error) throw errorOf(error);
    const post = (request: Request) => hub.request(client, request);
    // Later, because the engine must not be called while it hands out its output.
    const client = hub.attach((output) => queueMicrotask(() => calls.receive(output, post)));
    await calls.ended;
  } finally {
    hub.close();
  }
}
