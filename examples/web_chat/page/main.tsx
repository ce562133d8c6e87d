import { type JSX, render } from "preact";
import { App } from "./app.js";
import { LoginForm } from "./forms.js";
import { Inbox } from "./inbox.js";
import { currentLogin, forgetLogin } from "./login.js";
import { Thread } from "./thread.js";

function Notice({ app }: { app: App }): JSX.Element | null {
  const dismiss = () => {
    app.error = "";
    app.redraw();
  };
  if (app.stopped) {
    return <p class="notice" role="alert">{app.stopped} <button onClick={forgetLogin}>Sign in</button></p>;
  }
  if (app.error) return <p class="notice" role="alert">{app.error} <button onClick={dismiss}>Dismiss</button></p>;
  return app.connected ? null : <p class="notice" role="status">Reconnecting…</p>;
}

function draw(app: App): void {
  const unread = app.inbox?.reduce((sum, entry) => sum + entry.unread, 0);
  document.title = `${unread ? `(${unread}) ` : ""}Columba chat`;
  render(
    <div class={app.current ? "app open" : "app"}>
      <Inbox app={app} />
      {app.current
        ? <Thread key={app.current.name} app={app} conversation={app.current} />
        : <main><p class="empty">Select a conversation, or start a new one.</p></main>}
      <Notice app={app} />
    </div>,
    document.body,
  );
}

const login = currentLogin();
if (login) {
  const app: App = new App(login, () => draw(app));
  addEventListener("beforeunload", (event) => {
    if (app.hasUnsent) event.preventDefault();
  });
  void app.start();
} else {
  render(<LoginForm />, document.body);
}
