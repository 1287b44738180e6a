import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type MemberRecord, State } from "../../gen/membership.ts";
import { ringNeighbours } from "../overlay.ts";
import type { Suspicion } from "./suspicion.ts";

/** What this node knows about one member. */
export interface Member {
  record: MemberRecord;
  /** The highest incarnation that the member itself has sent to this node. */
  selfReported: number;
  /** When this node saw the member enter its current state. */
  since: number;
  suspicion: Suspicion | undefined;
  /** Whether the application was told `joined`, and not yet `failed` or `left`. */
  announced: boolean;
  readonly hash: number;
  /** Hash of its record: see `hashRecord`. */
  sum: number;
  /** Index in the probe ring, or -1 if the member is not in service. */
  place: number;
}

/** Record hashes are summed in this many buckets. Members compare the sums before they send records: see record-sync.ts. */
export const bucketCount = 64;

export function isInService({ record }: Member): boolean {
  return record.state === State.ALIVE || record.state === State.SUSPECT;
}

/** All members that a node knows, including dead and departed members, but not the node itself. */
export class MemberList {
  readonly #random: Random;
  readonly #byId = new Map<NodeId, Member>();
  readonly #gone = new Set<Member>();
  /** Members in service, in the order in which they are probed (SWIM §4.3). */
  readonly #ring: Member[] = [];
  #at = 0;
  /** Undefined until it is needed, and after one of them has left the service. */
  #neighbors: readonly Member[] | undefined;
  /** Members that have entered the service since the neighbors were chosen. Only they can displace a neighbor. */
  readonly #newcomers = new Set<Member>();
  /** For each bucket, the sum of its records' hashes. It does not depend on their order. */
  readonly #sums = new Uint32Array(bucketCount);

