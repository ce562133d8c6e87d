// What a device does alike in Node.js and in browsers.
import { becomes, equal, fails, texts } from "./checks.mjs";

const patterned = (size) => Uint8Array.from({ length: size }, (_, i) => (i * i + (i >> 9)) % 251);
const PHOTO = patterned(1_300_000);

async function holdsPhoto(blob) {
  const bytes = new Uint8Array(await blob.arrayBuffer());
  equal([bytes.length, bytes.findIndex((byte, i) => byte !== PHOTO[i])], [PHOTO.length, -1]);
}

export const scenarios = {
  async "messages, changes, watches and search"(world, to) {
    const [ada, ben] = await world.pair();
    let page;
    const watch = ben.watch({ kind: "messages", conversation: to, limit: 1 }, (next) => (page = next));
    const { number } = await ada.send({ to, text: "Crème brûlée? 🍮" });
    const loop = ben.incoming();
    const { value: first } = await loop.next();
    equal([first.sender, first.text, first.encrypted], [ada.user, "Crème brûlée? 🍮", true]);
    await ada.send({ to, text: "second", replyTo: number });
    const { value: reply } = await loop.next();
    equal([reply.text, reply.replyTo], ["second", first.id]);
    await ben.react({ ...reply, reaction: "👍" });
    await becomes(() => [page.items.map(({ text }) => text), page.hasMore], [["second"], true]);
    await becomes(() => [page.conversation.direct, page.conversation.addedBy], [false, ada.user]);

    const found = async (text) => (await ben.list({ kind: "search", text })).items.map(({ id }) => id);
    equal(await found("CREME bru"), [first.id]);
    watch.setLimit(5);
    await ada.edit({ number, text: "Tiramisu?" });
    await ada.react({ number, reaction: "👍" });
    await becomes(() => [page.items[1]?.text, page.items[1]?.reactions[0]?.text], ["Tiramisu?", "👍"]);
    equal([await found("creme"), await found("tiramisu")], [[], [first.id]]);

    await ben.suspend();
    await ada.delete({ number });
    await ben.resume();
    await becomes(() => page.items[1].deleted, true);
    const waiting = loop.next();
    await ben.close();
    equal((await waiting).done, true);
    await fails(ben.status(), "CLOSED");
  },

  async "profiles, details, threads and bans"(world, conversation) {
    const changes = [];
    const [ada, ben] = await world.pair({}, { onMembers: (change) => changes.push(change) });
    const details = { avatar: "/a.png", fields: { city: "Zürich" } };
    await ada.setProfile({ name: "Ada", ...details });
    const { profiles: [profile] } = await ben.profiles({ users: [ada.user] });
    equal([profile.name, profile.avatar, profile.fields], ["Ada", ...Object.values(details)]);
    await fails(ada.setProfile({ hidesPresence: true }), "INVALID", "hidePresence");
    await ada.setProfile({ ...profile, hidePresence: true });
    equal((await ben.presence({ user: ada.user })).online, false);

    const { number } = await ada.send({ to: conversation, text: "Tea?" });
    let page;
    ada.watch({ kind: "thread", number }, (next) => (page = next));
    const { value: parent } = await ben.incoming().next();
    await ben.send({ to: conversation, text: "Aside" });
    await ben.send({ to: conversation, text: "Yes", replyTo: parent.number });
    await becomes(() => page?.items.map(({ text }) => text), ["Yes"]);
    equal((await ada.list({ kind: "messages", conversation })).items.at(-1).replyCount, 1);
    await ada.updateConversation({ conversation, ...details });
    await becomes(() => [page.conversation.avatar, page.conversation.fields], Object.values(details));

    const cy = { conversation, members: [world.name("cy").user] };
    await ada.addMembers(cy);
    await ada.ban(cy);
    await becomes(() => changes.find(({ change }) => change === "left"), { conversation, change: "left", users: cy.members, by: ada.user });
    equal(await ada.bans({ conversation }), { users: cy.members });
    await fails(ben.addMembers(cy), "NOT_ALLOWED");
    await ada.unban(cy);
    equal(await ada.bans({ conversation }), { users: [] });
    await ben.clear({ conversation });
    await ben.flush();
    equal([await texts(ben, conversation), await texts(ada, conversation)], [[], ["Tea?", "Aside", "Yes"]]);
  },

  async "a watch is a window that scrolls both ways, and reuses its rows"(world, to) {
    const [ada, ben] = await Promise.all([world.online("ada"), world.online("ben")]);
    await ada.createConversation({ conversation: to, members: [ben.user], encryption: "plain" });
    for (let i = 0; i < 70; i++) await ada.send({ to, text: `n${i}` });
    await ada.flush();
    const [hit] = (await ada.list({ kind: "search", text: "n3", limit: 20 })).items.slice(-1);
    await ben.close();

    // A new device has none of the messages.
    const laptop = await world.online("ben", { device: "laptop" });
    let page;
    const shown = () => page?.items.map(({ text }) => text);
    const watch = laptop.watch({ kind: "messages", conversation: to, around: hit.id, limit: 3, maxRows: 8 }, (next) => (page = next));
    await becomes(() => [shown(), page?.hasNewer, page?.loading], [["n4", "n3", "n2"], true, false]);
    const [row] = page.items;
    watch.newer();
    await becomes(shown, ["n7", "n6", "n5", "n4", "n3", "n2"]);
    equal(page.items[3] === row, true);

    for (const [step, more] of [["newer", "hasNewer"], ["older", "hasMore"]]) {
      const seen = new Set();
      await becomes(() => {
        equal(page.items.length <= 8, true);
        if (!page.loading) for (const text of shown()) seen.add(text);
        watch[step]();
        return page[more];
      }, false);
      equal(seen.size, step === "newer" ? 68 : 70);
    }
    watch.moveTo();
    await becomes(() => [shown(), page.hasNewer], [["n69", "n68", "n67"], false]);
    await fails(laptop.list({ kind: "messages", conversation: to, around: 9999 }), "UNKNOWN_MESSAGE");
  },

  async "a newcomer gets shared history"(world, conversation) {
    const [[ada], cy] = await Promise.all([world.pair(), world.online("cy")]);
    await fails(ada.shareHistory({ conversation, user: cy.user, limit: 0 }), "INVALID", "number of messages");
    await ada.allowSharing({ conversation, allowed: true, text: "shareable" });
    await ada.flush();
    await ada.addMembers({ conversation, members: [cy.user] });
    equal(await ada.shareHistory({ conversation, user: cy.user, limit: 5, text: "for Cy" }), { count: 1 });
    await becomes(() => texts(cy, conversation), ["shareable", "for Cy"]);
    equal((await cy.list({ kind: "messages", conversation })).conversation.allowsSharing, true);
  },

  async "plain messages only on request, and never in an encrypted group"(world, to) {
    const notices = [];
    const [ada, ben] = await world.pair({ onNotice: ({ user, text }) => notices.push([user, text.includes("no encrypting device")]) });
    const staff = world.name("staff").user;
    const open = { conversation: `${to}-open`, members: [ben.user] };
    await ada.allowPlain({ ...open, allowed: true });
    await ada.createConversation(open);
    await ada.addMembers({ ...open, members: [staff] });
    await ada.send({ to: open.conversation, text: "for all" });
    await becomes(() => texts(ben, open.conversation), ["plain: for all"]);
    equal(notices, []);

    await ben.send({ to: open.conversation, text: "by default" });
    await becomes(() => texts(ada, open.conversation), ["plain: for all", "by default"]);
    await ada.send({ to: open.conversation, text: "from now on" });
    await becomes(() => texts(ben, open.conversation), ["plain: for all", "by default", "from now on"]);
    await becomes(() => notices, [[staff, true]]);
    await fails(ada.allowPlain({ ...open, allowed: true }), "NOT_ALLOWED", "encrypted");
  },

  async "a channel too large to encrypt rejects a message, until plain ones are allowed"(world, conversation) {
    const ada = await world.online("ada");
    await ada.createConversation({ conversation, members: Array.from({ length: 4200 }, (_, i) => `listener-${i}`) });
    const { number } = await ada.send({ to: conversation, text: "secret" });
    await ada.flush();
    await ada.allowPlain({ conversation, allowed: true });
    await ada.retry({ number });
    await ada.send({ to: conversation, text: "hello" });
    await ada.flush();
    const { items } = await ada.list({ kind: "messages", conversation });
    equal(items.map(({ text, state, failure }) => [text, failure?.code ?? state]).sort(), [["hello", "stored"], ["secret", "TOO_LARGE"]]);
  },

  async "structured messages, pins, settings and contact rules"(world, conversation) {
    const [ada, ben] = await world.pair();
    const poll = { question: "Tea?", options: ["yes", "no"] };
    const { number } = await ada.send({ to: conversation, type: 40, data: poll, mentionsEveryone: true });
    const { value: message } = await ben.incoming().next();
    equal([message.type, message.data, message.encrypted, message.mentionsMe], [40, poll, true, true]);
    for (const type of [undefined, 1, 256]) await fails(ada.send({ to: conversation, type, data: poll }), "INVALID", "type");
    await fails(ada.send({ to: conversation, type: 7, text: "x" }), "INVALID", "type");

    let pins;
    ada.watch({ kind: "pinned", conversation }, ({ items, hasMore }) => (pins = hasMore || items.map(({ data, pinned }) => [data, pinned])));
    await becomes(() => pins, []);
    await ben.pin(message);
    await becomes(() => pins, [[poll, true]]);
    await ada.edit({ number, data: { closed: true } });
    await ben.react({ ...message, reaction: "👍" });
    await becomes(async () => (await ben.list({ kind: "pinned", conversation })).items.map(({ type, data }) => [type, data]), [[40, { closed: true }]]);
    await ben.unpin(message);
    await becomes(() => pins, []);

    const settings = { maySend: "admins", mayAdd: "admins", history: "sinceJoining", retentionSeconds: 3600 };
    await fails(ada.updateConversation({ conversation, maySend: "owners" }), "INVALID", "admins");
    await ada.updateConversation({ conversation, ...settings });
    equal(await ben.settings({ conversation }), { ...settings, channel: false, encryption: "encrypted" });

    await ben.setStrangers({ rule: "asks" });
    await ben.setContact({ user: ada.user, rule: "blocked" });
    equal(await ben.contacts(), { contacts: [{ user: ada.user, rule: "blocked" }], strangers: "asks" });
    await becomes(() => texts(ben, conversation), []);
    await ben.leave({ conversation });
    equal((await ada.members({ conversation })).members.map(({ user }) => user), [ada.user]);
  },

  async "the queue survives offline, and leaves through the next gateway"(world, to) {
    const [online, ben] = await world.pair();
    await online.send({ to, text: "before" });
    await online.flush();
    await online.close();

    const offline = await world.open("ada", { url: world.site, token: () => new Promise(() => {}) });
    await Promise.all(["one", "two"].map((text) => offline.send({ to, text })));
    equal(await texts(offline, to), ["before", "one", "two"]);
    await fails(offline.flush({}, { signal: AbortSignal.timeout(50) }), "CANCELLED");
    equal((await offline.status()).queued, 2);
    await offline.close();

    const lifetimes = [-3600];
    await world.open("ada", { url: [world.site, world.url], token: () => world.token("ada", undefined, lifetimes.pop()) });
    await becomes(() => texts(ben, to), ["before", "one", "two"]);
  },

  async "an expired string token fails the calls that would wait"(world, to) {
    const ada = await world.open("ada", { token: await world.token("ada", undefined, -3600), onStatus: () => {} });
    const options = { signal: AbortSignal.timeout(60_000) };
    for (let i = 0; i < 2; i++) await fails(ada.connect({}, options), "UNTRUSTED");
    await ada.send({ to, text: "kept" });
    await fails(ada.flush({}, options), "UNTRUSTED");
    equal(await texts(ada, to), ["kept"]);
    await ada.close();
    const renewed = await world.open("ada", { token: await world.token("ada") });
    equal((await renewed.connect()).state, "live");
  },

  async "attachments on the nodes and at an endpoint"(world, to) {
    const [ada, ben] = await world.pair();
    const file = new Blob([PHOTO], { type: "image/png" });
    await ada.send({ to, ...(await ada.upload({ file, name: "heron.png", conversation: to })) });
    const { attachment, mediaUrl } = (await ben.incoming().next()).value;
    equal(attachment, { name: "heron.png", type: "image/png", bytes: PHOTO.length });
    const photo = await ben.download({ mediaUrl });
    equal(photo.type, "image/png");
    await holdsPhoto(photo);

    const script = await ben.download(await ada.upload({ file: new Blob([], { type: "image/svg+xml" }) }));
    equal([script.size, script.type], [0, "application/octet-stream"]);

    const server = { endpoint: `${world.site}/files`, authorization: "Bearer files" };
    const stored = { ...server, ...(await ada.upload({ file, ...server })) };
    await holdsPhoto(await ben.download(stored));
    await fails(ben.download({ ...stored, authorization: "Bearer other" }), "FORBIDDEN");
    await fails(ben.download({ ...stored, endpoint: `${world.site}/oversized` }), "BAD_ANSWER", "too long");
    await fails(ben.download({ ...stored, endpoint: `${world.site}/moved` }), "BAD_ANSWER", "redirects");
  },

  async "safety numbers, linking and unlinking"(world, to) {
    const notices = [];
    const [ada, ben] = await world.pair({}, { onNotice: ({ user }) => notices.push(user) });
    await ada.send({ to, text: "before" });
    await becomes(() => texts(ben, to), ["before"]);
    const { digits } = await ada.person({ user: ben.user });
    await fails(ben.verify({ user: ada.user, digits: digits.replace(/\d/g, "1") }), "WRONG_KEY");
    await ben.verify({ user: ada.user, digits });
    equal((await ben.person({ user: ada.user })).verified, true);

    const laptop = await world.online("ada", { device: "laptop" });
    const own = await laptop.person();
    equal(own.linked, false);
    await ada.link({ device: "laptop", digits: own.digits });
    await ada.createArchive();
    await ada.shareArchive({ device: "laptop" });
    await laptop.joinArchive();
    await laptop.send({ to, text: "after" });
    for (const device of [ada, ben, laptop]) await becomes(() => texts(device, to), ["before", "after"]);
    equal((await ben.person({ user: ada.user })).verified, false);
    await becomes(() => notices.includes(ada.user), true);

    await ada.unlink({ device: "laptop" });
    await becomes(async () => (await laptop.status()).error?.code, "UNLINKED");
  },

  async "lost storage is reported, gets new keys, and recovers its history"(world, to) {
    const [old, ben] = await world.pair();
    await old.send({ to, text: "before" });
    await old.flush();
    await becomes(() => texts(ben, to), ["before"]);
    const { recoveryKey } = await old.createArchive();
    await old.syncArchive();
    const { digits } = await old.person();
    await old.close();
    await world.erase("ada");

    const ada = await world.open("ada");
    await fails(ada.connect(), "STORAGE_LOST", "resetDevices");
    equal((await ada.status()).error.code, "STORAGE_LOST");
    equal((await ada.person()).digits === digits, false);
    await ada.resetDevices();
    await ada.connect();
    equal((await ben.person({ user: ada.user })).digits, (await ada.person({ user: ben.user })).digits);
    await ada.joinArchive({ recoveryKey });
    await ada.send({ to, text: "after" });
    for (const device of [ada, ben]) await becomes(() => texts(device, to), ["before", "after"]);
  },

  async "bad input"(world, to) {
    for (const url of [undefined, [], "chat", `${world.site}?a`]) await fails(world.open("ada", { url }), "INVALID", "url");
    for (const token of [undefined, "secret"]) await fails(world.open("ada", { token }), "INVALID", "JWT");
    await fails(world.open("ada", { device: "" }), "INVALID", "device");
    await fails(world.open("ada", { token: await world.token("ben") }), "INVALID", "ben");
    const ada = await world.open("ada");
    for (const input of ["hello", { to, text: 5 }, { to, text: 5n }, { text: "to nobody" }]) await fails(ada.send(input), "INVALID");
    await fails(ada.send({ to, text: "x".repeat(70_000) }), "TOO_LARGE");
    await fails(ada.send({ to, text: "secret", ttl: 5 }), "INVALID", '"ttl"');
    await fails(ada.send({ to, text: "secret", ttlSeconds: NaN }), "INVALID", "NaN");
    await fails(ada.updateInbox({ conversation: to, pinned: true, mutedUntilMs: Infinity }), "INVALID", "mutedUntilMs");
    await fails(ada.upload({ file: "heron.png" }), "INVALID", "Blob");
    await fails(ada.download({ mediaUrl: "nothing" }), "INVALID");
    await fails(new Promise((resolve, reject) => ada.watch({ kind: "all" }, resolve, reject)), "INVALID", "kind");
    equal((await ada.status()).queued, 0);
  },
};
