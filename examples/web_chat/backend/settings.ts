import { mkdirSync, readFileSync } from "node:fs";
import { parseArgs } from "node:util";

const USAGE = "usage: node server.js --gateway URL [--gateway URL]... --jwt-key FILE --accounts FOLDER [--port 8080]";
const SECRET_MIN_BYTES = 32;

export interface Settings {
  gateways: string[];
  secret: Buffer;
  accounts: string;
  port: number;
}

function parse(): Settings {
  const text = { type: "string" } as const;
  const { gateway, "jwt-key": keyFile, accounts, port = "8080" } = parseArgs({
    options: { gateway: { ...text, multiple: true }, "jwt-key": text, accounts: text, port: text },
  }).values;
  if (!gateway || !keyFile || !accounts) throw new Error("--gateway, --jwt-key and --accounts are required");
  if (!/^\d+$/.test(port) || Number(port) > 65535) throw new Error(`--port must be 0 to 65535, not ${port}`);
  if (!gateway.every((url) => url === "/" || /^https?:\/\//.test(url))) {
    throw new Error("--gateway must be an http or https URL, or / behind a proxy that also serves the page");
  }
  const secret = Buffer.from(readFileSync(keyFile, "latin1").replace(/[\r\n]+$/, ""), "latin1");
  if (secret.length < SECRET_MIN_BYTES) throw new Error(`${keyFile} has fewer than ${SECRET_MIN_BYTES} bytes`);
  mkdirSync(accounts, { recursive: true, mode: 0o700 });
  return { gateways: gateway.map((url) => (url === "/" ? url : new URL(url).href)), secret, accounts, port: Number(port) };
}

export function exitWith(error: Error): never {
  console.error(`web chat: ${error.message}\n${USAGE}`);
  process.exit(1);
}

export function readSettings(): Settings {
  try {
    return parse();
  } catch (error) {
    exitWith(error as Error);
  }
}
