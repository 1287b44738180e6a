import type { NodeId } from "@coterie/ports";
import type { Lap, Message } from "../gen/election.ts";
import type { ElectionCore, ElectionCoreOptions, ElectionEffect } from "./election-core.ts";
import { LeaderState } from "./leader-state.ts";

/** A message that the neighbour has not confirmed yet. */
interface Unconfirmed {
  readonly lap: Lap;
  /** Number of neighbours that did not confirm the message and were skipped. */
  readonly skipped: number;
  readonly until: number;
}

/** Maximum number of laps of a message. Without a limit, a failed candidate's message would circulate forever. */
const lapsMax = 2;

/**
 * Chang and Roberts' algorithm: ids are passed round a ring, and the highest participating id returns to its node, which then
 * leads. The paper assumes that no message and no node is lost. Here, neighbours confirm each message. A neighbour that does
 * not confirm is skipped.
 */
export class RingCore implements ElectionCore {
  readonly state: LeaderState = new LeaderState();
  readonly #options: ElectionCoreOptions;
  readonly #unconfirmed: Map<number, Unconfirmed> = new Map();
  #lastNumber = 0;
  /** The time until which this node participates and stops messages with lower ids. 0 if it does not participate. */
  #participatesUntil = 0;
  #wakeAt = Number.NEGATIVE_INFINITY;
  /** Whether this node has waited for messages from an existing leader, which it does once after its start. */
  #listened = false;
  #effects: ElectionEffect[] = [];
  sent = 0;

  constructor(options: ElectionCoreOptions) {
    this.#options = options;
  }

  get deadline(): number {
    let earliest = this.#wakeAt;
    for (const { until } of this.#unconfirmed.values()) earliest = Math.min(earliest, until);
    return earliest;
  }

  advance(now: number): void {
    for (const [number, { lap, skipped, until }] of [...this.#unconfirmed])
      if (now >= until && this.#unconfirmed.delete(number)) this.#sendOn(lap, skipped + 1, now);
    if (now < this.#wakeAt) return;
    if (this.state.leader === this.#options.id) this.#announce(now);
    else if (this.#listened) this.#elect(now);
    else this.#wakeAt = now + this.#options.silenceMs;
    this.#listened = true;
  }

  receive(from: NodeId, { kind }: Message, now: number): void {
    if (kind?.$case === "taken") this.#unconfirmed.delete(kind.value);
    if (kind?.$case === "answer") this.#onAnswer(kind.value.term, now);
    if (kind?.$case !== "lap") return;
    this.#send(from, { kind: { $case: "taken", value: kind.value.number } });
    this.#handle(kind.value, now);
  }

  #handle(lap: Lap, now: number): void {
    this.state.observeTerm(lap.term);
    if (lap.elected) this.#onElected(lap, now);
    else this.#onCandidate(lap, now);
  }

  #onCandidate(lap: Lap, now: number): void {
    const { id } = this.#options;
    if (lap.candidate === id) {
      // The id has returned to its node, which leads unless another leader was elected in the meantime.
      if (this.state.leader === null) this.#lead(now);
    } else if (lap.candidate > id) {
      this.#participate(now);
      this.#pass(lap, now);
    } else if (this.state.leader === id) this.#announce(now);
    else if (now >= this.#participatesUntil) this.#elect(now);
  }

  #onElected(lap: Lap, now: number): void {
    const { id, silenceMs } = this.#options;
    if (lap.candidate === id) return;
    if (!this.state.follow(lap.candidate, lap.term)) {
      // If this node has a leader, that leader's announcements reach the sender. With an answer, both leaders could go on
      // raising their terms forever.
      if (this.state.leader === null)
        this.#send(lap.candidate, { kind: { $case: "answer", value: { term: this.state.latest } } });
      return;
    }
    this.#participatesUntil = 0;
    this.#wakeAt = now + silenceMs;
    for (const [number, unconfirmed] of this.#unconfirmed)
      if (!unconfirmed.lap.elected) this.#unconfirmed.delete(number);
    this.#pass(lap, now);
  }

  /** Called when the sender has followed a leader with a later term, and would reject this node's term. */
  #onAnswer(term: number, now: number): void {
    this.state.observeTerm(term);
    if (this.state.leader === this.#options.id && term > this.state.term) this.#lead(now);
  }

  #elect(now: number): void {
    const { id } = this.#options;
    this.state.clearLeader();
    this.#participate(now);
    this.#sendOn({ number: 0, candidate: id, term: this.state.latest, elected: false, hops: 1 }, 0, now);
  }

  #participate(now: number): void {
    this.#participatesUntil = now + this.#options.silenceMs;
    if (this.state.leader !== this.#options.id) this.#wakeAt = this.#participatesUntil;
  }

  #lead(now: number): void {
    this.#participatesUntil = 0;
    this.state.follow(this.#options.id, this.state.latest + 1);
    this.#announce(now);
  }

  /** Announces the leader to all nodes. Repeated as a heartbeat. */
  #announce(now: number): void {
    const { id, heartbeatIntervalMs } = this.#options;
    this.#wakeAt = now + heartbeatIntervalMs;
    this.#sendOn({ number: 0, candidate: id, term: this.state.term, elected: true, hops: 1 }, 0, now);
  }

  #pass(lap: Lap, now: number): void {
    if (lap.hops < lapsMax * this.#options.nodes().length)
      this.#sendOn({ ...lap, hops: lap.hops + 1 }, 0, now);
  }

  /** Sends a message to the next neighbour that confirms it, or handles it here if no neighbour does. */
  #sendOn(lap: Lap, skipped: number, now: number): void {
    const to = this.#neighbours()[skipped];
    // Skipped nodes count too. Otherwise, the last message of a failed leader would circulate longer the more nodes are down.
    const hops = lap.hops + skipped;
    if (to === undefined) return this.#handle({ ...lap, hops }, now);
    const numbered = { ...lap, hops, number: ++this.#lastNumber };
    this.#unconfirmed.set(numbered.number, { lap, skipped, until: now + this.#options.answerTimeoutMs });
    this.sent++;
    this.#send(to, { kind: { $case: "lap", value: numbered } });
  }

  /** The other nodes in ring order, which is the order of their ids. */
  #neighbours(): readonly NodeId[] {
    const { id, nodes } = this.#options;
    const others = nodes()
      .filter((node) => node !== id)
      .sort();
    return [...others.filter((node) => node > id), ...others.filter((node) => node < id)];
  }

  #send(to: NodeId, message: Message): void {
    this.#effects.push({ type: "send", to, message });
  }

  drain(): readonly ElectionEffect[] {
    const effects = [...this.#effects, ...this.state.takeChange()];
    this.#effects = [];
    return effects;
  }
}
