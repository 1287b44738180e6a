import { LogReader, type Members } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { MemberState } from "@coterie/replication/internal";
import type { Message } from "../../gen/paxos.ts";

export type Body = NonNullable<Message["body"]>;

/** Where a log ends: the index of its last entry, and the ballot under which this entry was accepted. */
export interface Extent {
  readonly index: number;
  readonly term: number;
}

/** The state of a Multi-Paxos member: the state of any log with a leader, and the state for phase 1. */
export class State extends MemberState<Body, never> {
  /** The highest ballot that other members have reported. */
  seen = 0;
  /** For each member that has promised: where its log ends. */
  readonly extents: Map<NodeId, Extent> = new Map();
  /** The promising members that are witnesses. */
  readonly witnesses: Set<NodeId> = new Set();
  /** The members that this candidate has asked for promises. */
  askedMembers: Members = this.members;
  /** The member that lends this candidate its missing entries. */
  lender: NodeId | null = null;
  /** When this candidate last asked the lender, and when it next reminds the voters of its ballot. */
  borrowedAt = 0;
  /** The index after which the latest request asks for entries. */
  borrowedAfter = 0;
  remindAt: number = Number.POSITIVE_INFINITY;
  /** The entries that this acceptor lends to a candidate: all entries from `from` on. */
  loan: { readonly to: NodeId; readonly from: number; readonly reader: LogReader } | null = null;

  lendTo(to: NodeId, from: number): void {
    if (this.loan?.to === to && this.loan.from === from) return;
    this.loan = { to, from, reader: new LogReader(to) };
  }
}
