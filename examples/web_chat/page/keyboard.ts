// A list is one stop for the Tab key. The arrow keys move within it.

import { closeTopLayer } from "./route.js";

export const SHORTCUTS = [
  ["Ctrl K", "Search; then ↓ for the chats"],
  ["Alt ↑ ↓", "Previous or next chat"],
  ["↑ ↓", "Select a message"],
  ["Enter", "Its actions"],
  ["Esc", "Back"],
];

/** A phone's keyboard covers half of the screen, and has no Shift+Enter. */
export const isTouch = (): boolean => matchMedia("(pointer: coarse)").matches;

function neighbour(event: KeyboardEvent, items: HTMLElement[], from: Element | null): HTMLElement | undefined {
  if (event.key !== "ArrowUp" && event.key !== "ArrowDown") return undefined;
  event.preventDefault();
  const index = items.findIndex((item) => item.contains(from));
  return event.key === "ArrowDown" ? items[index + 1] : index < 0 ? items.at(-1) : items[index - 1];
}

/** Handles the arrow keys for the items inside the event's current target. */
export function moveFocus(event: KeyboardEvent, selector: string): void {
  const items = (event.currentTarget as Element).querySelectorAll<HTMLElement>(selector);
  if (!event.altKey && !event.defaultPrevented) neighbour(event, [...items], document.activeElement)?.focus();
}

export function onShortcut(event: KeyboardEvent): void {
  if (event.defaultPrevented || event.isComposing || document.querySelector("dialog")) return;
  if (event.key === "Escape") {
    // There it empties the field.
    if (!document.activeElement?.matches("[type=search]:not(:placeholder-shown)")) closeTopLayer();
  } else if (event.key === "k" && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    document.querySelector<HTMLElement>("[type=search]")?.focus();
  } else if (event.altKey) {
    const entries = document.querySelectorAll<HTMLElement>("nav .entry");
    neighbour(event, [...entries], document.querySelector(".entry[aria-current=true]"))?.click();
  }
}
