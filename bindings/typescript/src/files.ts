// Files travel as plain HTTP bodies, with the retries, tokens and gateways of the other calls.

import { type CallOptions, Code, ConnectError, createClient } from "@connectrpc/connect";
import { ChatService } from "./gen/columba/v1/chat_pb.js";
import { gatewayError, mediaType, rejection } from "./proxy.js";
import { type RetryingTransport, TIMER_MAX_MS, within } from "./transport.js";

export interface NewFile {
  file: Blob;
  /** The default is the name of a File. */
  name?: string;
}

export interface FileAddress {
  conversation: string;
  messageId: string;
}

/** In bytes, from `start` to before `end`. */
export interface FileRange {
  start?: number;
  end?: number;
}

interface Transfer {
  query: Record<string, string>;
  headers: Record<string, string>;
  body?: Blob;
  isExpected: (response: Response) => boolean;
}

// fetch reports no progress, so a body gets the time that it takes on a link of 64 kbit/s.
const BYTES_PER_MS_MIN = 8;
// A browser shows a response only after it has sent the whole body, so a larger file is announced first.
const UNANNOUNCED_BYTES_MAX = 1 << 20;

async function bodyOf(response: Response, { isExpected }: Transfer): Promise<Blob> {
  if (isExpected(response)) return response.blob();
  const { status, headers, url } = response;
  if (status === 416) throw new ConnectError("the range starts beyond the end of the file", Code.OutOfRange, headers);
  const code = status === 413 ? Code.ResourceExhausted : Code.InvalidArgument;
  const text = await (await rejection(response)).text();
  throw gatewayError(text, headers) ?? new ConnectError(`HTTP ${status} from ${url}`, code, headers);
}

function run(transport: RetryingTransport, transfer: Transfer, call?: CallOptions): Promise<Blob> {
  const { query, body } = transfer;
  return transport.retry(async ({ url }, headers, timeoutMs) => {
    const inTime = async <T>(bytes: number, work: Promise<T>) => {
      const result = await within(Math.min(timeoutMs + bytes / BYTES_PER_MS_MIN, TIMER_MAX_MS), call?.signal, work);
      if (!result) throw new ConnectError("the file's transfer timed out", Code.DeadlineExceeded);
      return result;
    };
    for (const [name, value] of Object.entries(transfer.headers)) headers.set(name, value);
    const attempt = new AbortController();
    try {
      const request = { method: body ? "POST" : "GET", headers, body, signal: attempt.signal };
      const response = await inTime(body?.size ?? 0, fetch(`${url}/files?${String(new URLSearchParams(query))}`, request));
      return await inTime(Number(response.headers.get("Content-Length")), bodyOf(response, transfer));
    } catch (error) {
      attempt.abort();
      throw error;
    }
  }, call);
}

function rangeHeader({ start = 0, end }: FileRange): { Range?: string } {
  if (!Number.isSafeInteger(start) || start < 0 || (end !== undefined && !(Number.isSafeInteger(end) && end > start))) {
    throw new ConnectError(`a range needs integers with 0 <= start < end, not ${start} and ${end}`, Code.InvalidArgument);
  }
  return start || end ? { Range: `bytes=${start}-${end ? end - 1 : ""}` } : {};
}

export async function upload(
  transport: RetryingTransport, recipient: Record<string, string>, { file, name }: NewFile, call?: CallOptions,
): Promise<{ mediaUrl: string }> {
  if (typeof file?.stream !== "function") throw new ConnectError("file must be a Blob or a File", Code.InvalidArgument);
  const query = { ...recipient, name: name ?? (file as Partial<File>).name ?? "file" };
  const transfer: Transfer = {
    query,
    headers: { "Content-Type": file.type || "application/octet-stream" },
    body: file,
    isExpected: ({ status, headers }) => status === 200 && mediaType(headers) === "application/json",
  };
  if (file.size > UNANNOUNCED_BYTES_MAX) {
    await run(transport, { ...transfer, query: { ...query, bytes: String(file.size), dryRun: "true" }, body: new Blob() }, call);
  }
  const response = await run(transport, transfer, call);
  return JSON.parse(await response.text()) as { mediaUrl: string };
}

export async function download(transport: RetryingTransport, input: FileAddress & FileRange, call?: CallOptions): Promise<Blob> {
  const range = rangeHeader(input);
  return run(transport, {
    query: { conversation: input.conversation, messageId: input.messageId },
    headers: range,
    // A gateway never serves a file as HTML.
    isExpected: ({ status, headers }) => status === (range.Range ? 206 : 200) && mediaType(headers) !== "text/html",
  }, call);
}

export function fileUrl(transport: RetryingTransport, address: FileAddress, call?: CallOptions): Promise<string> {
  return transport.retry(async (gateway, headers, timeoutMs) => {
    const link = await createClient(ChatService, gateway.transport).getFileLink(address, { ...call, headers, timeoutMs });
    return gateway.url + link.path;
  }, call);
}
