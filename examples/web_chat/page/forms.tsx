import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Explanations, explain } from "./errors.js";
import { navigate } from "./route.js";
import { IconButton } from "./widgets.js";

export type Fields = Record<string, string>;

interface FormProps {
  /** The fields include the name and value of the button that was pressed. */
  submit: (fields: Fields) => Promise<unknown>;
  errors?: Explanations;
  children: ComponentChildren;
}

/** Submits once at a time, and keeps its input if that fails. It stays enabled, or it would lose the focus. */
export function Form({ submit, errors, children }: FormProps): JSX.Element {
  const [status, setStatus] = useState({ busy: false, error: "" });
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.target as HTMLFormElement;
    // For the browser, spaces alone fill a required field.
    for (const field of form.querySelectorAll<HTMLInputElement>("[required]:not([type=password])")) if (!field.value.trim()) field.value = "";
    if (status.busy || !form.reportValidity()) return;
    setStatus({ busy: true, error: "" });
    submit(Object.fromEntries(new FormData(form, event.submitter)) as Fields).then(() => {
      form.reset();
      setStatus({ busy: false, error: "" });
    }, (error) => setStatus({ busy: false, error: explain(error, errors) }));
  };
  return (
    <form class="stack" aria-busy={status.busy} onSubmit={onSubmit}>
      {children}
      {status.error && <p class="error" role="alert">{status.error}</p>}
    </form>
  );
}

interface SwitchProps {
  name: string;
  label: string;
  isOn: boolean;
  change: (isOn: boolean) => Promise<unknown>;
}

/** Shows what is stored, and so moves only once the change has succeeded. */
export function Switch({ name, label, isOn, change }: SwitchProps): JSX.Element {
  return <Form submit={() => change(!isOn)}><button class="row switch" name={name} role="switch" aria-checked={isOn}>{label}</button></Form>;
}

export function closeDialog(): void {
  navigate({ dialog: undefined });
}

export function Dialog({ title, children }: { title: string; children: ComponentChildren }): JSX.Element {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = ref.current!;
    dialog.showModal();
    return () => dialog.close(); // which gives the focus back
  }, []);
  // A selection of text that ends outside is a click there too.
  const pressed = useRef<EventTarget | null>(null);
  const closeIfOutside = ({ target }: Event) => target === ref.current && target === pressed.current && closeDialog();
  return (
    <dialog ref={ref} aria-label={title} onClose={() => ref.current && closeDialog()}
      onPointerDown={({ target }) => (pressed.current = target)} onClick={closeIfOutside}>
      <div class="panel">
        <h1><bdi>{title}</bdi></h1>
        {children}
        <IconButton id="close" name="close" label="Close" onClick={closeDialog} />
      </div>
    </dialog>
  );
}
