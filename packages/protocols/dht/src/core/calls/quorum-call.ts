import type { NodeId } from "@coterie/ports";
import type { Entry, ReplicaStatus, Stamp } from "../../gen/dht.ts";
import type { Identifier } from "../identifiers.ts";
import { combine, isSameStamp, laterOf, type Merge } from "../storage/entry.ts";
import { expiryOf, lacksExpiry, tombstoneOf } from "../storage/expiry.ts";
import { type TableKind, unknownSince } from "../storage/unknown-writes.ts";

export interface CallRules extends TableKind {
  /** Like `merge`, for the replies to a read. The result may be too large to be stored. */
  readonly mergeAnySize?: Merge | undefined;
  readonly wall: () => number;
}

interface Answer {
  readonly foundedAt: number;
  readonly entry?: Entry | undefined;
  readonly newer?: Stamp | undefined;
  /** For a read: the replica's horizon at the key, its wall clock, and the time that its value has left by that clock. */
  readonly horizonMs?: number | undefined;
  readonly wallMs?: number | undefined;
  readonly leftMs?: number | undefined;
}

/** After this many pauses, the nodes whose replies count are asked again too, because their quorum may have fallen. */
const askAllEvery = 5;

/** A read or write in progress: which replicas were asked, which replied, and whether the replies are a quorum. */
export class QuorumCall {
  readonly number: number;
  readonly id: Identifier;
  readonly key: string;
  /** The entry to be written; undefined for a read. */
  entry: Entry | undefined;
  needed: number;
  /** The quorum of each node that has replied. */
  readonly quorums: Map<NodeId, number> = new Map();
  /** Number of replicas to ask at a time. */
  width: number;
  /** The number of the key's owners, if no other nodes' replies count. */
  owners: number = Number.POSITIVE_INFINITY;
  /** How long the caller waits, and until when. */
  timeoutMs: number = Number.POSITIVE_INFINITY;
  deadline: number = Number.POSITIVE_INFINITY;
  /** The result of a lookup, if one was needed. Used until all of these nodes have been asked. */
  holders: readonly NodeId[] | undefined;
  /**
   * The nodes whose replies count: replicas that have all values in the key's range. If two tables that were founded separately
   * have met, only nodes of the older table count. Nodes of the younger table first have to copy the older table's values.
   */
  sure: readonly NodeId[] = [];
  /** The earliest date with which a replica would take the write, of those that have found it too old. */
  retryWallMs: number | undefined;
  readonly #rules: CallRules;
  readonly #replies = new Map<NodeId, Answer>();
  /** The replies without those whose values another replica would refuse. */
  #answers = this.#replies;
  /** Whether a reply has a value that expires, and whether one has a horizon. */
  #expires = false;
  #hasHorizon = false;
  /** The number of replicas that have found the write too old. */
  #outdated = 0;
  readonly #waiting = new Set<NodeId>();
  readonly #asked = new Set<NodeId>();
  readonly #full = new Set<NodeId>();
  /** Nodes that were asked since the last pause. */
  readonly #tried = new Set<NodeId>();
  #isSecondRound = false;
  #pauses = 0;

  constructor(
    about: { readonly number: number; readonly id: Identifier; readonly key: string; readonly entry?: Entry },
    needed: number,
    width: number,
    rules: CallRules,
  ) {
    this.number = about.number;
    this.id = about.id;
    this.key = about.key;
    this.entry = about.entry;
    this.needed = needed;
    this.width = width;
    this.#rules = rules;
  }

