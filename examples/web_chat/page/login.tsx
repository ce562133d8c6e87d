// Signing in and out. A browser keeps one login, and so one device, for each user. Each tab chooses
// among them, so two tabs can be two users.

import { type Device, eraseDevice } from "@columba/client/device";
import { set, values } from "idb-keyval";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { explain } from "./errors.js";
import { type Fields, Form } from "./forms.js";
import { closeNotifications } from "./notification.js";
import { IS_INSTALLED_FROM_SAFARI, IS_IOS } from "./platform.js";
import { eraseProfiles } from "./profiles.js";
import { type Login, loginOf, post } from "./session.js";

const UNLINK_TIMEOUT_MS = 20_000;

/** A returning user keeps the device, and with it the keys, the messages and the queue. */
async function logIn(fields: Fields): Promise<void> {
  const previous = await loginOf((fields.user ?? "").trim().normalize("NFC"));
  const login = await post<Login>("login", { ...fields, device: previous?.device ?? "" });
  const device = (await loginOf(login.user))?.device;
  const isNewAccount = "create" in fields;
  if (device && isNewAccount) await eraseDevice({ user: login.user, device });
  await set(login.user, { ...login, device: isNewAccount ? undefined : device });
  for (const storage of [localStorage, sessionStorage]) storage.setItem("user", login.user);
}

async function visitProvider(): Promise<void> {
  const { url, checks } = await post<{ url: string; checks: Fields }>("authorize");
  sessionStorage.setItem("checks", JSON.stringify(checks));
  location.replace(url);
}

/**
 * The provider sends the user back with a code, which the backend exchanges for a session. No reload follows: it could
 * cut off the first request for a token, and with it the session that replaces this one.
 */
export async function returnFromProvider(): Promise<void> {
  const [response, checks] = [location.search, sessionStorage.getItem("checks")];
  if (!response || !checks) return;
  sessionStorage.removeItem("checks");
  history.replaceState(null, "", location.pathname);
  await logIn({ ...(JSON.parse(checks) as Fields), response });
}

/** A new tab belongs to the user who signed in last. */
export async function currentLogin(): Promise<Login | undefined> {
  const user = sessionStorage.getItem("user") ?? localStorage.getItem("user") ?? "";
  sessionStorage.setItem("user", user);
  return loginOf(user);
}

/** Release 0.3.0 kept logins where a service worker cannot read them. */
export async function migrateLogins(): Promise<void> {
  for (const key of Object.keys(localStorage).filter((key) => key.startsWith("login:"))) {
    const login = JSON.parse(localStorage.getItem(key) ?? "null") as Login | null;
    if (login) await set(login.user, login);
    localStorage.removeItem(key);
  }
}

/** Without a user, shows the form. */
export function switchTo(user = ""): void {
  sessionStorage.setItem("previous", sessionStorage.getItem("user") ?? "");
  sessionStorage.setItem("user", user);
  history.replaceState(null, "");
  location.reload();
}

/** Erases the keys even if the cluster is out of reach. Another device can remove this one later. */
export async function signOut(user: string, device?: Device): Promise<void> {
  const status = await device?.status().catch(() => undefined);
  if (device && (status?.state === "live" || status?.state === "needsLink")) {
    const signal = AbortSignal.timeout(UNLINK_TIMEOUT_MS);
    if (status.archive.exists) await device.syncArchive({}, { signal }).catch(console.warn);
    await device.unlink({ device: device.name }, { signal }).catch(console.warn);
  }
  const name = device?.name ?? (await loginOf(user))?.device;
  if (name) await eraseDevice({ user, device: name });
  await set(user, undefined);
  eraseProfiles(user);
  sessionStorage.clear();
  await silence(user).catch(console.warn);
  switchTo();
}

/** All users of a browser share one push subscription. */
async function silence(user: string): Promise<void> {
  const registration = await navigator.serviceWorker?.getRegistration();
  if (!registration?.pushManager) return;
  await closeNotifications(registration, (shown) => shown.user === user);
  await navigator.clearAppBadge?.();
  if (!(await values()).some(Boolean)) await (await registration.pushManager.getSubscription())?.unsubscribe();
}

export function LoginScreen({ problem }: { problem?: unknown }): JSX.Element {
  const [settings, setSettings] = useState<{ hasProvider: boolean }>();
  const [error, setError] = useState(problem);
  const previous = sessionStorage.getItem("previous");
  useEffect(() => void post<typeof settings>("settings").then(setSettings, setError), []);
  return (
    <main class="panel login">
      <img src="logo.svg" alt="" width="48" height="48" />
      <h1>Sign in to Columba chat</h1>
      {IS_IOS && !IS_INSTALLED_FROM_SAFARI && !previous && (
        <p id="install-first" class="hint">To get notifications, first choose Share and Add to Home Screen, and sign in there.</p>
      )}
      {error !== undefined && <p class="error" role="alert">{explain(error)}</p>}
      {settings?.hasProvider && <Form submit={visitProvider}><button class="primary">Sign in</button></Form>}
      {settings?.hasProvider === false && (
        <Form submit={(fields) => logIn(fields).then(() => location.reload())}>
          <label>Name <input name="user" dir="auto" autocomplete="username" autocapitalize="off" required autofocus /></label>
          <label>Password <input name="password" type="password" autocomplete="current-password" required /></label>
          <button class="primary">Sign in</button>
          <button name="create">Create account</button>
        </Form>
      )}
      {previous && <button id="return" onClick={() => switchTo(previous)}>Back to <bdi>@{previous}</bdi></button>}
    </main>
  );
}
