// The order of the package's writes, and their times, against a gateway that is a function.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { Code, connect } from "@columba/client";

const CLUSTER_MS = 1e12;
const timeOf = (id) => parseInt(id.replace("-", "").slice(0, 12), 16);
/** The part of a key that a message's id keeps. */
const orderOf = (id) => id.slice(0, 18);
const idAt = (ms, counter = "fff") =>
  `${ms.toString(16).padStart(12, "0").replace(/^.{8}/, "$&-")}-7${counter}-bfff-ffffffffffff`;
const failure = (code, headers) => Response.json({ code, message: "scripted" }, { status: 500, headers });

/** Time passes only in `world.pass`. `handle` returns a response or its body, and by default an empty one. */
function start(t, handle = () => {}) {
  const world = { elapsedMs: 0, calls: [], pass: (ms) => (world.elapsedMs += ms), nowMs: () => CLUSTER_MS + world.elapsedMs };
  t.mock.method(Date, "now", () => world.nowMs() + 60_000);
  t.mock.method(performance, "now", () => world.elapsedMs);
  t.mock.method(globalThis, "fetch", async (url, { body, headers }) => {
    const call = { method: url.split("/").pop(), ...JSON.parse(Buffer.from(body)), time: Number(headers.get("Columba-Call-Time")) };
    const isIdentity = call.method === "GetIdentity";
    const usual = isIdentity ? { user: "ann", serverTimeMs: String(world.nowMs()) } : { messageId: call.idempotencyKey };
    if (!isIdentity) world.calls.push(call);
    const result = (await handle(call, world)) ?? usual;
    return result instanceof Response ? result : Response.json(result);
  });
  world.chat = connect({ url: "http://gateway.invalid", token: "t", json: true });
  return world;
}

test("writes to one conversation keep their order through an outage, and hold up no other", async (t) => {
  const stored = [];
  let isDown = true;
  const { chat } = start(t, ({ method, text, draft, conversation }) => {
    if (method === "GetIdentity") return;
    if (text === "1" && isDown) return failure("unavailable");
    if (conversation === "other") isDown = false;
    stored.push(text ?? draft);
  });
  const reused = { conversation: "direct:ann,ben", setting: { case: "draft", value: "3" } };
  const calls = [
    chat.sendText({ toUser: "ben", text: "1" }),
    chat.sendText({ conversation: "direct:ann,ben", text: "2" }),
    chat.updateInbox(reused),
    chat.sendText({ conversation: "other", text: "other" }),
  ];
  reused.setting = { case: "draft", value: "changed" };
  await Promise.all(calls);
  assert.deepEqual(stored, ["other", "1", "2", "3"]);
});

test("a burst that takes longer than the timeout succeeds while the gateway answers", async (t) => {
  const { chat, calls } = start(t, async ({ method, text }, world) => {
    await turn();
    if (method === "Send") world.pass(20_000);
    if (Number(text) >= 5) return failure("permission_denied");
  });
  const results = await Promise.allSettled([..."0123456789"].map((text) => chat.sendText({ conversation: "c", text })));
  assert.deepEqual(results.map(({ reason }) => reason?.code), [...Array(5).fill(undefined), ...Array(5).fill(Code.PermissionDenied)]);
  assert.equal(calls.map(({ text }) => text).join(""), "0123456789");
});

test("a waiting write that times out or is cancelled is never sent, and lets no other overtake", async (t) => {
  let answer;
  const first = new Promise((resolve) => (answer = resolve));
  const world = start(t, ({ text }) => (text === "first" ? first : undefined));
  const send = (text, options) => world.chat.sendText({ conversation: "c", text }, options);
  const stop = new AbortController();
  const calls = [send("first"), send("impatient", { timeoutMs: 1 }), send("cancelled", { signal: stop.signal }), send("last")];
  const ended = [assert.rejects(calls[1], { code: Code.DeadlineExceeded }), assert.rejects(calls[2], { code: Code.Canceled })];
  while (world.calls.length === 0) await turn();
  world.pass(2);
  stop.abort();
  await Promise.all(ended);
  await turn();
  assert.equal(world.calls.length, 1);
  answer();
  await calls[3];
  assert.deepEqual(world.calls.map(({ text }) => text), ["first", "last"]);
});

test("a write keeps its time through retries, takes the one that the cluster asks for, and later ones rise", async (t) => {
  const asked = CLUSTER_MS + 3000;
  const script = [failure("unavailable"), failure("aborted", { "Columba-Next-Call-Time": String(asked) })];
  const { chat, calls } = start(t, ({ method }, world) => {
    if (method === "GetIdentity") return;
    world.pass(10);
    return script.shift();
  });
  for (const rule of [3, 1]) await chat.setContact({ target: { case: "user", value: "ben" }, rule });
  assert.deepEqual(calls.map(({ time }) => time), [CLUSTER_MS, CLUSTER_MS, asked, asked + 1]);
});

