import { createHybridClock, type HybridClock } from "@coterie/clocks";
import { deleteOldest, Fifo } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Entry, Stamp } from "../../gen/dht.ts";
import { identifierOf } from "../identifiers.ts";
import { type Content, isNewer, laterOf, stampOf } from "../storage/entry.ts";
import type { TableCoreOptions, TableEffect } from "../table-core.ts";
import { KeyWrites } from "./key-writes.ts";
import { type CallRules, QuorumCall } from "./quorum-call.ts";
import { type LinkRate, WriteBacklog } from "./write-backlog.ts";

export interface ClientCallsOptions
  extends CallRules,
    Pick<TableCoreOptions, "clock" | "writer" | "keepDeletedMs"> {
  /** Pause before replicas are asked again. */
  readonly pauseMs: number;
  readonly tell: (effect: TableEffect) => void;
  readonly linkRate?: LinkRate | undefined;
}

const rememberedMax = 8_192;

/** The reads and writes of a node's callers, independent of how replicas are found. */
export class ClientCalls {
  readonly backlog: WriteBacklog;
  readonly #options: ClientCallsOptions;
  readonly #calls: Map<number, QuorumCall> = new Map();
  readonly #writes: Map<string, KeyWrites> = new Map();
  /** The latest timestamps of keys whose write has failed or is dated ahead. Neither the clock nor a quorum may show them. */
  readonly #remembered: Map<string, Stamp> = new Map();
  /** Paused calls, in the order in which they continue. */
  readonly #paused: Fifo<{ readonly at: number; readonly go: (now: number) => void }> = new Fifo();
  #numbered = 0;
  #clock: HybridClock;
  #writer: string;

