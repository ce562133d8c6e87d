// Turns a call's argument into the bridge's input. The bridge ignores nulls and unknown fields, and
// checks the type of every known field, also of those that the method does not use.

import { DeviceError } from "./error.js";
import type { Request } from "./protocol.js";
import type { NewMessage } from "./types.js";

const SEND_FIELDS: string[] = ["to", "toUser", "text", "replyTo", "mediaUrl", "mentions", "ttlSeconds"] satisfies (keyof NewMessage)[];

/** JSON would turn NaN and Infinity into null. */
function finite(key: string, value: unknown): unknown {
  if (typeof value !== "number" || Number.isFinite(value)) return value;
  throw new DeviceError("INVALID", `"${key}" must be a finite number, not ${value}`);
}

function copyOf(method: string, input: unknown): Request["input"] {
  try {
    if (typeof input === "object" && input !== null) return JSON.parse(JSON.stringify(input, finite)) as Request["input"];
  } catch (error) {
    if (error instanceof DeviceError) throw error;
  }
  throw new DeviceError("INVALID", `${method} takes one object of strings, numbers, booleans and arrays`);
}

/** A copy, as the request may be sent later, and postMessage rejects the proxies of UI frameworks. */
export function snapshot(method: string, input: unknown): Request["input"] {
  const copy = copyOf(method, input);
  if (method === "send") {
    // A misspelt field would send an empty message, or one that never expires.
    const unknown = Object.keys(copy).find((key) => !SEND_FIELDS.includes(key));
    if (unknown) throw new DeviceError("INVALID", `send has no field "${unknown}": use ${SEND_FIELDS.join(", ")}`);
  } else {
    // The types allow `delete(message)`, and a Message's replyTo is an id instead of a number.
    delete copy.replyTo;
  }
  return copy;
}
