// The signed-in user's state. The device encrypts, stores, queues and syncs; the components only draw.

import { type Conversation, type Device, type Notice, type Person, type Status, openDevice } from "@columba/client/device";
import { OpenConversation } from "./conversation.js";
import { type Login, Unauthorized, eraseLogin, fetchToken } from "./login.js";
import { Profiles } from "./profiles.js";

const LINK_POLL_MS = 1500;
const HISTORY_ATTEMPTS = 40;
const NOTICES_MAX = 20;
const UNLINK_TIMEOUT_MS = 20_000;

const pause = () => new Promise((resolve) => setTimeout(resolve, LINK_POLL_MS));

function whyStopped({ state, error }: Status): string {
  return error && (state === "stopped" || error.code === "STORAGE_LOST") ? error.message : "";
}

export class App {
  /** Set before `inbox` is. */
  device!: Device;
  /** The 100 most recently active conversations; undefined until the device is open. */
  inbox?: Conversation[];
  /** Conversations from strangers, for a user whose contact rule is `ask`. */
  requests: Conversation[] = [];
  current?: OpenConversation;
  status?: Status;
  /** The user's devices; undefined until the cluster has been reached. */
  me?: Person;
  notices: Notice[] = [];
  error = "";
  /** Why the device does not work, if it does not. */
  stopped = "";
  sessionExpired = false;
  signingOut = false;
  readonly drafts = new Map<string, string>();
  readonly profiles: Profiles;

  constructor(readonly login: Login, readonly redraw: () => void) {
    this.profiles = new Profiles(this);
  }

  get online(): boolean {
    return this.status?.state === "live";
  }

  async start(): Promise<void> {
    const { user, device, gateways } = this.login;
    try {
      this.device = await openDevice({
        user,
        device,
        url: gateways,
        token: () => this.token(),
        onStatus: (status) => {
          if (!this.online) this.profiles.expire();
          this.update({ status, stopped: whyStopped(status) });
        },
        onMembers: ({ conversation }) => {
          if (this.current?.name === conversation) this.current.membershipEvents++;
          this.redraw();
        },
        onNotice: (notice) => this.update({ notices: [...this.notices, notice].slice(-NOTICES_MAX) }),
      });
      this.device.watch({ kind: "inbox" }, ({ items }) => this.update({ inbox: items.filter(({ left }) => !left) }), this.report);
      this.device.watch({ kind: "requests" }, ({ items }) => this.update({ requests: items.filter(({ left }) => !left) }), this.report);
      await this.awaitLinking();
    } catch (error) {
      this.update({ stopped: (error as Error).message });
    }
  }

  update(change: Partial<App>): void {
    Object.assign(this, change);
    this.redraw();
  }

  readonly report = (error: unknown): void => this.update({ error: (error as Error).message });

  /** Redraws when the work has ended, and shows its error. */
  run(work: Promise<unknown>): void {
    work.then(this.redraw, this.report);
  }

  /** `found` is the number of a message to scroll to. */
  open(name: string | undefined, found?: number): void {
    this.current?.close();
    this.profiles.expire();
    this.update({ current: name ? new OpenConversation(this, name, found) : undefined });
  }

  /** One other user without a title makes a direct conversation; anything else makes a group. */
  async startConversation(members: string[], title: string, text: string): Promise<string> {
    if (members[0] && members.length === 1 && !title) {
      return (await this.device.send({ toUser: members[0], text })).conversation;
    }
    const conversation = crypto.randomUUID();
    await this.device.createConversation({ conversation, members, title: title || [this.login.user, ...members].join(", ") });
    await this.device.send({ to: conversation, text });
    return conversation;
  }

  async loadDevices(): Promise<void> {
    this.update({ me: await this.device.person() });
  }

  /** Erases the keys even if the cluster is out of reach. Another device can remove this one later. */
  async signOut(): Promise<void> {
    const unsent = this.status?.queued ? `, including ${this.status.queued} unsent` : "";
    if (!confirm(`Sign out? This erases your keys and messages from this browser${unsent}.`)) return;
    this.update({ signingOut: true });
    const signal = AbortSignal.timeout(UNLINK_TIMEOUT_MS);
    if (this.online) {
      if (this.status?.archive.exists) await this.device.syncArchive({}, { signal }).catch(console.warn);
      await this.device.unlink({ device: this.login.device }, { signal }).catch(console.warn);
    }
    await eraseLogin(this.login);
  }

  private async token(): Promise<string> {
    try {
      const token = await fetchToken(this.login);
      this.update({ sessionExpired: false });
      return token;
    } catch (error) {
      if (error instanceof Unauthorized) this.update({ sessionExpired: true });
      throw error;
    }
  }

  /** A user's first device links itself. A later one waits for another, which may then share the history. */
  private async awaitLinking(): Promise<void> {
    let attempts = 1;
    for (;;) {
      await this.device.connect();
      await this.loadDevices().catch(console.warn);
      if (this.me?.linked) break;
      attempts = HISTORY_ATTEMPTS;
      await pause();
    }
    while (attempts-- > 0 && !this.status?.archive.exists && this.me.devices.length > 1) {
      await this.device.joinArchive().catch(pause);
    }
  }
}
