import { type Members, reachedByQuorum } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { LoadEnd, LoadRequest } from "../../gen/placement.ts";
import { type Advantage, advantageOf, type Measurements, wayBack } from "./comparison.ts";
import { Evidence } from "./evidence.ts";
import { type Choice, type Lineup, Lineups, membersOf } from "./lineups.ts";
import { bestCase, LoadTest, loadOf, paddingBytesMax, sendPadding } from "./load-test.ts";
import { lightBytes } from "./peer.ts";
import { type Body, type Readings, type Send, Survey } from "./survey.ts";
import type { TestPace } from "./test-pace.ts";

const decisionMs = 10_000;
/** A leader tests the other voters' links after its own have been busy for this many rounds. */
const busyRoundsMin = 6;
/** A node that has handed over is not given the leadership back for this long. */
const restMs = 60_000;
/** Each handover doubles the next rest, up to this many times. From the third on, it also doubles the evidence that is needed. */
const strikesMax = 6;
/** One handover is forgotten in this time. */
const strikeMs = 1_200_000;

interface RunningTest<Group> {
  readonly test: LoadTest;
  /** How many runs a successor must still win, by lineup. */
  readonly runs: Map<Lineup<Group>, number>;
  readonly slowness: number;
}

/** Decides for all groups of a node whether another voter should lead. It has no clock: its caller ends each round. */
export class Placement<Group> {
  readonly lineups: Lineups<Group>;
  readonly survey: Survey;
  /** Whether this node is in the zone that should lead. */
  isPreferred = false;
  readonly #id: NodeId;
  readonly #send: Send;
  readonly #pace: TestPace;
  #running: RunningTest<Group> | undefined;
  #strikes = 0;
  #worseAt = Number.NEGATIVE_INFINITY;
  #drainedAt = Number.NEGATIVE_INFINITY;

  constructor(id: NodeId, send: Send, pace: TestPace) {
    this.#id = id;
    this.#send = send;
    this.#pace = pace;
    this.lineups = new Lineups(id);
    this.survey = new Survey(id, send);
  }

