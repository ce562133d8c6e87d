// React hooks for a device in a browser. They also work in Preact, with `react` as an alias of `preact/compat`.

import { useEffect, useMemo, useRef, useState } from "react";
import { openDevice } from "./device/browser/index.js";
import type { Device } from "./device/device.js";
import type { DeviceError } from "./device/error.js";
import type { Conversation, DeviceOptions, ListWindow, Message, Page, PageOf, Query, Status } from "./device/types.js";

export interface Connection {
  /** Undefined until the device is open. Opening needs no network. */
  device?: Device;
  status?: Status;
  /** Why the device could not be opened. Later errors are in `status`. */
  error?: DeviceError;
}

/** A list's latest page, and the functions that move its window, which never change. */
export interface List<Item> extends Page<Item>, Pick<ListWindow, "older" | "newer" | "moveTo"> {
  error?: DeviceError;
}

type Window = Pick<Query, "limit" | "maxRows" | "around"> & { withStory?: boolean };

const NO_PAGE: Page<never> = { items: [], hasMore: false, hasNewer: false, loading: true };

/**
 * Keeps a device open while the component is mounted and `options` is defined. A change of the URL, the user, the
 * device, the folder or a token string opens it again. Functions may change at every render.
 */
export function useConnection(options: DeviceOptions | undefined): Connection {
  const latest = useRef(options);
  const key = JSON.stringify(options, (_, value: unknown) => (typeof value === "function" ? undefined : value));
  const [state, setState] = useState<{ key: string; connection: Connection }>();
  useEffect(() => void (latest.current = options));
  useEffect(() => {
    if (!options) return;
    let isWanted = true;
    let connection: Connection = {};
    // After a change of user, the device that is closing must not call the next user's functions.
    const current = () => (isWanted && latest.current) || options;
    const update = (change: Connection) => isWanted && setState({ key, connection: (connection = { ...connection, ...change }) });
    const opening = openDevice({
      ...options,
      token: typeof options.token === "string" ? options.token : () => {
        const { token } = current();
        return typeof token === "string" ? token : token();
      },
      onStatus: (status) => {
        if (!isWanted) return;
        update({ status });
        current().onStatus?.(status);
      },
      onNotice: (notice) => current().onNotice?.(notice),
      onMembers: (change) => current().onMembers?.(change),
    });
    opening.then((device) => update({ device }), (error: DeviceError) => update({ error }));
    return () => {
      isWanted = false;
      setState(undefined);
      opening.then((device) => device.close()).catch(() => {});
    };
  }, [key]);
  return state && state.key === key ? state.connection : {};
}

/** Watches any list. It is empty and `loading` until the first page of this device and query has come. */
export function useList<Q extends Query>(device: Device | undefined, query: Q | undefined): List<PageOf<Q>["items"][number]> {
  const key = JSON.stringify(query);
  const source = useMemo(() => ({ device, query }), [device, key]);
  const watch = useRef<ListWindow>(undefined);
  const [state, setState] = useState<{ source: object; page: PageOf<Q>; error?: DeviceError }>();
  useEffect(() => {
    if (!device || !query) return;
    let isWanted = true;
    let page: PageOf<Q> = NO_PAGE;
    const onPage = (next: PageOf<Q>) => isWanted && setState({ source, page: (page = next) });
    const onError = (error: DeviceError) => isWanted && setState({ source, page: { ...page, loading: false }, error });
    try {
      watch.current = device.watch(query, onPage, onError);
    } catch (error) {
      onError(error as DeviceError); // such as CLOSED, after another tab has erased the device
    }
    return () => {
      isWanted = false;
      watch.current?.close();
      watch.current = undefined;
    };
  }, [source]);
  const moves = useMemo(() => ({
    older: () => watch.current?.older(),
    newer: () => watch.current?.newer(),
    moveTo: (message?: number | string) => watch.current?.moveTo(message),
  }), []);
  const shown = state?.source === source ? state : undefined;
  return useMemo(() => ({ ...(shown?.page ?? NO_PAGE), error: shown?.error, ...moves }), [shown]);
}

/** The user's conversations. `older` loads more of them. */
export function useInbox(device: Device | undefined, options?: Pick<Query, "limit">): List<Conversation> {
  return useList(device, { kind: "inbox", ...options });
}

/** A window on a conversation's messages, newest first. The list's `conversation` has the title, the draft and who is typing. */
export function useConversation(device: Device | undefined, conversation: string | undefined, options?: Window): List<Message> {
  return useList(device, conversation === undefined ? undefined : { kind: "messages", conversation, ...options });
}
