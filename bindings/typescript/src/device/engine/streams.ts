// Byte streams over WebSockets.

import { ERRNO, type Memory } from "./memory.js";
import { type Poller, READABLE, WRITABLE } from "./poller.js";

const MESSAGE_MAX_BYTES = 64 * 1024;
const UNSENT_MAX_BYTES = 1024 * 1024;
// A WebSocket cannot be paused. Nodes only answer requests, so an honest gateway stays far below this.
const UNREAD_MAX_BYTES = 64 * 1024 * 1024;
// Nor does it report that its buffer has drained.
const DRAIN_CHECK_MS = 10;
// A gateway that reaches no node still answers the login.
const WORKING_EXCHANGES = 2;

class Stream {
  /** Why it has ended. */
  problem?: string;
  /** How often the gateway has answered what was sent. */
  exchanges = 0;
  private awaitsAnswer = false;
  private socket?: WebSocket;
  private readonly unread: Uint8Array[] = [];
  private unreadBytes = 0;
  private drainCheck?: ReturnType<typeof setTimeout>;

  constructor(url: string, connect: (url: string) => WebSocket, private readonly report: (events: number) => void) {
    try {
      this.socket = connect(url);
    } catch (error) {
      this.end(String(error));
      return;
    }
    this.socket.binaryType = "arraybuffer";
    this.socket.onopen = () => report(WRITABLE);
    this.socket.onmessage = ({ data }) => this.accept(data);
    // Browsers do not give the reason.
    this.socket.onerror = (event) => this.end((event as Partial<ErrorEvent>).message || `the WebSocket to ${url} failed`);
    this.socket.onclose = ({ code, reason }) => this.end(reason || `the WebSocket to ${url} closed with status ${code}`);
  }

  send(bytes: Uint8Array): number {
    // The gateway's last words come before the end.
    if (!this.socket) return this.unreadBytes > 0 ? -ERRNO.AGAIN : -ERRNO.PIPE;
    if (this.socket.readyState !== this.socket.OPEN) return -ERRNO.AGAIN;
    if (this.socket.bufferedAmount >= UNSENT_MAX_BYTES) {
      clearTimeout(this.drainCheck);
      this.drainCheck = setTimeout(() => this.report(WRITABLE), DRAIN_CHECK_MS);
      return -ERRNO.AGAIN;
    }
    const message = bytes.slice(0, MESSAGE_MAX_BYTES);
    this.socket.send(message);
    this.awaitsAnswer = true;
    return message.length;
  }

  receive(target: Uint8Array): number {
    let size = 0;
    while (size < target.length && this.unread.length > 0) {
      const message = this.unread.shift()!;
      const part = message.subarray(0, target.length - size);
      if (part.length < message.length) this.unread.unshift(message.subarray(part.length));
      target.set(part, size);
      size += part.length;
    }
    this.unreadBytes -= size;
    if (this.unreadBytes > 0 || this.problem) this.report(READABLE);
    return size > 0 || this.problem ? size : -ERRNO.AGAIN;
  }

  close(): void {
    clearTimeout(this.drainCheck);
    if (!this.socket) return;
    // In Node.js an error without a handler would end the worker.
    this.socket.onopen = this.socket.onmessage = this.socket.onerror = this.socket.onclose = () => {};
    this.socket.close();
    this.socket = undefined;
  }

  private accept(data: unknown): void {
    if (!(data instanceof ArrayBuffer)) return this.end("the server sent text, so it is not a gateway");
    if (this.unreadBytes + data.byteLength > UNREAD_MAX_BYTES) return this.end("the gateway sent more than was requested");
    if (this.awaitsAnswer) this.exchanges++;
    this.awaitsAnswer = false;
    this.unread.push(new Uint8Array(data));
    this.unreadBytes += data.byteLength;
    this.report(READABLE);
  }

  private end(problem: string): void {
    this.problem = problem;
    this.close();
    this.report(READABLE);
  }
}

/** A stream is named by its mark. A new one goes to the next gateway only if the last one did not work. */
export function streamImports(memory: Memory, poller: Poller, gateways: string[], connect: (url: string) => WebSocket) {
  const streams = new Map<number, Stream>();
  let current = 0;
  let last: Stream | undefined;
  return {
    stream_open(mark: number) {
      if (last && last.exchanges < WORKING_EXCHANGES) current = (current + 1) % gateways.length;
      const url = `${gateways[current]!.replace(/^http/, "ws")}/tunnel`;
      last = new Stream(url, connect, (events) => poller.report(mark, events));
      streams.set(mark, last);
    },
    stream_close(mark: number) {
      streams.get(mark)!.close();
      streams.delete(mark);
      poller.forget(mark);
    },
    stream_send: (mark: number, pointer: number, size: number) => streams.get(mark)!.send(memory.bytes(pointer, size)),
    stream_receive: (mark: number, pointer: number, size: number) => streams.get(mark)!.receive(memory.bytes(pointer, size)),
    stream_problem(mark: number, pointer: number, capacity: number) {
      memory.writeText(streams.get(mark)!.problem ?? "", pointer, capacity);
    },
  };
}
