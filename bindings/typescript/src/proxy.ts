// Tells a gateway's responses from the pages of proxies and captive portals. Connect reports most of
// those as `unknown` or `internal`, like mistakes of the caller, which must not be retried.

import { Code, ConnectError } from "@connectrpc/connect";

const GATEWAY_CODES: unknown[] = [
  "invalid_argument", "deadline_exceeded", "not_found", "already_exists", "permission_denied", "resource_exhausted",
  "failed_precondition", "aborted", "unimplemented", "internal", "unavailable", "unauthenticated",
];
// Any other 4xx rejects the request itself, and would do so again.
const TRANSIENT_4XX = [408, 421, 425, 429, 499];

export function mediaType(headers: Headers): string | undefined {
  return headers.get("Content-Type")?.split(";")[0]?.trim().toLowerCase();
}

export function gatewayError(body: string, headers: Headers): ConnectError | undefined {
  try {
    const { code, message } = JSON.parse(body) as { code: string; message: string };
    if (!GATEWAY_CODES.includes(code)) return undefined;
    const name = code.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
    return new ConnectError(message, Code[name as keyof typeof Code], headers);
  } catch {
    return undefined;
  }
}

/** A `fetch` that fails with `unavailable` if something else responds in the gateway's place. */
export const fetchFromGateway: typeof fetch = async (url, request) => {
  const response = await fetch(url, request);
  const isExpected = response.status === 200 && mediaType(response.headers) === mediaType(new Headers(request?.headers));
  return isExpected ? response : rejection(response);
};

/** For an unexpected response: returns it if it rejects the request, and otherwise fails with `unavailable`. */
export async function rejection(response: Response): Promise<Response> {
  const { status, headers } = response;
  if (status >= 400 && status < 500 && !TRANSIENT_4XX.includes(status)) return response;
  const body = await response.text();
  if (status >= 400 && gatewayError(body, headers)) return new Response(body, { status, headers });
  throw new ConnectError(`HTTP ${status} from ${response.url} is not a gateway's response`, Code.Unavailable, headers);
}
