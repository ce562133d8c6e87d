// Turns pushes into notifications, and keeps the page's files so that it opens offline. Messages are
// in the device's store, not here.

import { type Push, readPush } from "@columba/client/push";
import { FILE_TYPES } from "./files.js";
import { type Shown, showNews } from "./notification.js";
import { loginOf, withToken } from "./session.js";

// TypeScript's declarations for workers cannot be loaded beside those for pages.
interface WorkerEvent extends Event {
  request: Request;
  data: { json(): Push };
  notification: Notification;
  waitUntil(work: Promise<unknown>): void;
  respondWith(response: Promise<Response>): void;
}
declare function addEventListener(type: string, listener: (event: WorkerEvent) => void): void;
declare function skipWaiting(): Promise<void>;
declare const registration: ServiceWorkerRegistration;
declare const clients: {
  matchAll(options: { includeUncontrolled: true }): Promise<{ focus(): Promise<unknown>; postMessage(link: string): void }[]>;
  openWindow(url: string): Promise<unknown>;
};

const CACHE = "columba-web-chat";
const NETWORK_PATIENCE_MS = 2000;

// Of the badge that is shown. The pushes that waited for an offline browser come in one burst, in any order.
let badgeMs = 0;

/** The network comes first, so that a new version shows at the next reload. */
async function respond(event: WorkerEvent, path: string): Promise<Response> {
  const cache = await caches.open(CACHE);
  const kept = await cache.match(path);
  const fresh = fetch(event.request).then((response) => {
    const changed = response.headers.get("ETag") !== kept?.headers.get("ETag");
    if (response.ok && changed) event.waitUntil(cache.put(path, response.clone()));
    return kept && response.status >= 500 ? kept : response;
  });
  if (!kept) return fresh;
  const either = fresh.catch(() => kept);
  event.waitUntil(either);
  return Promise.race([either, new Promise<Response>((resolve) => setTimeout(() => resolve(kept), NETWORK_PATIENCE_MS))]);
}

/** Every push must show a notification, or the browser ends the subscription. */
async function notify(push: Push): Promise<void> {
  const { user, conversation_name: chat, message: id, sender, badge, badge_ms: countedMs = badgeMs } = push;
  if (countedMs >= badgeMs) {
    badgeMs = countedMs;
    navigator.setAppBadge?.(badge).catch(console.warn);
  }
  const preview = await loginOf(user)
    .then((login) => login && withToken(login, (token) => readPush(push, { url: login.gateways, token })))
    .catch((error) => void console.warn("cannot read a pushed message:", String(error)));
  await showNews(registration, { user, chat, id, sender, preview });
}

/** `follow` in main.tsx reads the link. */
async function openChat({ user, chat }: Shown): Promise<unknown> {
  const link = `#${new URLSearchParams({ user, chat })}`;
  const [tab] = await clients.matchAll({ includeUncontrolled: true });
  tab?.postMessage(link);
  return tab ? tab.focus() : clients.openWindow(`./${link}`);
}

addEventListener("push", (event) => event.waitUntil(notify(event.data.json())));

addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(openChat(event.notification.data as Shown));
});

addEventListener("install", (event) => {
  event.waitUntil(caches.open(CACHE).then((cache) => cache.addAll([...FILE_TYPES.keys()])).then(() => skipWaiting()));
});

addEventListener("fetch", (event) => {
  const { origin, pathname } = new URL(event.request.url);
  const path = pathname === "/" ? "/index.html" : pathname;
  if (event.request.method === "GET" && origin === location.origin && FILE_TYPES.has(path)) event.respondWith(respond(event, path));
});
