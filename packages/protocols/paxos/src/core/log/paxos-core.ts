import type { Entry, FetchEffect, RecoveredLog, SnapshotMeta, SnapshotOrigin } from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import {
  checkLeaderOptions,
  hasVotedFor,
  LeaderCore,
  type LeaderOptions,
  leaderIsAlive,
  mayCampaign,
} from "@coterie/replication/internal";
import * as errors from "../../errors.ts";
import { onPoll, onPolled, poll } from "./election.ts";
import {
  borrow,
  isFurther,
  lend,
  onBorrow,
  onLend,
  onPrepare,
  onPromise,
  ownPromiseStored,
  prepare,
  prepareAgain,
  remindVoters,
} from "./prepare.ts";
import { type Body, State } from "./state.ts";

/**
 * Multi-Paxos as a pure core: Lamport, "Paxos Made Simple" (2001), section 3. Phase 1 runs once for each leader. Phase 2 is the
 * normal replication of a log with a leader (`LeaderCore`): the leader's append requests are the accept requests, in order, and
 * the followers' responses are the acceptors' responses.
 */
export class PaxosCore extends LeaderCore<Body, never> {
  readonly #s: State;

  /** Throws `OptionError`. */
  constructor(options: LeaderOptions, random: Random, recovered: RecoveredLog, now: number) {
    checkLeaderOptions(options, errors);
    const state = new State(options, random, recovered, now);
    super(state);
    this.#s = state;
  }

  override get deadline(): number {
    return Math.min(super.deadline, this.#s.remindAt);
  }

  override advance(now: number): void {
    this.#s.now = now;
    if (now >= this.#s.remindAt) remindVoters(this.#s);
    super.advance(now);
  }

  protected elect(): void {
    poll(this.#s);
  }

  protected takeOver(from: NodeId): void {
    if (mayCampaign(this.#s)) prepare(this.#s, true);
    else this.#s.send(from, { $case: "transferRefused", value: {} });
  }

  protected override hardStateStored(): void {
    ownPromiseStored(this.#s);
  }

  /** The leader's lease relies on this: while a member still hears from the leader, it promises nothing to other nodes. */
  protected override isDisruptive(from: NodeId, term: number, body: Body): boolean {
    const s = this.#s;
    if (body.$case !== "prepare" || body.value.transfer) return false;
    return term >= s.term && !(term === s.term && hasVotedFor(s, from)) && leaderIsAlive(s);
  }

  /**
   * A member that responds to a poll may know a later ballot. The next ballot must then be higher, but no leader has to step
   * down because of the response.
   */
  protected hasBegun({ $case }: Body): boolean {
    return $case !== "polled" && $case !== "poll";
  }

  protected override handleMessage(from: NodeId, term: number, body: Body): void {
    const s = this.#s;
    switch (body.$case) {
      case "poll":
        return onPoll(s, from);
      case "polled":
        return onPolled(s, from, term, body.value);
      case "prepare":
        return onPrepare(s, from);
      case "promise":
        return onPromise(s, from, body.value);
      case "borrow":
        return onBorrow(s, from, body.value);
      case "lend":
        return onLend(s, from, body.value);
    }
  }

  protected override handleStaleMessage(from: NodeId, body: Body): void {
    const s = this.#s;
    if (body.$case === "poll") onPoll(s, from);
    else if (body.$case === "polled") onPolled(s, from, s.term, body.value);
    else if (body.$case === "prepare")
      s.send(from, { $case: "promise", value: { granted: false, lastIndex: 0, lastTerm: 0 } });
  }

  protected refusal({ $case }: Body, firstMembers: string): Body | undefined {
    if ($case === "poll") return { $case: "polled", value: { free: false, firstMembers } };
    if ($case !== "prepare") return undefined;
    return { $case: "promise", value: { granted: false, lastIndex: 0, lastTerm: 0, firstMembers } };
  }

  protected refused(body: Body): Body | undefined {
    if (body.$case === "polled") return { $case: "polled", value: { free: false } };
    if (body.$case !== "promise") return undefined;
    return { $case: "promise", value: { granted: false, lastIndex: 0, lastTerm: 0 } };
  }

  protected override wouldLend({ $case, value }: Body): boolean {
    return (
      $case === "promise" && isFurther({ index: value.lastIndex, term: value.lastTerm }, this.#s.log.last)
    );
  }

  override fetched(effect: FetchEffect, entries: Entry[], now: number): void {
    const { loan } = this.#s;
    if (effect.reader === loan?.to) loan.reader.take(this.#s, effect, entries);
    else super.fetched(effect, entries, now);
  }

  /** A candidate that lacked compacted entries has received a snapshot instead. If that replaces its log, it ends the ballot. */
  override install(from: NodeId, meta: SnapshotMeta, now: number, origin?: SnapshotOrigin): void {
    const s = this.#s;
    const isLoan = s.role === "candidate" && s.lender === from;
    super.install(from, meta, now, origin);
    if (isLoan && s.role === "candidate") borrow(s, s.log.last);
    else if (isLoan) prepareAgain(s);
  }

  override drain(): ReturnType<LeaderCore<Body, never>["drain"]> {
    lend(this.#s);
    return super.drain();
  }
}
