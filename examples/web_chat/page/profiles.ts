// Display names and avatars. The device does not store them and gets no events for them, so the page
// fetches those that it draws, in batches, and keeps a copy with which it opens offline.

import type { Device, Profile } from "@columba/client/device";
import { useMemo, useState } from "preact/hooks";

export type Appearance = Pick<Profile, "name" | "avatar">;

export interface Profiles {
  /** Returns what is known now. If that is old, it is fetched, and the page is drawn again. */
  of(user: string): Appearance;
  /** Fetches the profiles that have been drawn again. */
  refresh(): void;
}

const BATCH_MAX = 100;
const FRESH_MS = 60_000;
// About 1 MB of the 5 MB that localStorage has for all of this browser's users.
const KEPT_MAX = 400;
const BLANK = { name: "", avatar: "" };

export function eraseProfiles(owner: string): void {
  localStorage.removeItem(`profiles:${owner}`);
}

class ProfileCache {
  /** Most recently fetched last. */
  private readonly known: Map<string, Appearance>;
  private readonly requestedMs = new Map<string, number>();
  private readonly wanted = new Set<string>();
  private isFetching = false;

  constructor(private readonly key: string, private readonly device: Device | undefined, private readonly onChange: () => void) {
    this.known = new Map(JSON.parse(localStorage.getItem(key) ?? "[]") as [string, Appearance][]);
  }

  of(user: string): Appearance {
    if (user && Date.now() - (this.requestedMs.get(user) ?? 0) > FRESH_MS) this.request(user);
    return this.known.get(user) ?? BLANK;
  }

  refresh(): void {
    for (const user of [...this.requestedMs.keys()].slice(-BATCH_MAX)) this.request(user);
  }

  private request(user: string): void {
    this.requestedMs.delete(user);
    this.requestedMs.set(user, Date.now());
    this.wanted.add(user);
    queueMicrotask(() => void this.fetchWanted());
  }

  /** One batch at a time, so that an older response never replaces a newer one. */
  private async fetchWanted(): Promise<void> {
    while (this.device && !this.isFetching && this.wanted.size > 0) {
      const users = [...this.wanted].slice(0, BATCH_MAX);
      for (const user of users) this.wanted.delete(user);
      this.isFetching = true;
      await this.device.profiles({ users }).then(({ profiles }) => this.keep(profiles)).catch(console.warn);
      this.isFetching = false;
    }
  }

  private keep(profiles: Profile[]): void {
    let hasChanged = false;
    for (const { user, name, avatar } of profiles) {
      const old = this.known.get(user) ?? BLANK;
      hasChanged ||= name !== old.name || avatar !== old.avatar;
      this.known.delete(user);
      if (name || avatar) this.known.set(user, { name, avatar });
    }
    if (!hasChanged) return;
    this.onChange();
    localStorage.setItem(this.key, JSON.stringify([...this.known].slice(-KEPT_MAX)));
  }
}

/** Returns another object after each change. `device` is undefined while it is offline. */
export function useProfiles(owner: string, device: Device | undefined): Profiles {
  const [changes, setChanges] = useState(0);
  const cache = useMemo(() => new ProfileCache(`profiles:${owner}`, device, () => setChanges((count) => count + 1)), [device]);
  return useMemo(() => ({ of: (user) => cache.of(user), refresh: () => cache.refresh() }), [cache, changes]);
}
