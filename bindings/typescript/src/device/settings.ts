// Checks the options, and derives what the worker needs.

import { v4 as uuidV4, v5 as uuidV5 } from "uuid";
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

/** Keeps the name that was generated for a user's device, beside the devices' files. */
export interface NameStore {
  /** The start of a new name, which shows in the user's list of devices. */
  prefix: string;
  read(where: Location): Promise<string | undefined>;
  /** Stores the name unless there is one already, and returns the one that is stored. */
  create(where: Location, name: string): Promise<string>;
  remove(where: Location): Promise<void>;
}

function nameLocationOf({ user, folder = FOLDER_DEFAULT }: { user: string; folder?: string }): Location {
  return { folder: nonEmpty(folder, "folder"), subfolder: uuidV5(JSON.stringify([nonEmpty(user, "user")]), NAMESPACE) };
}

/** A generated name is bound to the erased keys, so the next device needs another one. */
export async function forgetName(names: NameStore, name: DeviceName): Promise<void> {
  const where = nameLocationOf(name);
  if ((await names.read(where)) === name.device) await names.remove(where);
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

/** Asks for a token only if the options and the stored name do not suffice, so that a device opens offline. */
async function deviceNameOf({ token, user, device, folder }: DeviceOptions, names: NameStore): Promise<DeviceName> {
  if (typeof token === "function" && user !== undefined) {
    device ??= await names.read(nameLocationOf({ user, folder }));
    if (device !== undefined) return { user: nonEmpty(user, "user"), device: nonEmpty(device, "device") };
  }
  const claims = claimsOf(typeof token === "function" ? await token() : token);
  user = nonEmpty(user ?? claims.sub, "user, or the token's claim sub,");
  const name = device ?? claims.did ??
    await names.create(nameLocationOf({ user, folder }), `${names.prefix}-${uuidV4().slice(-12)}`);
  return { user, device: nonEmpty(name, "device, or the token's claim did,") };
}

export async function settingsOf(options: DeviceOptions, names: NameStore, baseUrl?: string): Promise<Settings> {
  const { token, folder, passphrase, plainFiles, timeoutMs, allowModeration, trustPlain } = options;
  const [first, ...others] = [options.url].flat();
  const urls = [first, ...others].map((url) => gatewayOf(url, baseUrl));
  const { user, device } = await deviceNameOf(options, names);
  if (typeof token === "string") checkToken(token, { user, device });
  return { user, device, urls, passphrase, plainFiles, timeoutMs, allowModeration, trustPlain, ...locationOf({ user, device, folder }) };
}
