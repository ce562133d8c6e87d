// Display names and avatars. The device does not store them and gets no events for them, so the page
// fetches those that it draws, in batches, and keeps a copy with which it opens offline.

import type { Profile } from "@columba/client/device";
import type { App } from "./app.js";

export type Appearance = Pick<Profile, "name" | "avatar">;

const BATCH_MAX = 100;
const FRESH_MS = 60_000;
// About 1 MB of the 5 MB that localStorage has for all of this browser's users.
const KEPT_MAX = 400;

export function eraseProfiles(owner: string): void {
  localStorage.removeItem(`profiles:${owner}`);
}

export class Profiles {
  /** Most recently fetched last. */
  private readonly known: Map<string, Appearance>;
  private readonly requestedMs = new Map<string, number>();
  private readonly wanted = new Set<string>();
  private fetching = false;

  constructor(private readonly app: App) {
    this.known = new Map(JSON.parse(localStorage.getItem(`profiles:${app.login.user}`) ?? "[]") as [string, Appearance][]);
  }

  /** Returns what is known now. If that is old, a redraw follows. */
  of(user: string): Appearance {
    if (user && this.app.online && Date.now() - (this.requestedMs.get(user) ?? 0) > FRESH_MS) {
      this.requestedMs.set(user, Date.now());
      this.wanted.add(user);
      queueMicrotask(() => void this.fetchWanted());
    }
    return this.known.get(user) ?? { name: "", avatar: "" };
  }

  nameOf(user: string): string {
    return this.of(user).name || user;
  }

  expire(): void {
    this.requestedMs.clear();
  }

  async setOwn(change: Partial<Appearance>): Promise<void> {
    await this.app.device.setProfile(change);
    this.expire();
    this.app.redraw();
  }

  /** One batch at a time, so that an older response never replaces a newer one. */
  private async fetchWanted(): Promise<void> {
    while (!this.fetching && this.wanted.size > 0) {
      const users = [...this.wanted].slice(0, BATCH_MAX);
      for (const user of users) this.wanted.delete(user);
      this.fetching = true;
      await this.app.device.profiles({ users }).then(({ profiles }) => this.keep(profiles)).catch(console.warn);
      this.fetching = false;
    }
  }

  private keep(profiles: Profile[]): void {
    if (this.app.signingOut) return;
    for (const { user, name, avatar } of profiles) {
      this.known.delete(user);
      if (name || avatar) this.known.set(user, { name, avatar });
    }
    this.app.redraw();
    localStorage.setItem(`profiles:${this.app.login.user}`, JSON.stringify([...this.known].slice(-KEPT_MAX)));
  }
}
