import { type ComponentChildren, Fragment, type JSX } from "preact";
import { Bubble, type PaneProps } from "./bubble.js";
import { dayOf } from "./widgets.js";

/** The children come before the oldest message. */
export function Timeline({ children, ...props }: PaneProps & { children?: ComponentChildren }): JSX.Element {
  const { conversation, thread } = props;
  const list = thread?.replies ?? conversation.messages;
  const bubbles = list.timeline.map((message, index, all) => {
    const previous = all[index - 1];
    const above = previous ?? thread?.parent;
    const startsDay = !above || dayOf(above.createdAtMs) !== dayOf(message.createdAtMs);
    return (
      <Fragment key={message.number}>
        {previous && message.gapBefore && <p class="day">Some messages are not loaded yet</p>}
        {startsDay && <p class="day">{dayOf(message.createdAtMs)}</p>}
        <Bubble {...props} message={message} startsRun={startsDay || previous?.sender !== message.sender} />
      </Fragment>
    );
  });
  return (
    <div class="scroller">
      <div class="timeline" role="log">
        {children}
        {list.hasOlder && <button class="day" onClick={() => list.loadOlder()}>Show older messages</button>}
        {bubbles}
      </div>
    </div>
  );
}
