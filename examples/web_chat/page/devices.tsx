// Both sides of linking a device, and the history backup that gives it earlier messages.

import { DeviceError } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { App } from "./app.js";
import { Dialog, type Fields, Form } from "./forms.js";
import { showLoginForm } from "./login.js";
import { Icon, dayOf } from "./widgets.js";

const LINK_CODE = /^(.+?)\s+((?:\d\s*){30})$/;
// There is no backup, it was deleted, or a removed device may know its key.
const NEEDS_NEW_BACKUP = ["NOT_FOUND", "WRONG_KEY", "NOT_ALLOWED"];

/** Brings the backup up to date, or replaces it, and returns its recovery key. */
async function backUp({ device, status }: App): Promise<string> {
  try {
    await device.syncArchive();
  } catch (error) {
    if (!(error instanceof DeviceError && NEEDS_NEW_BACKUP.includes(error.code))) throw error;
    const old = status?.archive.exists && error.code === "NOT_ALLOWED" && (await device.archiveKey());
    await device.createArchive();
    await device.syncArchive();
    if (old) await device.deleteArchive(old);
  }
  return (await device.archiveKey()).recoveryKey;
}

export function LinkScreen({ app }: { app: App }): JSX.Element {
  const startOver = async ({ key = "" }: Fields) => {
    if (!confirm("Sign out all your other devices? Your contacts will be notified.")) return;
    if (key.trim()) await app.device.joinArchive({ recoveryKey: key.trim() });
    await app.device.resetDevices();
    await app.loadDevices();
  };
  return (
    <div class="panel">
      <h1>Link this browser</h1>
      <p class="hint">On a device where you are signed in, open Devices and enter this code.</p>
      <code id="link-code">{app.login.device}{"\n"}{app.me?.digits}</code>
      <Form submit={startOver}>
        <h2>No other device?</h2>
        <label>Recovery key <input name="key" autocomplete="off" placeholder="Optional: restores your history" /></label>
        <button id="start-over" class="primary">Use only this browser</button>
        <button type="button" onClick={() => app.run(app.signOut())}>Sign out</button>
      </Form>
    </div>
  );
}

function DeviceRow({ app, name, sinceMs }: { app: App; name: string; sinceMs: number }): JSX.Element {
  const isThis = name === app.login.device;
  const remove = async () => {
    if (!confirm(`Remove ${name}? It will not receive new messages.`)) return;
    await app.device.unlink({ device: name });
    await app.loadDevices();
  };
  return (
    <Form submit={remove}>
      <div class="row device">
        <Icon name="devices" label="Device" />
        <span><strong>{name}</strong><small>{isThis ? "This browser" : `Linked ${dayOf(sinceMs, "today")}`}</small></span>
        {!isThis && <button>Remove</button>}
      </div>
    </Form>
  );
}

export function DevicesDialog({ app, close }: { app: App; close: () => void }): JSX.Element {
  const [recoveryKey, setRecoveryKey] = useState("");
  const { exists, error } = app.status?.archive ?? {};
  const stopped = exists && error && !error.retryable;
  useEffect(() => {
    if (app.online) app.run(app.loadDevices());
  }, [app.online]);
  const link = async ({ code = "", history }: Fields) => {
    const [, device, digits] = LINK_CODE.exec(code.trim()) ?? [];
    if (!device || !digits) throw new Error("Enter the whole code: the device's name and 30 digits.");
    await app.device.link({ device, digits });
    await app.loadDevices();
    if (!history) return;
    setRecoveryKey(await backUp(app));
    await app.device.shareArchive({ device });
  };
  return (
    <Dialog title="Devices" close={close}>
      {app.me?.devices.map((device) => <DeviceRow key={device.name} app={app} {...device} />)}
      <Form submit={link}>
        <h2>Link a device</h2>
        <label>Sign in there, and enter its code <input name="code" autocomplete="off" required /></label>
        <label class="row"><input name="history" type="checkbox" defaultChecked /> Back up my history and share it</label>
        <button class="primary" disabled={!app.online}>Link</button>
      </Form>
      <Form submit={() => backUp(app).then(setRecoveryKey)}>
        <h2>Encrypted backup</h2>
        <p class="hint">The recovery key restores your history if you lose all devices. Keep it secret.</p>
        {stopped && <p class="error">The backup has stopped: {error.message}</p>}
        {recoveryKey && !stopped
          ? <code id="recovery-key">{recoveryKey}</code>
          : <button id="back-up" disabled={!app.online}>Back up and show the key</button>}
      </Form>
      <div class="row ends">
        <button id="switch" onClick={showLoginForm}>Use another account</button>
        <button id="sign-out" onClick={() => app.run(app.signOut())}>Sign out</button>
      </div>
    </Dialog>
  );
}
