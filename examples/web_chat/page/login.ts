// The page's side of backend/server.ts. A browser keeps one login, and so one device, for each user.
// Each tab chooses among them, so two tabs can be two users.

import { eraseDevice } from "@columba/client/device";
import { eraseProfiles } from "./profiles.js";

export interface Login {
  user: string;
  device: string;
  gateways: string[];
  session: string;
}

export class Unauthorized extends Error {}

const TIMEOUT_MS = 30_000;

async function post<T>(path: string, fields: Record<string, string>): Promise<T> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await fetch(path, { method: "POST", body: new URLSearchParams(fields), signal });
  if (!response.ok) throw new (response.status === 401 ? Unauthorized : Error)(await response.text());
  return (await response.json()) as T;
}

function loginOf(user: string): Login | null {
  return JSON.parse(localStorage.getItem(`login:${user}`) ?? "null") as Login | null;
}

/** A returning user keeps the device, and with it the keys and messages. */
export async function logIn(fields: Record<string, string>): Promise<void> {
  const previous = loginOf((fields.user ?? "").trim().normalize("NFC"));
  const login = await post<Login>("login", { ...fields, device: previous?.device ?? "" });
  if (previous && previous.device !== login.device) await eraseDevice(previous);
  localStorage.setItem(`login:${login.user}`, JSON.stringify(login));
  for (const storage of [localStorage, sessionStorage]) storage.setItem("user", login.user);
  location.reload();
}

/** A new tab belongs to the user who signed in last. */
export function currentLogin(): Login | null {
  const user = sessionStorage.getItem("user") ?? localStorage.getItem("user") ?? "";
  sessionStorage.setItem("user", user);
  return loginOf(user);
}

export function showLoginForm(): void {
  sessionStorage.setItem("user", "");
  location.reload();
}

export async function eraseLogin({ user, device }: Login): Promise<void> {
  await eraseDevice({ user, device });
  eraseProfiles(user);
  if (loginOf(user)?.device === device) localStorage.removeItem(`login:${user}`);
  showLoginForm();
}

/** Reads the session again, because another tab may have renewed it. */
export async function fetchToken({ user }: Login): Promise<string> {
  return (await post<{ token: string }>("token", { session: loginOf(user)?.session ?? "" })).token;
}
