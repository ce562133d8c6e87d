// Opens the signed-in user's device, and shows the screen that fits its state.

import type { Conversation, Device, Notice, Problem, Status } from "@columba/client/device";
import { useConnection, useInbox } from "@columba/client/react";
import { type JSX, render } from "preact";
import { useEffect, useMemo, useReducer, useState } from "preact/hooks";
import { type App, AppContext, useApp } from "./app.js";
import { Chat } from "./chat.js";
import { DevicesDialog, LinkScreen, backupProblem, signOutQuestion, useLinking } from "./devices.js";
import { explain } from "./errors.js";
import { Inbox } from "./inbox.js";
import { SHORTCUTS, onShortcut } from "./keyboard.js";
import { LoginScreen, currentLogin, migrateLogins, returnFromProvider, signOut, switchTo } from "./login.js";
import { NewChatDialog } from "./new-chat.js";
import { useNotifications } from "./notify.js";
import { IS_IOS } from "./platform.js";
import { useProfiles } from "./profiles.js";
import { openChat, useRoute } from "./route.js";
import { type Login, SessionExpired, changeLogin, fetchToken } from "./session.js";
import { SettingsDialog } from "./settings.js";

const NOTICES_MAX = 20;
// Signing out would erase them.
const KEYS_MAY_BE_INTACT = ["IN_USE", "IO"];

/** How the latest request for a token ended. */
type TokenState = "fetched" | "expired" | "unreachable";

function Welcome(): JSX.Element {
  return (
    <main>
      <div class="empty">
        <p>Select a conversation, or start a new one.</p>
        <dl class="shortcuts">{SHORTCUTS.map(([keys, action]) => <><dt><kbd>{keys}</kbd></dt><dd>{action}</dd></>)}</dl>
      </div>
    </main>
  );
}

function Messenger({ status, membershipEvents }: { status?: Status; membershipEvents: number }): JSX.Element {
  const route = useRoute();
  const inbox = useInbox(useApp().device);
  const notifications = useNotifications(inbox);
  const chats: Conversation[] = inbox.items.filter(({ left }) => !left);
  return (
    <div class={route.chat ? "app open" : "app"}>
      <Inbox route={route} inbox={inbox} notifications={notifications} hasBackup={status?.archive.exists}
        backupProblem={status && backupProblem(status.archive)} />
      {route.chat && (inbox.items.length > 0 || !inbox.loading)
        ? <Chat key={`${route.found} ${route.chat}`} name={route.chat} route={route} chats={chats} membershipEvents={membershipEvents} />
        : <Welcome />}
      {route.dialog === "new" && <NewChatDialog chats={chats} />}
      {route.dialog === "settings" && <SettingsDialog notifications={notifications} />}
      {route.dialog === "devices" && <DevicesDialog archive={status?.archive} />}
    </div>
  );
}

function ConnectionNotice(props: { status?: Status; failure?: Problem; token?: TokenState; signOut: () => void }): JSX.Element | null {
  const { state, error } = props.status ?? {};
  const stopped = props.failure ?? (state === "stopped" || error?.code === "STORAGE_LOST" ? error : undefined);
  if (stopped && !(stopped instanceof SessionExpired)) {
    return (
      <p class="notice" role="alert" title={stopped.message}>
        {explain(stopped, { NOT_FOUND: "A part of the chat could not be loaded." })}
        <button onClick={() => location.reload()}>Reload</button>
        {!KEYS_MAY_BE_INTACT.includes(stopped.code) && <button onClick={props.signOut}>Sign out</button>}
      </p>
    );
  }
  // UNTRUSTED is also the state of a device whose backend is merely down.
  if (props.token === "expired" || (props.token === "fetched" && state === "offline" && error?.code === "UNTRUSTED")) {
    return <p class="notice" role="alert">Your session has expired. <button onClick={() => switchTo()}>Sign in</button></p>;
  }
  if (state !== "offline" || !error) return null;
  return <p class="notice" role="status" title={error.message}>Offline. Your messages will be sent later.</p>;
}

