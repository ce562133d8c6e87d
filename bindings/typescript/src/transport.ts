// Makes a call survive lost responses, dead gateways and expired tokens.

import { type CallOptions, Code, ConnectError, type Transport } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-web";
import { v4 as uuidV4 } from "uuid";
import { fetchFromGateway } from "./proxy.js";

/** One installation. Its first call binds the name to the secret, so store both, and keep them across logins. */
export interface DeviceCredentials {
  name: string;
  secret: string;
}

/** Makes the credentials of a new installation. The label begins the name, which shows in the user's list of devices. */
export function newDevice(label = "web"): DeviceCredentials {
  return { name: `${label}-${uuidV4().slice(-12)}`, secret: uuidV4() };
}

export interface Options {
  /** A gateway's URL, or several. The client stays with one until it fails. */
  url: string | readonly string[];
  /** A JWT, or a function that fetches one from your backend, at first and whenever it is rejected. */
  token: string | (() => string | Promise<string>);
  /** Needed if the token names only the user, as an identity provider's does. See `newDevice`. */
  device?: DeviceCredentials;
  /**
   * How long a call may take with all its retries. The default is 60,000; 0 is unlimited. Writes to one conversation wait
   * for each other, and the time starts again whenever an earlier one is answered.
   */
  timeoutMs?: number;
  /** Sends JSON, which a browser's network panel can show, instead of binary protobuf. */
  json?: boolean;
  /** Called with false when an attempt fails and will be retried, and with true at the next success. */
  onConnection?: (connected: boolean) => void;
}

const CALL_TIMEOUT_MS = 60_000;
// A gateway that is silent for this long counts as dead. Sync waits up to 30 s by design.
const ATTEMPT_TIMEOUT_MS = 15_000;
const SYNC_ATTEMPT_TIMEOUT_MS = 45_000;
const BACKOFF_FIRST_MS = 100;
const BACKOFF_MAX_MS = 5000;
/** A longer timer fires at once. */
export const TIMER_MAX_MS = 2 ** 31 - 1;

/** Columba's own name for a failed call's error, such as "NOT_A_MEMBER". */
export function errorName(error: unknown): string | undefined {
  return ConnectError.from(error).metadata.get("Columba-Error") ?? undefined;
}

function isTransient(error: ConnectError): boolean {
  switch (error.code) {
    case Code.Unavailable:
    case Code.DeadlineExceeded:
      return true;
    case Code.ResourceExhausted:
      return error.metadata.has("Retry-After"); // otherwise the request is too large
    default:
      return error.cause instanceof TypeError; // how fetch reports every network failure
  }
}

function backoffMs(failures: number, error: ConnectError): number {
  const ceilingMs = Math.min(BACKOFF_FIRST_MS * 2 ** failures, BACKOFF_MAX_MS);
  const requestedMs = 1000 * (Number(error.metadata.get("Retry-After")) || 0);
  return requestedMs + (ceilingMs * (1 + Math.random())) / 2;
}

/** Resolves with `work`, or with undefined after `ms`. Rejects if the signal aborts first. */
export function within<T>(ms: number, signal: AbortSignal | undefined, work?: Promise<T>): Promise<T | undefined> {
  let timer: ReturnType<typeof setTimeout>;
  let abort: () => void;
  return new Promise<T | undefined>((resolve, reject) => {
    abort = () => reject(new ConnectError("the call was cancelled", Code.Canceled));
    timer = setTimeout(() => resolve(undefined), ms);
    signal?.addEventListener("abort", abort);
    if (signal?.aborted) abort();
    work?.then(resolve, reject);
  }).finally(() => {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
  });
}

/** Holds the current token. Concurrent calls share one request to the backend. */
class TokenCache {
  private token?: string;
  private request?: Promise<string>;

  constructor(private readonly source: Options["token"]) {}

  async get(timeoutMs: number, signal?: AbortSignal): Promise<string> {
    if (typeof this.source === "string") return this.source;
    if (this.token) return this.token;
    try {
      this.request ??= Promise.resolve(this.source());
      const token = await within(timeoutMs, signal, this.request);
      if (!token) throw new ConnectError("the token function returned no token in time", Code.DeadlineExceeded);
      return (this.token = token);
    } finally {
      this.request = undefined;
    }
  }

  /** Forgets a rejected token, and returns whether another can be had. */
  discard(token: string | undefined): boolean {
    if (this.token === token) this.token = undefined;
    return token !== undefined && typeof this.source !== "string";
  }
}

