// A message's photo or file. The device keeps recent ones, which then open offline.

import type { Attachment, DeviceError } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useApp } from "./app.js";
import { explain } from "./errors.js";
import { PHOTO_TYPE } from "./summary.js";
import { Icon } from "./widgets.js";

const AUTOMATIC_MAX_BYTES = 8 << 20;
const ATTEMPTS = 3;

const sizeOf = (bytes: number) => (bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} kB` : `${(bytes / 1e6).toFixed(1)} MB`);

export function AttachmentView({ mediaUrl, name, type, bytes }: Attachment & { mediaUrl: string }): JSX.Element {
  const app = useApp();
  const [isPhoto, setIsPhoto] = useState(PHOTO_TYPE.test(type));
  const [requests, setRequests] = useState(isPhoto && bytes <= AUTOMATIC_MAX_BYTES ? 1 : 0);
  const [url, setUrl] = useState("");
  const [error, setError] = useState("");

  useEffect(() => {
    if (url || requests === 0) return;
    let wanted = true;
    setError("");
    app.device.download({ mediaUrl }).then(
      (blob) => wanted && setUrl(URL.createObjectURL(blob)),
      (reason: DeviceError) => wanted && (reason.retryable && requests < ATTEMPTS ? setRequests(requests + 1) : setError(explain(reason))),
    );
    return () => void (wanted = false);
  }, [requests, app.online]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);

  if (url && isPhoto) {
    return <a class="photo" href={url} target="_blank"><img src={url} alt={name} onError={() => setIsPhoto(false)} /></a>;
  }
  const label = (state: string) => (
    <><Icon name="attach" label="File" /><span><strong dir="auto">{name}</strong><small>{sizeOf(bytes)} · {state}</small></span></>
  );
  if (url) return <a class="file" href={url} download={name}>{label("Save")}</a>;
  const state = error || (requests > 0 ? "Loading…" : "Download");
  // A photo takes its place before it has loaded, so that the messages around it do not move.
  return <button class={isPhoto ? "file photo" : "file"} onClick={() => setRequests(requests + 1)}>{label(app.online || requests === 0 ? state : "Needs a connection")}</button>;
}
