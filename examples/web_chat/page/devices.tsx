// Both sides of linking a device, and the history backup that gives it earlier messages.

import { type Device, DeviceError, type Person, type Status, isPersistent } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useApp } from "./app.js";
import { UserError, explain } from "./errors.js";
import { Dialog, type Fields, Form } from "./forms.js";
import { switchTo } from "./login.js";
import { IS_INSTALLED_FROM_SAFARI } from "./platform.js";
import { Icon, dayOf } from "./widgets.js";

export const EVICTION_WARNING = "This browser may delete your keys and messages when it runs out of space; " +
  "Safari does after a week without a visit. Install the chat, or keep a backup.";

const LINK_CODE = /^(.+?)\s+((?:\d\s*){30})$/;
const LINK_POLL_MS = 1500;
const HISTORY_ATTEMPTS = 40;
// There is no backup, another device has deleted it, or an earlier release has stopped it.
const NO_BACKUP = ["NOT_FOUND", "WRONG_KEY", "NOT_ALLOWED"];
const KEY_EXPOSED = "A device that was removed may have kept the recovery key. If it was lost or stolen, replace the key.";
const OLD_COPY = "This browser was restored from an old copy and may lack messages. Enter your recovery key before you replace it. " +
  "If that key is gone, replacing the key twice ends this warning.";
const WRONG_CODE = "That code is wrong. Check the name and the digits.";
const WRONG_RECOVERY_KEY = "That recovery key does not fit any backup of yours.";
const RECOVERY_ERRORS = { INVALID: WRONG_RECOVERY_KEY, WRONG_KEY: WRONG_RECOVERY_KEY, NOT_FOUND: WRONG_RECOVERY_KEY };

const pause = () => new Promise((resolve) => setTimeout(resolve, LINK_POLL_MS));

/** Browsers grant persistence later too, for example once notifications are allowed. So ask again when `cause` changes. */
export function useIsPersistent(cause?: unknown): boolean {
  const [persistent, setPersistent] = useState(true);
  useEffect(() => void isPersistent().then(setPersistent), [cause]);
  return persistent;
}

/** A user's first device links itself. A later one waits for another, which may then share the history. */
async function awaitLinking(device: Device, onPerson: (me: Person) => void): Promise<void> {
  let attempts = 1;
  let me: Person | undefined;
  for (;;) {
    await device.connect();
    me = await device.person().catch(() => undefined);
    if (me) onPerson(me);
    if (me?.linked) break;
    attempts = HISTORY_ATTEMPTS;
    await pause();
  }
  while (attempts-- > 0 && !(await device.status()).archive.exists && me.devices.length > 1) await device.joinArchive().catch(pause);
}

/** The device's own user; undefined until the cluster has been reached. If the device stops, its status says why. */
export function useLinking(device: Device | undefined): Person | undefined {
  const [me, setMe] = useState<Person>();
  useEffect(() => void (device && awaitLinking(device, setMe).catch(console.warn)), [device]);
  return me;
}

/** Brings the backup up to date. False: there is none. */
async function syncBackup(device: Device): Promise<boolean> {
  try {
    await device.syncArchive();
    return true;
  } catch (error) {
    if (error instanceof DeviceError && NO_BACKUP.includes(error.code)) return false;
    throw error;
  }
}

const ignoring = (...codes: string[]) => (error: unknown) => {
  if (!(error instanceof DeviceError && codes.includes(error.code))) throw error;
};

/** Loads the old backup first, because other devices may have saved what this one lacks. */
async function replaceBackup(device: Device, showKey: (key: string) => void): Promise<void> {
  const old = (await device.status()).archive.keepsKey ? await device.archiveKey() : undefined;
  if (old) {
    await device.joinArchive(old).catch(ignoring("CORRUPT", "WRONG_KEY"));
  } else if (await syncBackup(device)) {
    // Without its key, a backup can be loaded only by sharing, and deleted only while it is in use.
    await device.shareArchive({ device: device.name });
    await device.joinArchive().catch(ignoring("CORRUPT"));
    await device.deleteArchive();
  }
  showKey((await device.createArchive()).recoveryKey);
  if (old) await device.deleteArchive(old).catch(ignoring("WRONG_KEY"));
}

