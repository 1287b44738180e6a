import type { NodeId } from "@coterie/ports";
import { MemberState } from "@coterie/replication/internal";
import type { History, Message } from "../gen/zab.ts";

export type Body = NonNullable<Message["body"]>;

/** The state of a Zab member: the state of any log with a leader, and the state for elections. `term` is the accepted epoch. */
export class State extends MemberState<Body, never> {
  /** The latest epoch that other members have reported. */
  seen = 0;
  /** How often this member has asked for a leader without ever having heard from one. */
  looks = 0;
  /** The histories that other members have reported in this election or discovery. */
  readonly histories: Map<NodeId, History> = new Map();
  /** The members in `histories` that could lead. */
  readonly eligible: Set<NodeId> = new Set();
  /** The epoch of the last transaction that was delivered here. */
  delivered = 0;

  /**
   * A member only broadcasts in an epoch once it has delivered the leader's first transaction, which follows all transactions
   * of earlier epochs. So a leader's broadcasts follow everything that it may have seen (primary integrity), and a member's
   * proposals to the previous leader precede its proposals to the current leader (FIFO client order).
   */
  override get mayPropose(): boolean {
    return this.delivered === this.term;
  }

  override get mayAppend(): boolean {
    return this.mayPropose && super.mayAppend;
  }

  /**
   * If a proposal is lost, later proposals must not take effect either. The caller starts again, as after a lost connection.
   */
  override proposalsUnknown(term: number): void {
    const ids = this.proposals.takeUnknown(term);
    if (ids.length > 0)
      this.ask({ type: "outcome-unknown", ids: [...ids, ...this.proposals.takeWaiting()], endsLater: true });
  }
}
