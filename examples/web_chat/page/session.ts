// Logins and tokens, for the page and the service worker. Logins are in IndexedDB, which both can read.

import { get, update } from "idb-keyval";
import { UserError } from "./errors.js";

export interface Login {
  user: string;
  gateways: string[];
  /** The backend exchanges it for tokens. */
  session: string;
  /** The name that the device chose when it was first opened. It outlasts sessions. */
  device?: string;
}

export class SessionExpired extends UserError {}

const TIMEOUT_MS = 30_000;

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
    const old = (await loginOf(user))?.session ?? "";
    const { token, session = old } = await post<{ token: string; session?: string }>("token", { session: old });
    if (session !== old) await changeLogin(user, { session });
    return token;
  });
}
