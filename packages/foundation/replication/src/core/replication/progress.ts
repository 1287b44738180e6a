import { LogReader } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";

/** What a leader knows about a favoured voter's state machine. */
export interface Backlog {
  readonly applied: number;
  /** The voter has not applied, within an election timeout, what the leader had applied before. */
  readonly isFar: boolean;
  /** The index that the voter must apply next, and by when. */
  readonly goal: number;
  readonly endsAt: number;
}

/** An outstanding request to a follower. */
interface InFlight {
  readonly lastIndex: number;
  readonly bytes: number;
}

/**
 * What the leader knows about one follower.
 *
 * - `probe`: it is unknown how far the logs agree. One request is sent at a time, and the next follows a response to it or to a
 *   heartbeat.
 * - `replicate`: the logs agree up to `next - 1` unless a message was lost. Requests are pipelined within the window.
 * - `snapshot`: the follower needs entries that are compacted. No entries are sent until the snapshot transfer has ended.
 */
export type ProgressState = "probe" | "replicate" | "snapshot";

export class Progress {
  state: ProgressState = "probe";
  /** Highest index known to be durable on the follower (matchIndex). Never decreases within a term. */
  match = 0;
  /** The index to send next (nextIndex). */
  next: number;
  /** The highest commit index that was sent to the follower. */
  commitSent = 0;
  /** The highest commit index that was sent before the follower had acknowledged that entry. */
  commitSentAhead?: number = 0;
  /** The highest read round that the follower has responded to in this term. */
  round = 0;
  /** When the follower last responded to anything, by this node's clock. */
  lastContact: number;
  /** Like `lastContact`, but undefined until the follower has responded. */
  answeredAt: number | undefined;
  /** The index of the follower's last proposal. The follower is notified as soon as this entry is committed. */
  awaited: number;
  /** The leader's commit index and heartbeat round when it began to track this folder. */
  readonly since: { readonly commit: number; readonly round: number };
  /** How far a voter with a priority has applied its log. Undefined until it has answered a heartbeat. */
  backlog?: Backlog | undefined;
  /** In the state `probe`: whether a request is outstanding. */
  probing = false;
  /** The latest heartbeat round that was sent before the last request. */
  askedAfter = 0;
  /**
   * A snapshot up to this index is being sent. After the transfer, the follower needs the entries after this index, regardless
   * of what it has acknowledged.
   */
  snapshotIndex = 0;
  /** For a follower with an empty log: the last command that its snapshot must include, so that it applies no old one. */
  firstSnapshotIndex?: number | undefined;
  /** How many snapshot transfers have been asked for. */
  transfers?: number = 0;
  /** Reads the entries to send. */
  readonly reader: LogReader;
  #inFlight: InFlight[] = [];
  #bytesInFlight = 0;

  constructor(
    follower: NodeId,
    next: number,
    now: number,
    since: Progress["since"] = { commit: 0, round: 0 },
  ) {
    this.since = since;
    this.reader = new LogReader(follower);
    this.next = next;
    // The follower may be waiting for proposals that an earlier leader has appended, so notify it about all of them.
    this.awaited = next - 1;
    this.lastContact = now;
  }

  get messagesInFlight(): number {
    return this.#inFlight.length;
  }

  hasRoom(messagesMax: number, bytesMax: number): boolean {
    return this.#inFlight.length < messagesMax && this.#bytesInFlight < bytesMax;
  }

  sent(lastIndex: number, bytes: number): void {
    this.#inFlight.push({ lastIndex, bytes });
    this.#bytesInFlight += bytes;
    this.next = lastIndex + 1;
  }

  /** Records a verified index, which completes all requests up to that index. Returns whether the index has advanced. */
  accept(index: number): boolean {
    let count = 0;
    while (count < this.#inFlight.length && this.#inFlight[count]!.lastIndex <= index)
      this.#bytesInFlight -= this.#inFlight[count++]!.bytes;
    if (count > 0) this.#inFlight.splice(0, count);
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    return true;
  }

  becomeProbe(next: number = this.match + 1): void {
    this.state = "probe";
    this.next = Math.max(next, this.match + 1);
    this.probing = false;
    this.#clear();
  }

  becomeReplicate(): void {
    this.state = "replicate";
    this.next = this.match + 1;
    this.probing = false;
    this.#clear();
  }

  /** `baseIndex`: the log still has all entries after this index, and the snapshot covers at least everything up to it. */
  becomeSnapshot(baseIndex: number): void {
    this.state = "snapshot";
    this.snapshotIndex = baseIndex;
    this.transfers = (this.transfers ?? 0) + 1;
    this.probing = false;
    this.#clear();
  }

  #clear(): void {
    this.reader.reset();
    this.#inFlight = [];
    this.#bytesInFlight = 0;
  }
}
