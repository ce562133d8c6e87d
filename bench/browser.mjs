// The measurements of bench/browser. Both readers have encrypted files and use the gateway, and
// each time includes opening the device.
/* global world */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { launch, openTab } from "../tests/web/device/browser.mjs";
import { bundle, gateway, packaged, serveSite, sign } from "../tests/web/device/site.mjs";

const CONVERSATIONS = 100; // as in device.c
const INBOX_RUNS = 5;
const work = process.argv[2];
const [backlog, stored] = process.argv.slice(3).map(Number);
const { site } = await serveSite();
const browser = await launch("chromium");

async function native(user, mode, count) {
  const { stdout } = await promisify(execFile)("columba-bench-device", [gateway, await sign(user, "native"), `${work}/${user}`, mode, count]);
  return Number(stdout);
}

async function inNewTab(step, ...values) {
  const tab = await openTab(browser, { room: "bench", url: gateway, site });
  const result = await tab.evaluate(step, ...values);
  await tab.close();
  return result;
}

async function createConversations(count) {
  const device = await world.online("reader");
  await device.createConversation({ conversation: "secret", members: ["writer", "reader"] });
  for (let i = 0; i < count; i++) await device.createConversation({ conversation: `plain-${i}`, members: ["writer"] });
}

/** Fan-out can lag, so this waits until the conversations hold `count` readable messages. */
async function catchUp(conversations, count) {
  const startMs = performance.now();
  const device = await world.online("reader");
  const ms = performance.now() - startMs;
  let rounds = 0;
  await globalThis.becomes(async () => {
    let readable = 0;
    rounds++;
    for (const conversation of conversations) {
      const { items } = await device.list({ kind: "messages", conversation, limit: 10_000 });
      readable += items.filter(({ problem }) => !problem).length;
    }
    return readable;
  }, count);
  return { ms, rounds };
}

async function showInbox() {
  const startMs = performance.now();
  const { items } = await (await world.open("reader")).list({ kind: "inbox" });
  document.body.textContent = items.map(({ title, newest }) => `${title}: ${newest.text}`).join();
  return Math.round(performance.now() - startMs);
}

function measureSize() {
  const parts = [packaged("columba.wasm"), packaged("columba-worker.js"), bundle("../../../bindings/typescript/dist/device/browser/index.js")];
  const [module, worker, page] = parts.map((bytes) => Math.ceil(gzipSync(bytes, { level: 9 }).length / 1000));
  console.log(`gzipped: ${module + worker + page} kB (module ${module}, worker ${worker}, page ${page})`);
}

async function measureCatchUp() {
  await native("reader", "read", 0);
  await native("writer", "encrypted", backlog);
  const nativeMs = await native("reader", "read", backlog);
  const { ms, rounds } = await inNewTab(catchUp, ["secret"], backlog);
  assert.equal(rounds, 1, "messages arrived after the clock was stopped");
  console.log(`catching up on ${backlog} encrypted messages: ${ms.toFixed(0)} ms, natively ${nativeMs} ms: ${(ms / nativeMs).toFixed(2)} times`);
}

/** The store keeps decrypted texts, so plain messages fill it alike, and much sooner. */
async function measureInbox() {
  await native("writer", "plain", stored - backlog);
  await inNewTab(catchUp, Array.from({ length: CONVERSATIONS }, (_, i) => `plain-${i}`), stored - backlog);
  const times = [];
  while (times.length < INBOX_RUNS) times.push(await inNewTab(showInbox));
  const median = [...times].sort((a, b) => a - b)[INBOX_RUNS >> 1];
  console.log(`inbox of a store with ${stored} messages, in a new tab: ${median} ms (median of ${times.join(", ")})`);
}

try {
  measureSize();
  await inNewTab(createConversations, CONVERSATIONS);
  await measureCatchUp();
  await measureInbox();
} finally {
  await browser.close();
}
