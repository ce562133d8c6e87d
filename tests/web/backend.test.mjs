// The web chat's backend gives a gateway token only to the user who knows the password.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer, get } from "node:http";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { SignJWT, decodeJwt, exportJWK, generateKeyPair, jwtVerify } from "jose";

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
  const viaProxy = async (headers) =>
    (await fetch(`${url}/login`, { method: "POST", headers: { origin: url, connection: "close", ...headers }, body: new URLSearchParams(zoe) })).status;
  assert.equal(await viaProxy({ "x-forwarded-for": "127.0.0.1, ::1", forwarded: 'for="[::1]:80";proto=https' }), 200);
  for (const headers of [{ "x-forwarded-for": "127.0.0.1, 192.0.2.7" }, { "x-real-ip": "192.0.2.7" }, { forwarded: "proto=https;For=192.0.2.7" }]) {
    assert.equal(await viaProxy(headers), 403);
  }
  assert.equal(await status("/login", { ...zoe, password: "x".repeat(20_000) }), 413);
  assert.equal((await fetch(`${url}/server.js`)).status, 404);
  const [health] = await once(get(`${url}/healthz`, { headers: { connection: "keep-alive" } }), "response");
  health.destroy();
  assert.deepEqual([health.statusCode, health.headers["keep-alive"]], [200, "timeout=620"]);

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

/** Starts a mock provider and the backend, and returns a function that calls the backend. A failed call gives its status. */
async function withProvider(t, metadata, options, routes = {}) {
  const provider = createServer(async (request, response) => {
    const discovery = { issuer, authorization_endpoint: `${issuer}/login`, token_endpoint: `${issuer}/token`, jwks_uri: `${issuer}/keys` };
    response.end(JSON.stringify((await routes[request.url]?.(issuer, request)) ?? { ...discovery, ...metadata }));
  });
  await once(provider.listen(0, "127.0.0.1"), "listening");
  const issuer = `http://127.0.0.1:${provider.address().port}`;
  const server = spawn(process.execPath, [
    "examples/web_chat/dist/server.js", "--port", "0", "--gateway", "/", "--oidc-issuer", issuer, "--oidc-client", "chat", ...options,
  ], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => {
    server.kill();
    provider.close();
  });
  const [origin] = /http\S+/.exec(await Promise.race([once(server.stdout, "data"), once(server, "exit")]));
  return async (path, fields) => {
    const response = await fetch(origin + path, { method: "POST", headers: { origin, connection: "close" }, body: new URLSearchParams(fields) });
    return response.ok ? response.json() : response.status;
  };
}

const ACCESS = { access_token: "unused", token_type: "Bearer" };
const STANDARD = "openid profile offline_access";
const listing = (scopes) => ({ scopes_supported: scopes.split(" ") });
for (const [name, metadata, options, expected] of [
  ["a provider that lists no scopes", {}, [], [STANDARD, "consent", null]],
  ["a provider that lists only some", listing("openid"), [], [STANDARD, "consent", null]],
  ["Cognito", listing("openid email phone profile"), [], ["openid", null, null]],
  ["Google", { ...listing("openid email profile"), issuer: "https://accounts.google.com" }, [], ["openid profile", "consent", "offline"]],
  ["Entra", { ...listing(STANDARD), cloud_instance_name: "microsoftonline.com" }, [], [STANDARD, null, null]],
  ["the operator", {}, ["--oidc-scope", "openid offline_access", "--oidc-prompt", ""], ["openid offline_access", null, null]],
]) {
  test(`the sign-in asks for a refresh token as ${name} wants`, async (t) => {
    const post = await withProvider(t, metadata, options);
    const { searchParams } = new URL((await post("/authorize")).url);
    assert.deepEqual(["scope", "prompt", "access_type"].map((key) => searchParams.get(key)), expected);
  });
}

for (const [alg, offered] of [["ES256", ["ES256"]], ["ES384", ["ES384"]], ["EdDSA", ["ES384", "EdDSA"]], ["RS256", ["ES256", "RS256"]]]) {
  test(`an ID token in ${alg} is accepted from a provider that offers ${offered}`, async (t) => {
    const { publicKey, privateKey } = await generateKeyPair(alg);
    const post = await withProvider(t, { id_token_signing_alg_values_supported: offered }, [], {
      "/keys": async () => ({ keys: [await exportJWK(publicKey)] }),
      "/token": async (iss) => {
        const token = new SignJWT({ iss, aud: "chat", sub: "una" }).setProtectedHeader({ alg }).setIssuedAt().setExpirationTime("1h");
        return { ...ACCESS, id_token: await token.sign(privateKey), refresh_token: "second" };
      },
    });
    assert.equal((await post("/token", { session: "first" })).session, "second");
  });
}

test("a sign-in needs its state and the provider's signature, and sends the client's secret as it is", async (t) => {
  const folder = mkdtempSync(`${tmpdir()}/columba-test-`);
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(`${folder}/secret`, "a-b_c.d\n");
  const { publicKey, privateKey } = await generateKeyPair("RS256");
  let signer = privateKey;
  let authorization;
  const post = await withProvider(t, {}, ["--oidc-secret", `${folder}/secret`], {
    "/keys": async () => ({ keys: [await exportJWK(publicKey)] }),
    "/token": async (iss, request) => {
      authorization = request.headers.authorization;
      const token = new SignJWT({ iss, aud: "chat", sub: "una" }).setProtectedHeader({ alg: "RS256" }).setIssuedAt().setExpirationTime("1h");
      return { ...ACCESS, id_token: await token.sign(signer), refresh_token: "first" };
    },
  });
  const { checks } = await post("/authorize");
  const form = { ...checks, response: `?code=1&state=${checks.state}` };
  const { signInToken, ...login } = await post("/login", form);
  assert.deepEqual([login, decodeJwt(signInToken).sub], [{ user: "una", session: "first", gateways: ["/"] }, "una"]);
  assert.equal(authorization, `Basic ${btoa("chat:a-b_c.d")}`);
  for (const state of ["another", ""]) assert.equal(await post("/login", { ...form, state }), 401);
  signer = (await generateKeyPair("RS256")).privateKey;
  assert.equal(await post("/login", form), 401);
});

test("a slow provider's new refresh token reaches the page", async (t) => {
  const { publicKey, privateKey } = await generateKeyPair("RS256");
  const post = await withProvider(t, {}, [], {
    "/keys": async () => ({ keys: [await exportJWK(publicKey)] }),
    "/token": async (iss) => {
      await new Promise((resolve) => setTimeout(resolve, 4000));
      const token = new SignJWT({ iss, aud: "chat", sub: "una" }).setProtectedHeader({ alg: "RS256" }).setIssuedAt().setExpirationTime("1h");
      return { ...ACCESS, id_token: await token.sign(privateKey), refresh_token: "second" };
    },
  });
  assert.equal((await post("/token", { session: "first" })).session, "second");
});

test("the page's download stays under 800 kB gzipped", (t) => {
  const folder = "examples/web_chat/dist";
  const served = readdirSync(folder).filter((name) => name !== "server.js");
  const bytes = served.reduce((sum, name) => sum + gzipSync(readFileSync(`${folder}/${name}`)).length, 0);
  t.diagnostic(`${bytes} bytes`);
  assert.ok(served.includes("columba.wasm") && bytes < 800_000, `${served} have ${bytes} bytes`);
});
