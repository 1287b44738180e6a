import type { Core, NodeId, Random } from "@coterie/host";
import { type MemberRecord, type Message, State, type UserEvent } from "../../gen/membership.ts";
import type { DetectorContext, FailureDetector, MessageKind } from "../failure-detector/failure-detector.ts";
import { LocalHealth } from "../failure-detector/local-health.ts";
import { ProbeRelays } from "../failure-detector/probe-relays.ts";
import type { MembershipEffect, OwnEffect } from "./effects.ts";
import { Healing } from "./healing.ts";
import { firstIncarnation } from "./incarnation.ts";
import type { Member } from "./member-list.ts";
import { MemberStates, recordBytes } from "./member-states.ts";
import { isBulk, RecordSync } from "./record-sync.ts";
import type { MembershipSettings } from "./settings.ts";
import { UserEvents } from "./user-events.ts";

export interface MembershipParts {
  readonly id: NodeId;
  readonly address: string;
  /** Counts the restarts of this node. */
  readonly epoch: number;
  readonly cluster: number;
  readonly metadata: Uint8Array;
  readonly seeds: readonly string[];
  /** How many seeds are contacted at the start. Default: 1. */
  readonly seedsAtOnce?: number;
  readonly settings: MembershipSettings;
  readonly random: Random;
  readonly detector: (
    context: DetectorContext,
    health: LocalHealth,
    random: Random,
    now: number,
  ) => FailureDetector;
}

/** How many late wake-ups in a row count as stalls. A process that is always late must still detect failures. */
const stallsInRowMax = 3;
/** Size of a message without its gossip, in bytes. */
const overheadBytes = 64;

/** One member's pure core: membership, failure detection and gossip, by SWIM with Lifeguard. */
export class MembershipCore implements Core<Message, never, OwnEffect> {
  readonly states: MemberStates;
  readonly #cluster: number;
  readonly #settings: MembershipSettings;
  readonly #health: LocalHealth;
  readonly #detector: FailureDetector;
  readonly #relays: ProbeRelays;
  readonly #recordSync: RecordSync;
  readonly #healing: Healing;
  readonly #context: DetectorContext;
  readonly #effects: MembershipEffect[] = [];
  #gossipAt = Number.NEGATIVE_INFINITY;
  #sequence = 0;
  #stallsInRow = 0;
  #ignoreUntil = Number.NEGATIVE_INFINITY;
  /** Members that were asked for their own record in this protocol period. */
  readonly #asked = new Set<NodeId>();
  #askAgainAt = Number.NEGATIVE_INFINITY;
  #now: number;
  /** Application events, piggybacked on messages. */
  readonly #events: UserEvents;
  readonly #counts = { stalls_total: 0, packets_sent_total: 0, strangers_total: 0 };

  constructor(parts: MembershipParts, now: number) {
    const { id, address, metadata, settings, random } = parts;
    this.#now = now;
    this.#cluster = parts.cluster;
    this.#settings = settings;
    this.#health = new LocalHealth(settings.awarenessMax);
    const incarnation = firstIncarnation(parts.epoch, now);
    this.#events = new UserEvents(id, incarnation + parts.random.fork("events").between(0, 2 ** 30));
    const own: MemberRecord = { id, address, incarnation, state: State.ALIVE, metadata, accuser: "" };
    const emit = (effect: OwnEffect): void => void this.#effects.push(effect);
    const members = random.fork("members");
    this.states = new MemberStates(own, settings, this.#health, members, emit, (from) =>
      this.#requestRecord(from),
    );
    this.#context = this.#detectorContext();
    this.#relays = new ProbeRelays(this.#context, settings.probeTimeoutMs * 0.8);
    this.#detector = parts.detector(this.#context, this.#health, random.fork("detector"), now);
    const send = (to: NodeId, kind: MessageKind): void => this.#send(to, kind);
    this.#recordSync = new RecordSync(this.states, settings, random.fork("sync"), send, now);
    const healing = {
      states: this.states,
      intervalMs: settings.healIntervalMs,
      seedsAtOnce: parts.seedsAtOnce ?? 1,
      random: random.fork("heal"),
      syncWith: (to: NodeId) => this.#recordSync.start(to),
      contact: (seed: string) => emit({ type: "contact", address: seed }),
    };
    this.#healing = new Healing(healing, parts.seeds, now);
  }

