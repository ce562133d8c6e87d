// The manual's encrypted chat, in a project outside the checkout that has the packed package and no compiler.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { launch } from "./browser.mjs";
import { gateway, sign } from "./site.mjs";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const example = /secret\.mjs"\n(.*?)```/s.exec(fs.readFileSync(`${root}docs/how-to/typescript.md`, "utf8"))[1];
// The development server of version 6 treats dependencies differently.
const versions = [6, 8];

const project = fs.mkdtempSync(join(tmpdir(), "project"));
process.on("exit", () => fs.rmSync(project, { recursive: true }));
process.chdir(project);
execFileSync(`${root}tests/web/pinned/npm`, ["install", "--prefix", ".", "--ignore-scripts", "--prefer-offline", "--no-audit",
  `${root}bindings/typescript/columba-client.tgz`, ...versions.map((version) => `vite${version}@npm:vite@${version}`)]);
fs.writeFileSync("index.html", '<!doctype html><script type="module" src="/secret.mjs"></script>');

/** Saves the example with new users, and returns what it must print. */
async function saveExample(run) {
  const [ada, ben] = ["ada", "ben"].map((user) => `${user}-${run}-${process.pid}`);
  const values = { COLUMBA_GATEWAY: gateway, ADA: await sign(ada, "web"), BEN: await sign(ben, "web") };
  if (run === "node") values.PASSPHRASE = "a test"; // a browser makes its own key
  fs.writeFileSync("secret.mjs", example.replace("process.env", JSON.stringify(values)));
  return `${ada}: Psst`;
}

async function printedBy(browser, server) {
  const tab = await browser.newPage();
  try {
    return await new Promise((resolve, reject) => {
      tab.on("console", (message) => message.type() === "log" && resolve(message.text())).on("pageerror", reject);
      tab.goto(server.resolvedUrls.local[0], { timeout: 0 }).catch(reject);
    });
  } finally {
    await tab.close();
    await server.close();
  }
}

test("in Node.js", async () => {
  const expected = await saveExample("node");
  assert.equal(execFileSync(process.execPath, ["secret.mjs"], { env: { PATH: project }, encoding: "utf8" }), `${expected}\n`);
});

test("with its types", () => {
  fs.appendFileSync("secret.mjs", '// @ts-expect-error: conversations have no text\n(await ada.list({ kind: "inbox" })).items[0].text;');
  execFileSync(`${root}bindings/node_modules/.bin/tsc`,
    ["--strict", "--checkJs", "--noEmit", "--skipDefaultLibCheck", "--module", "nodenext", "secret.mjs"], { stdio: "inherit" });
});

test("in Vite, served and built", async (t) => {
  const browser = await launch("chromium");
  t.after(() => browser.close());
  for (const version of versions) {
    const vite = await import(join(createRequire(`${project}/`).resolve(`vite${version}/package.json`), "../dist/node/index.js"));
    const address = { host: "127.0.0.1", port: 0 };
    // The example itself has a top-level await, which Vite 6 does not build by default.
    const options = { logLevel: "warn", server: address, preview: address, build: version === 6 ? { target: "es2022" } : {} };
    fs.rmSync("node_modules/.vite", { recursive: true, force: true });
    const served = await saveExample(`served${version}`);
    assert.equal(await printedBy(browser, await (await vite.createServer(options)).listen()), served);
    const built = await saveExample(`built${version}`);
    await vite.build(options);
    assert.equal(await printedBy(browser, await vite.preview(options)), built);
  }
});
