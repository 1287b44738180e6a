import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Digest, Holdings, MemberRecord, Message, Page } from "../../gen/membership.ts";
import type { MessageKind } from "../failure-detector/failure-detector.ts";
import { bucketCount, bucketOf, isInService } from "./member-list.ts";
import { type HashedRecord, type MemberStates, recordBytes } from "./member-states.ts";
import type { MembershipSettings } from "./settings.ts";
import { TokenBucket } from "./token-bucket.ts";
import { bulkRecords, TrickleTimer } from "./trickle-timer.ts";

/** Maximum size of the records or hashes in one message. */
const pageBytesMax = 32 * 1024;
const hashBytes = 4;
/** Members never send more hashes than this in one message. Longer messages are rejected. */
const hashesMax = (2 * pageBytesMax) / hashBytes;
/** How many other members to name to a peer when no bandwidth is left to sync with it. */
const introductions = 8;
/** While many records change, syncs are this many gossip intervals apart. */
const quickIntervals = 5;
/** In clusters above this size members sync less often, because each sync compares more records. */
const unscaledMembers = 32;
/** One of this many regular syncs is with any member, instead of a neighbor. */
const syncsPerStranger = 8;

/**
 * Anti-entropy between two members (push-pull, Demers §1.3): all members end up with the same records, even if gossip
 * was lost. Bucket sums are compared first, then hashes, then records, so two members that agree, which is the usual
 * case, exchange one packet each. A joining member runs the same sync with an empty list.
 *
 *     initiator    digest: sums of buckets ->
 *                  <- holdings: the hash of each record, in buckets that differ                              peer
 *                  page: records that the peer lacks; hashes of records that the initiator lacks ->
 *                  <- page: the records asked for
 */
export class RecordSync {
  readonly #states: MemberStates;
  readonly #settings: MembershipSettings;
  readonly #random: Random;
  readonly #send: (to: NodeId, kind: MessageKind) => void;
  readonly #timer: TrickleTimer;
  readonly #bandwidth: TokenBucket;
  #regularSyncs = 0;
  readonly counts = {
    comparisons_total: 0,
    comparisons_agreed_total: 0,
    comparisons_referred_total: 0,
    comparisons_cut_short_total: 0,
  };

  constructor(
    states: MemberStates,
    settings: MembershipSettings,
    random: Random,
    send: (to: NodeId, kind: MessageKind) => void,
    now: number,
  ) {
    this.#states = states;
    this.#settings = settings;
    this.#random = random;
    this.#send = send;
    this.#timer = new TrickleTimer(settings.gossipIntervalMs * quickIntervals, random, now);
    this.#bandwidth = new TokenBucket(settings.syncBytesPerSecond, now);
  }