interface Gateway {
  /** Without a slash at its end. */
  url: string;
  transport: Transport;
}

export type Attempt<T> = (gateway: Gateway, headers: Headers, timeoutMs: number) => Promise<T>;

function gatewaysOf({ url, json }: Options): Gateway[] {
  const urls = [url].flat();
  // fetch would report a malformed URL like a network failure, which is retried.
  if (urls.length === 0 || !urls.every((each) => /^(https?:\/\/[^\s/]|\/)\S*$/i.test(each))) {
    throw new TypeError(`url must be like "https://chat.example.com", not ${JSON.stringify(url)}`);
  }
  return urls.map((baseUrl) => ({
    url: baseUrl.replace(/\/$/, ""),
    transport: createConnectTransport({ baseUrl, useBinaryFormat: !json, fetch: fetchFromGateway }),
  }));
}

export class RetryingTransport implements Transport {
  readonly timeoutMs: number;
  private readonly gateways: Gateway[];
  private readonly tokens: TokenCache;
  private current = 0;
  private connected = true;

  constructor(private readonly options: Options) {
    const { token, device } = options;
    if (device !== undefined && !(device?.name && /^[!-~]{22,128}$/.test(device.secret ?? ""))) {
      throw new TypeError("device must have a name and a secret, as newDevice() returns them");
    }
    if (typeof token !== "function" && !/^[\w.-]+\s*$/.test(token ?? "")) {
      throw new TypeError("token must be a JWT, or a function that returns one");
    }
    this.timeoutMs = options.timeoutMs ?? CALL_TIMEOUT_MS;
    this.gateways = gatewaysOf(options);
    this.tokens = new TokenCache(token);
  }

  unary: Transport["unary"] = (method, signal, timeoutMs, header, input, context) => this.retry(
    ({ transport }, headers, attemptMs) => transport.unary(method, signal, attemptMs, headers, input, context),
    { signal, timeoutMs, headers: header },
    method.name === "Sync" ? SYNC_ATTEMPT_TIMEOUT_MS : ATTEMPT_TIMEOUT_MS,
  );

  async retry<T>(attempt: Attempt<T>, call: CallOptions = {}, attemptMaxMs = ATTEMPT_TIMEOUT_MS): Promise<T> {
    const { signal, timeoutMs } = call;
    const deadline = performance.now() + ((timeoutMs ?? this.timeoutMs) || Infinity);
    const attemptMs = () => Math.max(1, Math.ceil(Math.min(attemptMaxMs, deadline - performance.now())));
    let justRenewed = false;
    for (let failures = 0; ; failures++) {
      const index = this.current;
      let token: string | undefined;
      try {
        token = await this.tokens.get(attemptMs(), signal);
        const headers = new Headers(call.headers);
        headers.set("Authorization", `Bearer ${token}`);
        if (this.options.device) {
          headers.set("Columba-Device", encodeURIComponent(this.options.device.name));
          headers.set("Columba-Device-Secret", this.options.device.secret);
        }
        const response = await attempt(this.gateways[index]!, headers, attemptMs());
        this.report(true);
        return response;
      } catch (reason) {
        const error = ConnectError.from(reason);
        justRenewed = error.code === Code.Unauthenticated && this.tokens.discard(token) && !justRenewed;
        if (justRenewed) continue;
        if (signal?.aborted || !isTransient(error)) throw error;
        this.failOver(index);
        const waitMs = backoffMs(failures, error);
        if (performance.now() + waitMs >= deadline) throw this.explain(error);
        await within(waitMs, signal);
      }
    }
  }

  stream(): never {
    throw new ConnectError("Columba's API has no streaming calls", Code.Unimplemented);
  }

  private failOver(failed: number): void {
    if (this.current === failed) this.current = (failed + 1) % this.gateways.length;
    this.report(false);
  }

  private report(connected: boolean): void {
    if (this.connected === connected) return;
    this.connected = connected;
    // Outside the call, so that an exception in the callback is not taken for the call's failure.
    queueMicrotask(() => this.options.onConnection?.(connected));
  }

  private explain(error: ConnectError): ConnectError {
    if (error.code !== Code.Unknown) return error;
    const text = `cannot reach a gateway at ${String(this.options.url)}: ${error.rawMessage}`;
    return new ConnectError(text, Code.Unavailable, undefined, undefined, error.cause);
  }
}
