import type { AllowUndefined } from "@coterie/clocks";
import { checkCount, checkDuration, checkOptions } from "../arguments.ts";
import { Reader } from "../bytes/reader.ts";
import { Writer } from "../bytes/writer.ts";
import { CorruptBytesError } from "../errors.ts";
import { type Codec, checkedCodec, readWith } from "../kernel/codec.ts";
import { normalizeValue } from "../kernel/normalize.ts";
import { checkReplicaId } from "../sequence/replicas.ts";

export interface AwarenessOptions {
  readonly replica: string;
  /** A replica is considered offline if no message has arrived from it for this long. Default 30,000. */
  readonly timeoutMs?: number;
  /** Maximum number of known replicas. Further replicas are ignored. Default 1,024. */
  readonly replicasMax?: number;
}

/** The ids of replicas that joined, changed their state, or left. */
export interface AwarenessChange {
  readonly joined: readonly string[];
  readonly updated: readonly string[];
  readonly left: readonly string[];
}

/**
 * Presence: who is online and what they are doing, such as their names, cursors and selections. Each replica writes only its
 * own state, and its newest state wins. The states of offline replicas are deleted. The caller passes the current time as
 * `nowMs`, from any monotonic clock.
 */
export interface Awareness<T> {
  /** The states of all replicas that are online, including this one. */
  readonly states: ReadonlyMap<string, T>;
  /** Sets this replica's state; undefined marks the replica as offline. Returns the message to broadcast. */
  set(state: T | undefined, nowMs: number): Uint8Array;
  /**
   * Removes replicas that have been silent for too long. Call this at least twice per timeout, and broadcast `message` if it is
   * set: the message keeps this replica online, and tells restarted replicas where to continue.
   */
  tick(nowMs: number): { readonly left: readonly string[]; readonly message: Uint8Array | undefined };
  /**
   * All known states with their ages, for a replica that joins. The ages ensure that an offline replica times out everywhere at
   * the same moment. `nowMs` defaults to the last time passed to this object.
   */
  snapshot(nowMs?: number): Uint8Array;
  /** Applies a message. If the message is invalid, throws CorruptBytesError and changes nothing. */
  apply(message: Uint8Array, nowMs: number): AwarenessChange;
}

interface Entry<T> {
  /** Grows with each write by the replica, to at least `nowMs`. The state with the higher clock is newer. */
  readonly clock: number;
  /** Undefined if the replica has left. The entry is kept until the timeout, so that late messages have no effect. */
  readonly state: T | undefined;
  readonly lastSeenMs: number;
}

const MESSAGE = 0xc6;
/** Far below the largest safe integer, so that a replica can always write a higher clock than any clock that it receives. */
const CLOCK_MAX = 2 ** 52;

export function createAwareness<T>(codec: Codec<T>, options: AllowUndefined<AwarenessOptions>): Awareness<T> {
  return new AwarenessReplica(codec, options as AwarenessOptions);
}

class AwarenessReplica<T> implements Awareness<T> {
  readonly #codec: Codec<T>;
  readonly #replica: string;
  readonly #timeoutMs: number;
  readonly #replicasMax: number;
  readonly #entries = new Map<string, Entry<T>>();
  /** Whether a replica has sent a lower clock than the known one. It may have been restarted under its old id. */
  #hasSeenOlder = false;
  #lastSentMs = 0;
  /** The latest `nowMs` passed to this object. */
  #nowMs = 0;

  constructor(codec: Codec<T>, options: AwarenessOptions) {
    checkOptions(options, ["replica", "timeoutMs", "replicasMax"]);
    const { replica, timeoutMs = 30_000, replicasMax = 1024 } = options;
    checkReplicaId(replica);
    checkDuration("timeoutMs", timeoutMs);
    checkCount("replicasMax", replicasMax);
    this.#codec = checkedCodec(codec);
    this.#replica = replica;
    this.#timeoutMs = timeoutMs;
    this.#replicasMax = replicasMax;
  }

