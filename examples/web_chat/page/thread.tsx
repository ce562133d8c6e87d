// A message and its replies, beside the conversation or, on a narrow screen, in its place.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { Bubble, type ChatProps, type Target, repliesLabel } from "./bubble.js";
import { Composer } from "./composer.js";
import type { OpenThread } from "./conversation.js";
import { Timeline } from "./timeline.js";
import { IconButton } from "./widgets.js";

export function Thread(props: ChatProps & { thread: OpenThread }): JSX.Element {
  const { conversation, thread: { parent } } = props;
  const [target, setTarget] = useState<Target | undefined>(undefined);
  return (
    <section id="thread" aria-label="Thread">
      <header>
        <h1>Thread</h1>
        <IconButton name="close" label="Close the thread" onClick={() => conversation.openThread(undefined)} />
      </header>
      <Timeline {...props} setTarget={setTarget}>
        <Bubble {...props} setTarget={setTarget} message={parent} startsRun />
        <p class="divider">{repliesLabel(parent.replyCount)}</p>
      </Timeline>
      {!conversation.entry?.left && <Composer {...props} target={target} setTarget={setTarget} />}
    </section>
  );
}