function useApplication(user: string, device: Device | undefined, online: boolean, run: App["run"], signOut: () => void): App | undefined {
  const profiles = useProfiles(user, online ? device : undefined);
  // Every component draws again when this changes, so it leaves out what changes with each message.
  return useMemo(() => device && { device, online, profiles, run, signOut }, [device, online, profiles]);
}

function SignedIn({ login }: { login: Login }): JSX.Element {
  const { user } = login;
  const [error, setError] = useState("");
  const [notices, setNotices] = useState<Notice[]>([]);
  const [tokenState, setTokenState] = useState<TokenState>();
  const [isLeaving, setIsLeaving] = useState(false);
  const [membershipEvents, countMembershipEvent] = useReducer<number, unknown>((count) => count + 1, 0);
  const { device, status, error: failure } = useConnection({
    user,
    device: login.device,
    url: login.gateways,
    allowModeration: true,
    pauseWhenHidden: IS_IOS,
    token: () => {
      const token = fetchToken(user);
      token.then(() => setTokenState("fetched"), (reason) => setTokenState(reason instanceof SessionExpired ? "expired" : "unreachable"));
      return token;
    },
    onNotice: (notice) => setNotices((earlier) => [...earlier, notice].slice(-NOTICES_MAX)),
    onMembers: countMembershipEvent,
  });
  const me = useLinking(device);
  const run = (work: Promise<unknown>) => void work.catch((reason) => setError(explain(reason)));
  const leave = async () => {
    if (!confirm(signOutQuestion(await device?.status().catch(() => undefined)))) return;
    setIsLeaving(true);
    await signOut(user, device);
  };
  const app = useApplication(user, device, status?.state === "live" && Boolean(me?.linked), run, () => run(leave()));
  useEffect(() => device && run(changeLogin(user, { device: device.name })), [device]);

  const [notice, ...laterNotices] = notices;
  return (
    <AppContext.Provider value={app}>
      {error && <p class="notice" role="alert">{error} <button onClick={() => setError("")}>Dismiss</button></p>}
      {!isLeaving && <ConnectionNotice status={status} failure={failure} token={tokenState} signOut={() => run(leave())} />}
      {notice && (
        <p class={notice.problem ? "security error" : "security"} role="alert">
          <bdi>{notice.user}</bdi>: {notice.text} <button onClick={() => setNotices(laterNotices)}>OK</button>
        </p>
      )}
      {isLeaving ? <p class="empty">Signing out…</p>
        : !app ? !failure && <p class="empty">Opening…</p>
        : me && !me.linked ? <LinkScreen digits={me.digits} />
        : <Messenger status={status} membershipEvents={membershipEvents} />}
    </AppContext.Provider>
  );
}

/** A click on a notification brings `#user=…&chat=…`: in the address of a new window, or as a message to an open one. */
function follow(link: string, isStarting: boolean): void {
  const { user, chat } = Object.fromEntries(new URLSearchParams(link.slice(1)));
  if (!user || !chat) return;
  const isOtherUser = user !== sessionStorage.getItem("user");
  history.replaceState(history.state, "", location.pathname);
  sessionStorage.setItem("user", user);
  openChat(chat);
  if (isOtherUser && !isStarting) location.reload();
}

async function start(): Promise<void> {
  await migrateLogins();
  await returnFromProvider();
  follow(location.hash, true);
  const login = await currentLogin();
  render(login ? <SignedIn login={login} /> : <LoginScreen />, document.body);
}

// Without a service worker the chat still works, but neither opens offline nor notifies.
navigator.serviceWorker?.register("service-worker.js").catch(console.warn);
navigator.serviceWorker?.addEventListener("message", ({ data }: MessageEvent<string>) => follow(data, false));
addEventListener("keydown", onShortcut);
start().catch((problem: unknown) => render(<LoginScreen problem={problem} />, document.body));
