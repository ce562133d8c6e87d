// The HTTP client's files, against the gateway that the devices use.
import assert from "node:assert/strict";
import { mock } from "node:test";
import { Code, connect, errorName } from "@columba/client";

export async function filesOverHttp(world, conversation) {
  const [ada, ben, eve] = ["ada", "ben", "eve"].map((user) => connect({ url: world.url, token: () => world.token(user) }));
  const bytes = Buffer.from(Array.from({ length: 200_000 }, (_, i) => (i * i) % 251));
  const bytesOf = async (body) => Buffer.from(await (await body).arrayBuffer());
  const [file, name] = [new Blob([bytes], { type: "image/png" }), "Grüße + & 100%.png"];
  await ada.createConversation({ conversation, members: [world.name("ben").user] });
  const { messageId } = await ada.sendText({ conversation, text: "Look", ...(await ada.upload({ conversation, file, name })) });
  const address = { conversation, messageId };
  assert.equal((await ben.getHistory({ conversation })).messages[0].file.name, name);
  assert.equal((await ben.download(address)).type, "image/png");
  for (const range of [{}, { start: 64_999, end: 130_001 }, { start: 199_999 }, { end: 1 }]) {
    assert.deepEqual(await bytesOf(ben.download({ ...address, ...range })), bytes.subarray(range.start, range.end));
  }
  assert.deepEqual(await bytesOf(fetch(await ben.fileUrl(address))), bytes);
  await assert.rejects(ben.download({ ...address, start: bytes.length }), { code: Code.OutOfRange });

  // The gateway rejects these before it has read them.
  const large = (mebibytes) => ({ conversation, file: new Blob([Buffer.alloc(mebibytes << 20)]) });
  const fetched = mock.method(globalThis, "fetch");
  await assert.rejects(ada.upload(large(17)), { code: Code.ResourceExhausted });
  fetched.mock.restore();
  assert.deepEqual(new Set(fetched.mock.calls.map((call) => call.arguments[1].body.size)), new Set([0]));
  assert.match((await ada.upload(large(2))).mediaUrl, /^columba-file:/);
  for (const call of [() => eve.upload(large(15)), () => eve.download(address), () => eve.fileUrl(address)]) {
    await assert.rejects(call, (error) => errorName(error) === "NOT_A_MEMBER");
  }
  await ada.delete(address);
  await assert.rejects(ben.download(address), { code: Code.NotFound });
}
