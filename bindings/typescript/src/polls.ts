// Over HTTP/1.1 a browser opens six connections to a host, for all its tabs, and a waiting Sync
// occupies one. So four loops keep a connection, the others take turns on the fifth, and the sixth
// stays free for calls.

const OWN_CONNECTIONS = 4;
const TURN_MS = 2000;
// A page may need longer than a turn on a slow link, so after this many the next is not cut short.
const SHORT_TURNS_MAX = 30;

type Poll<T> = (signal?: AbortSignal) => Promise<T>;

async function mustShare(): Promise<boolean> {
  if (!globalThis.location || !globalThis.navigator?.locks) return false;
  const requests = performance.getEntriesByType("resource") as PerformanceResourceTiming[];
  if (requests.some(({ name, nextHopProtocol }) => name.endsWith("/Sync") && /^h[23]/.test(nextHopProtocol))) return false;
  // A page without access to storage is denied locks too.
  return navigator.locks.query().then(() => true, () => false);
}

/** Undefined: the poll gave way to another. */
async function shortTurn<T>(name: string, poll: Poll<T>, signal?: AbortSignal): Promise<T | undefined> {
  signal?.throwIfAborted();
  const turn = new AbortController();
  const end = () => turn.abort();
  const timer = setInterval(() => {
    void navigator.locks.query().then(({ pending }) => pending?.some((lock) => lock.name === name) && end());
  }, TURN_MS);
  signal?.addEventListener("abort", end);
  try {
    return await poll(turn.signal);
  } catch (error) {
    if (turn.signal.aborted) return undefined;
    throw error;
  } finally {
    clearInterval(timer);
    signal?.removeEventListener("abort", end);
  }
}

export async function pollInTurn<T extends object>(gateway: string, poll: Poll<T>, signal?: AbortSignal): Promise<T> {
  if (!(await mustShare())) return poll(signal);
  const name = `columba/polls/${gateway}`;
  for (let turn = 0; turn < SHORT_TURNS_MAX; turn++) {
    let page: T | null | undefined;
    for (let slot = 0; slot < OWN_CONNECTIONS; slot++) {
      page ??= await navigator.locks.request(`${name}/${slot}`, { ifAvailable: true }, (lock) => lock && poll(signal));
    }
    page ??= await navigator.locks.request(name, { signal }, () => shortTurn(name, poll, signal));
    if (page) return page;
  }
  return navigator.locks.request(name, { signal }, () => poll(signal));
}