  constructor(random: Random) {
    this.#random = random;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** Number of members that are alive or suspected. */
  get inService(): number {
    return this.#ring.length;
  }

  /** Members that are dead or have left. */
  get gone(): ReadonlySet<Member> {
    return this.#gone;
  }

  /** The member that left first. Otherwise the one that failed first, which may still return. */
  leastNeeded(): Member | undefined {
    let least: Member | undefined;
    for (const member of this.#gone) {
      least ??= member;
      const { state } = member.record;
      if (state === least.record.state ? member.since < least.since : state === State.LEFT) least = member;
    }
    return least;
  }

  get(id: NodeId): Member | undefined {
    return this.#byId.get(id);
  }

  values(): IterableIterator<Member> {
    return this.#byId.values();
  }

  add(record: MemberRecord, now: number): Member {
    const hash = hashText(record.id);
    const member: Member = {
      record,
      selfReported: 0,
      since: now,
      suspicion: undefined,
      announced: false,
      hash,
      sum: hashRecord(hash, record),
      place: -1,
    };
    this.#byId.set(record.id, member);
    this.#addToSums(member, 1);
    this.#updateRing(member);
    return member;
  }

  replace(member: Member, record: MemberRecord, now: number): void {
    this.#addToSums(member, -1);
    if (record.state !== member.record.state) member.since = now;
    member.record = record;
    member.sum = hashRecord(member.hash, record);
    this.#addToSums(member, 1);
    this.#updateRing(member);
  }

  remove(member: Member): void {
    this.#addToSums(member, -1);
    this.#byId.delete(member.record.id);
    this.#gone.delete(member);
    if (member.place >= 0) this.#leaveRing(member);
  }

  /**
   * The next member to probe. Each member is returned once per round, and the order is shuffled for every round. So every
   * member probes a dead member within two rounds, and the probes of all members together are spread as if at random.
   */
  next(): Member | undefined {
    if (this.#at >= this.#ring.length) this.#shuffle();
    return this.#ring[this.#at++];
  }

  /** Up to `count` different members in service, drawn at random from all or from `among`. */
  sample(count: number, except?: NodeId, among: readonly Member[] = this.#ring): Member[] {
    const drawn: Member[] = [];
    const { length } = among;
    for (let tries = 0; tries < count * 3 + 3 && drawn.length < Math.min(count, length); tries++) {
      const member = among[this.#random.between(0, length - 1)]!;
      if (member.record.id !== except && !drawn.includes(member)) drawn.push(member);
    }
    return drawn;
  }

  /** The members in service next to this node on three circles of id hashes. Members with the same list choose each other. */
  neighbors(own: NodeId): readonly Member[] {
    if (this.#neighbors !== undefined && this.#newcomers.size === 0) return this.#neighbors;
    const candidates = this.#neighbors === undefined ? this.#ring : [...this.#neighbors, ...this.#newcomers];
    const ids = candidates.map(({ record }) => record.id);
    this.#newcomers.clear();
    this.#neighbors = ringNeighbours(ids, own).map((id) => this.#byId.get(id)!);
    return this.#neighbors;
  }

  /** The members in service that follow this node on the circle of id hashes. */
  successors(id: NodeId, count: number): NodeId[] {
    const own = hashText(id);
    const distance = ({ hash }: Member): number => (hash - own) >>> 0;
    return [...this.#ring]
      .sort((a, b) => distance(a) - distance(b))
      .slice(0, count)
      .map(({ record }) => record.id);
  }

  /** The bucket sums, including the node's own record. */
  sums(own: { readonly hash: number; readonly sum: number }): number[] {
    const sums = [...this.#sums];
    const bucket = bucketOf(own.hash);
    sums[bucket] = (sums[bucket]! + own.sum) >>> 0;
    return sums;
  }

  #addToSums(member: Member, sign: 1 | -1): void {
    this.#sums[bucketOf(member.hash)]! += sign * member.sum;
  }

  /** Moves a member into or out of the ring, according to its state. */
  #updateRing(member: Member): void {
    if (isInService(member)) {
      this.#gone.delete(member);
      if (member.place < 0) this.#joinRing(member);
    } else {
      this.#gone.add(member);
      if (member.place >= 0) this.#leaveRing(member);
    }
  }

  /** Inserts at a random place, so that not all members probe a newcomer at the same time. */
  #joinRing(member: Member): void {
    if (this.#neighbors !== undefined) this.#newcomers.add(member);
    const place = this.#random.between(0, this.#ring.length);
    this.#put(this.#ring[place] ?? member, this.#ring.length);
    this.#put(member, place);
  }

  /** Removes a member without skipping another one. Members already probed in this round stay in front. */
  #leaveRing(member: Member): void {
    this.#newcomers.delete(member);
    if (this.#neighbors?.includes(member)) this.#neighbors = undefined;
    let gap = member.place;
    if (gap < this.#at) {
      this.#at--;
      this.#put(this.#ring[this.#at]!, gap);
      gap = this.#at;
    }
    const last = this.#ring.pop()!;
    if (gap < this.#ring.length) this.#put(last, gap);
    member.place = -1;
  }

  #put(member: Member, place: number): void {
    this.#ring[place] = member;
    member.place = place;
  }

  #shuffle(): void {
    for (let last = this.#ring.length - 1; last > 0; last--) {
      const drawn = this.#random.between(0, last);
      const member = this.#ring[last]!;
      this.#put(this.#ring[drawn]!, last);
      this.#put(member, drawn);
    }
    this.#at = 0;
  }
}

export function bucketOf(hash: number): number {
  return hash % bucketCount;
}

/** 32 bits of FNV-1a with murmur3's finalizer. */
export function hashText(text: string, seed = 0x811c9dc5): number {
  let hash = seed;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return avalanche(hash);
}

/** A signed 32-bit hash of id, incarnation and state. These decide which record wins, unless two nodes use the same id. */
export function hashRecord(member: number, { incarnation, state }: MemberRecord): number {
  const low = avalanche((member ^ (incarnation >>> 0)) + state);
  const hash = avalanche(low ^ Math.floor(incarnation / 2 ** 32)) | 0;
  // Otherwise half of all suspicions would have the hash of their refutation.
  return state === State.SUSPECT ? ~hash : hash;
}

function avalanche(hash: number): number {
  let h = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}