  get states(): ReadonlyMap<string, T> {
    const states = new Map<string, T>();
    for (const [replica, { state }] of this.#entries) if (state !== undefined) states.set(replica, state);
    return states;
  }

  set(state: T | undefined, nowMs: number): Uint8Array {
    // If the caller's clock continues across a restart, the first state after the restart is already the newest.
    const time = Math.min(Math.floor(nowMs) || 0, CLOCK_MAX / 2);
    const clock = Math.max((this.#entries.get(this.#replica)?.clock ?? 0) + 1, time);
    const entry = {
      clock,
      state: state === undefined ? state : normalizeValue(this.#codec, state),
      lastSeenMs: nowMs,
    };
    const message = this.#encode([[this.#replica, entry]]);
    this.#entries.set(this.#replica, entry);
    this.#lastSentMs = nowMs;
    this.#nowMs = nowMs;
    return message;
  }

  tick(nowMs: number): { readonly left: readonly string[]; readonly message: Uint8Array | undefined } {
    const left: string[] = [];
    this.#nowMs = nowMs;
    for (const [replica, { state, lastSeenMs }] of this.#entries) {
      if (replica === this.#replica || nowMs - lastSeenMs < this.#timeoutMs) continue;
      this.#entries.delete(replica);
      if (state !== undefined) left.push(replica);
    }
    const own = this.#entries.get(this.#replica)?.state;
    const due = own !== undefined && nowMs - this.#lastSentMs >= this.#timeoutMs / 2;
    const message = due ? this.set(own, nowMs) : undefined;
    if (!this.#hasSeenOlder) return { left, message };
    this.#hasSeenOlder = false;
    // A restarted replica finds its old clock in the snapshot, and continues above it.
    return { left, message: this.snapshot(nowMs) };
  }

  snapshot(nowMs: number = this.#nowMs): Uint8Array {
    const entries = [...this.#entries];
    const ages = entries.map(([replica, { lastSeenMs }]) =>
      replica === this.#replica ? 0 : Math.max(0, Math.round(nowMs - lastSeenMs)),
    );
    return this.#encode([agesEntry(ages, entries), ...entries]);
  }

  apply(message: Uint8Array, nowMs: number): AwarenessChange {
    const change = { joined: [] as string[], updated: [] as string[], left: [] as string[] };
    const decoded = this.#decode(message, nowMs);
    const [entries, isOwnMessage] = [withAges(decoded), decoded.length === 1];
    this.#nowMs = nowMs;
    for (const [replica, entry] of entries) {
      // The state has timed out, although the sender still considers the replica online.
      if (nowMs - entry.lastSeenMs >= this.#timeoutMs && replica !== this.#replica) continue;
      const before = this.#entries.get(replica);
      if (before !== undefined && entry.clock <= before.clock) {
        // Only a replica's own message counts. Replicas that answered snapshots with snapshots might never stop.
        this.#hasSeenOlder ||= isOwnMessage && entry.clock < before.clock && replica !== this.#replica;
        continue;
      }
      if (replica === this.#replica) this.#supersede(entry.clock, nowMs);
      else if (before !== undefined || this.#entries.size < this.#replicasMax) {
        this.#entries.set(replica, entry);
        if (before?.state === undefined && entry.state !== undefined) change.joined.push(replica);
        else if (before?.state !== undefined)
          (entry.state === undefined ? change.left : change.updated).push(replica);
      }
    }
    return change;
  }

  /** A peer knows a later state of this replica, from before a restart. The next write must have a higher clock. */
  #supersede(clock: number, nowMs: number): void {
    const state = this.#entries.get(this.#replica)?.state;
    this.#entries.set(this.#replica, { clock, state, lastSeenMs: nowMs });
    // Makes the next tick send the state again, with a higher clock.
    this.#lastSentMs = Number.NEGATIVE_INFINITY;
  }

  #encode(entries: readonly (readonly [string, Entry<T>])[]): Uint8Array {
    const writer = new Writer();
    writer.byte(MESSAGE);
    writer.uint(entries.length);
    for (const [replica, { clock, state }] of entries) {
      writer.text(replica);
      writer.uint(clock);
      writer.byte(state === undefined ? 0 : 1);
      if (state !== undefined) this.#codec.write(writer, state);
    }
    return writer.sealed();
  }

  #decode(message: Uint8Array, lastSeenMs: number): [string, Entry<T>][] {
    const reader = Reader.sealed(message);
    if (reader.byte() !== MESSAGE) throw new CorruptBytesError("they are not an awareness message");
    const entries: [string, Entry<T>][] = [];
    for (let left = reader.count(3); left > 0; left--) {
      const replica = reader.text();
      const clock = reader.uint();
      const here = reader.byte();
      if (replica === "" || clock > CLOCK_MAX || here > 1) throw new CorruptBytesError("an entry is invalid");
      entries.push([
        replica,
        { clock, state: here === 1 ? readWith(this.#codec, reader) : undefined, lastSeenMs },
      ]);
    }
    reader.finish();
    return entries;
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "Awareness";
  }
}

/** The id of the entry that contains all ages begins with this prefix. A replica id cannot begin with it. */
const AGES = "\0ages";

/**
 * The ages of all entries, encoded as an additional first entry. The clock of this entry is the sum of all other clocks. If the
 * sum does not match, the ages belong to other entries, and are ignored.
 */
function agesEntry<T>(ages: readonly number[], entries: readonly [string, Entry<T>][]): [string, Entry<T>] {
  return [[AGES, ...ages].join(" "), { clock: clocksOf(entries), state: undefined, lastSeenMs: 0 }];
}

function withAges<T>(entries: readonly [string, Entry<T>][]): [string, Entry<T>][] {
  const others = entries.filter(([replica]) => !replica.startsWith(AGES));
  const [id, first] = entries[0] ?? [""];
  const ages = id.split(" ").slice(1).map(Number);
  const fits = id.startsWith(AGES) && ages.length === others.length && first?.clock === clocksOf(others);
  if (!fits || !ages.every((age) => age >= 0)) return others;
  return others.map(([replica, entry], at) => [
    replica,
    { ...entry, lastSeenMs: entry.lastSeenMs - ages[at]! },
  ]);
}

/** The sum of all clocks, modulo the largest clock. */
function clocksOf<T>(entries: readonly [string, Entry<T>][]): number {
  return entries.reduce((sum, [, { clock }]) => (sum + clock) % CLOCK_MAX, 0);
}
