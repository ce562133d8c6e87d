// The measurements of bench/scrolling. A device stores decrypted texts, so plain messages fill the
// conversation alike, and much sooner. The messages that are timed are encrypted.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { call, deliver, friend, startBackend } from "../tests/web/chat/servers.mjs";
import { DESKTOP, Tab } from "../tests/web/chat/tab.mjs";
import { launch } from "../tests/web/device/browser.mjs";
import { gateway, sign } from "../tests/web/device/site.mjs";

// The device receives each batch before the next, so that it misses no message. The user reads it elsewhere.
const BATCH = 5000;
const JUMPS = 5;
const SENDS = 20;
const OLDEST = "The oldest heron";
const messages = Number(process.argv[2]);

const site = await startBackend("--port", "0", "--gateway", gateway, "--jwt-key", process.env.COLUMBA_JWT_KEY, "--accounts", "accounts");
const [browser, writer] = await Promise.all([launch("chromium"), friend("writer")]);
const tab = await Tab.open(browser, site, DESKTOP);
const { page } = tab;
const median = (values) => [...values].sort((a, b) => a - b)[values.length >> 1];

async function fill() {
  await tab.type("[name=user]", "reader");
  await tab.type("[name=password]", "password123");
  await tab.click("[name=create]");
  await tab.shows("#state", ["Online"]);
  for (const conversation of ["long", "warm-up", "new"]) {
    await writer.createConversation({ conversation, title: `Chat ${conversation}`, members: ["reader"] });
    await writer.allowPlain({ conversation, allowed: true });
    await deliver(writer, { to: conversation, text: conversation === "long" ? OLDEST : "Hello" });
  }
  await writer.suspend();
  for (let sent = 0; sent < messages; sent += BATCH) {
    const count = Math.min(BATCH, messages - sent);
    await promisify(execFile)("columba-bench-device", [gateway, await sign("writer", "native"), "unused", "long", count]);
    const text = `That makes ${sent + count}.`;
    const { messageId } = await call("writer", "Send", { conversation: "long", text });
    await page.waitForFunction((text) => document.querySelector("nav").textContent.includes(text), { timeout: 600_000, polling: 500 }, text);
    await call("reader", "MarkRead", { conversation: "long", messageId });
    console.error(`${sent + count} messages`);
  }
}

async function search(text) {
  await page.$eval("[type=search]", (field, value) => Object.assign(field, { value }).dispatchEvent(new Event("input", { bubbles: true })), text);
}

/** From the click on the hit until the frame after the one that has its message in view. */
async function jump() {
  await search("");
  await tab.click(".entry", "Chat warm-up");
  await tab.mentions(".bubble", "Hello");
  await search("heron");
  await tab.mentions(".results .entry", "heron");
  return page.evaluate(async (text) => {
    const frame = () => new Promise(globalThis.requestAnimationFrame);
    const isInView = (row) => row.textContent.includes(text) && row.getBoundingClientRect().top >= 0 &&
      row.getBoundingClientRect().bottom <= globalThis.innerHeight;
    const startMs = performance.now();
    document.querySelector(".results .entry").click();
    while (![...document.querySelectorAll(".bubble")].some(isInView)) await frame();
    await frame();
    return Math.round(performance.now() - startMs);
  }, OLDEST);
}

/** The processor time of the page's thread for each send, from typing until the message is stored. */
async function sendCostMs() {
  await tab.click("#encrypt");
  await tab.mentions("textarea", "");
  const session = await page.createCDPSession();
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const usedMs = async () => 1000 * (await session.send("Performance.getMetrics")).metrics.find(({ name }) => name === "TaskDuration").value;
  await page.focus("textarea");
  const startMs = await usedMs();
  for (let i = 0; i < SENDS; i++) {
    await page.keyboard.sendCharacter(`Answer ${i}.`);
    await page.keyboard.press("Enter");
    await page.waitForFunction((text) => document.querySelector(".bubble:last-child:not(.outgoing) .text")?.textContent === text,
      { polling: "mutation" }, `Answer ${i}.`);
  }
  const costMs = ((await usedMs()) - startMs) / SENDS;
  await session.detach();
  return costMs;
}

async function sendCostIn(title) {
  await tab.click(".entry", title);
  await tab.shows(".bubble .text", ["Hello"]);
  return sendCostMs();
}

try {
  await fill();
  await sendCostIn("Chat warm-up");
  const newMs = await sendCostIn("Chat new");
  const times = [];
  while (times.length < JUMPS) times.push(await jump());
  console.log(`jumping to the oldest of ${messages} messages: ${median(times)} ms (median of ${times.join(", ")})`);
  const longMs = await sendCostMs();
  console.log(`a send then costs the page ${longMs.toFixed(1)} ms, in a new conversation ${newMs.toFixed(1)} ms: ${(longMs / newMs).toFixed(2)} times`);
} catch (error) {
  console.error(error);
  process.exitCode = 1;
}
await browser.close();
process.exit();