/** Makes a backup if there is none. The device returns its key once, so a stolen browser does not have it. */
async function backUp(device: Device, showKey: (key: string) => void): Promise<void> {
  if (!(await syncBackup(device))) await replaceBackup(device, showKey);
  if ((await device.status()).archive.keepsKey) showKey((await device.archiveKey()).recoveryKey);
}

async function restore(device: Device, key: string): Promise<void> {
  const hasStopped = async () => (await device.status()).archive.error?.code === "NOT_ALLOWED";
  if ((await device.status()).archive.exists && !(await syncBackup(device)) && !(await hasStopped())) await device.deleteArchive();
  await device.joinArchive({ recoveryKey: key.trim() });
}

/** What keeps the backup from becoming complete by itself. */
export function backupProblem({ exists, current, error }: Status["archive"]): string | undefined {
  if (!exists || current) return undefined;
  if (error?.code === "WRONG_KEY") return "The backup has stopped, because another device has deleted it or replaced its key.";
  if (error?.code === "NOT_ALLOWED") return "The backup has stopped, because a device was removed. Make a new one.";
  if (error?.code === "CORRUPT") return "Some messages in the backup cannot be read. Replace the key to make a new one.";
  if (error?.code === "OLDER_COPY") return OLD_COPY;
  return error && !error.retryable ? `The backup has a problem. ${explain(error)}` : undefined;
}

function backupState(archive: Status["archive"]): string {
  if (!archive.exists) return "This browser has no backup.";
  if (archive.current) return "Your backup is up to date.";
  return backupProblem(archive) ?? (archive.loading ? "Your history is being restored." : "Some messages are not backed up yet.");
}

export function signOutQuestion(status: Status | undefined): string {
  const unsent = status?.queued ? `, including ${status.queued} unsent` : "";
  const question = `Sign out? This erases your keys and messages from this browser${unsent}.`;
  if (!status || status.archive.current) return question;
  return `${question}\n\n${backupState(status.archive)} Messages that none of your other devices has will be lost.`;
}

function Backup({ archive, shownKey, showKey }: { archive: Status["archive"]; shownKey: string; showKey: (key: string) => void }): JSX.Element {
  const { device, online } = useApp();
  const persistent = useIsPersistent();
  const [isRestored, setIsRestored] = useState(false);
  const exists = archive.current || (archive.exists && archive.error?.code !== "WRONG_KEY");
  const replaces = exists && !archive.keepsKey;
  const submit = async () => {
    if (replaces) {
      if (!confirm("Replace the recovery key? The old one stops working. Your other devices switch to the new backup by themselves.")) return;
      await replaceBackup(device, showKey);
    }
    await backUp(device, showKey);
  };
  return (
    <>
      <Form submit={submit}>
        <h2>Encrypted backup</h2>
        <p id="backup-state" role="status">{backupState(archive)}</p>
        {exists && archive.keyExposed && <p id="key-exposed" class="hint">{KEY_EXPOSED}</p>}
        {!persistent && !exists && <p class="hint">{EVICTION_WARNING}</p>}
        <p class="hint">The recovery key restores your messages if you lose all devices. It is shown only once: note it, and keep it secret.</p>
        {shownKey
          ? <code id="recovery-key">{shownKey}</code>
          : <button id="back-up" disabled={!online}>{replaces ? "Replace the key" : "Back up and show the key"}</button>}
      </Form>
      <Form submit={({ key = "" }: Fields) => restore(device, key).then(() => setIsRestored(true))} errors={RECOVERY_ERRORS}>
        <label>{exists ? "Missing messages? Enter a recovery key, also an earlier one" : "Or enter your recovery key"}
          <input name="key" autocomplete="off" required onInput={() => setIsRestored(false)} />
        </label>
        {isRestored && <p id="restored" class="hint" role="status">The messages of that backup are restored.</p>}
        <button id="restore" disabled={!online}>Restore</button>
      </Form>
    </>
  );
}

