// Turns a call's argument into the bridge's input. The bridge ignores nulls and unknown fields, and
// checks the type of every known field, also of those that the method does not use.

import { DeviceError } from "./error.js";
import type { Request } from "./protocol.js";
import type { Message, NewMessage, Person } from "./types.js";

export const APPLICATION_TYPE_MIN = 8;

// The methods in which a misspelt optional field would do harm, such as deleting for everyone.
const FIELDS: Record<string, string[]> = {
  send: ["to", "toUser", "text", "replyTo", "mediaUrl", "mentions", "mentionsEveryone", "ttlSeconds", "type", "data"] satisfies
    (keyof NewMessage)[],
  delete: ["number", "forMe"],
  react: ["number", "reaction"],
  markRead: ["conversation", "upTo"],
  link: ["device", "digits", "withoutArchive"],
  updateConversation: ["conversation", "title", "avatar", "fields", "retentionSeconds", "maySend", "mayAdd", "history", "encryption"],
  report: ["number", "conversation", "user", "id", "evidence", "reason"],
  setStrangers: ["rule"],
  clear: ["conversation"],
  setProfile: ["name", "avatar", "fields", "hidePresence"],
  upload: ["file", "name", "type", "conversation", "ttlSeconds", "endpoint", "authorization"],
  setPushToken: ["token"],
  verify: ["user", "digits"],
  deleteArchive: ["recoveryKey"],
};

const MESSAGE = Object.keys({
  number: 0, id: 0, conversation: 0, sender: 0, own: 0, text: 0, createdAtMs: 0, expiresAtMs: 0, replyTo: 0, state: 0,
  change: 0, failure: 0, encrypted: 0, edited: 0, deleted: 0, gapBefore: 0, mentionsMe: 0, problem: 0, mediaUrl: 0,
  attachment: 0, reactions: 0, replyCount: 0, type: 0, data: 0, pinned: 0, moderated: 0, story: 0, conversationId: 0,
  resend: 0,
} satisfies Record<keyof Message, 0>);
const PERSON = Object.keys({ user: 0, devices: 0, digits: 0, verified: 0, linked: 0, problem: 0 } satisfies Record<keyof Person, 0>);

/** The types allow a whole result as the argument, as in `delete(message)`. */
function resultFields(method: string, input: object): string[] {
  if (["delete", "react", "markRead", "report"].includes(method) && "sender" in input) return MESSAGE;
  if (method === "setProfile" && "hidePresence" in input && "fields" in input) return ["user"];
  return method === "verify" && "devices" in input ? PERSON : [];
}

function checkFields(method: string, input: object): void {
  const fields = FIELDS[method];
  if (!fields) return;
  const known = [...fields, ...resultFields(method, input)];
  const unknown = Object.keys(input).find((key) => !known.includes(key));
  if (unknown) throw new DeviceError("INVALID", `${method} has no field "${unknown}": use ${fields.join(", ")}`);
}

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

/** The bridge knows only texts, and its `type` is that of a file. */
function encodeMessage(method: string, input: Request["input"]): void {
  const { data, text, type } = input;
  if (method === "send" && type !== undefined) input.messageType = type;
  delete input.type;
  // An edit of a whole Message has both, and means its text.
  if (data === undefined || (method === "edit" && text !== undefined && "sender" in input)) return;
  if (text !== undefined) throw new DeviceError("INVALID", `${method} takes text or data, not both`);
  if (method === "send" && !(Number(type) >= APPLICATION_TYPE_MIN)) {
    throw new DeviceError("INVALID", `data needs a type from ${APPLICATION_TYPE_MIN} to 255`);
  }
  input.text = JSON.stringify(data);
  delete input.data;
}

/** The bridge has a field for each kind of value. */
export function placeOf(around: unknown): Request["input"] {
  return typeof around === "string" ? { around: undefined, aroundId: around } : { around, aroundId: undefined };
}

/** A copy, as the request may be sent later, and postMessage rejects the proxies of UI frameworks. */
export function snapshot(method: string, input: unknown): Request["input"] {
  const copy = copyOf(method, input);
  checkFields(method, copy);
  // A Message's replyTo is an id instead of a number.
  if (method !== "send") delete copy.replyTo;
  if (method === "send" || method === "edit") encodeMessage(method, copy);
  else if (typeof copy.type === "number" && method !== "upload") delete copy.type;
  return copy.around === undefined ? copy : { ...copy, ...placeOf(copy.around) };
}
