import type { ProbeAnswer, Report } from "../../gen/placement.ts";
import { Recent } from "./recent.ts";

/** A peer counts as unreachable after this many probes without any answer. */
const unansweredMax = 5;
/** Fewer bytes in a second delay no probe noticeably, even on the thinnest link. */
export const lightBytes: number = 1_500;
/** A link is busy if it carries this share of its measured rate. */
const busyShare = 0.2;

/** A part of the transport's `LinkStatus`. */
export interface Traffic {
  readonly deliveredBytes: number;
  readonly receivedBytes: number;
  readonly bytesPerSecond: number | undefined;
}

/** What a node has measured about another node, and what that node has reported. */
export class Peer {
  /**
   * The round trip of the last round, or the wait for an answer until then. It stays for a whole round, so that a lost probe
   * shows in reports. Infinity: unreachable. Undefined: not measured.
   */
  roundTripMs: number | undefined;
  /** The round trip of the last probe that was answered. */
  answerMs = 0;
  readonly answers: Recent = new Recent(5);
  /** Undefined while the peer is unreachable. */
  report: Report | undefined;
  /** The rate of the link, if the link has lately been the limit. */
  capacity: number | undefined;
  /** Bytes per second in the busier direction. */
  readonly rates: Recent = new Recent(5);
  #traffic: Traffic | undefined;
  #trafficAt = 0;
  #answeredProbe = Number.NEGATIVE_INFINITY;
  /** The probes since the last answer, and when the first of them was sent. */
  #unanswered = 0;
  #waitsSince = 0;

  probed(now: number): void {
    if (this.#unanswered++ === 0) this.#waitsSince = now;
  }

  answered({ sentAt, report }: ProbeAnswer, now: number): void {
    if (!(sentAt > this.#answeredProbe && sentAt <= now)) return;
    this.#answeredProbe = sentAt;
    this.#unanswered = 0;
    this.answerMs = now - sentAt;
    this.answers.add(this.answerMs);
    if (!this.isReachable) this.roundTripMs = this.answerMs;
    this.report = report;
  }

  /** Called when this node no longer probes the peer. */
  forget(): void {
    this.#unanswered = this.answerMs = 0;
    this.roundTripMs = this.report = undefined;
  }

  endRound(traffic: Traffic, now: number): void {
    const before = this.#traffic ?? traffic;
    const delivered = traffic.deliveredBytes - before.deliveredBytes;
    const bytes = Math.max(0, delivered, traffic.receivedBytes - before.receivedBytes);
    this.rates.add((1_000 * bytes) / Math.max(1_000, now - this.#trafficAt));
    this.capacity = traffic.bytesPerSecond;
    this.#traffic = traffic;
    this.#trafficAt = now;
    if (this.#unanswered > 0) this.roundTripMs = Math.max(this.answerMs, now - this.#waitsSince);
    else if (this.isReachable) this.roundTripMs = this.answerMs;
    if (this.#unanswered < unansweredMax) return;
    this.roundTripMs = Number.POSITIVE_INFINITY;
    this.report = undefined;
  }

  get isReachable(): boolean {
    return Number.isFinite(this.roundTripMs);
  }

  get isBusy(): boolean {
    return this.capacity !== undefined && this.rates.last > Math.max(lightBytes, busyShare * this.capacity);
  }
}
