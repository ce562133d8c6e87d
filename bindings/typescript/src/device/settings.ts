// Checks the options, and derives what the worker needs.

import { v5 as uuidV5 } from "uuid";
import { DeviceError } from "./error.js";
import type { Settings } from "./protocol.js";
import type { DeviceName, DeviceOptions } from "./types.js";

// Both are part of where devices are stored, and can never change.
const FOLDER_DEFAULT = "columba-devices";
const NAMESPACE = "7d1c9a52-3e0b-4f6a-9b57-c04f1e8a6d23";

export type Location = Pick<Settings, "folder" | "subfolder">;

function nonEmpty(value: unknown, what: string): string {
  if (typeof value === "string" && value !== "") return value;
  throw new DeviceError("INVALID", `${what} must be a string that is not empty`);
}

/** Names are hashed, because they can be too long for a file's, hold slashes, or differ only in case. */
export function locationOf({ user, device, folder = FOLDER_DEFAULT }: DeviceName): Location {
  const names = [nonEmpty(user, "user"), nonEmpty(device, "device")];
  return { folder: nonEmpty(folder, "folder"), subfolder: uuidV5(JSON.stringify(names), NAMESPACE) };
}

function claimsOf(token: string): { sub?: unknown; did?: unknown } {
  try {
    const binary = atob(token.split(".")[1]!.replaceAll("-", "+").replaceAll("_", "/"));
    return { ...(JSON.parse(new TextDecoder().decode(Uint8Array.from(binary, (each) => each.charCodeAt(0)))) as object) };
  } catch {
    throw new DeviceError("INVALID", "token must be a JWT, or a function that returns one");
  }
}

/** Returns the token. A backend whose session has changed hands out another user's. */
export function checkToken(token: string, { user, device }: DeviceName): string {
  // Only the gateway knows which claim of an identity provider's token names the user or device.
  const { sub, did = device, ...others } = claimsOf(token);
  const fits = (claim: unknown, name: string) => [claim, ...Object.values<unknown>(others)].includes(name);
  const [claimed, own] = [[sub, did], [user, device]].map((names) => JSON.stringify(names));
  if (!fits(sub, user) || !fits(did, device)) {
    throw new DeviceError("INVALID", `the token's sub and did are ${claimed}, but this device is ${own}`);
  }
  return token.trim();
}

function gatewayOf(url: string | undefined, base?: string): string {
  try {
    const { origin, pathname, href } = new URL(url!, base);
    if (/^((http|ws)s?:\/)?\//i.test(url!) && href === origin + pathname) return href.replace(/\/+$/, "");
  } catch {
    // Reported below.
  }
  throw new DeviceError("INVALID", `url must be like "https://chat.example.com", not ${JSON.stringify(url)}`);
}

export async function settingsOf(options: DeviceOptions, baseUrl?: string): Promise<Settings> {
  const { token, folder, passphrase, timeoutMs } = options;
  const [first, ...others] = [options.url].flat();
  const urls = [first, ...others].map((url) => gatewayOf(url, baseUrl));
  const isNamed = options.user !== undefined && options.device !== undefined;
  const claims = typeof token !== "function" ? claimsOf(token) : isNamed ? {} : claimsOf(await token());
  const user = nonEmpty(options.user ?? claims.sub, "user, or the token's claim sub,");
  const device = nonEmpty(options.device ?? claims.did, "device, or the token's claim did,");
  if (typeof token === "string") checkToken(token, { user, device });
  return { user, device, urls, passphrase, timeoutMs, ...locationOf({ user, device, folder }) };
}