test("a write gives up if every time is too late, and never replaces the application's own", async (t) => {
  const { chat, calls } = start(t, ({ method, time }) =>
    (method === "UpdateProfile" ? failure("aborted", { "Columba-Next-Call-Time": String(time + 1) }) : undefined));
  await assert.rejects(chat.updateProfile({}, { headers: { "Columba-Call-Time": "7" } }), { code: Code.Aborted });
  assert.deepEqual(calls.map(({ time }) => time), [7]);
  await assert.rejects(chat.updateProfile({}), { code: Code.Aborted });
});

for (const [call, name] of [["clearConversation", "ClearConversation"], ["markRead", "MarkRead"]]) {
  /** A message arrives during the first attempt of `failing`. Returns the ids that the writes named. */
  async function covered(t, failing, messages) {
    const { chat, calls } = start(t, ({ method, before }, world) => {
      if (method === failing) {
        failing = undefined;
        messages.unshift({ id: idAt(CLUSTER_MS + world.pass(4000)) });
        return failure("unavailable");
      }
      if (method === "GetHistory") return { messages: messages.filter(({ id }) => !before || id < before).slice(0, 1) };
    });
    await chat[call]({ conversation: "c" });
    return calls.filter(({ method }) => method === name).map(({ messageId }) => messageId);
  }
  const old = idAt(CLUSTER_MS);

  test(`a repeated ${call} covers nothing new`, async (t) => {
    assert.deepEqual(await covered(t, name, [{ id: old }]), [old, old]);
  });
  test(`a ${call} during an outage covers nothing new`, async (t) => {
    assert.deepEqual(await covered(t, "GetHistory", [{ id: old }]), [old]);
  });
  test(`a prompt ${call} covers a message from a fast clock`, async (t) => {
    const ahead = idAt(CLUSTER_MS + 3000);
    assert.deepEqual(await covered(t, undefined, [{ id: ahead }]), [ahead]);
  });
  test(`a ${call} in an empty conversation names no message`, async (t) => {
    const expected = call === "markRead" ? [] : ["00000000-0000-0000-0000-000000000000"];
    assert.deepEqual(await covered(t, "GetHistory", []), expected);
  });
}

test("a key sorts after what the client has seen or sent in that conversation, also within a millisecond", async (t) => {
  let id;
  const { chat, calls } = start(t, ({ method, text }) => ({
    GetHistory: { messages: [{ id }] },
    GetInbox: { entries: [{ conversation: "direct:ann,ben", lastMessageId: id }] },
    Sync: { events: [{ conversation: "direct:ann,ben", messageId: id }] },
    Send: text === "moved" ? { messageId: id } : undefined,
  })[method]);
  const sources = [
    () => chat.getHistory({ conversation: "direct:ann,ben" }),
    () => chat.getInbox({}),
    () => chat.sync({}),
    () => chat.sendText({ toUser: "ben", text: "moved" }),
  ];
  const keyOf = async (message) => (await chat.sendText({ text: "", ...message })) && calls.at(-1).idempotencyKey;
  for (const [i, see] of sources.entries()) {
    id = idAt(CLUSTER_MS + 1000 * i, i % 2 ? "fff" : "800");
    await see();
    assert.ok(orderOf(await chat.newIdempotencyKey({ conversation: "direct:ann,ben" })) > orderOf(id), `source ${i}`);
    assert.ok(orderOf(await keyOf({ toUser: "ben" })) > orderOf(id), `source ${i}`);
  }
  assert.equal(timeOf(await keyOf({ conversation: "other" })), CLUSTER_MS);
  const question = idAt(CLUSTER_MS + 4000);
  assert.ok(orderOf(await keyOf({ conversation: "other", replyTo: question })) > orderOf(question));
  assert.equal(timeOf(await keyOf({ conversation: "third", replyTo: idAt(CLUSTER_MS + 36e5) })), CLUSTER_MS);
});

test("a slow response does not skew the clock, and a slow link is not measured for every call", async (t) => {
  let [delayMs, measurements] = [1400, 0];
  const world = start(t, ({ method }, { pass }) => {
    if (method !== "GetIdentity") return;
    measurements++;
    pass(delayMs);
  });
  const errorAfter = async (ms) => {
    world.pass(ms);
    return timeOf(await world.chat.newIdempotencyKey()) - world.nowMs();
  };
  assert.ok((await errorAfter(0)) <= 0);
  delayMs = 0;
  assert.equal(await errorAfter(2000), 0);
  [delayMs, measurements] = [1400, 0];
  world.pass(600_000);
  for (let i = 0; i < 100; i++) assert.equal(await errorAfter(1000), 0);
  assert.ok(measurements > 1 && measurements < 10, `${measurements} measurements`);
});

test("an empty message id does not stand for every message", async (t) => {
  const { chat, calls } = start(t);
  for (const method of ["markRead", "clearConversation"]) {
    await assert.rejects(chat[method]({ conversation: "club", messageId: "" }), { code: Code.InvalidArgument });
  }
  assert.deepEqual(calls, []);
});
