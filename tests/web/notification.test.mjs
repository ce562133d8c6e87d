// The web chat's notifications on iOS, where a tag replaces nothing.
import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { buildSync } from "esbuild";

const [{ text: script }] = buildSync({
  entryPoints: ["examples/web_chat/page/notification.ts"], bundle: true, globalName: "chat", write: false,
}).outputFiles;
const navigator = { userAgent: "Mozilla/5.0 (iPhone) AppleWebKit/605.1.15", locks: { request: (_, work) => work() } };

/** The senders that each card names, after three messages. */
async function cards(canClose) {
  const { showNews } = runInNewContext(`${script};chat`, { navigator });
  const shown = new Set();
  const registration = {
    getNotifications: () => [...shown],
    showNotification: (title, options) => shown.add({ title, ...options, close() { if (canClose) shown.delete(this); } }),
  };
  for (const sender of ["ann", "bob", "cat"]) await showNews(registration, { user: "ida", chat: "hike", id: sender, sender });
  for (const { title } of shown) assert.equal(title, "Columba chat");
  return [...shown].map(({ body }) => body.match(/ann|bob|cat/g).join());
}

test("a conversation has one card", async () => assert.deepEqual(await cards(true), ["cat"]));
test("cards that cannot be closed do not repeat each other", async () => assert.deepEqual(await cards(false), ["ann", "bob", "cat"]));
