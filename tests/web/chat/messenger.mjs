// The web chat as a messenger, with axe-core on every screen. Run by tests/cluster/web/web_messenger.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { SignJWT } from "jose";
import { launch } from "../device/browser.mjs";
import { becomes, texts } from "../device/checks.mjs";
import { gateway } from "../device/site.mjs";
import { call, deliver, friend, moderate, startBackend } from "./servers.mjs";
import { DESKTOP, PHOTO, STORED, Tab, runSteps } from "./tab.mjs";

const DIRECT = "direct:ann,ben";
const LAST = ".bubble:last-child";
const ARABIC = "مرحبا بالعالم!";
const WINDOW_ROWS = 200;
const LONG = 260;
// More than a list shows at first.
const BACKLOG = 55;

// The backend's check before sending.
let verdict = { allow: true };
createServer((request, response) => request.resume().on("end", () => response.end(JSON.stringify(verdict)))).listen(process.argv[2], "127.0.0.1");

const site = await startBackend("--port", "0", "--gateway", gateway, "--jwt-key", process.env.COLUMBA_JWT_KEY, "--accounts", "accounts");
const [browser, ben, cat] = await Promise.all([launch("chromium"), friend("ben"), friend("cat")]);
const tab = await Tab.open(browser, site, DESKTOP);
const { page } = tab;
let group;

const newestAt = async (device, conversation) => (await device.list({ kind: "messages", conversation })).items[0];
const entryAt = async (device, conversation) => (await device.list({ kind: "messages", conversation })).conversation;
const draft = () => page.$eval("textarea", ({ value }) => value).catch(() => undefined);
const back = () => page.evaluate(() => history.back());

async function toggle(name, isOn) {
  await tab.click(`[name=${name}][aria-checked=${!isOn}]`);
  await tab.mentions(`[name=${name}][aria-checked=${isOn}]`, "");
}

/** Begins to sign out, and declines. */
async function signOutQuestion(at) {
  await at.page.evaluate(() => Object.assign(window, { question: undefined, confirm: (text) => !(window.question = text) }));
  await at.click("#devices");
  await at.mentions(".device strong", ""); // the list moves the button
  await at.click("#sign-out");
  const question = await at.page.waitForFunction(() => window.question);
  await at.click("#close");
  return question.jsonValue();
}

/** The messages on the screen, each with its distance from the top. */
const inView = (at = tab) => at.page.$eval(".scroller", (box) => [...box.querySelectorAll(".bubble")]
  .map((row) => ({ text: row.querySelector(".text").textContent, top: row.offsetTop - box.scrollTop }))
  .filter(({ top }) => top >= 0 && top < box.clientHeight));

/** Scrolls to the list's edge until the text is there. Each time, more is loaded and the rows in view stay put. */
async function scrollUntil(text, edge, at = tab) {
  for (;;) {
    const [before, anchor] = await at.page.$eval(".scroller", (box, edge) => {
      box.scrollTop = edge === "top" ? 0 : box.scrollHeight;
      const rows = [...box.querySelectorAll(".bubble")].map((row) => ({ text: row.querySelector(".text").textContent, top: row.offsetTop - box.scrollTop }));
      return [rows.map(({ text }) => text), rows.filter(({ top }) => top >= 0)[3]];
    }, edge);
    assert.ok(before.length <= WINDOW_ROWS, `${before.length} rows are drawn`);
    if (before.includes(text)) return;
    const end = edge === "top" ? 0 : -1;
    await becomes(async () => (await at.texts(STORED)).at(end) !== before.at(end), true);
    const { top } = (await inView(at)).find((row) => row.text === anchor.text);
    assert.ok(Math.abs(top - anchor.top) <= 2, `${anchor.text} has moved from ${anchor.top} to ${top}`);
  }
}