  get deadline(): number {
    return this.#states.members.inService === 0 ? Number.POSITIVE_INFINITY : this.#timer.nextAt;
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    const doublings = Math.max(0, Math.ceil(Math.log2(this.#states.size / unscaledMembers)));
    // While many records change, the lists differ too much for members to choose each other.
    const neighbors = this.#timer.isQuick ? undefined : this.#states.neighbors;
    this.#timer.step(this.#settings.syncIntervalMs * (1 + doublings), now);
    // The sync follows the reply: see `probeAnswered`.
    if (neighbors !== undefined && ++this.#regularSyncs % syncsPerStranger === 0)
      return this.#states.probeAnyMember();
    const [member] = this.#states.members.sample(1, undefined, neighbors);
    if (member !== undefined) this.start(member.record.id);
  }

  /**
   * Only its neighbors gossip to a member. If a stranger answers its probe, as a helper or as the target, the member may be cut off
   * from them. So it syncs with that stranger.
   */
  probeAnswered(by: NodeId): void {
    if (this.#states.isStranger(by)) this.start(by);
  }

  /** Counts records that were new to this member, from any message. */
  learned(count: number, now: number): void {
    if (count > 0) this.#timer.learned(count, now);
  }

  start(to: NodeId): void {
    this.counts.comparisons_total++;
    this.#send(to, { $case: "digest", value: { sums: this.#states.sums() } });
  }

  /**
   * Returns the hashes of this member's records in the buckets that differ. During a cold start, thousands of members may ask a
   * seed at once. When the bandwidth limit is reached, further peers are referred to other members.
   */
  receiveDigest(from: NodeId, { sums }: Digest, now: number): void {
    if (sums.length !== bucketCount) {
      this.#states.counts.refused_total++;
      return;
    }
    const differing = new Set<number>();
    for (const [bucket, sum] of this.#states.sums().entries())
      if (sum !== sums[bucket]) differing.add(bucket);
    if (differing.size === 0) {
      this.counts.comparisons_agreed_total++;
      return this.#send(from, { $case: "page", value: { records: [], wanted: [] } });
    }
    if (!this.#sendHoldings(from, differing, now)) this.#refer(from);
  }

  /** Returns whether any hashes were sent. */
  #sendHoldings(to: NodeId, differing: ReadonlySet<number>, now: number): boolean {
    const byBucket = new Map<number, number[]>([...differing].map((bucket) => [bucket, []]));
    for (const { hash, sum } of this.#states.hashedRecords()) byBucket.get(bucketOf(hash))?.push(sum);
    let said = false;
    let holdings: Holdings = { buckets: [], hashes: [] };
    for (const [bucket, hashes] of this.#rotated(byBucket)) {
      if (!this.#bandwidth.take((1 + hashes.length) * hashBytes, now)) {
        this.counts.comparisons_cut_short_total++;
        break;
      }
      said = true;
      holdings.buckets.push(bucket);
      for (const hash of hashes) holdings.hashes.push(hash);
      if (holdings.hashes.length * hashBytes < pageBytesMax) continue;
      this.#send(to, { $case: "holdings", value: holdings });
      holdings = { buckets: [], hashes: [] };
    }
    if (holdings.buckets.length > 0) this.#send(to, { $case: "holdings", value: holdings });
    return said;
  }

  /** Starts at a random item, so that peers that get only some of the items get different ones and can exchange them. */
  #rotated<Item>(items: Iterable<Item>): Item[] {
    const all = [...items];
    const first = this.#random.between(0, Math.max(0, all.length - 1));
    return [...all.slice(first), ...all.slice(0, first)];
  }

  #refer(to: NodeId): void {
    this.counts.comparisons_referred_total++;
    const { members, own } = this.#states;
    const records = [own, ...members.sample(introductions, to).map(({ record }) => record)];
    this.#send(to, { $case: "page", value: { records, wanted: [] } });
  }

  /** Sends the records that the peer lacks and asks for those that this member lacks. */
  receiveHoldings(from: NodeId, { buckets, hashes }: Holdings, now: number): void {
    if (hashes.length > hashesMax) {
      this.#states.counts.refused_total++;
      return;
    }
    const compared = new Set(buckets);
    const theirs = new Set(hashes);
    const ours: HashedRecord[] = [];
    for (const one of this.#states.hashedRecords()) if (compared.has(bucketOf(one.hash))) ours.push(one);
    const own = new Set(ours.map(({ sum }) => sum));
    const wanted = hashes.filter((hash) => !own.has(hash));
    let lacking = ours.filter(({ sum }) => !theirs.has(sum));
    // The sums differ but no hash does: two records have the same hash. Send all records of the bucket.
    if (wanted.length === 0 && lacking.length === 0) lacking = ours;
    this.#sendPages(from, lacking, wanted, now);
  }

  receivePage(from: NodeId, { records, wanted }: Page, now: number): void {
    // Bulk records are not gossiped. Syncs are frequent at that time and send each member only the records it lacks.
    const source = records.length >= bulkRecords ? "bulk" : "sync";
    for (const record of records) this.#states.merge(record, from, source, now);
    if (wanted.length === 0) return;
    const hashes = new Set(wanted);
    const held = [...this.#states.hashedRecords()].filter(({ sum }) => hashes.has(sum));
    this.#sendPages(from, held, [], now);
  }

  #withAge(record: MemberRecord, now: number): MemberRecord {
    const member = this.#states.members.get(record.id);
    return member && !isInService(member) ? { ...record, goneMs: Math.ceil(now - member.since) } : record;
  }

  #sendPages(to: NodeId, held: readonly HashedRecord[], wanted: number[], now: number): void {
    let records: MemberRecord[] = [];
    let bytes = 0;
    let asked = wanted;
    const flush = (): void => {
      if (records.length + asked.length > 0)
        this.#send(to, { $case: "page", value: { records, wanted: asked } });
      records = [];
      bytes = 0;
      asked = [];
    };
    for (const one of this.#rotated(held)) {
      const record = this.#withAge(one.record, now);
      const more = recordBytes(record);
      if (!this.#bandwidth.take(more, now)) {
        this.counts.comparisons_cut_short_total++;
        break;
      }
      records.push(record);
      bytes += more;
      if (bytes >= pageBytesMax) flush();
    }
    flush();
  }
}

/** Whether a message carries many records, or the hashes of many. */
export function isBulk(kind: Message["kind"]): boolean {
  return kind?.$case === "page" || kind?.$case === "holdings";
}

/** The approximate size of the records and hashes in a message for which `isBulk` is true; otherwise 0. */
export function bulkBytes({ $case, value }: MessageKind): number {
  if ($case === "holdings") return value.buckets.length + value.hashes.length * hashBytes;
  if ($case !== "page") return 0;
  return value.records.reduce((sum, record) => sum + recordBytes(record), value.wanted.length * hashBytes);
}
