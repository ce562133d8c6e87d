import type { Problem } from "./types.js";

/** What every method of a device throws. */
export class DeviceError extends Error implements Problem {
  override readonly name = "DeviceError";

  constructor(readonly code: string, message: string, readonly retryable = false) {
    super(message);
  }
}

export function errorOf({ code, message, retryable }: Problem): DeviceError {
  return new DeviceError(code, message, retryable);
}

/** Plain data, because an Error loses its own fields on the way to another thread. */
export function problemOf(error: unknown): Problem {
  const { code, message, retryable } = error instanceof DeviceError ? error : new DeviceError("INTERNAL", String(error));
  return { code, message, retryable };
}

/** The name of a browser's exception, or the code of a system error in Node.js. */
export function kindOf(error: unknown): string {
  const { code, name } = Object(error) as { code?: unknown; name?: unknown };
  return String(typeof code === "string" ? code : name);
}

export function isFull(error: unknown): boolean {
  return ["QuotaExceededError", "ENOSPC", "EDQUOT", "EFBIG"].includes(kindOf(error));
}

export function storageError(error: unknown): DeviceError {
  if (error instanceof DeviceError) return error;
  if (isFull(error)) return new DeviceError("DISK_FULL", "the device's storage is full: free space and open it again");
  if (kindOf(error) === "SecurityError") {
    return new DeviceError("NOT_SUPPORTED", "the browser denies this page storage: allow site data, or leave private browsing");
  }
  if (kindOf(error) === "NotSupportedError") return new DeviceError("NOT_SUPPORTED", "the browser has no synchronous file access: use another");
  return new DeviceError("IO", `cannot use the device's storage: ${String(error)}`);
}

export function storageCleared(): DeviceError {
  return new DeviceError("STORAGE_LOST", "the browser has cleared the device's storage: reload the page");
}

export function storageLost(what: string): DeviceError {
  return new DeviceError("STORAGE_LOST", `${what}: call eraseDevice, then set up a new device and join the archive`);
}
