import { type JSX, render } from "preact";
import { App } from "./app.js";
import { Chat } from "./chat.js";
import { LinkScreen } from "./devices.js";
import { LoginForm } from "./forms.js";
import { Inbox } from "./inbox.js";
import { currentLogin, showLoginForm } from "./login.js";

function Problem({ app }: { app: App }): JSX.Element | null {
  if (app.error) {
    return <p class="notice" role="alert">{app.error} <button onClick={() => app.update({ error: "" })}>Dismiss</button></p>;
  }
  if (app.signingOut) return null;
  if (app.stopped) {
    return (
      <p class="notice" role="alert">
        This device has stopped: {app.stopped}
        <button onClick={() => location.reload()}>Reload</button>
        <button onClick={() => app.run(app.signOut())}>Sign out</button>
      </p>
    );
  }
  if (app.sessionExpired) {
    return <p class="notice" role="alert">Your session has expired. <button onClick={showLoginForm}>Sign in</button></p>;
  }
  if (app.status?.state !== "offline" || !app.status.error) return null;
  return <p class="notice" role="status" title={app.status.error.message}>Offline. Your messages will be sent later.</p>;
}

function SecurityNotice({ app }: { app: App }): JSX.Element | null {
  const [notice, ...notices] = app.notices;
  if (!notice) return null;
  return (
    <p class={notice.problem ? "security error" : "security"} role="alert">
      <bdi>{notice.user}</bdi>: {notice.text} <button onClick={() => app.update({ notices })}>OK</button>
    </p>
  );
}

function Screen({ app }: { app: App }): JSX.Element | null {
  if (app.signingOut) return <p class="empty">Signing out…</p>;
  if (!app.inbox) return app.stopped ? null : <p class="empty">Opening…</p>;
  if (app.me && !app.me.linked) return <LinkScreen app={app} />;
  return (
    <div class={app.current ? "app open" : "app"}>
      <Inbox app={app} />
      {app.current
        ? <Chat key={app.current.name} app={app} conversation={app.current} />
        : <main><p class="empty">Select a conversation, or start a new one.</p></main>}
    </div>
  );
}

function draw(app: App): void {
  const unread = app.inbox?.reduce((sum, entry) => sum + entry.unread, 0);
  document.title = `${unread ? `(${unread}) ` : ""}Columba chat`;
  render(<><Problem app={app} /><SecurityNotice app={app} /><Screen app={app} /></>, document.body);
}

// Without a service worker the chat still works, but does not open offline.
navigator.serviceWorker?.register("service-worker.js").catch(console.warn);

const login = currentLogin();
if (login) {
  const app: App = new App(login, () => draw(app));
  document.addEventListener("visibilitychange", () => app.current?.markRead());
  draw(app);
  void app.start();
} else {
  render(<LoginForm />, document.body);
}