  get asked(): readonly NodeId[] {
    return [...this.#asked];
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0;
  }

  get isRefused(): boolean {
    return this.#full.size > 0;
  }

  /** The nodes to ask now, from the candidates in order. `replacesFull`: readers also ask the nodes behind the owners. */
  next(candidates: readonly NodeId[], replacesFull = true): readonly NodeId[] {
    const missing = this.width - this.sure.length - this.#waiting.size - (replacesFull ? 0 : this.#full.size);
    const fresh = candidates.filter((node) => !this.#waiting.has(node) && !this.#tried.has(node));
    const chosen = this.isDisputed ? fresh : fresh.slice(0, Math.max(0, missing));
    for (const node of chosen) {
      this.#waiting.add(node);
      this.#tried.add(node);
      this.#asked.add(node);
    }
    return chosen;
  }

  /** All candidates were asked. After the pause, those that were not authoritative may be asked again. */
  pause(): void {
    this.holders = undefined;
    this.#tried.clear();
    if (++this.#pauses % askAllEvery !== 0) for (const node of this.sure) this.#tried.add(node);
  }

  silent(node: NodeId): void {
    this.#waiting.delete(node);
  }

  refused(node: NodeId): void {
    this.#waiting.delete(node);
    this.#full.add(node);
  }

  /** A replica has found the write too old. */
  outdated(node: NodeId, retryWallMs: number): void {
    this.#waiting.delete(node);
    this.#outdated++;
    this.retryWallMs = Math.min(retryWallMs, this.retryWallMs ?? retryWallMs);
  }

  /** Whether the write needs a later date, because too few nodes remain that are likely to reply. */
  isOutdated(isSilent: (node: NodeId) => boolean): boolean {
    return (
      this.#outdated > 0 && (this.#outdated > this.width - this.needed || [...this.#waiting].every(isSilent))
    );
  }

  answered(node: NodeId, status: ReplicaStatus | undefined, said: Pick<Answer, "entry" | "newer">): void {
    const { foundedAt = 0, horizonMs, wallMs } = status ?? {};
    this.#waiting.delete(node);
    const { entry, newer } = said;
    const expiry = entry && !this.entry ? expiryOf(entry) : undefined;
    const leftMs = expiry === undefined || lacksExpiry(entry!) ? undefined : expiry - this.#rules.wall();
    this.#expires ||= expiry !== undefined;
    this.#replies.set(node, { entry, newer, foundedAt, horizonMs, wallMs, leftMs });
    this.#hasHorizon ||= horizonMs !== undefined;
    this.#count(this.#hasHorizon ? this.#withoutRefused() : this.#replies);
  }

  #withoutRefused(): Map<NodeId, Answer> {
    const all = [...this.#replies.values()];
    if (all.every(({ entry }) => isSame(entry, all[0]!.entry))) return this.#replies;
    // The horizons of a younger table say nothing about the values of an older one.
    const oldest = Math.min(...all.map(({ foundedAt }) => foundedAt || Number.POSITIVE_INFINITY));
    const isRefused = (entry: Entry): boolean =>
      all.some(
        ({ foundedAt, horizonMs, entry: held }) =>
          foundedAt === oldest &&
          horizonMs &&
          !isSame(held, entry) &&
          unknownSince(this.#rules, held, entry) <= horizonMs,
      );
    return new Map([...this.#replies].filter(([, { entry }]) => !entry || !isRefused(entry)));
  }

  #count(answers: Map<NodeId, Answer>): void {
    let sure: NodeId[] = [];
    let oldest = Number.POSITIVE_INFINITY;
    for (const [node, { foundedAt }] of answers) {
      if (foundedAt > 0 && foundedAt < oldest) [oldest, sure] = [foundedAt, []];
      if (foundedAt === oldest) sure.push(node);
    }
    this.#answers = answers;
    this.sure = sure;
  }

  get isEnough(): boolean {
    return this.sure.length >= this.needed && !this.isDisputed;
  }

  /** Whether the replicas disagree on whether the value has expired. */
  get isDisputed(): boolean {
    return this.#expiry === "disputed";
  }

  /**
   * Whether the value that a read has found has expired. One clock may be wrong, so that needs a quorum. Replicas that lack the
   * value count once all were asked, if none objects. Unless all owners have replied, their clocks must have passed the expiry.
   */
  get #expiry(): "no" | "expired" | "disputed" {
    const latest = this.#expires ? this.#latest(undefined) : undefined;
    if (latest === undefined || expiryOf(latest) === undefined) return "no";
    const holders = [...this.#answers.values()].filter(
      ({ entry, leftMs }) => leftMs !== undefined && isSame(entry, latest),
    );
    const expired = holders.filter(({ leftMs }) => leftMs! <= 0);
    const objections = holders.length - expired.length;
    if (objections >= this.needed || (objections > 0 && expired.length === 0)) return "no";
    if (expired.length >= this.needed) return "expired";
    if (objections > 0 || this.#pauses === 0) return "disputed";
    if (this.sure.length >= Math.max(this.owners, this.needed)) return "expired";
    const agrees = ({ wallMs }: Answer): boolean =>
      wallMs !== undefined &&
      expired.every((one) => one.wallMs !== undefined && one.wallMs + one.leftMs! <= wallMs);
    const others = this.sure.map((node) => this.#answers.get(node)!).filter((one) => !expired.includes(one));
    return expired.length + others.filter(agrees).length >= this.needed ? "expired" : "disputed";
  }

  /** The newest or merged entry of all replies, including those of replicas that are still copying. */
  get found(): Entry | undefined {
    return this.#combined(this.#rules.mergeAnySize ?? this.#rules.merge);
  }

  /** The entry for read repair. It leaves out replies that would make it too large to be stored. */
  get repair(): Entry | undefined {
    return this.#combined(this.#rules.merge);
  }

  #combined(merge: Merge | undefined): Entry | undefined {
    const latest = this.#latest(merge);
    return latest && this.#expiry === "expired" ? tombstoneOf(latest) : latest;
  }

  #latest(merge: Merge | undefined): Entry | undefined {
    let found: Entry | undefined;
    for (const { entry, leftMs = 0 } of this.#answers.values()) {
      // Of equal versions, read repair needs one that has not expired.
      if (found === undefined || (leftMs > 0 && isSame(entry, found))) found = entry;
      else if (entry) found = combine(found, entry, merge) ?? found;
    }
    return found;
  }

  /** The nodes that have exactly this version, or none if `entry` is undefined. */
  agreed(entry: Entry | undefined): readonly NodeId[] {
    return [...this.#answers].filter(([, answer]) => isSame(entry, answer.entry)).map(([node]) => node);
  }

  /**
   * The timestamp of an entry that was written before this write but has a later timestamp, because its writer's clock was
   * ahead. This write then needs an even later timestamp. Undefined on the second attempt: an entry that still has a later
   * timestamp was written concurrently and wins.
   */
  get overtakenBy(): Stamp | undefined {
    if (this.#isSecondRound) return undefined;
    let newest: Stamp | undefined;
    for (const { newer } of this.#answers.values()) newest = laterOf(newest, newer);
    return newest;
  }

  /** Repeats the write with a later timestamp. */
  again(entry: Entry): void {
    // An attempt without a quorum may not have met the entry that overtakes it.
    this.#isSecondRound ||= this.isEnough;
    this.retryWallMs = undefined;
    this.#outdated = 0;
    this.entry = entry;
    this.#replies.clear();
    this.sure = [];
    this.#waiting.clear();
    this.#tried.clear();
  }
}

function isSame(one: Entry | undefined, other: Entry | undefined): boolean {
  return isSameStamp(one?.stamp, other?.stamp);
}
