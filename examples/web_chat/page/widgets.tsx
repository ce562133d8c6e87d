import type { JSX } from "preact";
import { isThumbnail } from "./thumbnail.js";

const ICONS = {
  back: "M15 5l-7 7 7 7",
  down: "M5 9l7 7 7-7",
  more: "M5 12a1 1 0 1 0 .01 0M12 12a1 1 0 1 0 .01 0M19 12a1 1 0 1 0 .01 0",
  muted: "M4 9h4l5-4v14l-5-4H4zM17 9l5 6M22 9l-5 6",
  pinned: "M9 4h6v7l3 4H6l3-4zM12 15v6",
  plus: "M12 5v14M5 12h14",
  send: "M12 19V5M6 11l6-6 6 6",
  close: "M6 6l12 12M18 6L6 18",
  attach: "M20 11l-8 8a5 5 0 0 1-7-7l8-8a3.4 3.4 0 0 1 5 5l-8 8a1.7 1.7 0 0 1-2.5-2.5L15 7",
  lock: "M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3",
  devices: "M5 6h14v10H5zM2 19h20",
  group: "M9 5a3 3 0 1 0 .01 0M3 19a6 5 0 0 1 12 0M16 5a3 3 0 0 1 0 6M18 14.5c2 1 3 2.5 3 4.5",
  thread: "M4 5h16v11h-9l-4 4v-4H4z",
  sending: "M12 4a8 8 0 1 0 .01 0M12 8v4l3 2",
  sent: "M5 13l4 4L19 7",
  delivered: "M2 13l4 4L16 7M12 17L22 7",
  read: "M2 13l4 4L16 7M12 17L22 7",
};

export function Icon({ name, label = name }: { name: keyof typeof ICONS; label?: string }): JSX.Element {
  return <svg class={`icon ${name}`} viewBox="0 0 24 24" role="img"><title>{label}</title><path d={ICONS[name]} /></svg>;
}

interface ButtonProps {
  name: keyof typeof ICONS;
  label: string;
  id?: string;
  disabled?: boolean;
  tabIndex?: number;
  onClick: () => void;
}

export function IconButton({ name, label, ...button }: ButtonProps): JSX.Element {
  return <button type="button" class={`round ${name}`} {...button}><Icon name={name} label={label} /></button>;
}

export function hueOf(name: string): { "--hue": string } {
  const hash = [...name].reduce((sum, letter) => (sum * 37 + letter.charCodeAt(0)) % 257, 0);
  return { "--hue": String(150 + hash) }; // no yellows, which turn muddy when dark
}

/** Anybody can give a group a person's name, so a group never looks like a person. */
export function Avatar({ id, name, avatar = "", group }: { id: string; name?: string; avatar?: string; group?: boolean }): JSX.Element {
  const style = hueOf(id);
  if (group) return <span class="avatar square" style={style}><Icon name="group" /></span>;
  if (isThumbnail(avatar)) return <img class="avatar" style={style} src={avatar} alt="" />;
  return <span class="avatar" style={style} aria-hidden>{[...(name || id)][0]}</span>;
}

// Senders choose their times, and formatting a later one throws.
const DATE_MAX_MS = 8.64e15;
const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "short" });
const calendar = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });

export function timeOf(unixMs: number): string {
  return clock.format(Math.min(unixMs, DATE_MAX_MS));
}

export function dayOf(unixMs: number, ifToday = "Today"): string {
  const day = calendar.format(Math.min(unixMs, DATE_MAX_MS));
  return day === calendar.format() ? ifToday : day;
}
