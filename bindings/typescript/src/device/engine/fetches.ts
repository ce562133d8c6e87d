// Requests to an attachment endpoint. The C side judges the status and keeps the time.

import type { Memory } from "./memory.js";

// In place of a status; see client/platform/wasm/imports.h.
const FAILED = -1;
const TOO_LONG = -2;

type Outcome = [status: number, bytes: number];

/** `target` gives a fresh view each time, as the memory can grow meanwhile. */
async function outcomeOf(url: string, request: RequestInit, target: () => Uint8Array): Promise<Outcome> {
  const { status, headers, body } = await fetch(url, { ...request, redirect: "manual", credentials: "omit", cache: "no-store" });
  if (request.method === "HEAD") return [status, Number(headers.get("Content-Length"))];
  if (request.method !== "GET" || status !== 200 || !body) return [status, 0];
  const reader = body.getReader();
  for (let size = 0; ; ) {
    const { value } = await reader.read();
    if (!value || request.signal?.aborted) return [status, size];
    if (size + value.length > target().length) return [TOO_LONG, 0];
    target().set(value, size);
    size += value.length;
  }
}

export function fetchImports(memory: Memory, finished: (http: number, ...outcome: Outcome) => void) {
  const running = new Map<number, AbortController>();
  return {
    fetch_start(http: number, methodPointer: number, url: number, authorization: number, pointer: number, size: number) {
      const controller = new AbortController();
      const { signal } = controller;
      const method = memory.text(methodPointer);
      const body = method === "PUT" ? memory.bytes(pointer, size).slice() : undefined;
      const headers: Record<string, string> = body ? { "Content-Type": "application/octet-stream" } : {};
      if (memory.text(authorization)) headers.Authorization = memory.text(authorization);
      running.set(http, controller);
      void outcomeOf(memory.text(url), { method, headers, body, signal }, () => memory.bytes(pointer, size))
        .catch((): Outcome => [FAILED, 0])
        .then((outcome) => signal.aborted || finished(http, ...outcome));
    },
    fetch_end(http: number) {
      running.get(http)?.abort();
      running.delete(http);
    },
  };
}
