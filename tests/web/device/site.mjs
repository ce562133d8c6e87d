// An application's server for the tests: the page, tokens and an attachment endpoint.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { buffer } from "node:stream/consumers";
import { buildSync } from "esbuild";
import { SignJWT } from "jose";

const { resolve } = createRequire(import.meta.url);
export const gateway = process.env.COLUMBA_GATEWAY;

export function sign(user, device, seconds = 3600) {
  const secret = Buffer.from(readFileSync(process.env.COLUMBA_JWT_KEY, "utf8").trim());
  const claims = { sub: user, did: device, aud: "columba", exp: Math.floor(Date.now() / 1000) + Number(seconds) };
  return new SignJWT(claims).setProtectedHeader({ alg: "HS256" }).sign(secret);
}

export function bundle(entry) {
  return buildSync({ entryPoints: [resolve(entry)], bundle: true, minify: true, format: "esm", write: false }).outputFiles[0].contents;
}

export const packaged = (name) => readFileSync(resolve(`@columba/client/${name}`));

async function respond(files, request) {
  const { pathname, searchParams: query } = new URL(request.url, "http://127.0.0.1");
  if (pathname === "/token") return [200, {}, await sign(query.get("user"), query.get("device"), query.get("seconds"))];
  if (pathname.startsWith("/oversized/")) return [200, {}, Buffer.alloc(2 << 20)];
  if (pathname.startsWith("/moved/")) return [302, { Location: pathname.replace("moved", "files") }];
  if (pathname.startsWith("/files/") && request.headers.authorization !== "Bearer files") return [403];
  if (request.method === "PUT") {
    files.set(pathname, ["application/octet-stream", await buffer(request)]);
    return [204];
  }
  const [type, body] = files.get(pathname) ?? [];
  return type ? [200, { "Content-Type": type, "Content-Length": body.length }, body] : [404];
}

export async function serveSite(port = 0) {
  const files = new Map([
    ["/", ["text/html", '<!doctype html><meta charset="utf-8"><script type="module" src="page.js"></script>']],
    ["/page.js", ["text/javascript", bundle("./page.mjs")]],
    ["/columba-worker.js", ["text/javascript", packaged("columba-worker.js")]],
    ["/columba.wasm", ["application/wasm", packaged("columba.wasm")]],
  ]);
  const server = createServer(async (request, response) => {
    const [status, headers, body] = await respond(files, request);
    response.writeHead(status, headers).end(body);
  });
  await once(server.listen(port, "127.0.0.1").unref(), "listening");
  return { site: `http://127.0.0.1:${server.address().port}`, files };
}
