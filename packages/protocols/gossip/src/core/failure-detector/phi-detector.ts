import type { NodeId } from "@coterie/ports";
import type { MembershipSettings } from "../membership/settings.ts";
import type { DetectorContext, FailureDetector } from "./failure-detector.ts";
import { PhiAccrual } from "./phi-accrual.ts";

/** Each member probes this many neighbours and is probed by the same number, however large the cluster is. */
const neighbourCount = 5;
/** Phi 8: one false suspicion in 10^8 heartbeats. */
const threshold = 8;
const samplesMax = 200;

interface Neighbour {
  readonly accrual: PhiAccrual;
  /** Sequence numbers of the pings whose replies are not overdue, oldest first. */
  sequences: number[];
  hasProgressed: () => boolean;
  suspected: boolean;
}

/**
 * Phi accrual behind the same interface as SWIM. Each member pings the next few members on the circle of id hashes in every
 * period, learns how regularly each replies, and suspects those that are silent for too long. There are no indirect probes:
 * several neighbours probe each member, and their suspicions confirm each other.
 */
export class PhiDetector implements FailureDetector {
  readonly #intervalMs: number;
  readonly #context: DetectorContext;
  readonly #neighbours = new Map<NodeId, Neighbour>();
  #beatAt: number;
  readonly #counts = { heartbeats_total: 0, failed_probes_total: 0 };

  constructor(
    { probeIntervalMs }: Pick<MembershipSettings, "probeIntervalMs">,
    context: DetectorContext,
    now: number,
  ) {
    this.#intervalMs = probeIntervalMs;
    this.#context = context;
    this.#beatAt = now;
  }

  /** All neighbours are checked at each heartbeat. One more drops the last of them, or its downtime would count as an interval. */
  get deadline(): number {
    return this.#context.inService + this.#neighbours.size === 0 ? Number.POSITIVE_INFINITY : this.#beatAt;
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    this.#beatAt = now + this.#intervalMs;
    const neighbours = this.#context.successors(neighbourCount);
    for (const id of this.#neighbours.keys()) if (!neighbours.includes(id)) this.#neighbours.delete(id);
    for (const id of neighbours) this.#check(id, now);
  }

  #check(id: NodeId, now: number): void {
    let one = this.#neighbours.get(id);
    if (one === undefined) {
      one = {
        accrual: this.#newAccrual(now),
        sequences: [],
        hasProgressed: this.#context.watch(id),
        suspected: false,
      };
      this.#neighbours.set(id, one);
    }
    const replyMs = this.#context.replyMs(id);
    const suspected = one.accrual.phi(now - replyMs) >= threshold && !one.hasProgressed();
    if (suspected && !one.suspected) {
      this.#counts.failed_probes_total++;
      this.#context.suspect(id, now);
    }
    one.suspected = suspected;
    const sequence = this.#context.sequence();
    one.sequences = [...one.sequences, sequence].slice(-1 - Math.floor(replyMs / this.#intervalMs));
    this.#counts.heartbeats_total++;
    this.#context.send(id, { $case: "ping", value: { sequence, introduce: false } });
  }

  #newAccrual(now: number): PhiAccrual {
    const interval = this.#intervalMs;
    const options = {
      samplesMax,
      firstIntervalMs: interval,
      deviationMinMs: interval / 5,
      pauseMs: interval,
    };
    return new PhiAccrual(options, now);
  }

  acknowledged(from: NodeId, sequence: number, now: number): void {
    const one = this.#neighbours.get(from);
    // A reply to an older ping does not show that the member is still up.
    if (!one?.sequences.includes(sequence)) return;
    one.accrual.heartbeat(now);
    one.hasProgressed = this.#context.watch(from);
  }

  notAcknowledged(): void {}

  postpone(ms: number): void {
    for (const { accrual } of this.#neighbours.values()) accrual.postpone(ms);
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts };
  }
}
