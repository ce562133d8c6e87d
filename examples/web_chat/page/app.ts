// The signed-in user's state, and the event loop that keeps it current. The components only draw it.

import { type Chat, Code, ConnectError, type Event, EventType, type InboxEntry, connect } from "@columba/client";
import { Conversation } from "./conversation.js";
import { type Login, fetchToken, forgetLogin } from "./login.js";

const REFRESH_MS = 3000;
const EPHEMERAL = [EventType.TYPING, EventType.DELIVERED, EventType.READ];

export class App {
  readonly chat: Chat;
  /** The 100 most recently active conversations; undefined until they are loaded. */
  inbox?: InboxEntry[];
  current?: Conversation;
  userId = "";
  connected = true;
  error = "";
  /** Why the event loop has ended, if it has. */
  stopped = "";
  private readonly conversations = new Map<string, Conversation>();
  private inboxIsStale = true;
  private inboxIsLoading = false;

  constructor(readonly login: Login, readonly redraw: () => void) {
    this.chat = connect({
      url: login.gateways,
      token: () => fetchToken(login),
      onConnection: (connected) => {
        this.connected = connected;
        redraw();
      },
    });
  }

  async start(): Promise<void> {
    void this.refreshPeriodically();
    try {
      this.userId = (await this.chat.getIdentity({}, { timeoutMs: 0 })).userId;
      // The inbox is loaded after the first page, so that no message can fall between the two.
      for await (const page of this.chat.pages()) {
        for (const event of page.events) this.apply(event);
        void this.run(Promise.all([this.loadInbox(), this.markRead()]));
      }
    } catch (reason) {
      const error = ConnectError.from(reason);
      this.stopped = error.code === Code.Aborted ? "This chat is open in another tab." : error.rawMessage;
      this.redraw();
    }
  }

  /** Redraws now and when the work has ended, and shows its error. */
  async run(work: Promise<unknown>): Promise<void> {
    this.redraw();
    await work.catch((error: unknown) => (this.error = ConnectError.from(error).rawMessage));
    this.redraw();
  }

  conversation(name: string): Conversation {
    const conversation = this.conversations.get(name) ?? new Conversation(name, this.chat, this.login.user);
    this.conversations.set(name, conversation);
    return conversation;
  }

  get hasUnsent(): boolean {
    return [...this.conversations.values()].some(({ outbox }) => outbox.length > 0);
  }

  async open(name: string | undefined): Promise<void> {
    const opened = (this.current = name ? this.conversation(name) : undefined);
    if (!opened) return;
    await Promise.all([opened.loadMembers(), opened.older === undefined ? opened.loadOlder() : undefined]);
    this.redraw();
    await this.markRead();
  }

  /** One other user without a title makes a direct conversation; anything else makes a group. */
  async startConversation(members: string[], title: string, text: string): Promise<string> {
    if (members[0] && members.length === 1 && !title) {
      return (await this.chat.sendText({ toUser: members[0], text })).conversation;
    }
    const conversation = crypto.randomUUID();
    const value = title || [this.login.user, ...members].join(", ");
    await this.chat.createConversation({ conversation, members });
    await this.chat.updateConversation({ conversation, newTitle: { case: "title", value } });
    await this.chat.sendText({ conversation, text });
    return conversation;
  }

  async signOut(): Promise<void> {
    await this.chat.unlinkDevice({ device: this.login.device }, { timeoutMs: 5000 }).finally(forgetLogin);
  }

  private apply(event: Event): void {
    this.inboxIsStale ||= !EPHEMERAL.includes(event.type);
    if (event.type === EventType.GAP) {
      for (const conversation of this.conversations.values()) conversation.forgetHistory();
      void this.run(this.open(this.current?.name));
    } else if (event.type === EventType.LEFT) {
      this.conversation(event.conversation).forgetHistory();
      if (event.conversation === this.current?.name) this.current = undefined;
    } else if (event.type === EventType.MEMBERS && event.conversation === this.current?.name) {
      void this.run(this.current.loadMembers());
    } else {
      this.conversation(event.conversation).apply(event);
    }
  }

  private async markRead(): Promise<void> {
    if (!document.hidden) await this.current?.markRead();
  }

  /** The cluster counts unread messages. One call at a time, so an old response never wins. */
  private async loadInbox(): Promise<void> {
    if (this.inboxIsLoading) return;
    this.inboxIsLoading = true;
    try {
      while (this.inboxIsStale) {
        this.inboxIsStale = false;
        const { entries } = await this.chat.getInbox({ withPreviews: true }, { timeoutMs: 0 });
        this.inbox = entries.filter(({ left }) => !left);
        this.redraw();
      }
    } finally {
      this.inboxIsLoading = false;
    }
  }

  /** Receipt events can be lost, typing indicators expire, and a hidden tab can become visible. */
  private async refreshPeriodically(): Promise<void> {
    while (!this.stopped) {
      const shown = document.hidden ? undefined : this.current;
      const receipts = shown?.awaitsReceipt ? shown.loadMembers() : undefined;
      await this.run(Promise.all([receipts, shown?.loadUndecided(), shown?.markRead()]));
      await new Promise((resolve) => setTimeout(resolve, REFRESH_MS));
    }
  }
}
