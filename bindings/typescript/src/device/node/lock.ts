// Node.js has no flock. A listening socket also ends with its process, and unlike a process id or
// a timestamp it cannot make a paused owner, or one in another container, look dead.
//
// Each contender listens in the folder under a name of its own, and then tries the other names. Of
// two contenders, the later one therefore finds the earlier one.

import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readdirSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { type Server, connect, createServer } from "node:net";
import { join } from "node:path";
import { DeviceError, kindOf } from "../error.js";

const PREFIX = "lock-";
// macOS allows 104. Node.js cuts a longer path silently.
const SOCKET_PATH_MAX_BYTES = 100;

async function isListening(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    await once(socket, "connect");
    return true;
  } catch (error) {
    return !["ECONNREFUSED", "ENOENT"].includes(kindOf(error));
  } finally {
    socket.destroy();
  }
}

async function contend(server: Server, folder: string, own: string): Promise<boolean> {
  await once(server.listen({ path: join(folder, own), exclusive: true }), "listening");
  const names = readdirSync(folder).filter((name) => name.startsWith(PREFIX));
  for (const name of names.filter((each) => each !== own)) {
    if (await isListening(join(folder, name))) return false;
    rmSync(join(folder, name), { force: true });
  }
  // Another contender removes a socket that it finds between bind and listen.
  return readdirSync(folder).includes(own);
}

async function acquire(server: Server, folder: string, own: string): Promise<boolean> {
  if (process.platform === "win32") {
    const path = `\\\\.\\pipe\\columba-${createHash("sha256").update(realpathSync.native(folder)).digest("hex")}`;
    return once(server.listen({ path, exclusive: true }), "listening").then(() => true, () => false);
  }
  if (Buffer.byteLength(join(folder, own)) <= SOCKET_PATH_MAX_BYTES) return contend(server, folder, own);
  const short = mkdtempSync("/tmp/columba-");
  try {
    symlinkSync(folder, join(short, "device"));
    return await contend(server, join(short, "device"), own);
  } finally {
    rmSync(short, { recursive: true });
  }
}

/** Takes an absolute path, and returns the function that unlocks it. */
export async function lockFolder(folder: string): Promise<() => void> {
  const own = PREFIX + randomBytes(6).toString("hex");
  const server = createServer((socket) => socket.destroy());
  const unlock = () => {
    server.close();
    rmSync(join(folder, own), { force: true });
  };
  try {
    if (await acquire(server, folder, own)) return unlock;
    throw new DeviceError("IN_USE", `${folder}: this device is already open; close it, or use another device`);
  } catch (error) {
    unlock();
    throw error;
  }
}
