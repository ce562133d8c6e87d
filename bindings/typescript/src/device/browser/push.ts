// Web Push: a page subscribes its device, and a service worker decrypts the message that a push names.

import type { Calls } from "../calls.js";
import { type Device, type Runner, startDevice } from "../device.js";
import { DeviceError } from "../error.js";
import { parseData } from "../lists.js";
import type { Settings } from "../protocol.js";
import { settingsOf } from "../settings.js";
import type { DeviceOptions, Message } from "../types.js";
import { runCopy } from "./copy.js";
import { followWorkers } from "./line.js";
import { nameOf } from "./lobby.js";
import { names } from "./names.js";

/** What the push relay sends: `event.data.json()`. It never has the text. */
export interface Push {
  user: string;
  device: string;
  conversation_name: string;
  /** The message's id. */
  message: string;
  /** As the nodes report it. Empty for an erased user. */
  sender: string;
  /** The number of the user's unread messages. */
  badge: number;
  /** When `badge` was counted. Pushes can overtake each other, so keep the badge with the highest value. */
  badge_ms?: number;
}

export interface PushOptions extends Pick<DeviceOptions, "url" | "token" | "folder"> {
  /** Where columba.wasm is served. The default is beside the service worker's script. */
  moduleUrl?: string;
  /** The default is 10,000. Browsers end a service worker that takes much longer. */
  timeoutMs?: number;
}

export interface Preview {
  /** Check `encrypted` and `deleted`. The message has no number until the device has received it. */
  message: Omit<Message, "number">;
  /** The sender's display name, or "". */
  senderName: string;
  /** Undefined in a direct conversation. */
  groupTitle?: string;
}

interface Found {
  message: Message;
  title: string;
  direct: boolean;
}

const TIMEOUT_DEFAULT_MS = 10_000;
// A phone can suspend a tab that holds the device, which then never answers.
const TAB_PATIENCE_MS = 1500;

function usesKey({ options: { applicationServerKey } }: PushSubscription, key: string): boolean {
  const bytes = new Uint8Array(applicationServerKey ?? new ArrayBuffer(0));
  return String.fromCharCode(...bytes) === atob(key.replaceAll("-", "+").replaceAll("_", "/"));
}

/**
 * Has this device's pushes sent to the service worker. `key` is the relay's VAPID public key, and the user must have
 * allowed notifications. Call it at every start, because push services replace subscriptions.
 */
export async function subscribeToPush(device: Device, { pushManager }: ServiceWorkerRegistration, key: string): Promise<void> {
  const existing = await pushManager.getSubscription();
  if (existing && !usesKey(existing, key)) await existing.unsubscribe();
  const subscription = await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
  await device.setPushToken({ token: `webpush:${JSON.stringify(subscription)}` });
}

/** The name is an ornament, so it may fail or be cut off. */
async function previewOf(device: Device, push: Push, finding: Promise<Found>): Promise<Preview> {
  const naming = device.profiles({ users: [push.sender] }).then(({ profiles }) => profiles[0]?.name ?? "", () => "");
  const { message, title, direct } = await finding;
  return {
    message,
    senderName: message.sender === push.sender ? await naming : "",
    groupTitle: direct ? undefined : title || push.conversation_name,
  };
}

/** Lends out a device whose calls fail once the signal aborts. */
async function withDevice<T>(
  options: DeviceOptions, settings: Settings, run: Runner, signal: AbortSignal, use: (device: Device, calls: Calls) => Promise<T>,
): Promise<T> {
  let calls!: Calls;
  if (signal.aborted) throw signal.reason;
  const device = await startDevice({ ...options, onStatus: () => {} }, settings, (_, given) => {
    calls = given;
    signal.addEventListener("abort", () => calls.end(signal.reason as DeviceError));
    return run(settings, calls);
  });
  return use(device, calls).finally(() => device.close());
}

async function joinTabs(settings: Settings, calls: Calls): Promise<void> {
  const joined = new AbortController();
  followWorkers(nameOf(settings), calls, joined.signal);
  await calls.ended;
  joined.abort();
}

/** An open device may already have used up the message's key. Then only its store has the text. */
function askTab(push: Push, options: DeviceOptions, settings: Settings, signal: AbortSignal): Promise<Preview> {
  return withDevice(options, settings, joinTabs, signal, (device) => previewOf(device, push, new Promise((resolve, reject) => {
    device.watch({ kind: "messages", conversation: push.conversation_name, around: push.message, limit: 1 }, ({ items, conversation }) => {
      const message = items.find(({ id, problem }) => id === push.message && !problem);
      if (message && conversation) resolve({ message, title: conversation.title, direct: conversation.direct });
    }, reject);
  })));
}

async function askCopy(push: Push, options: DeviceOptions, settings: Settings, moduleUrl: string, signal: AbortSignal): Promise<Preview> {
  // A device would wait for a token until the deadline, although the user's login has expired.
  const token = typeof options.token === "string" ? options.token : await options.token();
  const run: Runner = (_, calls) => runCopy(settings, calls, moduleUrl);
  return withDevice({ ...options, token }, settings, run, signal, (device, calls) => {
    const reading = calls.call("preview", { conversation: push.conversation_name, id: push.message }, "repeatable");
    return previewOf(device, push, reading.then(({ result }) => {
      parseData((result as Found).message);
      return result as Found;
    }));
  });
}

const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

async function askAny(push: Push, options: PushOptions, signal: AbortSignal): Promise<Preview> {
  const { url, token, folder, moduleUrl = "columba.wasm" } = options;
  const device = { url, token, folder, user: push.user, device: push.device };
  const settings = await settingsOf(device, names, location.href);
  const fromCopy = () => askCopy(push, device, settings, moduleUrl, signal);
  const { held = [] } = await navigator.locks.query();
  if (!held.some(({ name }) => name === nameOf(settings))) return fromCopy();
  const fromTab = askTab(push, device, settings, signal);
  const later = sleep(TAB_PATIENCE_MS).then(() => (signal.aborted ? fromTab : fromCopy()));
  return Promise.any([fromTab, later]).catch(() => later);
}

/**
 * Fetches and decrypts the message of a push, also when no tab is open. It changes nothing on the device or the
 * nodes: the message stays unread, and the device receives it as usual. If this fails, show `push.sender`.
 */
export async function readPush(push: Push, options: PushOptions): Promise<Preview> {
  const { timeoutMs = TIMEOUT_DEFAULT_MS } = options;
  const late = new DeviceError("TIMEOUT", `the message could not be read within ${timeoutMs} ms`, true);
  const work = new AbortController();
  try {
    // The token's function and the module's download do not obey the signal.
    return await Promise.race([askAny(push, options, work.signal), sleep(timeoutMs).then(() => Promise.reject(late))]);
  } finally {
    work.abort(late);
  }
}
