import type { HybridStamp, WallClock } from "@coterie/clocks";
import { murmur3 } from "@coterie/hashing";
import { type Core, deleteOldest, type Effect, type Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Entry, ReplicaRecord } from "../../gen/replica.ts";
import type { MapSettings } from "../../options.ts";
import { RumorCore, type RumorCoreOptions, type RumorMessage } from "../dissemination/rumor-core.ts";
import { listOf, type Peers } from "../peers.ts";
import {
  AntiEntropyCore,
  type AntiEntropyOptions,
  type SlowPeer,
  type SyncMessage,
} from "./anti-entropy-core.ts";
import { entryBytes, rumorId } from "./entry.ts";
import { MapClock } from "./map-clock.ts";
import { type Doubt, Replica } from "./replica.ts";

export type MapMessage = { readonly $case: "rumors"; readonly value: RumorMessage<Entry> } | SyncMessage;

/** A peer has another `treeDepth`, or has sent an entry beyond one of this node's limits. */
export interface Mismatch {
  readonly type: "mismatch";
  readonly peer: NodeId;
  readonly option: "treeDepth" | "keyLengthMax" | "valueBytesMax";
  /** The peer's depth, or the size of its key or value. */
  readonly found: number;
}

/** The earliest of several doubts, and their number. */
export interface Doubts extends Doubt {
  readonly count: number;
}

/** Effects of the core besides sending and persisting. */
export type MapOwn =
  | SlowPeer
  | Mismatch
  /** The map refuses calls from now on. */
  | { readonly type: "stopped"; readonly doubts: Doubts }
  /** No value is in doubt any longer, so the map accepts calls again. */
  | { readonly type: "resumed" }
  /** The map has applied `whenAwayTooLong` to a batch of values. */
  | { readonly type: "settled"; readonly doubts: Doubts }
  /** The value of a key has changed, or the key was deleted. */
  | { readonly type: "changed"; readonly entry: Entry }
  /** All writes of this node up to this ticket are on its disk. */
  | { readonly type: "durable"; readonly ticket: number }
  /** The machine clocks of this node and a peer differ: this node's clock is ahead by `aheadMs`. */
  | { readonly type: "clocks"; readonly peer: NodeId; readonly aheadMs: number }
  /** The map's timestamps are ahead of this machine's clock, because some node's clock was wrong. */
  | { readonly type: "ahead"; readonly aheadMs: number };

export type MapEffect = Effect<MapMessage, ReplicaRecord, MapOwn>;

export interface MapCoreOptions
  extends Omit<AntiEntropyOptions, "random">,
    Pick<
      MapSettings<never>,
      "dormantMs" | "dormantCopies" | "treeDepth" | "entriesMax" | "driftMaxMs" | "whenAwayTooLong"
    > {
  /** Node id and epoch, so that writer ids are unique across restarts. */
  readonly writer: string;
  /** See `Replica.opening`. */
  readonly opening: number;
  readonly rumors: MapSettings<never>["rumors"] & Pick<RumorCoreOptions<Entry>, "rumorsMax" | "rememberMax">;
}

/** Maximum number of peers whose wrong clocks or options are remembered as reported. */
const apartMax = 20_000;
/** A doubt has no effect on calls for this many intervals, because another peer may know that the value was deleted. */
const doubtIntervals = 8;

/**
 * A replicated map. Rumors quickly spread each write to nearly all nodes, anti-entropy brings it to the rest, and tombstones
 * keep deleted keys deleted (Demers et al. 1987, sections 1.5 and 2).
 */
export class MapCore implements Core<MapMessage, ReplicaRecord, MapOwn> {
  readonly replica: Replica;
  readonly #options: MapCoreOptions;
  readonly #rumors: RumorCore<Entry>;
  readonly #sync: AntiEntropyCore;
  readonly #sweepEveryMs: number;
  #sweepAt: number;
  readonly #machine: WallClock;
  readonly #clock: MapClock;
  /** Peers whose machine clocks differ too much from this node's. */
  readonly #apart: Set<NodeId> = new Set();
  /** The mismatches that were reported. */
  readonly #mismatches: Set<string> = new Set();
  #isAhead = false;
  #isStopped = false;
  /** The doubts that were settled and not yet reported. */
  #settled: Doubts | undefined;
  #tickets = 0;
  #records: ReplicaRecord[] = [];
  readonly #changes: MapOwn[] = [];

