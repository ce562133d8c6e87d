// The web chat's backend gives a gateway token only to the user who knows the password.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { decodeJwt, jwtVerify } from "jose";

test("accounts, sessions and tokens", async (t) => {
  const folder = mkdtempSync(`${tmpdir()}/columba-test-`);
  const secret = "s".repeat(32);
  writeFileSync(`${folder}/secret`, `${secret}\n`);
  const server = spawn(process.execPath, [
    "examples/web_chat/dist/server.js", "--port", "0", "--gateway", "http://gateway.invalid",
    "--jwt-key", `${folder}/secret`, "--accounts", `${folder}/accounts`,
  ], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => {
    server.kill();
    rmSync(folder, { recursive: true });
  });
  const [url] = /http\S+/.exec(await once(server.stdout, "data"));
  const post = (path, fields, origin = url) =>
    fetch(url + path, { method: "POST", headers: { origin, connection: "close" }, body: new URLSearchParams(fields) });
  const status = async (...request) => (await post(...request)).status;
  const zoe = { user: "../Zoë", password: "long enough" };

  assert.equal(await status("/login", zoe), 401);
  assert.equal(await status("/login", { ...zoe, password: "short", create: "" }), 400);
  assert.equal(await status("/login", { ...zoe, user: "a\nb", create: "" }), 400);
  assert.equal(await status("/login", { ...zoe, user: "Ann @ann", create: "" }), 400);
  assert.equal(await status("/login", { ...zoe, create: "" }), 200);
  assert.equal(await status("/login", { user: zoe.user.normalize("NFD"), password: "another one", create: "" }), 409);
  assert.equal(await status("/login", { ...zoe, password: "another one" }), 401);
  assert.equal(await status("/login", zoe, "http://elsewhere.invalid"), 403);
  assert.equal(await status("/login", { ...zoe, password: "x".repeat(20_000) }), 413);
  assert.equal((await fetch(`${url}/server.js`)).status, 404);

  const { session } = await (await post("/login", zoe)).json();
  const { token } = await (await post("/token", { session })).json();
  const { payload } = await jwtVerify(token, Buffer.from(secret), { audience: "columba" });
  assert.deepEqual([payload.sub, payload.auth_time], [zoe.user, decodeJwt(session).auth_time]);
  assert.ok(payload.auth_time > 0);
  assert.notEqual(decodeJwt(session).aud, "columba");
  assert.equal(await status("/token", { session: token }), 401);
  const didFor = async (device) => decodeJwt((await (await post("/token", await (await post("/login", { ...zoe, device })).json())).json()).token).did;
  assert.deepEqual([payload.did, await didFor("phone"), await didFor("web-0123abcd")], [undefined, undefined, "web-0123abcd"]);
  assert.equal(await status("/authorize", {}), 404);
});

test("the page's download stays under 800 kB gzipped", (t) => {
  const folder = "examples/web_chat/dist";
  const served = readdirSync(folder).filter((name) => name !== "server.js");
  const bytes = served.reduce((sum, name) => sum + gzipSync(readFileSync(`${folder}/${name}`)).length, 0);
  t.diagnostic(`${bytes} bytes`);
  assert.ok(served.includes("columba.wasm") && bytes < 800_000, `${served} have ${bytes} bytes`);
});
