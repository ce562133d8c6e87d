// What the engine needs from a browser, in a worker as in a service worker.

import type { Host } from "../engine/engine.js";
import { DeviceError } from "../error.js";

export async function compile(url: string): Promise<WebAssembly.Module> {
  try {
    const response = await fetch(url);
    if (!response.ok) throw new Error(`HTTP ${response.status}`);
    const canStream = response.headers.get("Content-Type") === "application/wasm";
    return await (canStream ? WebAssembly.compileStreaming(response) : WebAssembly.compile(await response.arrayBuffer()));
  } catch (error) {
    throw new DeviceError("NOT_FOUND", `cannot load ${url}: ${String(error)}`);
  }
}

export function hostOf(parts: Pick<Host, "module" | "storage" | "storeKey">): Host {
  // setTimeout would add 4 ms to each task.
  const { port1, port2 } = new MessageChannel();
  return {
    ...parts,
    connect: (url) => new WebSocket(url),
    fillRandom: (bytes) => crypto.getRandomValues(bytes),
    schedule: (task) => {
      // A port with a handler is never collected, and would keep the module's memory.
      port1.onmessage = () => {
        port1.onmessage = null;
        task();
      };
      port2.postMessage(null);
    },
  };
}
