// stored.mjs write|open: Ada's device in Chromium's profile and Ben's in Node.js, for tests/fixtures/make-browser
// and tests/fixtures/browser. They run this under faketime, in the fixture's folder.
/* global ada, becomes, equal, texts, to, world */
import * as checks from "./checks.mjs";
import { launch, openTab } from "./browser.mjs";
import { gateway, packaged, serveSite } from "./site.mjs";
import { World } from "./world.mjs";

// The port is part of the origin, under which the browser keeps the device.
const { site, files } = await serveSite(7500);
const settings = { room: "pier", url: gateway, site };
const outside = new World({ ...settings, folder: "devices" });
const stored = ["Is the ferry late?", "Only ten minutes", "The timetable"];

// The browser runs on the real clock, so its worker gets the fixture's.
const clock = `{ const { now } = Date; Date.now = () => now() + 1000 * ${Number(process.env.FAKETIME)}; }`;
files.set("/columba-worker.js", ["text/javascript", Buffer.from(clock + packaged("columba-worker.js"))]);
const browser = await launch("chromium", { userDataDir: "profile", env: { ...process.env, LD_PRELOAD: "" } });

async function write(tab) {
  await tab.evaluate(async () => void (globalThis.ada = await world.online("ada")));
  const ben = await outside.online("ben");
  await ben.createConversation({ conversation: "pier", title: "The pier", members: [outside.name("ada").user] });
  await ben.send({ to: "pier", text: stored[0] });
  await tab.evaluate(async ([, answer, caption]) => {
    const { value: question } = await ada.incoming().next();
    await ada.send({ to, text: answer, replyTo: question.number });
    await ada.react({ number: question.number, reaction: "⛴️" });
    const file = new File(["10:15, 11:15"], "timetable.txt");
    await ada.send({ to, text: caption, ...(await ada.upload({ file, conversation: to })) });
    await ada.updateInbox({ conversation: to, draft: "Half a thought" });
    await ada.flush();
    await ada.close();
  }, stored);
  await checks.becomes(() => checks.texts(ben, "pier"), stored);
  await ben.send({ to: "pier", text: "Not yet read by Ada" });
  await ben.flush();
  await tab.evaluate(async () => {
    await (await world.open("ada", { url: world.site })).send({ to, text: "Queued by Ada" });
    await world.close();
  });
}

async function open(tab) {
  // The site is no gateway, so the device has only its own files.
  await tab.evaluate(async (stored) => {
    const offline = await world.open("ada", { url: world.site });
    equal(await texts(offline, to), [...stored, "Queued by Ada"]);
    equal((await offline.status()).queued, 1);
    const { items: [{ title, draft }] } = await offline.list({ kind: "inbox" });
    equal([title, draft], ["The pier", "Half a thought"]);
    const { items: [question] } = await offline.list({ kind: "search", text: "ferry" });
    equal([question.text, question.reactions[0].text, question.replyCount], [stored[0], "⛴️", 1]);
    await offline.close();
  }, stored);
  const offline = await outside.open("ben", { url: site });
  checks.equal(await checks.texts(offline, "pier"), [...stored, "Not yet read by Ada"]);
  await offline.close();

  // The group goes on in both directions, and the queued message is sent once.
  const all = [...stored, "Not yet read by Ada", "Queued by Ada"];
  await tab.evaluate(async () => void (globalThis.ada = await world.online("ada")));
  const ben = await outside.online("ben");
  await checks.becomes(() => checks.texts(ben, "pier"), all);
  await ben.send({ to: "pier", text: "New from Ben" });
  await tab.evaluate(async (all) => {
    await becomes(() => texts(ada, to), [...all, "New from Ben"]);
    const { items: [{ mediaUrl }] } = await ada.list({ kind: "search", text: "timetable" });
    equal(await (await ada.download({ mediaUrl })).text(), "10:15, 11:15");
  }, all);
}

try {
  await { write, open }[process.argv[2]](await openTab(browser, settings));
} finally {
  await Promise.all([outside.close(), browser.close()]);
}
