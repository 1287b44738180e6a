import type { NodeId } from "@coterie/ports";
import type { Attempt, Membership, Standing, Vote } from "../../gen/commit.ts";
import { type CommitEffect, type MessageKind, sendTo } from "../effects.ts";
import { isFromLostLog, type LogAge, predatesLog } from "../log-age.ts";
import { haveSameNodes } from "../paxos-commit/acceptor-lists.ts";
import { AcceptorVotes } from "../paxos-commit/acceptor-votes.ts";
import { arbiterOf, originOf, type Site, startOf, type TransactionId } from "../transaction-id.ts";
import { leaderNumber } from "./leader-number.ts";
import type { Memberships, MembershipsOptions } from "./memberships.ts";

export interface QuorumMemberOptions extends MembershipsOptions, LogAge {
  /** Paxos Commit: the nodes that decide all transactions. */
  readonly acceptors: readonly NodeId[];
  /** When they replaced other acceptors on this node, by the wall clock, or 0. */
  readonly acceptorsChangedAt: number;
  /** When this process opened the log, by the wall clock as it is set now. */
  readonly openedAt?: () => number;
}

type Request = Extract<MessageKind, { $case: "elect" | "attempt" }>;

/** The state of a member that has heard of no leader. */
export const nothing: Standing = { elected: 0, attempt: 0, commit: false };

/** A node's part in the decisions that leaders attempt: it stores its promises, and knows which ones it may have lost. */
export class QuorumMember {
  readonly #options: QuorumMemberOptions;
  readonly #memberships: Memberships;
  readonly #emit: (effect: CommitEffect) => void;
  readonly #votes: AcceptorVotes;
  /** Paxos Commit: the leader to which this process has given its latest promise, for each undecided transaction. */
  readonly #promisedTo: Map<TransactionId, NodeId> = new Map();

  constructor(options: QuorumMemberOptions, memberships: Memberships, emit: (effect: CommitEffect) => void) {
    this.#options = options;
    this.#memberships = memberships;
    this.#emit = emit;
    this.#votes = new AcceptorVotes(options.membershipsMax);
  }

  /** This process has done the transaction's work, so no earlier log has a state of it. */
  join(id: TransactionId, members: readonly NodeId[], whenDurable: readonly CommitEffect[]): void {
    this.#persistState(id, members, this.standing(id), false, whenDurable);
  }

  /** Forgets what only an undecided transaction needs. */
  decided(id: TransactionId): void {
    this.#votes.delete(id);
    this.#promisedTo.delete(id);
  }

  tellAge(to: NodeId, id: TransactionId): void {
    const { createdAt, acceptorsChangedAt } = this.#options;
    const value = this.#corrected(Math.max(createdAt, acceptorsChangedAt));
    this.#emit(sendTo(to, id, { $case: "decidesSince", value }));
  }

  /** A stored time cannot be later than the opening of the log. If it is, a clock that was ahead has been set back since. */
  #corrected(time: number): number {
    return Math.min(time, this.#options.openedAt?.() ?? time);
  }

  /** Paxos Commit: the complete set of votes counts as the coordinator's first attempt. */
  receiveVote(voter: Site, id: TransactionId, { participants, readOnly }: Vote): void {
    const coordinator = originOf(id)?.node;
    if (coordinator === undefined || !this.#votes.add(id, voter, participants, readOnly)) return;
    const value: Attempt = { number: 1, commit: true, members: [...this.#options.acceptors] };
    // If the coordinator's clock is behind, this acceptor would not count for its next transactions either.
    if (this.isUnsure(id)) this.tellAge(coordinator, id);
    this.followLeader(coordinator, id, { $case: "attempt", value });
  }

  /** Handles a leader's request to report this member's state, or to prepare for a decision. */
  followLeader(from: NodeId, id: TransactionId, kind: Request): void {
    const { number, members } = kind.value;
    const standing = this.#standingFor(from, id, kind);
    const unsure = this.isUnsure(id);
    const answer = (said: MessageKind): CommitEffect => sendTo(from, id, said, "", { unsure });
    if (number < standing.elected || kind.$case === "elect") {
      // A refusal waits for the disk too. It is the same message as a promise, and the leader with that number counts it.
      const next = { ...standing, elected: Math.max(standing.elected, number) };
      this.#persistState(id, members, next, unsure, [answer({ $case: "standing", value: next })]);
    } else {
      const next = { elected: number, attempt: number, commit: kind.value.commit };
      this.#persistState(id, members, next, unsure, [answer({ $case: "attempted", value: number })]);
    }
  }

  /**
   * An acceptor promises a number to only one leader, because a stored promise may be for a number that followed another
   * order of `acceptors`. It refuses any other leader by moving on to the next number.
   */
  #standingFor(from: NodeId, id: TransactionId, { $case, value: { number, members } }: Request): Standing {
    const standing = this.standing(id);
    const { elected } = standing;
    if (arbiterOf(id) !== "acceptors") return standing;
    // A leader also counts the refusal of an earlier request, if that names its current number.
    const repeatsPromise =
      number < elected
        ? members.includes(from) && leaderNumber(id, members, from, elected - 1) === elected
        : number === elected && $case === "elect";
    if (repeatsPromise && this.#promisedTo.get(id) !== from) return { ...standing, elected: elected + 1 };
    if (number >= elected && number > 1) this.#promisedTo.set(id, from);
    return standing;
  }

  /** Whether the transaction may have begun with other acceptors than this node has now. */
  hadOtherAcceptors(id: TransactionId): boolean {
    if (arbiterOf(id) !== "acceptors") return false;
    const { acceptors } = this.#options;
    const acceptorsChangedAt = this.#corrected(this.#options.acceptorsChangedAt);
    const members = this.#memberships.get(id)?.members ?? acceptors;
    return startOf(id) < acceptorsChangedAt || !haveSameNodes(members, acceptors);
  }

  /** Whether this node must stay out of a decision: it may have discarded its state, or lost it as the coordinator. */
  mayHaveForgotten(id: TransactionId): boolean {
    if (this.hadOtherAcceptors(id)) return true;
    if (this.#memberships.get(id) !== undefined) return false;
    return this.#memberships.mayHaveDiscarded(id) || isFromLostLog(this.#options, id);
  }

  isUnsure(id: TransactionId): boolean {
    const known = this.#memberships.get(id);
    if (known !== undefined) return known.unsure === true;
    const { node, log, createdAt } = this.#options;
    return predatesLog({ node, log, createdAt: this.#corrected(createdAt) }, id);
  }

  standing(id: TransactionId): Standing {
    return this.#memberships.get(id)?.standing ?? nothing;
  }

  #persistState(
    id: TransactionId,
    members: readonly NodeId[],
    standing: Standing,
    unsure: boolean,
    whenDurable: readonly CommitEffect[],
  ): void {
    const value: Membership = {
      transaction: id,
      members: [...members],
      standing,
      decided: false,
      ...(unsure && { unsure }),
    };
    this.#memberships.set(value);
    this.#emit({ type: "persist", records: [{ kind: { $case: "membership", value } }], whenDurable });
  }
}
