import type { RecoveredLog } from "@coterie/log-engine";
import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import {
  checkLeaderOptions,
  hasVotedFor,
  LeaderCore,
  type LeaderOptions,
  leaderIsAlive,
  MemberState,
} from "@coterie/replication/internal";
import * as errors from "../errors.ts";
import {
  type Body,
  onTimeoutNow,
  onVoteRequest,
  onVoteResponse,
  ownVoteStored,
  preCampaign,
} from "./election.ts";

/**
 * Raft as a pure core: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (extended version, 2014),
 * with pre-vote, check-quorum and ReadIndex from Ongaro's thesis. This class adds elections to `LeaderCore`, which implements
 * replication, reads and membership changes.
 */
export class RaftCore extends LeaderCore<Body, never> {
  /** Throws `OptionError`. */
  constructor(options: LeaderOptions, random: Random, recovered: RecoveredLog, now: number) {
    checkLeaderOptions(options, errors);
    super(new MemberState<Body, never>(options, random, recovered, now));
  }

  protected elect(): void {
    preCampaign(this.s);
  }

  protected takeOver(from: NodeId): void {
    onTimeoutNow(this.s, from);
  }

  protected override hardStateStored(): void {
    ownVoteStored(this.s);
  }

  /** Vote requests are ignored while the leader is alive, even requests for a term that this node has already entered. */
  protected override isDisruptive(from: NodeId, term: number, body: Body): boolean {
    const { s } = this;
    if (body.$case !== "voteRequest") return false;
    const voted = term === s.term && hasVotedFor(s, from);
    return term >= s.term && !body.value.transfer && !voted && leaderIsAlive(s);
  }

  /** The term in a pre-vote request or in a granted pre-vote has not begun. */
  protected hasBegun(body: Body): boolean {
    if (body.$case === "voteRequest") return !body.value.preVote;
    return !(body.$case === "voteResponse" && body.value.preVote && body.value.granted);
  }

  protected override handleMessage(from: NodeId, term: number, body: Body): void {
    if (body.$case === "voteRequest") onVoteRequest(this.s, from, term, body.value);
    else if (body.$case === "voteResponse") onVoteResponse(this.s, from, body.value);
  }

  protected override handleStaleMessage(from: NodeId, body: Body): void {
    if (body.$case !== "voteRequest") return;
    const { preVote } = body.value;
    this.s.send(from, { $case: "voteResponse", value: { preVote, granted: false } });
  }

  protected refusal(body: Body, firstMembers: string): Body | undefined {
    if (body.$case !== "voteRequest") return undefined;
    return { $case: "voteResponse", value: { preVote: body.value.preVote, granted: false, firstMembers } };
  }

  protected refused(body: Body): Body | undefined {
    if (body.$case !== "voteResponse") return undefined;
    return { $case: "voteResponse", value: { ...body.value, granted: false } };
  }
}
