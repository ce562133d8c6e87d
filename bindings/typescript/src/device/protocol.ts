// What a Device and the worker that runs it say to each other.

import type { MembersChange, Notice, Page, Problem, Status } from "./types.js";

export interface Settings {
  user: string;
  device: string;
  urls: string[];
  /** The device's files are in `folder`/`subfolder`. */
  folder: string;
  subfolder: string;
  passphrase?: string;
  plainFiles?: boolean;
  timeoutMs?: number;
  allowModeration?: boolean;
  trustPlain?: boolean;
}

/** Ids rise in the order of sending. */
export interface Request {
  id: number;
  method: string;
  input: Record<string, unknown>;
  bytes?: Uint8Array;
}

export interface Response {
  event?: undefined;
  id: number;
  result?: unknown;
  file?: Uint8Array<ArrayBuffer>;
  error?: Problem;
}

export interface ListEvent {
  event: "list";
  watch: number;
  page?: Page<unknown>;
  error?: Problem;
}

export type DeviceEvent =
  | { event: "status"; status: Status }
  | ({ event: "notice" } & Notice)
  | ({ event: "members" } & MembersChange)
  | { event: "token" };

export type Output =
  | Response
  | ListEvent
  | DeviceEvent
  /** The worker accepts requests. */
  | { event: "ready" }
  /** It has closed, and ran no request after this one. */
  | { event: "retired"; lastId: number }
  /** The device cannot be used any more. */
  | { event: "failed"; error: Problem };
