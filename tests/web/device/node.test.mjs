// The device in Node.js, against the cluster that tests/cluster/web/js_device has started.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { becomes, fails, texts } from "./checks.mjs";
import { filesOverHttp } from "./http.mjs";
import { scenarios } from "./scenarios.mjs";
import { gateway, serveSite, sign } from "./site.mjs";
import { World } from "./world.mjs";

const { site } = await serveSite();
let count = 0;

function inWorld(name, body) {
  test(name, async (t) => {
    // Too long for a socket's address.
    const folder = fs.mkdtempSync(join(tmpdir(), "device".repeat(count % 2 ? 20 : 1)));
    const world = new World({ room: `node-${process.pid}-${count++}`, url: gateway, site, folder });
    t.after(() => world.close().then(() => fs.rmSync(folder, { recursive: true })));
    await body(world, world.room, t);
  });
}

/** Ada sends in another process, which prints each text that was accepted, and then the error. */
function startSender(t, { room, url, folder }, ...launcher) {
  const program = `
    import { World } from ${JSON.stringify(new URL("./world.mjs", import.meta.url))};
    const world = new World(${JSON.stringify({ room, url, site, folder })});
    const ada = await world.online("ada");
    try {
      for (let i = 0; i < 500; i++) {
        await ada.send({ to: world.room, text: String(i) });
        console.log(String(i));
        if (i % 3 === 0) await ada.flush({}, { signal: AbortSignal.timeout(200) }).catch(() => {});
      }
    } catch (error) {
      console.log(error.code);
    }
    await ada.close();`;
  const [command, ...rest] = [...launcher, process.execPath, "--input-type=module", "-e", program];
  const child = spawn(command, rest, { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => child.kill("SIGKILL"));
  const lines = [];
  createInterface(child.stdout).on("line", (line) => lines.push(line));
  return { child, lines, closed: once(child, "close") };
}

const onlyDevice = ({ folder }) => join(folder, fs.readdirSync(folder)[0]);

for (const [name, scenario] of Object.entries(scenarios)) inWorld(name, scenario);

inWorld("files over HTTP", filesOverHttp);

inWorld("a seen file opens offline, a new one waits in the queue, and its owner deletes it", async (world, to) => {
  const upload = (device, text, more) => device.upload({ file: new Blob([text]), name: "a.txt", conversation: to, ...more });
  const read = async (device, { mediaUrl }) => (await device.download({ mediaUrl })).text();
  const [first, ben] = await world.pair();
  const seen = await upload(ben, "seen");
  assert.equal(await read(first, seen), "seen");
  await first.close();

  const offline = await world.open("ada", { url: site, token: () => new Promise(() => {}) });
  assert.equal(await read(offline, seen), "seen");
  await offline.send({ to, ...(await upload(offline, "queued", { ttlSeconds: 3600 })) });
  await offline.close();

  const ada = await world.online("ada");
  assert.equal(await read(ben, (await ben.incoming().next()).value), "queued");
  const { files } = await ada.files();
  assert.deepEqual(files.map(({ bytes, conversation }) => [bytes, conversation]), [[6, to]]);
  await ada.deleteFile({ id: files[0].id });
  assert.deepEqual((await ada.files()).files, []);

  const brief = await upload(ada, "brief", { ttlSeconds: 1 });
  await new Promise((resolve) => setTimeout(resolve, 2500));
  await fails(read(ben, brief), "NOT_FOUND");
});

inWorld("a device opens with an identity provider's device claim", async (world) => {
  const claims = Buffer.from(JSON.stringify({ sub: world.name("ada").user, sid: "first" })).toString("base64url");
  const options = { token: `e30.${claims}.c2ln`, onStatus: () => {} };
  assert.equal((await world.open("ada", options)).name, "first");
  await fails(world.open("ben", options), "INVALID", "ada");
});

inWorld("a device whose token names only the user keeps its name, keys and queue", async (world, to) => {
  const { user } = world.name("ada");
  const unnamed = (token) => ({ device: undefined, token, onStatus: () => {} });
  const [first, ben] = await world.pair(unnamed(() => sign(user)));
  await first.close();
  await ben.send({ to, text: "while signed out" });
  await ben.flush();

  let token = await sign(user, undefined, -1);
  const ada = await world.open("ada", unnamed(() => token));
  assert.equal(ada.name, first.name);
  await ada.send({ to, text: "queued" });
  token = await sign(user);
  assert.equal((await ada.incoming().next()).value.text, "while signed out");
  assert.equal((await ben.incoming().next()).value.text, "queued");
  await ada.close();

  await world.erase("ada", ada.name);
  await fails(world.online("ada", { ...unnamed(token), device: ada.name }), "UNLINKED", "another installation");
  assert.notEqual((await world.open("ada", unnamed(token))).name, ada.name);
});

inWorld("a paused process keeps its lock; a killed one loses it, and no message", async (world, to, t) => {
  const [first, ben] = await world.pair();
  await fails(world.open("ada"), "IN_USE");
  await fails(world.erase("ada"), "IN_USE");
  await first.close();
  const { child, lines, closed } = startSender(t, world);
  await becomes(() => lines.length > 10, true);
  child.kill("SIGSTOP");
  await fails(world.open("ada"), "IN_USE");
  child.kill("SIGKILL");
  await closed;

  const stored = await texts(await world.open("ada"), to);
  assert.ok(stored.length >= lines.length);
  await becomes(() => texts(ben, to), stored.map((_, i) => String(i)));
});

inWorld("a full disk rejects a send, and all that it accepted is readable", async (world, to, t) => {
  const [first, ben] = await world.pair();
  await first.close();
  const { lines, closed } = startSender(t, world, "prlimit", "--fsize=400000");
  await closed;
  assert.equal(lines.pop(), "DISK_FULL");
  await (await world.open("ada")).send({ to, text: "space again" });
  await becomes(() => texts(ben, to), [...lines, "space again"]);
});

inWorld("a passphrase encrypts the files", async (world, to) => {
  const options = { passphrase: "correct horse", url: site };
  await (await world.open("ada", options)).send({ to, text: "canary" });
  await world.close();
  for (const name of fs.readdirSync(onlyDevice(world))) assert.ok(!fs.readFileSync(join(onlyDevice(world), name)).includes("canary"));
  await fails(world.open("ada", { passphrase: "wrong" }), "WRONG_KEY");
  await fails(world.open("eve", { plainFiles: false }), "INVALID");
  assert.deepEqual(await texts(await world.open("ada", options), to), ["canary"]);
});

inWorld("a missing file is an error, unless the device's creation was interrupted", async (world) => {
  await (await world.open("ada", { url: site })).close();
  fs.rmSync(join(onlyDevice(world), "store.keys"));
  await fails(world.open("ada"), "STORAGE_LOST", "store.keys");
  fs.truncateSync(join(onlyDevice(world), "store"), 100);
  fs.truncateSync(join(onlyDevice(world), "creating"), 1);
  await world.online("ada");
});
