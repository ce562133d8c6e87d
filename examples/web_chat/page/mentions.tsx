// "@" in the composer suggests members. A mention notifies its user even in a muted conversation.

import type { JSX, RefObject } from "preact";
import { useState } from "preact/hooks";
import { useApp } from "./app.js";
import { UserLabel } from "./people.js";

const SUGGESTIONS_MAX = 5;
const MENTIONS_MAX = 64;
const TYPED = /(?<!\S)@(\S*)$/;

/** Offline, the members may not be known, and then every @word counts. */
export function mentionsIn(text: string, members: string[]): string[] {
  const starts = text.split(/(?<![^\s(])@/).slice(1);
  const isNamed = (user: string) => starts.some((rest) => rest.startsWith(user) && !/^[\p{L}\p{N}_-]/u.test(rest.slice(user.length)));
  const candidates = members.length > 0 ? members : starts.flatMap((rest) => /^[\p{L}\p{M}\p{N}_-]{1,40}/u.exec(rest) ?? []);
  return [...new Set(candidates)].filter(isNamed).slice(0, MENTIONS_MAX);
}

interface Suggestions {
  list: JSX.Element | false;
  /** To be called when the text has changed. */
  update(): void;
  /** True: the key has chosen or dismissed a suggestion. */
  takeKey(event: KeyboardEvent): boolean;
}

export function useSuggestions(field: RefObject<HTMLTextAreaElement | null>, members: string[]): Suggestions {
  const { profiles } = useApp();
  const [{ typed, selected }, setState] = useState<{ typed?: string; selected: number }>({ selected: 0 });
  const fits = (user: string) => [user, profiles.of(user).name].some((name) => name.toLowerCase().startsWith(typed!.toLowerCase()));
  const users = typed === undefined ? [] : members.filter(fits).slice(0, SUGGESTIONS_MAX);
  const choose = (user: string) => {
    const area = field.current!;
    area.setRangeText(`${user} `, area.selectionStart - typed!.length, area.selectionStart, "end");
    area.dispatchEvent(new Event("input"));
    area.focus();
  };
  const typedNow = () => TYPED.exec(field.current!.value.slice(0, field.current!.selectionStart))?.[1];
  return {
    list: users.length > 0 && (
      <div class="suggestions" role="group" aria-label="Members to mention">
        {users.map((user, index) => (
          <button key={user} type="button" class="row" aria-current={index === selected} onClick={() => choose(user)}><UserLabel user={user} /></button>
        ))}
      </div>
    ),
    update: () => typedNow() !== typed && setState({ typed: typedNow(), selected: 0 }),
    takeKey(event) {
      const step = { ArrowDown: 1, ArrowUp: users.length - 1 }[event.key];
      if (users.length === 0 || typedNow() !== typed) return false;
      if (step !== undefined) setState({ typed, selected: (selected + step) % users.length });
      else if (event.key === "Enter" || event.key === "Tab") choose(users[selected] ?? users[0]!);
      else if (event.key === "Escape") setState({ selected: 0 });
      else return false;
      event.preventDefault();
      return true;
    },
  };
}
