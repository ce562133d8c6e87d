// The programs that a test of the web chat starts, and a user who is not in the browser.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { openDevice } from "@columba/client/device";
import { gateway, sign } from "../device/site.mjs";

const children = [];
process.on("exit", () => children.forEach((child) => child.kill("SIGKILL")));

/** Returns the URL that the program prints. It ends with the test. */
export async function start(program, ...args) {
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  children.push(child);
  const exited = once(child, "exit").then(([code]) => Promise.reject(new Error(`${program} exited with ${code}`)));
  const [line] = await Promise.race([once(createInterface(child.stdout), "line"), exited]);
  return /http\S+/.exec(line)[0];
}

export function startBackend(...args) {
  return start(process.execPath, fileURLToPath(new URL("../../../examples/web_chat/dist/server.js", import.meta.url)), ...args);
}

export async function friend(user) {
  const device = await openDevice({ url: gateway, token: await sign(user, "laptop"), plainFiles: true, onStatus: () => {} });
  await device.connect();
  return device;
}

async function post(token, method, body) {
  const headers = { "Content-Type": "application/json", Authorization: `Bearer ${token}` };
  const response = await fetch(`${gateway}/columba.v1.${method}`, { method: "POST", headers, body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** A user's call of the HTTP API, which does not encrypt. */
export const call = async (user, method, body) => post(await sign(user, "http"), `ChatService/${method}`, body);

export function moderate(method, body) {
  return post(execFileSync("columba-gateway", ["token", "--backend", "moderator"], { encoding: "utf8" }).trim(), `BackendService/${method}`, body);
}

/** Returns the message, once the nodes have it. */
export async function deliver(device, message) {
  const { conversation, number } = await device.send(message);
  await device.flush();
  return (await device.list({ kind: "messages", conversation })).items.find((stored) => stored.number === number);
}
