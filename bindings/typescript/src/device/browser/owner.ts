// Runs the device's worker in this tab whenever the tab gets the device's lock.

import { DeviceError, errorOf } from "../error.js";
import type { Settings } from "../protocol.js";
import { type ToWorker, type WorkerEnded, nameOf } from "./lobby.js";

/** The reason of an abort that cannot wait for the worker to close. */
export const AT_ONCE = "at once";

function spawn(): [Worker, URL] {
  // Before version 8, Vite's development server moves this module away from its files.
  const [root, moved] = import.meta.url.split("/.vite/deps/");
  // Bundlers recognise exactly these expressions.
  const module = new URL("./columba.wasm", import.meta.url);
  if (!moved || !module.pathname.includes("/.vite/deps/")) {
    return [new Worker(new URL("./columba-worker.js", import.meta.url), { type: "module" }), module];
  }
  const folder = `${root}/@columba/client/dist/device/browser/`;
  return [new Worker(`${folder}columba-worker.js`, { type: "module" }), new URL("columba.wasm", folder)];
}

async function runWorker(settings: Settings, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return;
  const [worker, moduleUrl] = spawn();
  const post = (message: ToWorker) => worker.postMessage(message);
  const listeners = new AbortController();
  try {
    await new Promise<void>((resolve, reject) => {
      worker.onmessage = ({ data }: MessageEvent<WorkerEnded>) => (data.error ? reject(errorOf(data.error)) : resolve());
      worker.onerror = ({ message }) => reject(message
        ? new DeviceError("INTERNAL", `the device's worker failed: ${message}`)
        : new DeviceError("NOT_FOUND", "cannot load columba-worker.js: serve it beside your script, from the page's origin"));
      signal.addEventListener("abort", () => (signal.reason === AT_ONCE ? resolve() : post("close")), listeners);
      addEventListener("online", () => post("online"), listeners);
      post({ settings, moduleUrl: moduleUrl.href });
    });
  } finally {
    listeners.abort();
    worker.terminate();
  }
}

export async function ownInTurn(settings: Settings, signal: AbortSignal): Promise<void> {
  try {
    while (!signal.aborted) await navigator.locks.request(nameOf(settings), { signal }, () => runWorker(settings, signal));
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
