// The web chat's backend gives a gateway token only to the user who knows the password.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { test } from "node:test";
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
  assert.equal(await status("/login", { ...zoe, password: "x".repeat(5000) }), 413);
  assert.equal((await fetch(`${url}/server.js`)).status, 404);

  const { session, device } = await (await post("/login", zoe)).json();
  const deviceFor = async (known) => (await (await post("/login", { ...zoe, device: known })).json()).device;
  assert.equal(await deviceFor(device), device);
  assert.match(await deviceFor("phone"), /^web-/);
  const { token } = await (await post("/token", { session })).json();
  const { payload } = await jwtVerify(token, Buffer.from(secret), { audience: "columba" });
  assert.deepEqual([payload.sub, payload.did], [zoe.user, device]);
  assert.notEqual(decodeJwt(session).aud, "columba");
  assert.equal(await status("/token", { session: token }), 401);
});
