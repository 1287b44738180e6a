import type { NodeId } from "@coterie/host";
import type { Entry, ReplicaStatus, Stamp } from "../../gen/dht.ts";
import type { Identifier } from "../identifiers.ts";
import { combine, compareStamps, laterOf, type Merge, stampOf } from "../storage/entry.ts";

interface Answer {
  readonly foundedAt: number;
  readonly entry?: Entry | undefined;
  readonly newer?: Stamp | undefined;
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
  /** How long the caller waits, and until when. */
  timeoutMs: number = Number.POSITIVE_INFINITY;
  deadline: number = Number.POSITIVE_INFINITY;
  /** The result of a lookup, if one was needed. Used until all of these nodes have been asked. */
  holders: readonly NodeId[] | undefined;
  readonly #merge: Merge | undefined;
  readonly #mergeAnySize: Merge | undefined;
  readonly #answers = new Map<NodeId, Answer>();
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
    merge?: Merge,
    mergeAnySize: Merge | undefined = merge,
  ) {
    this.number = about.number;
    this.id = about.id;
    this.key = about.key;
    this.entry = about.entry;
    this.needed = needed;
    this.width = width;
    this.#merge = merge;
    this.#mergeAnySize = mergeAnySize;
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
    const chosen = fresh.slice(0, Math.max(0, missing));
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

  answered(node: NodeId, status: ReplicaStatus | undefined, said: Omit<Answer, "foundedAt">): void {
    this.#waiting.delete(node);
    this.#answers.set(node, { ...said, foundedAt: status?.foundedAt ?? 0 });
  }

  /**
   * The nodes whose replies count: replicas that have all values in the key's range. If two tables that were founded separately
   * have met, only nodes of the older table count. Nodes of the younger table first have to copy the older table's values.
   */
  get sure(): readonly NodeId[] {
    const known = [...this.#answers].filter(([, { foundedAt }]) => foundedAt > 0);
    const oldest = Math.min(...known.map(([, { foundedAt }]) => foundedAt));
    return known.filter(([, { foundedAt }]) => foundedAt === oldest).map(([node]) => node);
  }

  get isEnough(): boolean {
    return this.sure.length >= this.needed;
  }

  /** The newest or merged entry of all replies, including those of replicas that are still copying. */
  get found(): Entry | undefined {
    return this.#combined(this.#mergeAnySize);
  }

  /** The entry for read repair. It leaves out replies that would make it too large to be stored. */
  get repair(): Entry | undefined {
    return this.#combined(this.#merge);
  }

  #combined(merge: Merge | undefined): Entry | undefined {
    let found: Entry | undefined;
    for (const { entry } of this.#answers.values())
      if (entry) found = found ? (combine(found, entry, merge) ?? found) : entry;
    return found;
  }

  /** The nodes that have exactly this version, or none if `entry` is undefined. */
  agreed(entry: Entry | undefined): readonly NodeId[] {
    const has = (other: Entry | undefined): boolean =>
      entry && other ? compareStamps(stampOf(entry), stampOf(other)) === 0 : entry === other;
    return [...this.#answers].filter(([, answer]) => has(answer.entry)).map(([node]) => node);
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
    this.#isSecondRound = true;
    this.entry = entry;
    this.#answers.clear();
    this.#waiting.clear();
    this.#tried.clear();
  }
}
