// The worker thread of a device in Node.js.

import { randomFillSync } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parentPort, workerData } from "node:worker_threads";
import NodeWebSocket from "ws";
import { Hub } from "../engine/hub.js";
import { Storage } from "../engine/storage.js";
import { problemOf, storageError } from "../error.js";
import type { Output, Request, Settings } from "../protocol.js";
import { DiskFile, syncFolders } from "./disk.js";
import { lockFolder } from "./lock.js";

const settings = workerData as Settings;
const post = (output: Output) => parentPort!.postMessage(output);
const module = await WebAssembly.compile(new Uint8Array(readFileSync(new URL("../browser/columba.wasm", import.meta.url))));
const storage = new Storage();
const hub = new Hub(settings);
let unlock: (() => void) | undefined;

function close(): never {
  hub.close();
  storage.close();
  unlock?.();
  process.exit(); // ends only this thread
}

try {
  const folder = join(settings.folder, settings.subfolder);
  const firstCreated = mkdirSync(folder, { recursive: true, mode: 0o700 });
  unlock = await lockFolder(folder);
  await storage.open((name) => new DiskFile(join(folder, name)));
  syncFolders(folder, dirname(firstCreated ?? folder));
  const connect = (url: string) => new NodeWebSocket(url, { perMessageDeflate: false }) as unknown as WebSocket;
  await hub.open({ module, storage, connect, fillRandom: randomFillSync, schedule: setImmediate });
} catch (error) {
  post({ event: "failed", error: problemOf(storageError(error)) });
  close();
}
const client = hub.attach(post);
parentPort!.on("message", (request: Request | "close") => (request === "close" ? close() : hub.request(client, request)));
