// Keeps the user's place while the list's window moves, and asks for more near its edges. Browsers'
// own scroll anchoring does not work at the very top, and Safari has none.

import type { Message } from "@columba/client/device";
import type { List } from "@columba/client/react";
import { Component, type ComponentChildren, type JSX, createRef } from "preact";
import { moveFocus } from "./keyboard.js";

/** Each object scrolls once: to the element as soon as it is drawn, or without a selector to the newest message. */
export interface Jump {
  selector?: string;
  /** It does not happen once the user has scrolled. */
  isInitial?: boolean;
}

interface Props {
  list: List<Message>;
  jump?: Jump;
  /** Gets the number of the lowest message on the screen. */
  onSeen: (number: number) => void;
  /** Shown while the newest message is out of view. */
  toNewest: ComponentChildren;
  children: ComponentChildren;
}

const END_TOLERANCE_PX = 40;

// Not its top: the first row loses its sender's name when older rows arrive.
const bottomOf = (row: HTMLElement) => row.offsetTop + row.offsetHeight;

/** A class, because only getSnapshotBeforeUpdate runs just before the DOM changes. */
export class Scroller extends Component<Props, { isAway: boolean }> {
  private readonly ref = createRef<HTMLDivElement>();
  /** A row and its distance from the top. Undefined: follow the newest message. */
  private place?: { row: HTMLElement; offset: number };
  /** Where this class left the view. Any other position is the user's doing. */
  private top = 0;
  private lastJump?: Jump;
  private hasScrolled = false;
  private readonly sizes = new ResizeObserver(() => this.restorePlace());
  private readonly onShown = () => this.restorePlace();

  private get box(): HTMLDivElement {
    return this.ref.current!;
  }

  override componentDidMount(): void {
    this.sizes.observe(this.box);
    this.sizes.observe(this.box.firstElementChild!);
    document.addEventListener("visibilitychange", this.onShown);
    this.restorePlace();
  }

  override componentWillUnmount(): void {
    this.sizes.disconnect();
    document.removeEventListener("visibilitychange", this.onShown);
  }

  /** A scroll event comes a frame late. */
  override getSnapshotBeforeUpdate(): null {
    if (this.box.scrollTop === this.top) return null;
    this.hasScrolled = true;
    this.notePlace();
    return null;
  }

  override componentDidUpdate(): void {
    this.restorePlace();
  }

  private onScroll(): void {
    if (this.box.scrollTop === this.top) return;
    this.lastJump = this.props.jump ?? this.lastJump; // the user has chosen another place
    this.hasScrolled = true;
    this.notePlace();
    this.report();
  }

  private rows(): HTMLElement[] {
    return [...this.box.querySelectorAll<HTMLElement>("[data-number]")];
  }

  private get below(): number {
    return this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
  }

  private notePlace(isAtEnd = this.below < END_TOLERANCE_PX && !this.props.list.hasNewer): void {
    this.top = this.box.scrollTop;
    const row = isAtEnd ? undefined : this.rows().find((row) => bottomOf(row) > this.top);
    this.place = row && { row, offset: bottomOf(row) - this.top };
  }

  private restorePlace(): void {
    const { box, place, props: { jump, list } } = this;
    const isJumping = jump !== undefined && jump !== this.lastJump && !(jump.isInitial && this.hasScrolled);
    const target = isJumping && jump.selector ? box.querySelector<HTMLElement>(jump.selector) : null;
    if (target) box.scrollTop = target.offsetTop - box.clientHeight / 3;
    else if (!place || (isJumping && !jump.selector)) box.scrollTop = box.scrollHeight;
    else if (place.row.isConnected && bottomOf(place.row) - place.offset !== this.top) box.scrollTop = bottomOf(place.row) - place.offset;
    const hasArrived = isJumping && (jump.selector ? target !== null : !list.hasNewer);
    if (hasArrived) this.lastJump = jump;
    this.notePlace();
    if (hasArrived || !isJumping) this.report();
  }

  private report(): void {
    const { box, props: { list, onSeen } } = this;
    if (box.scrollTop < box.clientHeight) list.older();
    if (this.below < box.clientHeight && (list.hasNewer || !this.place)) list.newer();
    if (this.state.isAway !== Boolean(this.place)) this.setState({ isAway: Boolean(this.place) });
    if (document.hidden || getComputedStyle(box).visibility === "hidden") return;
    const lowest = this.rows().reverse().find(({ offsetTop }) => offsetTop < box.scrollTop + box.clientHeight);
    if (lowest) onSeen(Number(lowest.dataset.number));
  }

  render(): JSX.Element {
    return (
      <div class="messages">
        <div class="scroller" ref={this.ref} role="log" aria-label="Messages" tabIndex={0}
          onScroll={() => this.onScroll()} onKeyDown={(event) => moveFocus(event, ".bubble")}>
          <div class="timeline">{this.props.children}</div>
        </div>
        {this.state.isAway && this.props.toNewest}
      </div>
    );
  }
}
