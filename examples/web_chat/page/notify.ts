// The page's share of notifying: the subscription, the badge, and the messages that it receives while hidden.

import type { Conversation } from "@columba/client/device";
import { subscribeToPush } from "@columba/client/push";
import type { List } from "@columba/client/react";
import { useEffect, useRef, useState } from "preact/hooks";
import { type App, useApp } from "./app.js";
import { closeNotifications, showNews } from "./notification.js";
import { post } from "./session.js";

export interface Notifications {
  /** "granted" becomes "pushed" once the nodes have the subscription, or "tabOnly" if pushes cannot reach this browser. */
  state: NotificationPermission | "unsupported" | "pushed" | "tabOnly";
  allow: () => void;
}

export const isMuted = ({ mutedUntilMs }: Conversation): boolean => mutedUntilMs > Date.now();

/** As in the nodes' pushes, only a mention counts in a muted conversation. */
function badgeOf(entry: Conversation): number {
  return isMuted(entry) ? Math.min(entry.unread, Number(entry.newest?.mentionsMe ?? false)) : entry.unread;
}

async function subscribe({ device }: App): Promise<"pushed" | "tabOnly"> {
  const { key } = await post<{ key?: string }>("push-key");
  if (key) await subscribeToPush(device, await navigator.serviceWorker.ready, key);
  return key ? "pushed" : "tabOnly";
}

/** For each conversation: its newest unread message, and the names with which a notification has shown it. */
type Announced = Map<string, { id: string; names?: string }>;

/** The unread count, the title and the sender's name can each arrive after the message. */
async function announce({ device, profiles }: App, entry: Conversation, announced: Announced, mayShow: boolean): Promise<void> {
  const { name: chat, title, direct, newest: message } = entry;
  if (!message?.id || message.own || badgeOf(entry) === 0) return;
  const { id, sender } = message;
  const preview = { message, senderName: profiles.of(sender).name, groupTitle: direct ? undefined : title };
  const names = JSON.stringify([preview.senderName, title]);
  const last = announced.get(chat) ?? { id: "" };
  if (id < last.id || (id === last.id && (last.names ?? names) === names)) return;
  announced.set(chat, { id, names: mayShow ? names : undefined });
  if (mayShow) await showNews(await navigator.serviceWorker.ready, { user: device.user, chat, id, sender, preview });
}

async function closeThoseRead({ device }: App, inbox: Conversation[]): Promise<void> {
  await closeNotifications(await navigator.serviceWorker.ready, ({ user, chat, lines }) => {
    const readUpTo = inbox.find(({ name }) => name === chat)?.readUpTo ?? "";
    return user === device.user && lines.every(({ id }) => id <= readUpTo);
  });
}

export function useNotifications({ items, loading }: List<Conversation>): Notifications {
  const app = useApp();
  // On an iPhone, only an application on the home screen has them.
  const isSupported = "Notification" in window && "serviceWorker" in navigator;
  const [permission, setPermission] = useState<Notifications["state"]>(isSupported ? Notification.permission : "unsupported");
  const [reach, setReach] = useState<Notifications["state"]>("granted");
  const announced = useRef<Announced>(undefined);
  const badge = items.reduce((sum, entry) => sum + badgeOf(entry), 0);

  useEffect(() => {
    if (permission === "granted" && app.online) subscribe(app).then(setReach, () => setReach("tabOnly"));
  }, [permission, app.online]);

  useEffect(() => {
    document.title = `${badge ? `(${badge}) ` : ""}Columba chat`;
    // Until the device has caught up, the last push knows better.
    if (app.online) navigator.setAppBadge?.(badge).catch(console.warn);
  }, [badge, app.online]);

  useEffect(() => {
    if (loading && items.length === 0) return;
    // What was unread when the page opened is no news.
    const mayShow = permission === "granted" && document.hidden && announced.current !== undefined;
    const known = (announced.current ??= new Map() as Announced);
    for (const entry of items) announce(app, entry, known, mayShow).catch(console.warn);
    if (permission === "granted") closeThoseRead(app, items).catch(console.warn);
  }, [items, loading, app.profiles]);

  return {
    state: permission === "granted" ? reach : permission,
    allow: () => app.run(Notification.requestPermission().then(setPermission)),
  };
}
