// The entry point for Node.js.

import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Worker } from "node:worker_threads";
import type { Calls } from "../calls.js";
import { type Device, startDevice } from "../device.js";
import { DeviceError, storageError } from "../error.js";
import type { Output, Settings } from "../protocol.js";
import { forgetName, locationOf, settingsOf } from "../settings.js";
import type { DeviceName, DeviceOptions } from "../types.js";
import { lockFolder } from "./lock.js";
import { names } from "./names.js";

export * from "../exports.js";

async function run(settings: Settings, calls: Calls): Promise<void> {
  const workerData = { ...settings, folder: resolve(settings.folder) };
  // Some of the program's own flags, such as --input-type, are invalid for a worker.
  const worker = new Worker(new URL("./worker.js", import.meta.url), { workerData, execArgv: [] });
  worker.on("message", (output: Output) => calls.receive(output, (request) => worker.postMessage(request)));
  worker.on("error", (error: Error) => calls.end(new DeviceError("INTERNAL", `the device's worker failed: ${error.stack}`)));
  void calls.ended.then(() => worker.postMessage("close"));
  await new Promise((exited) => worker.on("exit", exited));
}

export async function openDevice(options: DeviceOptions): Promise<Device> {
  return startDevice(options, await settingsOf(options, names), run);
}

export function isPersistent(): Promise<boolean> {
  return Promise.resolve(true);
}

export async function eraseDevice(name: DeviceName): Promise<void> {
  const { folder, subfolder } = locationOf(name);
  const path = resolve(folder, subfolder);
  if (!existsSync(path)) return forgetName(names, name);
  let unlock;
  try {
    unlock = await lockFolder(path);
    await forgetName(names, name);
    // Before the rest, so that an interruption cannot leave the keys without their log.
    await rm(join(path, "store.keys"), { force: true });
    await rm(path, { recursive: true, force: true });
  } catch (error) {
    throw storageError(error);
  } finally {
    unlock?.();
  }
}
