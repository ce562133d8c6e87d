// The package's retries and event loop, against HTTP servers that fail on cue.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { Code, connect, errorName, newDevice } from "@columba/client";

const hello = { toUser: "bob", text: "Hello" };
const reply = (body, status = 200, headers = {}) => (response) =>
  response.writeHead(status, { "Content-Type": "application/json", ...headers }).end(JSON.stringify(body));
const failure = (code, headers) => reply({ code, message: "scripted" }, 500, headers);
const hangUp = (response) => response.destroy();
const breakOff = (response) =>
  response.writeHead(200, { "Content-Type": "application/json" }).write("{", () => response.destroy());
const badProxy = (response) => response.writeHead(502).end("<h1>Bad gateway</h1>");
const silence = () => {};
const timeOf = (key) => parseInt(key.replace("-", "").slice(0, 12), 16);

/** Gives each call the script's next response, and records it. */
async function gateway(t, script, clock = Date.now) {
  const calls = [];
  const server = createServer(async (request, response) => {
    const body = await json(request).catch(() => ({}));
    if (request.url.endsWith("/GetIdentity")) return reply({ serverTimeMs: String(clock()) })(response);
    calls.push({ ...body, token: request.headers.authorization.slice("Bearer ".length) });
    (script.shift() ?? failure("internal"))(response);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const url = `http://127.0.0.1:${server.address().port}`;
  return { url, calls, client: (options) => connect({ url, token: "t", json: true, ...options }) };
}

test("a send keeps its key through every kind of transient failure", async (t) => {
  const script = [hangUp, breakOff, badProxy, failure("resource_exhausted", { "Retry-After": "0" })];
  const { client, calls } = await gateway(t, [...script, reply({ messageId: "m" }), reply({}), reply({})]);
  const states = [];
  const chat = client({ onConnection: (connected) => states.push(connected) });
  assert.equal((await chat.sendText(hello)).messageId, "m");
  await chat.react({ reaction: "+" });
  await chat.sendText({ ...hello, idempotencyKey: "mine" });
  const keys = calls.map((call) => call.idempotencyKey);
  assert.deepEqual(keys.slice(0, 5), Array(5).fill(keys[0]));
  assert.ok(keys[5] > keys[0]);
  assert.equal(keys[6], "mine");
  assert.deepEqual(states, [false, true]);
});

test("a device's name and secret go with calls and files", async (t) => {
  const seen = [];
  const record = (response) => {
    seen.push([response.req.headers["columba-device"], response.req.headers["columba-device-secret"]]);
    reply({})(response);
  };
  const { client } = await gateway(t, [record, record]);
  const device = newDevice("Zoë's tab");
  await client({ device }).getInbox({});
  await client({ device }).upload({ toUser: "bob", file: new Blob(["x"]) });
  assert.deepEqual(seen, Array(2).fill([`Zo%C3%AB's%20tab-${device.name.slice(-12)}`, device.secret]));
  assert.notEqual(newDevice().secret, device.secret);
  assert.throws(() => client({ device: { name: "tab" } }), /newDevice/);
});

test("keys follow the gateway's clock, in order, also after the device's clock is set", async (t) => {
  const chat = (await gateway(t, [], () => 1e12)).client();
  const keys = [];
  for (let i = 0; i < 50; i++) keys.push(await chat.newIdempotencyKey());
  assert.deepEqual(keys, [...keys].sort());
  const now = Date.now;
  t.after(() => (Date.now = now));
  Date.now = () => now() + 864e5;
  keys.push(await chat.newIdempotencyKey());
  assert.ok(keys.every((key) => Math.abs(timeOf(key) - 1e12) < 36e5));
});

test("the client moves to the next gateway and stays there", async (t) => {
  const first = await gateway(t, [failure("unavailable")]);
  const second = await gateway(t, [reply({}), reply({})]);
  const chat = first.client({ url: [first.url, second.url] });
  await chat.getInbox({});
  await chat.getInbox({});
  assert.deepEqual([first.calls.length, second.calls.length], [1, 2]);
});

test("a final error is not retried, and has Columba's name", async (t) => {
  for (const code of ["permission_denied", "resource_exhausted", "aborted", "unauthenticated"]) {
    const { client, calls } = await gateway(t, [failure(code, { "Columba-Error": "NAME" })]);
    await assert.rejects(client().events().next(), (error) => errorName(error) === "NAME");
    assert.equal(calls.length, 1);
  }
});

test("the event loop outlives every page that a proxy sends in a gateway's place", async (t) => {
  const page = (status, type, body) => (response) => response.writeHead(status, { "Content-Type": type }).end(body);
  const bodies = ["", "null", "{}", '{"code":500}', '{"code":"unknown"}', '{"code":"upstream_down"}'];
  const pages = [
    ...[200, 204, 302, 408, 429, 500, 501, 511, 520, 522, 524].map((status) => page(status, "text/html", "<p>Sorry")),
    ...[500, 502].flatMap((status) => bodies.map((body) => page(status, "application/json", body))),
  ];
  for (const json of [true, false]) {
    await Promise.all(pages.map(async (bad) => {
      const { client, calls } = await gateway(t, [bad, json ? reply({}) : page(200, "application/proto", "")]);
      await client({ json }).pages().next();
      assert.equal(calls.length, 2);
    }));
  }
  for (const final of [failure("internal"), ...[403, 404, 413, 431].map((status) => page(status, "text/html", "No"))]) {
    const { client, calls } = await gateway(t, [final]);
    await assert.rejects(client().pages().next());
    assert.equal(calls.length, 1);
  }
});

test("calls share a token, and a rejected one is renewed once", async (t) => {
  const [ok, expired] = [reply({}), failure("unauthenticated")];
  const { client, calls } = await gateway(t, [ok, ok, expired, ok, expired, expired]);
  let issued = 0;
  const chat = client({ token: async () => String(++issued) });
  await Promise.all([chat.getInbox({}), chat.getInbox({})]);
  await chat.getInbox({});
  await assert.rejects(chat.getInbox({}), { code: Code.Unauthenticated });
  assert.equal(calls.map(({ token }) => token).join(""), "111223");
});

test("files outlive a broken body, a portal's page and an expired token", async (t) => {
  const portal = (response) => response.writeHead(200, { "Content-Type": "text/html" }).end("<p>Sign in");
  const faults = [breakOff, portal, failure("unauthenticated")];
  const { client, calls } = await gateway(t, [...faults, reply({ mediaUrl: "u" }), ...faults, reply("file"), silence, silence]);
  const chat = client({ token: () => "t" });
  assert.deepEqual(await chat.upload({ toUser: "bob", file: new Blob(['{"whole":true}']) }), { mediaUrl: "u" });
  assert.deepEqual(calls.map(({ whole }) => whole), Array(4).fill(true));
  const address = { conversation: "c", messageId: "m" };
  assert.equal(await (await chat.download(address)).text(), '"file"');
  await assert.rejects(chat.download(address, { timeoutMs: 50 }), { code: Code.DeadlineExceeded });
  await assert.rejects(chat.download(address, { signal: AbortSignal.timeout(50) }), { code: Code.Canceled });
  await assert.rejects(chat.download({ ...address, end: 0 }), /start < end/);
  await assert.rejects(chat.upload({ toUser: "bob", file: "a.png" }), /Blob/);
});

test("a timeout or a signal ends a call, whatever it waits for", async (t) => {
  const { client } = await gateway(t, Array(9).fill(silence));
  for (const chat of [client(), client({ token: () => new Promise(silence) })]) {
    await assert.rejects(chat.sendText(hello, { timeoutMs: 50 }), { code: Code.DeadlineExceeded });
    const stop = new AbortController();
    const next = chat.events({ signal: stop.signal }).next();
    stop.abort();
    assert.equal((await next).done, true);
  }
});

test("events resume at the cursor, drop repeats and are confirmed only once handled", async (t) => {
  const sent = (messageId) => ({ type: "EVENT_TYPE_MESSAGE", messageId });
  const edited = (changeId) => ({ type: "EVENT_TYPE_EDITED", messageId: "a", changeId });
  const typing = { type: "EVENT_TYPE_TYPING", actor: "bob" };
  const { client, calls } = await gateway(t, [
    reply({ cursor: "BBBB", events: [sent("a"), edited("x"), typing] }),
    hangUp,
    reply({ cursor: "CCCC", events: [sent("a"), edited("x"), edited("y"), typing, sent("b")] }),
  ]);
  const handled = [];
  for await (const event of client().events({ cursor: new Uint8Array(3) })) {
    await client().getIdentity({}); // a round trip, in which a read ahead would arrive
    handled.push(`${event.changeId || event.messageId || event.actor} after ${calls.length}`);
    if (event.messageId === "b") break;
  }
  assert.deepEqual(handled, ["a after 1", "x after 1", "bob after 1", "y after 3", "bob after 3", "b after 3"]);
  assert.deepEqual(calls.map(({ cursor }) => cursor), ["AAAA", "BBBB", "BBBB"]);
});

test("bad arguments are named at once", async (t) => {
  const { client, calls } = await gateway(t, []);
  for (const url of [undefined, "", [], "gateway:7480", "http://"]) assert.throws(() => client({ url }), /url must/);
  for (const token of [undefined, "", "a\nb"]) assert.throws(() => client({ token }), /token must/);
  await assert.rejects(client().sendText({ text: "to whom?" }), /conversation or toUser/);
  await assert.rejects(client({ token: () => Promise.reject(new Error("signed out")) }).getInbox({}), /signed out/);
  for (const json of [true, false]) {
    const onConnection = () => assert.fail("a malformed request was retried");
    await assert.rejects(client({ json, onConnection }).getInbox({ limit: "ten" }));
    await assert.rejects(client({ json, onConnection }).sendText({ toUser: "bob" }), /text/);
  }
  assert.deepEqual(calls, []);
});
