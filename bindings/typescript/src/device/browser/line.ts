// Keeps a tab's calls connected to whichever worker runs the device.

import type { Calls } from "../calls.js";
import { DeviceError, storageError } from "../error.js";
import type { Output } from "../protocol.js";
import { type LobbyMessage, hold, newId, whenGone } from "./lobby.js";

type Announce = (message: LobbyMessage) => void;

async function join(worker: string, calls: Calls, announce: Announce, signal: AbortSignal): Promise<void> {
  const line = newId();
  const release = await hold(line);
  if (signal.aborted) return release();
  const channel = new BroadcastChannel(line);
  channel.onmessage = ({ data }: MessageEvent<Output>) => calls.receive(data, (request) => channel.postMessage(request));
  signal.onabort = () => {
    calls.detach();
    channel.close();
    release();
  };
  whenGone(worker, () => {
    if (signal.aborted) return;
    calls.detach();
    announce({ type: "seek", isOpening: false });
  }, signal);
  announce({ type: "join", worker, line });
}

export function followWorkers(name: string, calls: Calls, signal: AbortSignal): void {
  const lobby = new BroadcastChannel(name);
  const announce: Announce = (message) => lobby.postMessage(message);
  let current: { worker: string; line: AbortController } | undefined;
  lobby.onmessage = ({ data }: MessageEvent<LobbyMessage>) => {
    if (data.type === "erase") calls.end(new DeviceError("CLOSED", "the device was erased"));
    if (data.type !== "worker" || data.worker === current?.worker) return;
    current?.line.abort();
    current = { worker: data.worker, line: new AbortController() };
    join(data.worker, calls, announce, current.line.signal).catch((error) => calls.end(storageError(error)));
  };
  signal.addEventListener("abort", () => {
    current?.line.abort();
    lobby.close();
  });
  announce({ type: "seek", isOpening: true });
}