  /** `last` is the latest timestamp in the restored state. */
  constructor(
    options: MapCoreOptions,
    parts: { machine: WallClock; last: HybridStamp; random: Random; now: number },
  ) {
    const { id, peers, certificateMs, dormantMs, dormantCopies } = options;
    const { random, now } = parts;
    this.#options = options;
    this.#machine = parts.machine;
    this.#clock = new MapClock(parts.machine, options.driftMaxMs, parts.last);
    this.replica = new Replica(
      { ...options, keepsDormant: (key) => keeps(key, id, peers, dormantCopies) },
      {
        clock: this.#clock,
        opening: options.opening,
        sink: {
          record: (record) => void this.#records.push(record),
          changed: (entry) => void this.#changes.push({ type: "changed", entry }),
        },
      },
    );
    this.#rumors = new RumorCore<Entry>({
      ...options.rumors,
      id,
      peers,
      random: random.fork("rumors"),
      links: options.links,
      idOf: rumorId,
      bytesOf: entryBytes,
      classify: (entry, _, at) => this.#learn(entry, at),
      messageBytesMax: options.messageBytesMax,
      contactsMax: Math.ceil(64 * options.rumors.k),
    });
    const syncs = random.fork("sync");
    // Random, so that nodes that started together do not sync at the same moment.
    const firstAt = now + syncs.float() * options.intervalMs;
    this.#sync = new AntiEntropyCore({ ...options, random: syncs }, this.replica, firstAt);
    this.#sweepEveryMs = Math.max(1, Math.min(certificateMs, dormantMs || certificateMs) / 8);
    this.#sweepAt = now + this.#sweepEveryMs;
  }

  get deadline(): number {
    return Math.min(this.#rumors.deadline, this.#sync.deadline, this.#sweepAt);
  }

  /** The doubts for which the map refuses calls. It goes on syncing, because a peer may still end them. */
  get stoppedBy(): Doubts | undefined {
    if (!this.#isStopped) return undefined;
    const { withheld } = this.replica;
    const first = withheld.values().next().value;
    return first && { ...first, count: withheld.size };
  }

  /** Sets a key, or deletes it if `value` is `null`. Returns the write's ticket: see the `durable` effect. */
  write(key: string, value: Uint8Array | null, now: number): number {
    const before = this.replica.get(key);
    this.#rumors.tell(this.replica.write(key, value, this.#options.writer, now), now);
    if (before) this.#rumors.supersede(rumorId(before));
    return ++this.#tickets;
  }

  /** Sends the latest writes, because the node closes. */
  flush(): void {
    this.#rumors.flush();
  }

  advance(now: number): void {
    if (now >= this.#sweepAt) {
      this.replica.tombstones.sweep(now);
      this.#sweepAt = now + this.#sweepEveryMs;
    }
    this.#rumors.advance(now);
    this.#sync.advance(now);
    this.#watchDoubts(now);
  }

  receive(from: NodeId, message: MapMessage, now: number): void {
    this.#checkLimits(from, message);
    if (message.$case === "rumors") this.#rumors.receive(from, message.value, now);
    else {
      this.#clock.peerAgrees = this.#agrees(from, message.value.syncState?.wallMs ?? 0);
      this.#sync.receive(from, this.#checkDepth(from, message), now);
      this.#clock.peerAgrees = false;
    }
    this.#watchDoubts(now);
  }

  #watchDoubts(now: number): void {
    const { intervalMs, whenAwayTooLong } = this.#options;
    const { withheld } = this.replica;
    const graceMs = doubtIntervals * intervalMs;
    if (withheld.size === 0) this.#setStopped(false);
    for (const doubt of withheld.values()) {
      if (now - doubt.at < graceMs) break;
      if (whenAwayTooLong === "stop") return this.#setStopped(true);
      this.replica.settle(doubt, whenAwayTooLong, now);
      this.#settled = { ...(this.#settled ?? doubt), count: (this.#settled?.count ?? 0) + 1 };
    }
    // The doubts of one sync are due at different moments, so a report waits for the others, but not without end.
    if (this.#settled && (withheld.size === 0 || now - this.#settled.at >= 2 * graceMs)) {
      this.#changes.push({ type: "settled", doubts: this.#settled });
      this.#settled = undefined;
    }
  }

  #setStopped(isStopped: boolean): void {
    if (this.#isStopped === isStopped) return;
    this.#isStopped = isStopped;
    const doubts = this.stoppedBy;
    this.#changes.push(doubts ? { type: "stopped", doubts } : { type: "resumed" });
  }

  #checkLimits(peer: NodeId, { $case, value }: MapMessage): void {
    for (const entry of $case === "rumors"
      ? value.rumors
      : $case === "request"
        ? value.give
        : value.entries) {
      const option = this.replica.limitExceededBy(entry);
      if (option === undefined) continue;
      const found = (option === "keyLengthMax" ? entry.key : entry.value).length;
      this.#report({ type: "mismatch", peer, option, found });
    }
  }

  /** A request from a tree of another depth gets no comparison. The peer then abandons its sync, and learns this node's depth. */
  #checkDepth(peer: NodeId, message: SyncMessage): SyncMessage {
    const found = message.value.syncState?.treeDepth;
    if (found === undefined || found === this.#options.treeDepth) return message;
    this.#report({ type: "mismatch", peer, option: "treeDepth", found });
    return message.$case === "request"
      ? { $case: "request", value: { ...message.value, compare: [], contexts: [] } }
      : message;
  }

  #report(mismatch: Mismatch): void {
    const id = `${mismatch.option} ${mismatch.peer}`;
    if (this.#mismatches.has(id)) return;
    this.#mismatches.add(id);
    if (this.#mismatches.size > apartMax) deleteOldest(this.#mismatches);
    this.#changes.push(mismatch);
  }

  /** Whether a peer's machine clock agrees with this node's. Peers that do not report their clock count as disagreeing. */
  #agrees(peer: NodeId, wallMs: number): boolean {
    if (wallMs === 0) return false;
    const aheadMs = this.#machine.wall() - wallMs;
    if (Math.abs(aheadMs) <= this.#options.driftMaxMs) {
      this.#apart.delete(peer);
      return true;
    }
    // Twice the limit, so that clocks near the limit do not fill the log with warnings.
    if (Math.abs(aheadMs) > 2 * this.#options.driftMaxMs && !this.#apart.has(peer)) {
      this.#apart.add(peer);
      if (this.#apart.size > apartMax) deleteOldest(this.#apart);
      this.#changes.push({ type: "clocks", peer, aheadMs });
    }
    return false;
  }

  /** Reports once that the map's timestamps are ahead of the machine clock. */
  #watchTime(): void {
    const isAhead = this.#clock.aheadMs > 2 * this.#options.driftMaxMs;
    if (isAhead && !this.#isAhead) this.#changes.push({ type: "ahead", aheadMs: this.#clock.aheadMs });
    this.#isAhead = isAhead;
  }

  drain(): readonly MapEffect[] {
    this.#watchTime();
    const rumors = this.#rumors.drain().filter((effect) => effect.type === "send");
    const effects: MapEffect[] = this.#changes.splice(0);
    if (this.#records.length > 0) {
      const whenDurable: MapEffect[] = [{ type: "durable", ticket: this.#tickets }];
      effects.push({ type: "persist", records: this.#records, whenDurable });
      this.#records = [];
    }
    for (const { to, message } of rumors) {
      // A rumor can wait for a peer until its key is deleted and the tombstone has retired.
      const value = {
        ...message,
        rumors: message.rumors.filter((entry) => !this.replica.hasOutlived(entry)),
      };
      if (value.rumors.length + value.known.length > 0)
        effects.push({ type: "send", to, message: { $case: "rumors", value } });
    }
    for (const effect of this.#sync.drain()) {
      const syncState = effect.type === "send" && effect.message.value.syncState;
      if (syncState) {
        syncState.wallMs = Math.floor(this.#machine.wall());
        syncState.treeDepth = this.#options.treeDepth;
      }
      effects.push(effect);
    }
    return effects;
  }

  /** Whether the message is routine traffic, for which no link needs to stay open. */
  isUpkeep(message: MapMessage): boolean {
    return message.$case !== "rumors" && this.#sync.isUpkeep(message);
  }

  metrics(): Readonly<Record<string, number>> {
    const named = (prefix: string, metrics: Readonly<Record<string, number>>) =>
      Object.fromEntries(Object.entries(metrics).map(([key, value]) => [`${prefix}_${key}`, value]));
    return {
      ...this.replica.metrics(),
      clock_ahead_ms: this.#clock.aheadMs,
      ...named("rumors", this.#rumors.metrics()),
      ...named("syncs", this.#sync.metrics()),
    };
  }

  #learn(entry: Entry, now: number): "new" | "known" | "refused" {
    const before = this.replica.get(entry.key);
    const merged = this.replica.merge(entry, now);
    if (merged === "new" && before) this.#rumors.supersede(rumorId(before));
    if (merged === "new") return "new";
    return merged === "unable" || merged === "doubtful" ? "refused" : "known";
  }
}

/** Whether this node is one of the `copies` nodes that keep the key, by rendezvous hashing over the known peers. */
function keeps(key: string, self: NodeId, peers: Peers, copies: number): boolean {
  if (copies < 1 || copies === Number.POSITIVE_INFINITY) return copies > 0;
  const rank = (node: NodeId): number => murmur3.string!(`${key}\n${node}`, 0x2545_f491);
  const own = rank(self);
  let before = 0;
  for (const peer of listOf(peers)) if (peer !== self && rank(peer) < own && ++before >= copies) return false;
  return true;
}
