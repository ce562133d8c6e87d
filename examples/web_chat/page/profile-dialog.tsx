import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import type { App } from "./app.js";
import { Dialog, Form } from "./forms.js";
import type { Appearance } from "./profiles.js";
import { thumbnailOf } from "./thumbnail.js";
import { Avatar } from "./widgets.js";

const NAME_MAX = 64;

/** Saves only what the user has changed, because the rest may be newer on another device. */
export function ProfileDialog({ app, close }: { app: App; close: () => void }): JSX.Element {
  const { user } = app.login;
  const picker = useRef<HTMLInputElement>(null);
  const [changes, setChanges] = useState<Partial<Appearance>>({});
  const [error, setError] = useState("");
  const shown = { ...app.profiles.of(user), ...changes };
  const change = (more: Partial<Appearance>) => setChanges((earlier) => ({ ...earlier, ...more }));
  const onPick = () => {
    const file = picker.current!.files?.[0];
    picker.current!.value = "";
    setError("");
    if (file) thumbnailOf(file).then((avatar) => change({ avatar }), (reason: Error) => setError(reason.message));
  };
  const save = async () => {
    if (Object.keys(changes).length > 0) await app.profiles.setOwn({ ...changes, name: changes.name?.trim() });
    close();
  };
  return (
    <Dialog title="Your profile" close={close}>
      <Form submit={save}>
        <div class="row">
          <Avatar id={user} {...shown} />
          <input ref={picker} type="file" accept="image/*" hidden onChange={onPick} />
          <button type="button" onClick={() => picker.current!.click()}>Set picture</button>
          {shown.avatar && <button type="button" onClick={() => change({ avatar: "" })}>Remove</button>}
        </div>
        {error && <p class="error" role="alert">{error}</p>}
        <label>
          Display name
          <input name="name" value={shown.name} maxLength={NAME_MAX} onInput={(event) => change({ name: event.currentTarget.value })} />
        </label>
        <p class="hint">Others find you as <bdi>@{user}</bdi>. Your name and picture are public, and not encrypted.</p>
        <button class="primary" disabled={!app.online}>Save</button>
      </Form>
    </Dialog>
  );
}
