// What the entry points for browsers and Node.js share.

export type { Device, Upload } from "./device.js";
export { DeviceError } from "./error.js";
export type { OfflineMethods, OnlineMethods } from "./methods.js";
export * from "./types.js";
