import type { Cancel } from "@coterie/ports";
import type { Position, Version } from "@coterie/store/internal/face";
import * as wire from "../../gen/etcd.ts";
import { keyValue } from "../kv/operations.ts";

/** Approximate size of a response to clients that accept fragments, as in etcd. */
const fragmentBytes = 1_500_000;
/** The approximate size of an event without its key and value. */
const eventBytes = 40;

const { PUT, DELETE } = wire.Event_EventType;
const { NOPUT, NODELETE } = wire.WatchCreateRequest_FilterType;

/** One watch: a position in the store's history, and the responses for the revisions that it passes. */
export class Watch {
  readonly request: wire.WatchCreateRequest;
  readonly #position: Position;
  /** The changes of the current revision, of which the first `#sent` were sent. */
  #changes: readonly Version[] = [];
  #sent = 0;
  #hadEvents = false;
  #isProgressDue = false;
  #cancelSleep: Cancel | undefined;

  constructor(request: wire.WatchCreateRequest, position: Position) {
    this.request = request;
    this.#position = position;
  }

  get revision(): number {
    return this.#position.revision;
  }

  /** Whether fragments of the current revision have not been sent yet. */
  get hasEventsLeft(): boolean {
    return this.#sent < this.#changes.length;
  }

  /** Whether the watch has started, and has sent exactly the events up to this revision. */
  isAt(revision: number): boolean {
    return this.revision === revision && !this.hasEventsLeft && this.request.startRevision <= revision;
  }

  /** The next fragment, or the events of the next revision; undefined if that revision has none. Throws `CompactedError`. */
  next(): Pick<wire.WatchResponse, "events" | "fragment"> | undefined {
    const { filters, prevKv, fragment } = this.request;
    if (!this.hasEventsLeft) {
      const changes = this.#position.next()?.changes ?? [];
      // Filters before it splits, so that the last fragment is known to be the last.
      this.#changes =
        filters.length === 0
          ? changes
          : changes.filter(({ version }) => !filters.includes(version > 0 ? NOPUT : NODELETE));
      this.#sent = 0;
      if (!this.hasEventsLeft) return undefined;
    }
    const events: wire.Event[] = [];
    for (let bytes = 0; this.hasEventsLeft && !(fragment && bytes > fragmentBytes);) {
      const event = eventOf(this.#changes[this.#sent++]!, prevKv);
      events.push(event);
      bytes += sizeOf(event.kv) + sizeOf(event.prevKv);
    }
    if (!this.hasEventsLeft) this.#changes = [];
    this.#hadEvents = true;
    this.#isProgressDue = false;
    return { events, fragment: this.hasEventsLeft };
  }

  /** Lets the position pass the changes of other keys by itself, until it calls `wake`. Returns false if it cannot. */
  sleep(wake: () => void): boolean {
    if (!this.#isProgressDue) this.#cancelSleep = this.#position.sleep?.(wake);
    return this.#cancelSleep !== undefined;
  }

  endSleep(): void {
    this.#cancelSleep?.();
    this.#cancelSleep = undefined;
  }

  /** Called after each interval of progress notifications. A watch gets one only after an interval without events. */
  endInterval(): void {
    this.#isProgressDue = !this.#hadEvents;
    this.#hadEvents = false;
  }

  /** Whether the caller must now send a periodic notification for this revision. */
  takeProgress(revision: number): boolean {
    if (!this.#isProgressDue || !this.isAt(revision)) return false;
    this.#isProgressDue = false;
    return true;
  }
}

const sizeOf = (kv: wire.KeyValue | undefined): number =>
  kv ? kv.key.length + kv.value.length + eventBytes : 0;

function eventOf(change: Version, withPrevious: boolean): wire.Event {
  // As in etcd, the previous entry is that of the previous revision, also if a transaction has changed the key twice.
  let previous = withPrevious && change.version !== 1 ? change.previous : null;
  while (previous?.revision === change.revision) previous = previous.previous;
  return {
    type: change.version > 0 ? PUT : DELETE,
    kv: keyValue(change),
    prevKv: previous && previous.version > 0 ? keyValue(previous) : undefined,
  };
}
