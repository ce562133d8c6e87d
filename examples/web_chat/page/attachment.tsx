// A message's photo or file. It is decrypted into memory only, so it needs the network.

import type { Attachment, DeviceError } from "@columba/client/device";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { App } from "./app.js";
import { Icon } from "./widgets.js";

// Not SVG, which can hold scripts.
const PHOTO_TYPE = /^image\/(png|jpeg|gif|webp|avif)$/;
const AUTOMATIC_MAX_BYTES = 8 << 20;
const ATTEMPTS = 3;

interface Props extends Attachment {
  app: App;
  mediaUrl: string;
}

export function AttachmentView({ app, mediaUrl, name, type, bytes }: Props): JSX.Element {
  const [isPhoto, setIsPhoto] = useState(PHOTO_TYPE.test(type));
  const [requests, setRequests] = useState(isPhoto && bytes <= AUTOMATIC_MAX_BYTES ? 1 : 0);
  const [url, setUrl] = useState("");
  const [error, setError] = useState("");

  useEffect(() => {
    if (url || requests === 0 || !app.online) return;
    let wanted = true;
    setError("");
    app.device.download({ mediaUrl }).then(
      (blob) => wanted && setUrl(URL.createObjectURL(blob)),
      (reason: DeviceError) => wanted && (reason.retryable && requests < ATTEMPTS ? setRequests(requests + 1) : setError(reason.message)),
    );
    return () => void (wanted = false);
  }, [requests, app.online]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);

  if (url && isPhoto) {
    return <a class="photo" href={url} target="_blank"><img src={url} alt={name} onError={() => setIsPhoto(false)} /></a>;
  }
  const label = (state: string) => (
    <><Icon name="attach" label="File" /><span><strong>{name}</strong><small>{Math.ceil(bytes / 1000)} kB · {state}</small></span></>
  );
  if (url) return <a class="file" href={url} download={name}>{label("Save")}</a>;
  const state = error || (requests > 0 ? "Loading…" : "Download");
  return <button class="file" onClick={() => setRequests(requests + 1)}>{label(app.online ? state : "Needs a connection")}</button>;
}
