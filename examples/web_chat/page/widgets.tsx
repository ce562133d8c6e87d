import type { JSX } from "preact";

const ICONS = {
  back: "M15 5l-7 7 7 7",
  plus: "M12 5v14M5 12h14",
  send: "M12 19V5M6 11l6-6 6 6",
  close: "M6 6l12 12M18 6L6 18",
  sending: "M12 4a8 8 0 1 0 .01 0M12 8v4l3 2",
  sent: "M5 13l4 4L19 7",
  delivered: "M2 13l4 4L16 7M12 17L22 7",
  read: "M2 13l4 4L16 7M12 17L22 7",
};

export function Icon({ name, label = name }: { name: keyof typeof ICONS; label?: string }): JSX.Element {
  return <svg class={`icon ${name}`} viewBox="0 0 24 24" role="img"><title>{label}</title><path d={ICONS[name]} /></svg>;
}

export function colourOf(name: string): string {
  const hash = [...name].reduce((sum, letter) => (sum * 37 + letter.charCodeAt(0)) % 257, 0);
  return `oklch(62% 0.15 ${150 + hash})`; // no yellows, which turn muddy at this lightness
}

export function Avatar({ name }: { name: string }): JSX.Element {
  return <span class="avatar" style={{ background: colourOf(name) }} aria-hidden>{[...name][0]}</span>;
}

const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "short" });
const calendar = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });

export function timeOf(unixMs: bigint): string {
  return clock.format(Number(unixMs));
}

export function dayOf(unixMs: bigint, ifToday = "Today"): string {
  const day = calendar.format(Number(unixMs));
  return day === calendar.format() ? ifToday : day;
}

export function Typing({ users }: { users: string[] }): JSX.Element {
  return <span class="typing"><bdi>{users.join(", ")}</bdi> {users.length > 1 ? "are" : "is"} typing…</span>;
}
