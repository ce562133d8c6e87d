import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { App } from "./app.js";
import { logIn } from "./login.js";
import { IconButton } from "./widgets.js";

export type Fields = Record<string, string>;

/** Is disabled while it submits, and keeps its input if that fails. */
export function Form(props: { submit: (fields: Fields) => Promise<unknown>; children: ComponentChildren }): JSX.Element {
  const [status, setStatus] = useState({ busy: false, error: "" });
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.target as HTMLFormElement;
    const fields = Object.fromEntries(new FormData(form, event.submitter)) as Fields;
    setStatus({ busy: true, error: "" });
    props.submit(fields).then(() => {
      form.reset();
      setStatus({ busy: false, error: "" });
    }, (error: Error) => setStatus({ busy: false, error: error.message }));
  };
  return (
    <form onSubmit={onSubmit}>
      <fieldset disabled={status.busy}>
        {props.children}
        {status.error && <p class="error" role="alert">{status.error}</p>}
      </fieldset>
    </form>
  );
}

export function LoginForm(): JSX.Element {
  return (
    <div class="panel login">
      <Form submit={logIn}>
        <img src="logo.svg" alt="" width="48" height="48" />
        <h1>Sign in to Columba chat</h1>
        <label>Name <input name="user" autocomplete="username" required autofocus /></label>
        <label>Password <input name="password" type="password" autocomplete="current-password" required /></label>
        <button class="primary">Sign in</button>
        <button name="create">Create account</button>
      </Form>
    </div>
  );
}

export function Dialog({ title, close, children }: { title: string; close: () => void; children: ComponentChildren }): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog class="panel" ref={dialog} aria-label={title} onClose={close}>
      <h1>{title}</h1>
      {children}
      <IconButton id="close" name="close" label="Close" onClick={close} />
    </dialog>
  );
}

export function NewChatDialog({ app, close }: { app: App; close: () => void }): JSX.Element {
  const submit = async ({ members = "", title = "", text = "" }: Fields) => {
    const users = members.normalize("NFC").split(",").map((name) => name.trim().replace(/^@/, "")).filter(Boolean);
    const conversation = await app.startConversation([...new Set(users)], title.trim(), text);
    close();
    app.open(conversation);
  };
  return (
    <Dialog title="New chat" close={close}>
      <Form submit={submit}>
        <label>To <input name="members" placeholder="@names, separated by commas" required /></label>
        <label>Group name <input name="title" placeholder="Optional, and not encrypted" /></label>
        <label>Message <input name="text" autocomplete="off" required /></label>
        <button class="primary">Send</button>
      </Form>
    </Dialog>
  );
}