  #detectorContext(): DetectorContext {
    const { members } = this.states;
    return {
      get inService() {
        return members.inService;
      },
      next: () => members.next()?.record.id,
      helpers: (count, except) => members.sample(count, except).map(({ record }) => record.id),
      successors: (count) => members.successors(this.states.own.id, count),
      isInService: (id) => (members.get(id)?.place ?? -1) >= 0,
      sequence: () => ++this.#sequence,
      send: (to, kind) => this.#send(to, kind),
      suspect: (id, now) => this.states.suspect(id, now),
    };
  }

  // --- Time --------------------------------------------------------------------------------------------------------

  get deadline(): number {
    if (this.states.isLeaving) return this.#gossipDeadline;
    return Math.min(
      this.#detector.deadline,
      this.#relays.deadline,
      this.states.deadline,
      this.#gossipDeadline,
      this.#recordSync.deadline,
      this.#healing.deadline,
    );
  }

  get #gossipDeadline(): number {
    const { members, gossipQueue } = this.states;
    const silent = gossipQueue.size === 0 && this.#events.queue.size === 0;
    const alone = members.inService === 0 && members.gone.size === 0;
    return silent || alone ? Number.POSITIVE_INFINITY : this.#gossipAt;
  }

  advance(now: number): void {
    if (this.#checkStall(now)) return;
    this.#stallsInRow = 0;
    if (now < this.deadline) return;
    if (!this.states.isLeaving) {
      this.#detector.advance(now);
      this.#relays.advance(now);
      this.states.advance(now);
      this.#recordSync.advance(now);
      this.#healing.advance(now);
    }
    if (now >= this.#gossipDeadline) this.#gossip(now);
  }

  /**
   * Runs before every input. Returns true if this process was stalled, that is, did not run while something was due. The
   * process cannot have received anything in that time, so the silence of other members does not count. All timeouts are
   * extended, and the local health gets worse. Only the first `stallsInRowMax` late wake-ups in a row count as stalls.
   */
  #checkStall(now: number): boolean {
    const lateMs = now - Math.max(this.deadline, this.#now);
    this.#now = now;
    if (lateMs <= this.#settings.stallToleranceMs) return false;
    if (this.#stallsInRow++ >= stallsInRowMax) {
      this.#stallsInRow = 0;
      return false;
    }
    this.#counts.stalls_total++;
    if (lateMs >= this.#settings.forgetAfterMs) this.#startOver(now);
    this.#health.worsen(1 + Math.floor(lateMs / this.#settings.probeIntervalMs));
    this.#detector.postpone(lateMs);
    this.#relays.postpone(lateMs);
    this.states.postpone(lateMs);
    return true;
  }

  /**
   * After a stall longer than `forgetAfterMs`, the other members have removed dead members and would learn about them from this
   * node again. So this node drops all members, keeps some of their addresses as seeds, and ignores the messages that were
   * buffered in its sockets.
   */
  #startOver(now: number): void {
    this.#ignoreUntil = now + this.#settings.probeTimeoutMs;
    this.#healing.addSeeds(this.states.removeAll());
  }

  // --- Messages ----------------------------------------------------------------------------------------------------

  receive(from: NodeId, message: Message, now: number): void {
    this.#checkStall(now);
    if (from === this.states.own.id || this.states.isLeaving || now < this.#ignoreUntil) return;
    if (message.cluster !== this.#cluster) {
      this.#counts.strangers_total++;
      return;
    }
    const { learned } = this.states;
    this.#dispatch(from, message, now);
    this.#recordSync.learned(this.states.learned - learned, now);
  }

  #dispatch(from: NodeId, message: Message, now: number): void {
    for (const record of message.records) this.states.merge(record, from, "gossip", now);
    for (const event of message.events)
      if (this.#events.receive(event)) this.#effects.push({ type: "event", event });
    this.states.heard(from, message.incarnation);
    const { kind } = message;
    switch (kind?.$case) {
      case "ping":
        return this.#acknowledge(from, kind.value);
      case "pingRequest":
        return this.#relays.requested(from, kind.value.sequence, kind.value.target, now);
      case "ack":
        return this.#acknowledged(from, kind.value.sequence, now);
      case "nack":
        return this.#detector.notAcknowledged(from, kind.value.sequence, now);
      case "digest":
        return this.#recordSync.receiveDigest(from, kind.value, now);
      case "holdings":
        return this.#recordSync.receiveHoldings(from, kind.value, now);
      case "page":
        return this.#recordSync.receivePage(from, kind.value, now);
      case "answer":
        this.#effects.push({ type: "answer", from, ...kind.value });
    }
  }

  #acknowledge(to: NodeId, { sequence, introduce }: { sequence: number; introduce: boolean }): void {
    this.#send(to, { $case: "ack", value: { sequence } }, introduce ? [this.states.own] : []);
  }

  #acknowledged(from: NodeId, sequence: number, now: number): void {
    if (!this.#relays.acknowledged(from, sequence)) this.#detector.acknowledged(from, sequence, now);
  }

  /** Asks a member for its own record, at most once per protocol period. */
  #requestRecord(id: NodeId): void {
    if (this.#now >= this.#askAgainAt) {
      this.#asked.clear();
      this.#askAgainAt = this.#now + this.#settings.probeIntervalMs;
    }
    if (this.#asked.has(id) || this.#asked.size >= this.#settings.membersMax) return;
    this.#asked.add(id);
    this.#send(id, { $case: "ping", value: { sequence: ++this.#sequence, introduce: true } });
  }

  /** Sends a message with as much gossip as fits, beginning with a suspicion of the receiver (Lifeguard §IV-C). */
  #send(to: NodeId, kind: Message["kind"], first: readonly MemberRecord[] = []): void {
    const records = [...first];
    const held = this.states.members.get(to)?.record;
    if (this.#settings.buddy && held !== undefined && held.state !== State.ALIVE) records.push(held);
    // Bulk messages carry no gossip, because they may be delayed on their lane.
    let room = isBulk(kind) ? 0 : this.#settings.packetBytesMax - overheadBytes;
    for (const record of records) room -= recordBytes(record);
    this.#post(to, kind, records, room);
  }

  #post(to: NodeId, kind: Message["kind"], records: MemberRecord[], room: number): boolean {
    const times = this.states.transmitsMax;
    // Application events get up to half of the space, so that neither events nor membership changes starve.
    const share = this.#events.queue.size > 0 ? room / 2 : 0;
    const gossip = this.states.gossipQueue.take(room - share, times);
    const events = this.#events.queue.take(room - gossip.bytes, times).items;
    records.push(...gossip.items);
    if (kind === undefined && records.length === 0 && events.length === 0) return false;
    this.#counts.packets_sent_total++;
    const { incarnation } = this.states.own;
    const message = { incarnation, records, events, kind, cluster: this.#cluster };
    this.#effects.push({ type: "send", to, message });
    return true;
  }

  /** Gossips to some random members and to a recently failed member, so that it can refute its death. */
  #gossip(now: number): void {
    this.#gossipAt = now + this.#settings.gossipIntervalMs;
    const targets: Member[] = this.states.members.sample(this.#settings.gossipFanout);
    for (const member of this.states.members.gone) {
      if (targets.length > this.#settings.gossipFanout) break;
      const lately = now - member.since < this.#settings.gossipToTheDeadMs;
      if (lately && member.record.state === State.DEAD) targets.push(member);
    }
    for (const { record } of targets)
      if (!this.#post(record.id, undefined, [], this.#settings.packetBytesMax - overheadBytes)) return;
  }

  // --- Calls of the node -------------------------------------------------------------------------------------------

  /** Syncs with a node that was found at a seed's address. This is how a node joins. */
  syncWith(id: NodeId, now: number): void {
    this.#checkStall(now);
    if (id !== this.states.own.id) this.#recordSync.start(id);
  }

  /** Sends an event to all members, including this one. An event with a timeout is a query. */
  publish(name: string, payload: Uint8Array, queryTimeoutMs = 0): UserEvent {
    const event = this.#events.publish(name, payload, queryTimeoutMs);
    this.#effects.push({ type: "event", event });
    return event;
  }

  answer({ origin, number }: UserEvent, payload: Uint8Array): void {
    this.#send(origin, { $case: "answer", value: { number, payload } });
  }

  addSeeds(addresses: readonly string[]): void {
    this.#healing.addSeeds(addresses);
  }

  /** Announces that this member leaves. `hasLeft` is true once enough members have been told. */
  leave(): void {
    if (!this.states.isLeaving) this.states.leave();
  }

  get hasLeft(): boolean {
    const { gossipQueue, own, members } = this.states;
    return this.states.isLeaving && (members.inService === 0 || !gossipQueue.has(own.id));
  }

  drain(): readonly MembershipEffect[] {
    return this.#effects.splice(0);
  }

  metrics(): Readonly<Record<string, number>> {
    const { states } = this;
    return {
      members: states.size,
      gone: states.members.gone.size,
      incarnation: states.own.incarnation,
      health_multiplier: this.#health.multiplier,
      news_waiting: states.gossipQueue.size,
      news_dropped_total: states.gossipQueue.dropped,
      ...this.#counts,
      ...states.counts,
      ...this.#events.counts,
      ...this.#recordSync.counts,
      ...this.#detector.metrics(),
    };
  }
}
