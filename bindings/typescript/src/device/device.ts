// The Device that applications hold. The device itself runs in a worker.

import { Calls, notify } from "./calls.js";
import { DeviceError, errorOf, problemOf } from "./error.js";
import { parseData, parsePage, watchList } from "./lists.js";
import { METHODS, type Methods } from "./methods.js";
import type { DeviceEvent, Settings } from "./protocol.js";
import { checkToken } from "./settings.js";
import type { Attachment, CallOptions, DeviceOptions, Endpoint, ListWindow, Message, Page, PageOf, Query, Status } from "./types.js";

export interface Upload extends Endpoint {
  file: Blob;
  /** The default is the name of a File. It is shortened to 255 bytes, and keeps its extension. */
  name?: string;
  /**
   * The nodes keep the file no longer than this conversation's messages. With it, an upload works offline: the file
   * then waits in the queue with its message.
   */
  conversation?: string;
  /** The file expires after this time, even if messages refer to it. */
  ttlSeconds?: number;
}

/** One end-to-end encrypted device of one user. */
export interface Device extends Methods {
  readonly user: string;
  readonly name: string;
  /** Like `list`, but fetches missing history and reports every change. Without `onError`, errors are logged. */
  watch<Q extends Query>(query: Q, onPage: (page: PageOf<Q>) => void, onError?: (error: DeviceError) => void): ListWindow;
  /**
   * Other users' new messages, oldest first, until the signal aborts or the device is closed. A message comes again
   * unless the loop has asked for the next. Skips unreadable messages and, without `allowPlain`, unencrypted ones.
   * Run one loop per device.
   */
  incoming(options?: CallOptions & { allowPlain?: boolean }): AsyncGenerator<Message, void>;
  /** Encrypts and stores a file. Pass the result to `send`. */
  upload(input: Upload, options?: CallOptions): Promise<{ mediaUrl: string }>;
  /** Only photos, audio and video keep their type, because a Blob of HTML or SVG could run scripts in your origin. */
  download(input: Endpoint & { mediaUrl: string }, options?: CallOptions): Promise<Blob>;
  /** Calls in flight fail with CLOSED. Queued messages are sent by another tab, or after the next open. */
  close(): Promise<void>;
}

/** Connects the calls to a worker. Resolves after they have ended, when everything is released. */
export type Runner = (settings: Settings, calls: Calls) => Promise<void>;

const INERT_TYPE = /^(image\/(avif|gif|jpeg|png|webp)|(audio|video)\/[\w.-]+)$/;

async function* incoming(calls: Calls, { signal, allowPlain }: Parameters<Device["incoming"]>[0] = {}) {
  try {
    for (;;) {
      const message = (await calls.call("receive", { allowPlain }, "repeatable", signal)).result as Message;
      const { number } = message;
      yield parseData(message);
      await calls.call("acknowledge", { number }, "repeatable");
    }
  } catch (error) {
    if (!signal?.aborted && problemOf(error).code !== "CLOSED") throw error;
  }
}

async function upload(calls: Calls, { file, name, ...rest }: Upload, signal?: AbortSignal) {
  if (typeof file?.arrayBuffer !== "function") throw new DeviceError("INVALID", "file must be a Blob or a File");
  const input = { ...rest, name: name ?? (file as Partial<File>).name ?? "file", type: file.type.split(";")[0] || undefined };
  const buffer = await file.arrayBuffer().catch((error) => {
    throw new DeviceError("IO", `cannot read ${input.name}: ${String(error)}`);
  });
  return (await calls.call("upload", input, "once", signal, new Uint8Array(buffer))).result as { mediaUrl: string };
}

async function download(calls: Calls, input: unknown, signal?: AbortSignal): Promise<Blob> {
  const { result, file } = await calls.call("download", input, "repeatable", signal);
  const { type } = result as Attachment;
  return new Blob(file ? [file] : [], { type: INERT_TYPE.test(type) ? type : "application/octet-stream" });
}

function methodsOf(calls: Calls): Methods {
  const methods = Object.entries(METHODS).map(([method, repeat]) => [
    method, async (input = {}, options?: CallOptions) => (await calls.call(method, input, repeat, options?.signal)).result,
  ]);
  return Object.fromEntries(methods) as Methods;
}

/** The device asks again until it has a token, so a failure only needs to be seen. */
async function supplyToken(calls: Calls, source: DeviceOptions["token"], settings: Settings): Promise<void> {
  try {
    await calls.call("setToken", { token: checkToken(typeof source === "string" ? source : await source(), settings) }, "repeatable");
  } catch (error) {
    if (problemOf(error).code !== "CLOSED") console.warn("Columba cannot get a token:", String(error));
  }
}

/** Otherwise a wrong URL or token would only make a program wait. */
function errorLogger(): (status: Status) => void {
  let lastCode: string | undefined;
  return ({ error }) => {
    if (error && error.code !== lastCode) console.warn(`Columba: ${error.code}: ${error.message}`);
    lastCode = error?.code;
  };
}

/** Nothing replaces a rejected string, so these calls would wait for ever. */
function refuseWaiting(calls: Calls, { state, error, queued }: Status): void {
  const problem = state === "offline" && error?.code === "UNTRUSTED" ? error : undefined;
  calls.refuse("connect", problem);
  calls.refuse("flush", queued > 0 ? problem : undefined);
}

export async function startDevice(options: DeviceOptions, settings: Settings, run: Runner): Promise<Device> {
  const onStatus = options.onStatus ?? errorLogger();
  let status: Status | undefined;
  // Until the device has this string and asks for another, an error may be about an earlier token.
  let fixedToken: "given" | "spent" | undefined;
  const calls = new Calls((event: DeviceEvent) => {
    if (event.event === "token") void supplyToken(calls, options.token, settings);
    else if (event.event === "status") notify(onStatus, (status = event.status));
    else if (event.event === "notice") notify(options.onNotice, { user: event.user, text: event.text, problem: event.problem });
    else notify(options.onMembers, { conversation: event.conversation, change: event.change, users: event.users, by: event.by });
    if (event.event === "token" && fixedToken) fixedToken = "spent";
    if (fixedToken === "spent" && status) refuseWaiting(calls, status);
  });
  const released = run(settings, calls).catch((error) => calls.end(errorOf(problemOf(error))));
  const closed = new DeviceError("CLOSED", "the device is closed: open it again");
  void calls.ended.then((reason) => {
    if (status && reason !== closed) notify(onStatus, { ...status, state: "stopped", error: problemOf(reason) });
  });
  const device: Device = {
    ...methodsOf(calls),
    list: async (query, call) => {
      const { result } = await calls.call("list", query, "repeatable", call?.signal);
      return parsePage(result as Page<unknown>) as PageOf<typeof query>;
    },
    user: settings.user,
    name: settings.device,
    watch: (query, onPage, onError = console.error) => watchList(calls, query, onPage, (problem) => {
      if (problem !== closed) notify(onError, errorOf(problem));
    }),
    incoming: (loop) => incoming(calls, loop),
    upload: (input, call) => upload(calls, input, call?.signal),
    download: (input, call) => download(calls, input, call?.signal),
    close() {
      calls.end(closed);
      return released;
    },
  };
  try {
    await device.status();
    if (typeof options.token === "string") {
      await calls.call("setToken", { token: options.token.trim() }, "repeatable");
      fixedToken = "given";
    }
    return device;
  } catch (error) {
    await device.close();
    throw error;
  }
}
