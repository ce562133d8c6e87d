// Keeps the page's files, so that it opens offline. Messages are in the device's store, not here.
// The network comes first, so that a new version shows at the next reload.

import { FILE_TYPES } from "./files.js";

// TypeScript's declarations for workers cannot be loaded beside those for pages.
interface WorkerEvent extends Event {
  request: Request;
  waitUntil(work: Promise<unknown>): void;
  respondWith(response: Promise<Response>): void;
}
declare function addEventListener(type: "install" | "fetch", listener: (event: WorkerEvent) => void): void;

const CACHE = "columba-web-chat";
const NETWORK_PATIENCE_MS = 2000;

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

addEventListener("install", (event) => {
  event.waitUntil(caches.open(CACHE).then((cache) => cache.addAll([...FILE_TYPES.keys()])));
});

addEventListener("fetch", (event) => {
  const { origin, pathname } = new URL(event.request.url);
  const path = pathname === "/" ? "/index.html" : pathname;
  if (event.request.method === "GET" && origin === location.origin && FILE_TYPES.has(path)) event.respondWith(respond(event, path));
});