await runSteps(browser, {
  async "a mistyped name is caught"() {
    await tab.type("[name=user]", "ann");
    await tab.audit("login");
    await tab.type("[name=password]", "password");
    await tab.click(".login button", "Create account");
    await tab.shows("#state", ["Online"]);
    await tab.click("#new-chat");
    await tab.type("[name=members]", "Ben");
    await tab.type("[name=title]", "Trip");
    await tab.type("[name=text]", "Hello\n");
    await tab.shows("dialog .error", ["Nobody has signed in as “Ben”. Did you mean “ben”?"]);
    await tab.audit("new-chat");
    await page.locator("[name=members]").fill("ben");
    await tab.press("Enter");
    await tab.shows(STORED, ["Hello"]);
    await becomes(async () => (group = (await ben.list({ kind: "inbox" })).items[0]?.name) !== undefined, true);
    await tab.mentions("#eviction-tip", "may delete your keys");
  },

  async "a group is renamed and managed"() {
    await tab.click("#details");
    await page.locator("[name=title]").fill("  ");
    await tab.press("Enter");
    await tab.mentions("[name=title]:invalid", "");
    // Selecting text often ends outside the dialog.
    await page.hover("[name=title]");
    await page.mouse.down();
    await page.mouse.move(1, 1);
    await page.mouse.up();
    await page.locator("[name=title]").fill("Lake trip");
    await tab.press("Enter");
    await becomes(async () => (await entryAt(ben, group)).title, "Lake trip");
    await tab.type("[name=members]", "cat\n");
    await tab.click("[data-user=cat] button", "Make admin");
    await tab.shows(".member small", ["Owner", "Admin"]);
    await toggle("mayAdd", true);
    await assert.rejects(ben.addMembers({ conversation: group, members: ["dan"] }), { code: "NOT_ALLOWED" });
    await tab.audit("group");
    await tab.click("[data-user=cat] button", "Remove");
    await tab.shows(".member strong", ["ann", "ben"]);
    await back();
    await tab.shows("dialog, #details strong", ["Lake trip"]);
    await tab.shows(".story", ["You created the group", "You renamed the chat to “Lake trip”", "You added cat", "You removed cat"]);
    assert.equal((await ben.settings({ conversation: group })).encryption, "encrypted");
    await tab.audit("story");
  },

  async "a mention, any reaction and a thread, by keyboard"() {
    await tab.type("textarea", "Hi @b");
    await tab.shows(".suggestions strong", ["ben"]);
    await tab.audit("mention");
    await tab.press("Tab");
    await page.keyboard.type("coming?\n");
    await becomes(async () => (await newestAt(ben, group)).text, "Hi @ben coming?");
    assert.ok((await newestAt(ben, group)).mentionsMe);
    const { mediaUrl } = await ben.upload({ file: new Blob([PHOTO], { type: "image/png" }), name: "lake.png" });
    await deliver(ben, { to: group, text: "Look, @ann", mediaUrl, mentions: ["ann"] });
    await tab.shows(".mentioned .mention", ["@ann"]);
    await tab.press("ArrowUp");
    await tab.press("Enter");
    await tab.mentions("dialog", "Forward");
    await tab.audit("message");
    await tab.type("[name=reaction]", "🦆\n");
    await becomes(async () => (await newestAt(ben, group)).reactions.map(({ text }) => text), ["🦆"]);
    await tab.hasFocus(LAST);
    await tab.press("Enter");
    await tab.mentions("dialog", "Open the thread");
    for (const key of ["ArrowDown", "ArrowDown", "Enter"]) await tab.press(key);
    await tab.hasFocus("#thread textarea");
    await page.keyboard.type("Lovely\n");
    await tab.shows(`#thread ${STORED}`, ["Look, @ann", "Lovely"]);
    await tab.audit("thread");
    await tab.press("Escape");
    await tab.shows("#thread, #details strong", ["Lake trip"]);
    await tab.hasFocus("textarea");
  },

  async "right-to-left text starts at the right"() {
    await deliver(ben, { toUser: "ann", text: `${ARABIC}\nand a much longer line in English` });
    await tab.shows(".unread", ["1"]);
    await tab.press("Alt", "ArrowUp");
    await tab.mentions(STORED, ARABIC);
    const [first, mark, right] = await page.$eval(".text", (text, length) => [0, length - 1].map((at) => {
      const range = new Range();
      range.setStart(text.firstChild, at);
      range.setEnd(text.firstChild, at + 1);
      return range.getBoundingClientRect().right;
    }).concat(text.parentElement.getBoundingClientRect().right), ARABIC.length);
    assert.ok(mark < first && Math.abs(first - right) < 2, `the line runs from ${first} to ${mark}, and the bubble ends at ${right}`);
    await tab.audit("direct");
  },

  async "a photo is forwarded"() {
    await tab.press("Control", "k");
    await tab.press("ArrowDown");
    await tab.press("ArrowDown");
    await tab.press("Enter");
    await tab.showsPhoto();
    await tab.click(".bubble:has(.photo) .more");
    await tab.click("dialog button", "Forward");
    await tab.mentions("dialog h1", "Forward to");
    await tab.audit("forward");
    await tab.click(`dialog [value="${DIRECT}"]`);
    await becomes(async () => (await newestAt(ben, DIRECT)).text, "Look, @ann");
    assert.deepEqual(Buffer.from(await (await ben.download(await newestAt(ben, DIRECT))).arrayBuffer()), PHOTO);
  },

  async "a draft and the open conversation survive a reload, and Back stays in the chat"() {
    await tab.type("textarea", "Half a thought");
    await tab.click("#back");
    await tab.mentions(".entry", "Draft: Half a thought");
    await tab.click(".entry", "Half a thought");
    await page.reload();
    await becomes(draft, "Half a thought");
    await back();
    await tab.shows("textarea, aside h1", ["Chats"]);
  },

  async "mute, archive and block"() {
    await tab.click(".entry", "Half a thought");
    await tab.click("#details");
    for (const name of ["mute", "archive", "block"]) await toggle(name, true);
    await tab.audit("person");
    await tab.click("#close");
    await tab.click("#back");
    await tab.shows(".entry strong", ["Lake trip"]);
    await tab.click("#archive");
    await tab.shows(".entry strong, .entry .muted", ["ben", "muted"]);
    await tab.audit("archive");
    await back();
    await becomes(async () => {
      await tab.click("#profile");
      await tab.mentions("dialog h2", "Notifications");
      const isListed = await page.waitForSelector(".blocked", { timeout: 2000 }).then(Boolean, () => false);
      if (!isListed) await tab.click("#close");
      return isListed;
    }, true);
    await tab.audit("settings");
    await tab.click(".blocked button", "Unblock");
    await tab.shows(".blocked", []);
    await tab.click("#close");
  },

  async "a conversation opens at its first unread message, and only what was seen counts as read"() {
    for (let i = 0; i < LONG; i++) await ben.send({ to: group, text: `line ${i}` });
    await tab.shows(".unread", [String(LONG)]);
    await tab.audit("inbox");
    await tab.click(".entry", "Lake trip");
    await tab.shows(".new + .bubble .text", ["line 0"]);
    const seen = (await inView()).filter(({ text }) => text.startsWith("line"));
    assert.equal(seen[0].text, "line 0");
    await tab.shows(".unread", [String(LONG - seen.length)]);
    await tab.audit("unread");
  },

  async "scrolling loads both ways and keeps its place"() {
    await scrollUntil(`line ${LONG - 1}`, "bottom");
    await tab.shows(".unread", []);
    await scrollUntil("Hello", "top");
    await deliver(ben, { to: group, text: "meanwhile" });
    await tab.shows(".unread", ["1"]);
    assert.equal((await inView())[0].text, "Hello");
    await tab.type("textarea", "Back at the end\n");
    await becomes(async () => (await inView()).at(-1).text, "Back at the end");
    await deliver(ben, { to: group, text: "and following" });
    await becomes(async () => (await inView()).at(-1).text, "and following");
  },

  async "a search hit is shown in its place"() {
    await tab.type("[type=search]", "Lovely");
    await tab.click(".results .entry");
    await tab.shows(".found .text", ["Lovely"]);
    assert.ok((await inView()).some(({ text }) => text === "Lovely"));
    await tab.audit("search");
    await tab.click(".messages > .down");
    await becomes(async () => (await inView()).at(-1).text, "and following");
    await tab.press("Control", "k");
    await tab.press("Escape");
    await tab.shows(".results, #details strong", ["Lake trip"]);
  },

  async "an error speaks to the user, and a group can be left"() {
    await cat.createConversation({ conversation: "news", title: "News", members: ["ann"] });
    await cat.updateConversation({ conversation: "news", maySend: "admins" });
    await deliver(cat, { to: "news", text: "Read only" });
    await tab.click(".entry", "News");
    await tab.type("textarea", "May I?\n");
    await tab.mentions(".bubble .error", "Not sent. You cannot write here");
    await tab.mentions(".entry", "Not sent: May I?");
    await page.emulateMediaFeatures([{ name: "prefers-color-scheme", value: "dark" }]);
    await tab.audit("dark");
    await page.emulateMediaFeatures([]);
    await tab.click("#safety");
    await tab.mentions(".digits", " ");
    await tab.audit("safety");
    await tab.press("Escape");
    await tab.click("#details");
    await tab.click("#leave");
    await tab.shows(".entry strong", ["Lake trip"]);
    assert.deepEqual((await cat.members({ conversation: "news" })).members.map(({ user }) => user), ["cat"]);
    assert.deepEqual(await texts(cat, "news"), ["Read only"]);
    await tab.click("#archive");
    await tab.click(".entry", "News");
    await tab.mentions("footer", "no longer a member");
    await tab.audit("left");
    await tab.click(".bubble:not(.own) .more");
    await tab.shows(".quick, .menu button", ["Open the thread", "Forward", "Copy the text", "Report", "Delete for me"]);
    await tab.click("#close");
    await tab.click("aside .back");
  },

  async "a group that was never read opens at the first message since the user joined"() {
    await cat.createConversation({ conversation: "club", title: "Club", members: ["ben"] });
    await deliver(cat, { to: "club", text: "Before Ann" });
    await cat.addMembers({ conversation: "club", members: ["ann"] });
    await tab.mentions(".entry", "Club");
    await cat.send({ to: "club", text: "line 0" });
    await cat.delete(await deliver(cat, { to: "club", text: "Never mind" }));
    for (let i = 1; i < BACKLOG; i++) await cat.send({ to: "club", text: `line ${i}` });
    await tab.shows(".unread", [String(BACKLOG)]);
    await tab.mentions(".entry", `line ${BACKLOG - 1}`);
    await tab.click(".entry", "Club");
    await tab.shows(".new + .bubble .text", ["line 0"]);
    const seen = (await inView()).filter(({ text }) => text.startsWith("line"));
    await tab.shows(".unread", [String(BACKLOG - seen.length)]);
  },

  async "a newcomer to an encrypted group sees one row for its past, and is not offered plain text"() {
    await ben.createConversation({ conversation: "family", members: ["cat"], title: "Family" });
    for (const text of ["one", "two", "three"]) await deliver(ben, { to: "family", text });
    await ben.addMembers({ conversation: "family", members: ["ann"] });
    await tab.click(".entry", "Family");
    await tab.shows(".story, .bubble, #choice", ["Earlier messages were encrypted before you joined on this device", "ben added ann"]);
    await tab.audit("newcomer");
  },

  async "an admin allows sharing, and a member shares the history"() {
    await ben.removeMembers({ conversation: "family", members: ["cat"] });
    await ben.setRole({ conversation: "family", members: ["ann"], role: "admin" });
    await tab.click("#details");
    await toggle("sharing", true);
    await becomes(async () => (await entryAt(ben, "family")).allowsSharing, true);
    await deliver(ben, { to: "family", text: "four" });
    await ben.addMembers({ conversation: "family", members: ["cat"] });
    await tab.click("[data-user=cat] [value=share]");
    await becomes(async () => (await texts(cat, "family")).includes("four"), true);
    await tab.audit("sharing");
    await tab.press("Escape");
  },

  async "a conversation that is set to plain says so before its first message"() {
    await call("host", "CreateConversation", { conversation: "lobby", title: "Lobby", members: ["ann", "cat"], encryption: "ENCRYPTION_PLAIN" });
    await tab.click(".entry", "Lobby");
    await tab.shows("textarea, #safety, #choice button", ["Write unencrypted"]);
    await tab.audit("plain");
    await tab.click("#plain");
    await tab.type("textarea", "Hello lobby\n");
    await tab.shows(STORED, ["Hello lobby"]);
  },

  async "a newcomer can write in a channel that was set to plain after somebody's ciphertext"() {
    await call("cat", "CreateConversation", { conversation: "market", members: ["ben"], title: "Market" });
    await deliver(ben, { to: "market", text: "encrypted by default" });
    await call("cat", "UpdateConversation", { conversation: "market", encryption: "ENCRYPTION_PLAIN" });
    await call("ben", "AddMembers", { conversation: "market", members: ["ann"] });
    await tab.click(".entry", "Market");
    await tab.mentions(".story", "Earlier messages");
    await tab.shows("textarea, #choice button", ["Write unencrypted"]);
    await tab.click("#plain");
    await tab.type("textarea", "Hello market\n");
    await tab.shows(STORED, ["Hello market"]);
  },

  async "an open channel is written to in plain text, but only once the user has chosen that"() {
    const crowd = Array.from({ length: 40 }, (_, i) => `user${i}`);
    await call("ann", "SetContact", { user: "bot", rule: "CONTACT_RULE_ASKS" });
    await call("bot", "CreateConversation", { conversation: "town", title: "Town", members: ["ann", ...crowd] });
    await call("bot", "Send", { conversation: "town", text: "Welcome" });
    await tab.click("#requests .entry", "Welcome");
    await tab.mentions("#accept", "");
    await tab.audit("request");
    await tab.click("#accept");
    await tab.shows("textarea, #safety, #accept, #choice button", ["Encrypt", "Write unencrypted"]);
    await tab.click("#plain");
    await tab.shows("header .badge, #plain", ["Not encrypted"]);
    await tab.type("textarea", "Hello all\n");
    await tab.shows(STORED, ["Welcome", "Hello all"]);
    assert.deepEqual((await call("bot", "GetHistory", { conversation: "town" })).messages.map(({ text }) => text), ["Hello all", "Welcome"]);
    await tab.click("#details");
    await tab.mentions("dialog .hint", "and 12 more");
    await tab.type("[name=member]", "@user9");
    await tab.shows(".member strong", ["user9"]);
    await tab.audit("channel");
    await tab.click("#close");
  },

  async "a reply that is refused returns to the composer whole"() {
    writeFileSync("film.bin", Buffer.alloc(17 << 20));
    await tab.click(`${LAST} .more`);
    await tab.click("dialog button", "Reply");
    await (await page.$(".composer [type=file]")).uploadFile("film.bin");
    await tab.shows("dialog, .composer .quote small", ["Hello all", "film.bin"]);
    await tab.type("textarea", "Look\n");
    await tab.mentions(".notice", "up to 16 MB");
    await tab.shows(".composer .quote small", ["Hello all", "film.bin"]);
    await tab.audit("refused");
    await tab.click(".notice button");
  },

  async "a report proves what the user saw, although its sender edits it meanwhile"() {
    const insult = await deliver(cat, { to: "club", text: "You <b>goose</b>" });
    await tab.click(".entry", "goose");
    await tab.click(".messages > .down");
    await tab.mentions(LAST, "goose");
    await tab.click(`${LAST} .more`);
    await tab.click("dialog button", "Report");
    await tab.type("[name=reason]", "Rude");
    await tab.audit("report");
    await cat.edit({ number: insult.number, text: "You swan" });
    await tab.mentions(LAST, "swan");
    await tab.press("Enter");
    await tab.shows("dialog h1", ["Report sent"]);
    await tab.audit("reported");
    await tab.click("#close");
    const [{ reporter, user, reason, messageId, versions }] = (await moderate("ListReports", {})).reports;
    assert.deepEqual([reporter, user, reason, messageId], ["ann", "cat", "Rude", insult.id]);
    assert.deepEqual(versions.filter(({ verified }) => verified).map(({ message }) => message.text), [insult.text]);
  },

  async "a moderator removes it, but only from a device that allows that"() {
    await becomes(async () => (await newestAt(ben, "club")).text, "You swan");
    await moderate("RemoveMessage", { conversation: "club", messageId: (await newestAt(ben, "club")).id });
    await tab.shows(`${LAST} .text`, ["Removed by a moderator"]);
    await deliver(cat, { to: "club", text: "Sorry" });
    await becomes(async () => (await ben.list({ kind: "messages", conversation: "club", limit: 2 })).items.map(({ text }) => text), ["Sorry", "You swan"]);
  },

  async "a rejected message shows the backend's reason, and holds up no other"() {
    verdict = { allow: false, reason: "Slow mode: <1 message> a minute." };
    await tab.type("textarea", "Too soon\n");
    await tab.mentions(".bubble .error", `Not sent. ${verdict.reason}`);
    await tab.audit("moderated");
    verdict = { allow: true };
    await tab.type("textarea", "In time\n");
    await becomes(async () => (await newestAt(ben, "club")).text, "In time");
    await tab.click(".bubble button", "Retry");
    await becomes(async () => (await texts(ben, "club")).includes("Too soon"), true);
  },

  async "a person is reported"() {
    await deliver(cat, { toUser: "ann", text: "Psst" });
    await tab.click(".entry", "Psst");
    await tab.shows(STORED, ["Psst"]);
    await tab.click("#details");
    await tab.click("#report");
    await tab.click("dialog button", "Send the report");
    await tab.shows("dialog h1", ["Report sent"]);
    await tab.click("#close");
    const { user, conversation, versions = [] } = (await moderate("ListReports", {})).reports[1];
    assert.deepEqual([user, conversation, versions], ["cat", "direct:ann,cat", []]);
  },

  async "a new device keeps its place when scrolling up brings the first unread message"() {
    for (let i = 0; i < 2 * BACKLOG; i++) await call("bot", "Send", { toUser: "fay", text: `line ${i}` });
    const fay = await Tab.open(await browser.createBrowserContext(), site, DESKTOP);
    await fay.type("[name=user]", "fay");
    await fay.type("[name=password]", "password");
    await fay.click(".login button", "Create account");
    await fay.click(".entry", "line");
    await fay.mentions(".bubble:nth-of-type(50)", "line");
    await scrollUntil("line 0", "top", fay);
    await fay.page.close();
  },

  async "a login that 0.3.0 stored keeps its device"() {
    const old = await Tab.open(await browser.createBrowserContext(), site, DESKTOP);
    const session = await new SignJWT({ sub: "eve", did: "web-0123abcd", aud: "web-chat" }).setProtectedHeader({ alg: "HS256" })
      .setIssuedAt().setExpirationTime("1h").sign(Buffer.from(readFileSync(process.env.COLUMBA_JWT_KEY, "utf8").trim()));
    await old.mentions(".login button", "Sign in");
    await old.page.evaluate((login) => {
      localStorage.setItem("login:eve", JSON.stringify(login));
      sessionStorage.setItem("user", "eve");
    }, { user: "eve", device: "web-0123abcd", gateways: [gateway], session });
    await old.page.reload();
    await old.click("#devices");
    await old.shows(".device strong", ["web-0123abcd"]);
    await old.click("dialog button", "Use another account");
    await old.mentions("[name=user]", "");
    await old.audit("switch");
    await old.click("#return");
    await old.shows("#profile strong", ["eve"]);
    await old.page.close();
  },

  async "the screens for a second device"() {
    await tab.click("#devices");
    await tab.mentions("#backup-state", "no backup");
    await tab.audit("no-backup");
    await tab.click("#back-up");
    await tab.mentions("#recovery-key", "");
    await tab.mentions("#backup-state", "up to date");
    await tab.audit("devices");
    await tab.shows("#eviction-tip", []);
    const second = await Tab.open(await browser.createBrowserContext(), site, DESKTOP);
    await second.type("[name=user]", "ann");
    await second.type("[name=password]", "password\n");
    await second.mentions("#link-code", "browser-");
    await second.audit("link");

    await tab.click("#close");
    await tab.click("#devices");
    await tab.click("#back-up", "Replace the key");
    await tab.mentions("#recovery-key", "");
    const [key] = await tab.texts("#recovery-key");
    await second.click("#start-over");
    await second.click("#devices");
    await second.type("dialog [name=key]", `${key}\n`);
    await second.mentions("#backup-state", "up to date");
    await second.shows("#back-up", ["Replace the key"]);
    await second.shows("#backup-warning", []);
    await second.click("#close");
    assert.doesNotMatch(await signOutQuestion(second), /lost/);

    await (await friend("ann")).deleteArchive({ recoveryKey: key });
    await second.page.reload();
    await second.mentions("#backup-warning", "The backup has stopped");
    await second.audit("stopped-backup");
    assert.match(await signOutQuestion(second), /The backup has stopped.*will be lost/);
    await second.click("#backup-warning button");
    await second.click("#back-up");
    await second.mentions("#backup-state", "up to date");
    await second.shows("#backup-warning", []);
  },
});
