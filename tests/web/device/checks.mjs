// Assertions that run both in Node.js and in a page.
const PATIENCE_MS = 90_000;

export function equal(actual, expected) {
  const [got, wanted] = [actual, expected].map((value) => JSON.stringify(value));
  if (got !== wanted) throw new Error(`expected ${wanted}, got ${got}`);
}

export async function becomes(read, expected) {
  const deadline = Date.now() + PATIENCE_MS;
  for (;;) {
    const actual = await read();
    if (JSON.stringify(actual) === JSON.stringify(expected) || Date.now() > deadline) return equal(actual, expected);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

export async function fails(call, code, words = "") {
  const error = await call.then(() => new Error("it succeeded"), (reason) => reason);
  if (error.code !== code || !error.message.includes(words)) throw new Error(`expected ${code} ${words}, got ${error.code}: ${error.message}`);
}

/** Oldest first. A message that is unreadable or not encrypted shows as that. */
export async function texts(device, conversation) {
  const { items } = await device.list({ kind: "messages", conversation, limit: 10_000 });
  return items.map(({ problem, encrypted, text }) => problem?.code ?? (encrypted ? text : `plain: ${text}`)).reverse();
}
