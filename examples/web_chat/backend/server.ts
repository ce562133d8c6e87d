// All that a chat's backend has to do: serve the page, check who the user is, and sign short-lived
// tokens for the gateway. Messages never pass through here.

import { createHash, randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { type IncomingMessage, type ServerResponse, createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { SignJWT, jwtVerify } from "jose";
import { FILE_TYPES } from "../page/files.js";
import { checkPassword, createAccount } from "./accounts.js";
import { exitWith, readSettings } from "./settings.js";

const BODY_MAX_BYTES = 4096;
const DEVICE_NAME = /^web-[0-9a-f]{8}$/;

const { gateways, secret, accounts, port } = readSettings();
const tunnels = gateways.filter((url) => url !== "/").map((url) => new URL(url).origin.replace(/^http/, "ws")).join(" ");
const policy = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; img-src 'self' blob: data:; " +
  `connect-src 'self' ${tunnels}; frame-ancestors 'none'`;

class HttpError extends Error {
  constructor(readonly status: number, message: string) {
    super(message);
  }
}

function sign(claims: { sub?: string; did: unknown; aud: string }, lifetime: string): Promise<string> {
  return new SignJWT(claims).setProtectedHeader({ alg: "HS256" }).setIssuedAt().setExpirationTime(lifetime).sign(secret);
}

/** A browser keeps its device. The session is for this server only: the gateway rejects the audience. */
async function logIn(form: URLSearchParams): Promise<object> {
  const user = (form.get("user") ?? "").trim().normalize("NFC");
  const password = form.get("password") ?? "";
  if (!/^[^\p{C},]{1,40}$/u.test(user)) throw new HttpError(400, "A name has 1 to 40 characters and no comma.");
  if (form.has("create")) {
    // "Ann @ann" would look like the display name and id of another user.
    if (/(^|\s)@/.test(user)) throw new HttpError(400, "No word of a name may start with @.");
    if (password.length < 8) throw new HttpError(400, "A password has at least 8 characters.");
    if (!(await createAccount(accounts, user, password))) throw new HttpError(409, "That name is taken.");
  } else if (!(await checkPassword(accounts, user, password))) {
    throw new HttpError(401, "Wrong name or password.");
  }
  const known = form.get("device") ?? "";
  const device = DEVICE_NAME.test(known) && !form.has("create") ? known : `web-${randomBytes(4).toString("hex")}`;
  return { user, device, gateways, session: await sign({ sub: user, did: device, aud: "web-chat" }, "30d") };
}

async function issueToken(form: URLSearchParams): Promise<object> {
  const expected = { audience: "web-chat", algorithms: ["HS256"] };
  const { payload } = await jwtVerify(form.get("session") ?? "", secret, expected).catch(() => {
    throw new HttpError(401, "Your session has expired. Sign in again.");
  });
  return { token: await sign({ sub: payload.sub, did: payload.did, aud: "columba" }, "10m") };
}

async function readForm(request: IncomingMessage): Promise<URLSearchParams> {
  const { origin, host, "content-length": length } = request.headers;
  if (origin?.replace(/^https:/, "http:") !== `http://${host}` || !/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(host ?? "")) {
    throw new HttpError(403, "Only this server's own page, on localhost, may sign in.");
  }
  if (!(Number(length) <= BODY_MAX_BYTES)) throw new HttpError(413, `Send at most ${BODY_MAX_BYTES} bytes.`);
  return new URLSearchParams(await text(request));
}

function reply(response: ServerResponse, status: number, type: string, body: string | Buffer, headers = {}): void {
  response.writeHead(status, {
    "Content-Type": type.startsWith("text/") ? `${type}; charset=utf-8` : type,
    "Content-Security-Policy": policy,
    "Cache-Control": "no-store",
    ...headers,
  }).end(body);
}

async function serveFile(request: IncomingMessage, response: ServerResponse, path: string, type: string): Promise<void> {
  const body = await readFile(new URL(`.${path}`, import.meta.url));
  const tag = `"${createHash("sha256").update(policy).update(body).digest("base64url")}"`;
  const status = request.headers["if-none-match"]?.includes(tag) ? 304 : 200;
  reply(response, status, type, body, { "Cache-Control": "no-cache", ETag: tag });
}

async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const path = (request.url ?? "").replace(/\?.*/, "").replace(/^\/$/, "/index.html");
  const type = FILE_TYPES.get(path);
  if (type) return serveFile(request, response, path, type);
  const action = new Map([["/login", logIn], ["/token", issueToken]]).get(path);
  if (!action || request.method !== "POST") throw new HttpError(404, "No such page.");
  reply(response, 200, "application/json", JSON.stringify(await action(await readForm(request))));
}

const server = createServer((request, response) => {
  handle(request, response).catch((error: unknown) => {
    if (error instanceof HttpError) return reply(response, error.status, "text/plain", error.message);
    console.error(error);
    reply(response, 500, "text/plain", "The server failed; see its log.");
  });
});
// Loopback only, because anybody may register any name that has no account here yet.
server.on("error", exitWith).listen(port, "127.0.0.1", () => {
  console.log(`listening on http://127.0.0.1:${(server.address() as AddressInfo).port}`);
});
