// What is open. Each layer is one entry of the browser's history, so Back closes the top one, and a
// reload keeps them all. The address stays the same, and so reveals nothing about the user's chats.

import { useEffect, useState } from "preact/hooks";

export interface Route {
  archive?: boolean;
  chat?: string;
  /** The number of a search hit in the chat. */
  found?: number;
  /** The number of a message whose thread is open. */
  thread?: number;
  dialog?: "new" | "settings" | "devices" | "details" | "safety" | "message" | "reply";
  /** The number of the dialog's message, or of a thread's reply. */
  message?: number;
}

const LAYERS = ["dialog", "thread", "chat", "archive"] as const;
const depthOf = (route: Route) => LAYERS.filter((layer) => route[layer]).length;

function saved(): Route {
  const state = history.state as { user: string; route: Route } | null;
  return state?.user === sessionStorage.getItem("user") ? state.route : {};
}

let current = saved();
let isGoingBack = false;
let show: (route: Route) => void = () => {};

function save(): void {
  const steps = depthOf(current) - depthOf(saved());
  const state = { user: sessionStorage.getItem("user"), route: current };
  isGoingBack = steps < 0;
  if (isGoingBack) history.go(steps);
  else if (steps === 0) history.replaceState(state, "");
  for (let step = 0; step < steps; step++) history.pushState(state, "");
}

addEventListener("popstate", () => {
  if (isGoingBack) save();
  else show((current = saved()));
});

export function navigate(change: Route): void {
  show((current = { ...current, ...change }));
  if (!isGoingBack) save();
}

export function openChat(chat: string, found?: number): void {
  navigate({ chat, found, thread: undefined, dialog: undefined });
}

export function closeTopLayer(): void {
  const layer = LAYERS.find((layer) => current[layer]);
  if (layer) navigate({ [layer]: undefined });
}

/** For one component, which passes the route on. */
export function useRoute(): Route {
  const [, setRoute] = useState(current);
  useEffect(() => (show = setRoute)(current), []);
  return current;
}
