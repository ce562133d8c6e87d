// Logins and tokens, for the page and the service worker. Logins are in IndexedDB, which both can read.

import { get, update } from "idb-keyval";
import { decodeJwt } from "jose";
import { UserError } from "./errors.js";

export interface Login {
  user: string;
  gateways: string[];
  /** The backend exchanges it for tokens. */
  session: string;
  /** The first token to use. A new device needs its `auth_time`, which some providers leave out of refreshed tokens. */
  signInToken?: string;
  /** The name that the device chose when it was first opened. It outlasts sessions. */
  device?: string;
  /** The latest one, for the service worker. */
  token?: { text: string; usableUntilMs: number };
}

export class SessionExpired extends UserError {}

const TIMEOUT_MS = 30_000;
const EXPIRY_MARGIN_S = 60;

/** Calls backend/server.ts. */
export async function post<T>(path: string, fields: Record<string, string> = {}): Promise<T> {
  const request = { method: "POST", body: new URLSearchParams(fields), signal: AbortSignal.timeout(TIMEOUT_MS) };
  const response = await fetch(path, request).catch(() => undefined);
  if (!response || response.status >= 500) throw new UserError("The server cannot be reached. Try again in a moment.");
  if (!response.ok) throw new (response.status === 401 ? SessionExpired : UserError)(await response.text());
  return (await response.json()) as T;
}

export function loginOf(user: string): Promise<Login | undefined> {
  return get<Login>(user);
}

/** Does not bring back a login that was erased meanwhile. */
export function changeLogin(user: string, change: Partial<Login>): Promise<void> {
  return update<Login | undefined>(user, (login) => login && { ...login, ...change });
}

/** One at a time in the whole browser, because a provider may accept each session only once. */
export async function fetchToken(user: string): Promise<string> {
  return navigator.locks.request(`token:${user}`, async () => {
    const { session: old = "", signInToken } = (await loginOf(user)) ?? {};
    const { token, session = old } = signInToken
      ? { token: signInToken }
      : await post<{ token: string; session?: string }>("token", { session: old });
    if (session !== old || signInToken) await changeLogin(user, { session, signInToken: undefined });
    // By its lifetime, because this clock may be wrong.
    const { exp = 0, iat = exp } = decodeJwt(token);
    const usableUntilMs = Date.now() + (exp - iat - EXPIRY_MARGIN_S) * 1000;
    await changeLogin(user, { token: { text: token, usableUntilMs } }).catch(console.warn);
    return token;
  });
}

/** Prefers the stored token. Each refresh risks the session, whose replacement can be lost on the way. */
export async function withToken<T>({ user, token }: Login, use: (token: () => string | Promise<string>) => Promise<T>): Promise<T> {
  if (!token || Date.now() >= token.usableUntilMs) return use(() => fetchToken(user));
  try {
    return await use(() => token.text);
  } catch (error) {
    await changeLogin(user, { token: undefined }); // the gateway may reject it from now on
    throw error;
  }
}
