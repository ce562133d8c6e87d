// The device's logic without a cluster, such as which calls go to the next worker.
// Real tabs rarely die at exactly these moments.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Calls } from "../../../bindings/typescript/dist/device/calls.js";
import { streamImports } from "../../../bindings/typescript/dist/device/engine/streams.js";
import { METHODS } from "../../../bindings/typescript/dist/device/methods.js";
import { checkToken, locationOf } from "../../../bindings/typescript/dist/device/settings.js";

function attach(calls) {
  const requests = [];
  calls.receive({ event: "ready" }, (request) => requests.push(request));
  return requests;
}

test("after a crash, only reads, watches and unsent calls go on", async () => {
  const calls = new Calls(() => {});
  const first = attach(calls);
  const answered = calls.call("send", { text: "answered" }, METHODS.send);
  const unanswered = calls.call("send", { text: "unanswered" }, METHODS.send);
  calls.call("list", { kind: "inbox" }, METHODS.list);
  calls.watch({ limit: 1 }, () => {}).update("setLimit", { limit: 2 });
  calls.watch({ kind: "closed" }, () => {}).close();
  calls.detach();
  calls.receive({ id: first[0].id, result: "late" });
  calls.call("send", { text: "unsent" }, METHODS.send);
  assert.deepEqual(attach(calls).map(({ input }) => input), [{ kind: "inbox" }, { limit: 2 }, { limit: 2, watch: first[3].id }, { text: "unsent" }]);
  await assert.rejects(unanswered, { code: "INTERRUPTED" });
  assert.equal((await answered).result, "late");
});

test("a worker that retires passes on the calls that it never saw", async () => {
  const calls = new Calls(() => {});
  const first = attach(calls);
  const seen = calls.call("link", {}, METHODS.link);
  calls.call("send", {}, METHODS.send);
  calls.receive({ event: "retired", lastId: first[0].id });
  assert.deepEqual(attach(calls), [first[1]]);
  await assert.rejects(seen, { code: "INTERRUPTED" });
});

test("a destructive call with a misspelt field reaches no worker", async () => {
  const calls = new Calls(() => {});
  const requests = attach(calls);
  const message = { number: 1, sender: "ada", text: "hello" };
  const typos = { delete: "forme", react: "reactions", markRead: "id", setPushToken: "Token", verify: "digit", deleteArchive: "key" };
  for (const [method, typo] of Object.entries(typos)) {
    await assert.rejects(calls.call(method, { [typo]: true }, "once"), { code: "INVALID", message: new RegExp(`no field "${typo}"`) });
  }
  await assert.rejects(calls.call("delete", { ...message, for_me: true }, "once"), { code: "INVALID" });
  calls.call("delete", { ...message, forMe: true }, "once");
  assert.deepEqual(requests.map(({ input }) => input), [{ ...message, forMe: true }]);
});

test("names that differ only in normalisation share no folder or token", () => {
  const names = [{ user: "\u00e9", device: "\u00e9" }, { user: "e\u0301", device: "\u00e9" }, { user: "\u00e9", device: "e\u0301" }];
  assert.equal(new Set(names.map((name) => locationOf(name).subfolder)).size, 3);
  const token = `e30.${Buffer.from('{"sub":"\u00e9","did":"\u00e9"}').toString("base64url")}.AA`;
  assert.equal(checkToken(token, names[0]), token);
  for (const name of names.slice(1)) assert.throws(() => checkToken(token, name), { code: "INVALID" });
  const provided = `e30.${Buffer.from(JSON.stringify({ sub: "17", handle: "ada" })).toString("base64url")}.AA`;
  assert.equal(checkToken(provided, { user: "ada", device: "web" }), provided);
});

test("a reconnect stays with a gateway that worked", () => {
  const sockets = [];
  const memory = { bytes: () => new Uint8Array(1) };
  const host = streamImports(memory, { report() {}, forget() {} }, ["a", "b"], (url) => {
    sockets.push({ url, readyState: 1, OPEN: 1, send() {}, close() {} });
    return sockets.at(-1);
  });
  for (const exchanges of [0, 2, 5, 1, 0]) {
    host.stream_open(1);
    for (let i = 0; i < exchanges; i++) {
      host.stream_send(1, 0, 1);
      sockets.at(-1).onmessage({ data: new ArrayBuffer(1) });
    }
    host.stream_close(1);
  }
  assert.deepEqual(sockets.map(({ url }) => url[0]), ["a", "b", "b", "b", "a"]);
});