  /** Judges the last round and begins the next. Returns the lineups that should get another leader. */
  endRound(readings: Readings, now: number): Lineup<Group>[] {
    const { survey } = this;
    const { all } = this.lineups;
    survey.setPeers(membersOf(all));
    survey.endRound(readings, this.isPreferred, now);
    const leadable = all.filter(({ members }) => members.isVoter(this.#id) && !members.isWitness(this.#id));
    const led = leadable.filter((lineup) => lineup.led.size > 0 && lineup.successors.length > 0);
    for (const lineup of all) {
      if (lineup.led.size === 0 || now >= (lineup.decision?.until ?? 0)) lineup.decision = undefined;
      if (lineup.led.size > 0 && survey.compares) continue;
      lineup.evidence.clear();
      lineup.busyRounds = 0;
    }
    survey.probe(membersOf(led), membersOf(leadable), now);
    if (survey.compares && led.length > 0) this.#judge(led, now);
    else this.#running = undefined;
    return led.filter(({ decision }) => decision !== undefined);
  }

  #judge(led: readonly Lineup<Group>[], now: number): void {
    const measured = this.survey.measurements(this.isPreferred, "leader");
    const asSuccessor = this.survey.measurements(this.isPreferred, "successor");
    const caution = 2 ** Math.max(0, this.#strikesAt(now) - 2);
    const runs = new Map<Lineup<Group>, number>();
    for (const lineup of led) {
      const { members, successors, evidence } = lineup;
      const better = this.#choices(lineup, measured);
      for (const to of successors) {
        if (!evidence.has(to)) evidence.set(to, new Evidence());
        if (better.some((choice) => choice.to === to)) evidence.get(to)!.add("better");
        else evidence.get(to)!.add(advantageOf(this.#id, to, members, asSuccessor) ? "worse" : "similar");
      }
      const proven = better.filter(({ to }) => evidence.get(to)!.isBetter(caution));
      const certain = proven.filter(({ kind }) => kind !== "links" || this.#isLight(members));
      const change = this.#isLimitedByLinks(members) ? 1 : -0.25;
      lineup.busyRounds = Math.max(0, Math.min(lineup.busyRounds + change, caution * busyRoundsMin));
      if (certain.length > 0) lineup.decision = { choices: certain, until: now + decisionMs };
      if (lineup.decision !== undefined) continue;
      // Without evidence from the probes, a single run could be an accident.
      if (proven.length > 0) runs.set(lineup, 1);
      else if (lineup.busyRounds >= caution * busyRoundsMin && this.#mayLoseTest(lineup, measured))
        runs.set(lineup, 2);
    }
    if (this.#running) this.#judgeTest(this.#running, measured, now);
    else if (runs.size > 0) this.#beginTest(runs, now);
  }

  /** The voters that are better in these measurements and may take over, best first. */
  #choices({ successors, members }: Lineup<Group>, measured: Measurements): Choice[] {
    const choices = successors.flatMap((to) => {
      const report = this.survey.peers.get(to)?.report;
      if (report === undefined || report.isUnfit || report.roundTrips.length === 0) return [];
      const advantage = advantageOf(to, this.#id, members, measured);
      const rests = report.wasWorse || report.wasDrained;
      return advantage && (advantage.isSevere || !rests) ? { ...advantage, to, rests } : [];
    });
    const isBeaten = ({ to }: Choice): boolean =>
      choices.some((other) => other.to !== to && advantageOf(other.to, to, members, measured));
    return choices.sort(
      (a, b) =>
        Number(a.rests) - Number(b.rests) ||
        Number(isBeaten(a)) - Number(isBeaten(b)) ||
        members.priority(b.to) - members.priority(a.to) ||
        a.otherMs - b.otherMs,
    );
  }

  /** Among distant members, no link is twice as fast as a full one, and padding would only delay the data. */
  #mayLoseTest(lineup: Lineup<Group>, unloaded: Measurements): boolean {
    return this.#choices(lineup, bestCase(this.#id, this.survey, unloaded)).length > 0;
  }

  #isLight({ all }: Members): boolean {
    return all.every((id) => (this.survey.peers.get(id)?.rates.highest() ?? 0) < lightBytes);
  }

  /** Whether every quorum needs a busy link. Links that are too fast for a load test do not count. */
  #isLimitedByLinks(members: Members): boolean {
    const isFree = (voter: NodeId): boolean => {
      const peer = this.survey.peers.get(voter);
      return peer === undefined || (peer.isReachable && (!peer.isBusy || loadOf(peer) > 2 * paddingBytesMax));
    };
    return reachedByQuorum(members, (voter) => Number(isFree(voter))) === 0;
  }

  #beginTest(runs: Map<Lineup<Group>, number>, now: number): void {
    const { peers } = this.survey;
    const members = [...membersOf([...runs.keys()])].filter((id) => peers.get(id)?.report !== undefined);
    const successors = members.filter((id) => [...runs.keys()].some((one) => one.successors.includes(id)));
    if (members.length < 2 || successors.length === 0) return;
    const links = members.map((id) => peers.get(id)!);
    const slowness =
      Math.max(100, Math.min(...links.map(({ roundTripMs }) => roundTripMs!))) /
      Math.max(lightBytes, ...links.map(({ rates }) => rates.highest()));
    if (!this.#pace.allows(slowness, now)) return;
    const test = new LoadTest(this.#id, this.#send, this.survey, members, successors);
    this.#running = { test, runs, slowness };
    this.#pace.padded(now);
    test.run(now);
  }

  #judgeTest({ test, runs, slowness }: RunningTest<Group>, unloaded: Measurements, now: number): void {
    const measured = test.measurements(unloaded);
    const won = [...runs.keys()]
      .map((lineup) => ({
        lineup,
        choices: this.#choices(lineup, measured).filter(({ kind }) => kind === "links"),
      }))
      .filter(({ choices }) => choices.length > 0);
    if (won.length < runs.size && !test.isOver(now)) return;
    if (won.length === 0 && test.hasResults) this.#pace.failed(slowness, now);
    const again = new Map<Lineup<Group>, number>();
    for (const { lineup, choices } of won)
      if (runs.get(lineup)! > 1) again.set(lineup, 1);
      else lineup.decision = { choices, until: now + decisionMs };
    this.#running = again.size > 0 ? { test, runs: again, slowness } : undefined;
    if (this.#running) test.run(now);
  }

  /** `isUnfit`: whether this node should not be made a leader at the moment. */
  receive(from: NodeId, body: Body, isUnfit: boolean, now: number): void {
    if (body.$case === "probe") {
      const wasWorse = now < this.#worseAt + restMs * 2 ** (this.#strikes - 1);
      const wasDrained = now < this.#drainedAt + restMs;
      return this.survey.answer(from, body.value, {
        isPreferred: this.isPreferred,
        isUnfit,
        wasWorse,
        wasDrained,
      });
    }
    const peer = this.survey.peers.get(from);
    if (peer === undefined) return;
    switch (body.$case) {
      case "probeAnswer":
        return peer.answered(body.value, now);
      case "loadRequest":
        return this.#onLoadRequest(from, body.value, now);
      case "loadEnd":
        return void this.#send(from, { $case: "loadArrived", value: body.value });
      case "loadArrived":
        return this.#onLoadArrived(from, body.value, now);
      case "loadResult":
        return this.#running?.test.add(from, body.value);
    }
  }

  #onLoadRequest(leader: NodeId, { test, loads }: LoadRequest, now: number): void {
    const known = [...this.survey.peers.keys()].flatMap((id) => loads.find(({ peer }) => peer === id) ?? []);
    this.#pace.padded(now);
    sendPadding(this.#send, leader, { test, loads: known }, now);
  }

  #onLoadArrived(peer: NodeId, { leader, test, sentAt }: LoadEnd, now: number): void {
    const result = { test, peer, ms: now - sentAt };
    if (leader === this.#id) this.#running?.test.add(leader, result);
    else if (this.survey.peers.has(leader)) this.#send(leader, { $case: "loadResult", value: result });
  }

  /** Whether a voter is known to be a poor leader for the group: it would soon hand the leadership back. */
  isPoorLeader(group: Group, members: Members, voter: NodeId): boolean {
    const report = this.survey.peers.get(voter)?.report;
    if (report === undefined) return false;
    if (report.isUnfit || report.wasWorse || this.lineups.of(group)?.evidence.get(voter)?.isOftenWorse)
      return true;
    const measured = this.survey.measurements(this.isPreferred, "successor");
    return advantageOf(this.#id, voter, members, measured, wayBack) !== undefined;
  }

  /** Called when this node has handed over at a caller's request. */
  drained(now: number): void {
    this.#drainedAt = now;
  }

  /** Called when this node begins to hand over. Attempts in close succession count once. */
  handsOver({ kind }: Advantage, now: number): void {
    if (kind === "zone") return;
    if (now > this.#worseAt + 2 * decisionMs) this.#strikes = Math.min(this.#strikesAt(now) + 1, strikesMax);
    this.#worseAt = now;
  }

  #strikesAt(now: number): number {
    return Math.max(0, this.#strikes - Math.floor((now - this.#worseAt) / strikeMs));
  }
}
