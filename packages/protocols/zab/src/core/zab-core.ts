import type { RecoveredLog } from "@coterie/log-engine";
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
import * as errors from "../errors.ts";
import { discover, onAckEpoch, onNewEpoch, ownEpochStored } from "./discovery.ts";
import { electSoon, look, onLook, onNominate, onNotification } from "./election.ts";
import { type Body, State } from "./state.ts";

/**
 * Zab as a pure core: Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup systems" (2011), as
 * ZooKeeper implements it. This class elects a leader and begins its epoch. `LeaderCore` does the rest.
 */
export class ZabCore extends LeaderCore<Body, never> {
  readonly #s: State;

  /** Throws `OptionError`. */
  constructor(options: LeaderOptions, random: Random, recovered: RecoveredLog, now: number) {
    checkLeaderOptions(options, errors);
    const state = new State(options, random, recovered, now);
    super(state);
    this.#s = state;
    // The stored state may include the whole log, and then nothing is delivered again.
    state.delivered = state.lastApplied.term;
    electSoon(state);
  }

  protected elect(): void {
    look(this.#s);
  }

  protected takeOver(from: NodeId): void {
    if (mayCampaign(this.#s)) discover(this.#s, true);
    else this.#s.send(from, { $case: "transferRefused", value: {} });
  }

  protected override hardStateStored(): void {
    ownEpochStored(this.#s);
  }

  /** The leader's lease relies on this: while a member still hears from the leader, it promises no epoch to other nodes. */
  protected override isDisruptive(from: NodeId, term: number, body: Body): boolean {
    const s = this.#s;
    if (body.$case !== "newEpoch" || body.value.transfer) return false;
    return term >= s.term && !(term === s.term && hasVotedFor(s, from)) && leaderIsAlive(s);
  }

  /**
   * In an election, members report epochs that they have promised. The next epoch must then be later, but no leader has to step
   * down because of these reports.
   */
  protected hasBegun({ $case }: Body): boolean {
    return $case !== "look" && $case !== "notification" && $case !== "nominate";
  }

  protected override handleMessage(from: NodeId, term: number, body: Body): void {
    const s = this.#s;
    switch (body.$case) {
      case "look":
        return onLook(s, from);
      case "notification":
        return onNotification(s, from, term, body.value);
      case "nominate":
        s.seen = Math.max(s.seen, term);
        return onNominate(s);
      case "newEpoch":
        return onNewEpoch(s, from);
      case "ackEpoch":
        return onAckEpoch(s, from, body.value);
    }
  }

  protected override handleStaleMessage(from: NodeId, body: Body): void {
    if (body.$case === "newEpoch")
      this.#s.send(from, { $case: "ackEpoch", value: { granted: false, history: undefined } });
    else if (body.$case !== "ackEpoch") this.handleMessage(from, this.#s.term, body);
  }

  protected refusal({ $case }: Body, firstMembers: string): Body | undefined {
    const no = { history: undefined, firstMembers };
    if ($case === "look") return { $case: "notification", value: { free: false, eligible: false, ...no } };
    if ($case === "newEpoch") return { $case: "ackEpoch", value: { granted: false, ...no } };
    return undefined;
  }

  protected refused(body: Body): Body | undefined {
    if (body.$case === "notification") return { $case: body.$case, value: { ...body.value, free: false } };
    if (body.$case === "ackEpoch") return { $case: body.$case, value: { ...body.value, granted: false } };
    return undefined;
  }

  override applied(index: number): void {
    super.applied(index);
    const s = this.#s;
    s.delivered = Math.max(s.delivered, s.log.term(index) ?? 0);
  }
}