export function LinkScreen({ digits }: { digits: string }): JSX.Element {
  const { device, signOut } = useApp();
  const startOver = async ({ key = "" }: Fields) => {
    const loss = key.trim() ? "" : " Without a recovery key, you lose your earlier messages.";
    if (!confirm(`Sign out all your other devices?${loss} Your contacts will be notified.`)) return;
    if (key.trim()) await restore(device, key);
    await device.resetDevices();
  };
  return (
    <main class="panel">
      <h1>Link this browser</h1>
      <p class="hint">On a device where you are signed in, open Devices and enter this code.</p>
      {IS_INSTALLED_FROM_SAFARI && (
        <p id="link-safari">Did you use the chat in Safari? That counts as another device: enter the code there to keep your messages.</p>
      )}
      <code id="link-code"><span>{device.name}</span>{"\n"}<span>{digits}</span></code>
      <Form submit={startOver} errors={RECOVERY_ERRORS}>
        <h2>No other device?</h2>
        <label>Recovery key <input name="key" autocomplete="off" placeholder="Optional: restores your history" /></label>
        <button id="start-over">Use only this browser</button>
        <button type="button" onClick={signOut}>Sign out</button>
      </Form>
    </main>
  );
}

function DeviceRow({ name, sinceMs, onRemoved }: { name: string; sinceMs: number; onRemoved: () => Promise<void> }): JSX.Element {
  const { device } = useApp();
  const isThis = name === device.name;
  const remove = async () => confirm(`Remove ${name}? It will not receive new messages.`) && device.unlink({ device: name }).then(onRemoved);
  return (
    <Form submit={remove}>
      <div class="row device">
        <Icon name="devices" label="Device" />
        <span class="grow"><strong>{name}</strong><small>{isThis ? "This browser" : `Linked ${dayOf(sinceMs, "today")}`}</small></span>
        {!isThis && <button>Remove</button>}
      </div>
    </Form>
  );
}

export function DevicesDialog({ archive }: { archive?: Status["archive"] }): JSX.Element {
  const { device, online, signOut } = useApp();
  const [devices, setDevices] = useState<Person["devices"]>([]);
  const [recoveryKey, setRecoveryKey] = useState("");
  const load = async () => setDevices((await device.person()).devices);
  useEffect(() => void (online && load().catch(console.warn)), [online]);
  const link = async ({ code = "", history }: Fields) => {
    const [, name, digits] = LINK_CODE.exec(code.trim()) ?? [];
    if (!name || !digits) throw new UserError("Enter the whole code: the device's name and 30 digits.");
    await device.link({ device: name, digits, withoutArchive: !history });
    await load();
    if (!history) return;
    await backUp(device, setRecoveryKey);
    await device.shareArchive({ device: name });
  };
  return (
    <Dialog title="Devices">
      {devices.map((each) => <DeviceRow key={each.name} {...each} onRemoved={load} />)}
      <Form submit={link} errors={{ WRONG_KEY: WRONG_CODE, NOT_FOUND: WRONG_CODE, INVALID: WRONG_CODE }}>
        <h2>Link a device</h2>
        <label>Sign in there, and enter its code <input name="code" autocomplete="off" autocapitalize="off" required /></label>
        <label class="row"><input name="history" type="checkbox" defaultChecked /> Back up my history and share it</label>
        <button class="primary" disabled={!online}>Link</button>
      </Form>
      {archive && <Backup archive={archive} shownKey={recoveryKey} showKey={setRecoveryKey} />}
      <div class="row ends">
        <button id="switch" onClick={() => switchTo()}>Use another account</button>
        <button id="sign-out" class="danger" onClick={signOut}>Sign out</button>
      </div>
    </Dialog>
  );
}
