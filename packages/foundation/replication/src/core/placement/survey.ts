import type { NodeId } from "@coterie/ports";
import type { PlacementMessage, Probe, Report } from "../../gen/placement.ts";
import { clearMs, type Measurements } from "./comparison.ts";
import { Peer, type Traffic } from "./peer.ts";
import { Recent } from "./recent.ts";

export type Body = NonNullable<PlacementMessage["body"]>;
/** Returns false if the message was dropped. */
export type Send = (to: NodeId, body: Body) => boolean;

/** What a node reads from its host for each round. */
export interface Readings {
  /** How late the round's timer has fired. */
  readonly lateMs: number;
  /** The duration of a write in this round. Undefined if there was none. */
  readonly diskMs: number | undefined;
  traffic(peer: NodeId): Traffic;
}

/** A leader that has no reason to compare probes only in one of this many rounds. */
const calmRounds = 3;
/** A leader compares for this many rounds after the last reason. */
const comparingRounds = 30;
/** A voter measures for this many rounds after a leader's last request. */
const askedRounds = 10;
/** A round trip or a write takes about this many turns of the event loop. */
const turns = 3;

/**
 * A node's measurements of its links and its disk, and its peers' reports. A leader probes its members. Only when another voter
 * could be clearly better does it ask the voters to probe too.
 */
export class Survey {
  readonly peers: Map<NodeId, Peer> = new Map();
  readonly #id: NodeId;
  readonly #send: Send;
  readonly #disk: Recent = new Recent(5);
  readonly #lateness: Recent = new Recent(20);
  readonly #latestLateness: Recent = new Recent(10);
  #round = 0;
  #comparesUntil = 0;
  #askedUntil = 0;

  constructor(id: NodeId, send: Send) {
    this.#id = id;
    this.#send = send;
  }

  setPeers(ids: ReadonlySet<NodeId>): void {
    for (const id of this.peers.keys()) if (!ids.has(id)) this.peers.delete(id);
    for (const id of ids) if (id !== this.#id && !this.peers.has(id)) this.peers.set(id, new Peer());
  }

  get compares(): boolean {
    return this.#round < this.#comparesUntil;
  }

  endRound({ lateMs, diskMs, traffic }: Readings, isPreferred: boolean, now: number): void {
    this.#round++;
    this.#lateness.add(lateMs);
    this.#latestLateness.add(lateMs);
    if (diskMs !== undefined) this.#disk.add(diskMs);
    let hasReason = this.#disk.last > clearMs;
    for (const [id, peer] of this.peers) {
      peer.endRound(traffic(id), now);
      const { roundTripMs = 0, report, isBusy } = peer;
      hasReason ||= isBusy || roundTripMs > clearMs / 2 || (report?.isPreferred === true && !isPreferred);
      // While a peer has a bad link, this leader must know, so that it does not hand over to that peer.
      hasReason ||= report?.roundTrips.some(({ ms }) => ms > clearMs) === true;
    }
    if (hasReason) this.#comparesUntil = this.#round + comparingRounds;
  }

  /** `led`: the members of the groups that this node leads. `leadable`: those of the groups that it could lead. */
  probe(led: ReadonlySet<NodeId>, leadable: ReadonlySet<NodeId>, now: number): void {
    // After a handover, the successor needs this node's measurements.
    if (led.size > 0 && this.compares) this.#askedUntil = this.#round + askedRounds;
    for (const [id, peer] of this.peers) {
      const compares = led.has(id) && this.compares;
      const isAsked = leadable.has(id) && this.#round < this.#askedUntil;
      if (!isAsked && !led.has(id)) peer.forget();
      else if (isAsked || this.#round % calmRounds === 0) {
        peer.probed(now);
        this.#send(id, { $case: "probe", value: { sentAt: now, compares } });
      }
    }
  }

  /** Also answers unknown nodes, because a new member that its leader cannot reach knows no peers. */
  answer(from: NodeId, { sentAt, compares }: Probe, flags: Omit<Report, "roundTrips" | "diskMs">): void {
    let report: Report | undefined;
    if (this.peers.has(from)) {
      if (compares) this.#askedUntil = this.#round + askedRounds;
      const measured = this.#round < this.#askedUntil ? [...this.peers] : [];
      const roundTrips = measured.flatMap(([peer, { roundTripMs: ms }]) =>
        ms === undefined ? [] : { peer, ms },
      );
      report = { ...flags, roundTrips, diskMs: this.#disk.highest(2) };
    }
    this.#send(from, { $case: "probeAnswer", value: { sentAt, report } });
  }

  /** How much this node's busy event loop may add to a measurement. The work would move with the leadership. */
  get ownDelayMs(): number {
    return turns * Math.max(this.#lateness.last, this.#lateness.highest(1));
  }

  /** The same for the lowest of several measurements, which an occasional stall does not affect. */
  get #usualDelayMs(): number {
    return turns * this.#latestLateness.highest(4);
  }

  /** The part of a round trip that this node's event loop does not explain. */
  linkMs({ roundTripMs = 0, answers }: Peer): number {
    const steadyMs = Math.min(roundTripMs, answers.lowest) - this.#usualDelayMs;
    return Math.max(0, roundTripMs - this.ownDelayMs, steadyMs);
  }

  /** Similar disks do not count. Their times may be left over from an earlier load, and would hide a difference in the links. */
  get #areDisksSimilar(): boolean {
    const [lowest, highest] = [this.#disk.lowest, this.#disk.highest()];
    const isSimilar = (ms: number): boolean => ms <= 2 * highest && lowest <= 2 * ms;
    return [...this.peers.values()].every(({ report }) => report === undefined || isSimilar(report.diskMs));
  }

  /**
   * The current measurements. A link that was not measured counts as equal to this node's. To judge a `leader` or a `successor`,
   * doubts about this node's disk and event loop are resolved so that the one who is judged does not look worse than it is.
   */
  measurements(isPreferred: boolean, judged: "leader" | "successor"): Measurements {
    const [id, { peers }] = [this.#id, this];
    // A write and its sync each wait for the event loop.
    const delayMs = Math.min(this.ownDelayMs, 2 * this.#usualDelayMs);
    const diskMs = judged === "leader" ? Math.max(0, this.#disk.lowest - delayMs) : this.#disk.highest();
    const own = new Map<NodeId, number | undefined>();
    for (const [to, peer] of peers) own.set(to, judged === "leader" ? this.linkMs(peer) : peer.roundTripMs);
    const ownMs = (to: NodeId): number => own.get(to) ?? 0;
    const reportedMs = (from: NodeId, to: NodeId): number | undefined =>
      peers.get(from)?.report?.roundTrips.find(({ peer }) => peer === to)?.ms;
    return {
      roundTripMs(from, to) {
        if (from === id || to === id) return ownMs(from === id ? to : from);
        // A stranded node begins to measure late, because no request has reached it.
        const back = reportedMs(to, from);
        return back === Number.POSITIVE_INFINITY ? back : (reportedMs(from, to) ?? ownMs(to));
      },
      diskMs: this.#areDisksSimilar
        ? () => 0
        : (node) => (node === id ? diskMs : (peers.get(node)?.report?.diskMs ?? 0)),
      isPreferred: (node) => (node === id ? isPreferred : peers.get(node)?.report?.isPreferred === true),
    };
  }
}
