// Generated device names, in IndexedDB: applications often clear localStorage when a user signs out.

import { storageError } from "../error.js";
import type { Location, NameStore } from "../settings.js";

const DATABASE = "columba-device-names";
const TABLE = "names";

/** Runs `change` on the stored name in one transaction, so that tabs which start together agree. */
function update(where: Location, change: (name?: string) => string | undefined): Promise<string | undefined> {
  const key = [where.folder, where.subfolder];
  return new Promise<string | undefined>((resolve, reject) => {
    const opening = indexedDB.open(DATABASE, 1);
    opening.onupgradeneeded = () => opening.result.createObjectStore(TABLE);
    opening.onerror = () => reject(opening.error!);
    opening.onsuccess = () => {
      const transaction = opening.result.transaction(TABLE, "readwrite", { durability: "strict" });
      const table = transaction.objectStore(TABLE);
      const reading = table.get(key);
      let name: string | undefined;
      reading.onsuccess = () => {
        name = change(reading.result as string | undefined);
        if (name === undefined) table.delete(key);
        else if (name !== reading.result) table.put(name, key);
      };
      transaction.oncomplete = () => resolve(name);
      transaction.onabort = () => reject(transaction.error!);
      opening.result.close(); // waits for the transaction
    };
  }).catch((error) => Promise.reject(storageError(error)));
}

export const names: NameStore = {
  prefix: "browser",
  read: (where) => update(where, (stored) => stored),
  create: async (where, name) => (await update(where, (stored) => stored ?? name))!,
  remove: async (where) => void (await update(where, () => undefined)),
};