  constructor(options: ClientCallsOptions) {
    this.#options = options;
    [this.#clock, this.#writer] = [options.clock, options.writer];
    this.backlog = new WriteBacklog(options.linkRate);
  }

  get size(): number {
    return this.#calls.size;
  }

  get deadline(): number {
    return this.#paused.first?.at ?? Number.POSITIVE_INFINITY;
  }

  advance(now: number): void {
    while (this.#paused.first && this.#paused.first.at <= now) this.#paused.shift()!.go(now);
  }

  pause(now: number, go: (now: number) => void): void {
    this.#paused.push({ at: now + this.#options.pauseMs, go });
  }

  /** A unique number for a call or lookup. */
  number(): number {
    return ++this.#numbered;
  }

  /** Starts a call. `needed` replicas must reply, and `width` replicas are asked at a time. */
  begin(
    key: string,
    entry: Entry | undefined,
    needed: number,
    width: number,
    now: number,
    timeoutMs: number = Number.POSITIVE_INFINITY,
  ): QuorumCall {
    const about = { number: this.number(), id: identifierOf(key), key, ...(entry && { entry }) };
    const call = new QuorumCall(about, needed, width, this.#options);
    call.timeoutMs = timeoutMs;
    call.deadline = now + timeoutMs;
    this.#calls.set(call.number, call);
    if (entry === undefined) return call;
    const writes = this.#writes.get(key) ?? new KeyWrites(stampOf(entry));
    writes.begin(call);
    this.#writes.set(key, writes);
    return call;
  }

  /** Creates the entry to be written. Its timestamp follows this node's earlier writes of the key. */
  entry(key: string, content: Content): Entry {
    const latest = this.#writes.get(key)?.latest ?? this.#remembered.get(key);
    const follows = laterOf(latest, content.follows ?? content.after);
    const { keepDeletedMs } = this.#options;
    // A clock that stayed far ahead after a correction or a restart would keep all tombstones until that date.
    if (this.#clock.aheadMs > (Number.isFinite(keepDeletedMs) ? keepDeletedMs / 100 : 60_000))
      [this.#clock, this.#writer] = [createHybridClock(this.#options), this.#newWriter()];
    const { wallMs, logical } = this.#clock.now();
    const stamp = { wallMs, logical, writer: this.#writer };
    const entry = entryOf(key, content, isNewer(stamp, follows) ? stamp : this.#after(follows!));
    if (this.#options.merge && !this.#options.siblings && !entry.deleted)
      entry.since = content.since ?? entry.stamp;
    return entry;
  }

  /** The timestamp that directly follows another. It leaves the clock alone, so a wrong date stays with its key. */
  #after({ wallMs, logical }: Stamp): Stamp {
    const next = logical + 1;
    return { wallMs: wallMs + (next >> 16), logical: next % 2 ** 16, writer: this.#newWriter() };
  }

  /** A writer id for times that may have been used before. An expiry needs "#" and digits, and no opening begins with 0. */
  #newWriter(): string {
    return `${this.#options.writer}#0${this.number()}`;
  }

  /** Whether a caller is still waiting for this call. */
  isOpen({ number }: QuorumCall): boolean {
    return this.#calls.has(number);
  }

  /** Call when a quorum has replied. If a write must be repeated with a later timestamp, prepares that and returns true. */
  isRedated(call: QuorumCall): boolean {
    const { entry, key, number } = call;
    if (entry === undefined) return false;
    const writes = this.#writes.get(key)!;
    const follows = laterOf(call.overtakenBy, writes.boundOf(number));
    // A later call that was acknowledged has superseded all that this one must supersede.
    const isSuperseded = !this.#options.merge && writes.acknowledged > number;
    if (follows === undefined || isSuperseded || isNewer(stampOf(entry), follows)) return false;
    // Only a deletion overtakes a value that is merged.
    if (this.#options.merge)
      writes.again(
        call,
        this.entry(key, {
          ...entry,
          after: entry.deleted ? entry.after : follows,
          since: undefined,
          follows,
        }),
      );
    else writes.again(call, this.#inOrder(call, follows, writes));
    return true;
  }

  /** Prepares to repeat a write that replicas have found too old. Returns false if a later call has superseded it. */
  redate(call: QuorumCall): boolean {
    const { entry, key, number, retryWallMs } = call;
    const writes = this.#writes.get(key)!;
    const follows = laterOf({ wallMs: retryWallMs!, logical: 0, writer: "" }, writes.boundOf(number))!;
    if (this.#options.merge) writes.again(call, this.entry(key, { ...entry!, since: undefined, follows }));
    else if (writes.acknowledged < number) writes.again(call, this.#inOrder(call, follows, writes));
    else {
      call.sure = writes.holders;
      return false;
    }
    return true;
  }

  /** The entry that supersedes `follows`, but none of this node's later calls. */
  #inOrder({ key, entry, number }: QuorumCall, follows: Stamp, writes: KeyWrites): Entry {
    // A later call's entry may hide an acknowledged one, and may never reach a quorum by itself.
    const stored = writes.laterEntry(number, follows);
    // A deletion completes no value, because a full replica would refuse that.
    if (stored && (stored.deleted || !entry!.deleted)) return stored;
    const redated = entryOf(key, entry!, this.#after(follows));
    writes.raiseBound(number, stampOf(redated));
    return redated;
  }

  /**
   * Fails a write that has not been sent yet, if the links to `needed` of these nodes are overloaded. Returns whether it does.
   * The failure follows a pause, so that a caller who retries in a loop cannot block the event loop.
   */
  sheds(call: QuorumCall, nodes: readonly NodeId[], needed: number, now: number): boolean {
    if (!call.entry || call.asked.length > 0 || !this.backlog.refuses(call, nodes, needed, now)) return false;
    this.pause(now, () => this.finish(call, "overloaded"));
    return true;
  }

  finish(call: QuorumCall, type: "done" | "full" | "overloaded"): void {
    this.#end(call.number, type === "done");
    this.#options.tell({ type, call });
  }

  abandon(number: number): void {
    this.#end(number, false);
  }

  #end(number: number, isDone: boolean): void {
    const call = this.#calls.get(number);
    this.#calls.delete(number);
    if (call?.entry === undefined) return;
    const writes = this.#writes.get(call.key)!;
    writes.end(call, isDone);
    if (!writes.isOver) return;
    this.#writes.delete(call.key);
    this.#remembered.delete(call.key);
    if (writes.failed || writes.latest.wallMs >= Math.floor(this.#options.wall()))
      this.#remembered.set(call.key, writes.latest);
    if (this.#remembered.size > rememberedMax) deleteOldest(this.#remembered);
  }
}

function entryOf(
  key: string,
  { value, deleted, after, confirmed, expiresAtMs }: Content,
  stamp: Stamp,
): Entry {
  return { key, value, deleted, stamp, after, confirmed, since: undefined, expiresAtMs };
}
