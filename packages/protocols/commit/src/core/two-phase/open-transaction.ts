import type { NodeId } from "@coterie/ports";
import type { Commit } from "../../gen/commit.ts";
import type { Backoff } from "../alarm.ts";
import type { StepState } from "../effects.ts";
import type { Ending } from "../outcome.ts";
import { arbiterOf, type Site, type TransactionId } from "../transaction-id.ts";

/** The coordinator's state for one participant. */
export interface Branch {
  readonly site: Site;
  /** Number of operations sent. If the participant has lost any of them, for example in a restart, it cannot prepare. */
  operations: number;
  /** The incarnation of the participant's node that carried out the operations. */
  incarnation: number | undefined;
  /** The participant has returned a result, and can check whether its results are still valid. */
  validates?: boolean;
  /** How many of the operations were reads that have their lock. */
  lockedReads?: number;
  /** A shared participant that has not voted. It may take its locks only when it prepares. */
  votesFirst?: boolean;
  /** The participant has no record of the commit, and fails to confirm it. */
  isUnconfirmed?: boolean;
  state: "working" | "asked" | "prepared" | "read-only" | "refused" | "committed" | "heuristic";
}

/** A transaction that has not ended yet, from the coordinator's point of view. */
export interface OpenTransaction {
  readonly id: TransactionId;
  readonly key: string;
  phase: "working" | "voting" | "proposing" | "promised" | "writing" | "committing";
  /** The superior coordinator's transaction that this transaction is part of. The superior decides. */
  readonly superior: TransactionId;
  /** The gateway of this node, if the superior has other participants. It stands for them in the request to vote. */
  gateway?: Site;
  /** The nodes that decide; empty if this coordinator decides alone. */
  members: readonly NodeId[];
  readonly branches: Map<string, Branch>;
  backoff: Backoff;
  /** Whether the caller gets the outcome as soon as it is decided, before all participants have confirmed. */
  resolveEarly: boolean;
  /** Paxos Commit: when to stop waiting for votes. */
  terminateAt: number;
  /**
   * While `committing`: when other nodes may finish this node's own branches. After a restart, they need not wait. While `proposing`
   * to a replicated log: when they may ask that log themselves.
   */
  takeoverAt: number;
  /** The outcome to report if the acceptors abort the transaction. */
  refusal: Extract<Ending, { status: "aborted" }> | undefined;
}

/** Whether the acceptors of Paxos Commit collect the votes instead of this coordinator. */
export function acceptorsDecide({ id }: OpenTransaction): boolean {
  return arbiterOf(id) === "acceptors";
}

/** Until a participant is asked for its vote, the coordinator may abort alone in every protocol. */
export function hasAskedForVotes({ branches }: OpenTransaction): boolean {
  return [...branches.values()].some(({ state }) => state !== "working");
}

/** Whether the transaction changes nothing and has all its locks, so that no vote depends on another. */
export function hasOnlyLockedReads({ branches, gateway }: OpenTransaction): boolean {
  return gateway === undefined && [...branches.values()].every((one) => one.lockedReads === one.operations);
}

export function awaitsFirstVotes({ branches }: OpenTransaction): boolean {
  return [...branches.values()].some(({ votesFirst }) => votesFirst);
}

/** The public name of each phase. */
export const stepStates: { readonly [Phase in OpenTransaction["phase"]]: StepState } = {
  working: "working",
  voting: "voting",
  proposing: "deciding",
  promised: "prepared",
  writing: "deciding",
  committing: "committing",
};

/** The participants that have prepared but not confirmed the commit. */
export function unfinished(open: OpenTransaction): Site[] {
  return sitesIn(open, "prepared");
}

/** Whether the coordinator keeps the decision only for participants that fail to confirm it. */
export function isOnlyKept({ phase, branches }: OpenTransaction): boolean {
  return (
    phase === "committing" &&
    [...branches.values()].every((one) => one.state !== "prepared" || one.isUnconfirmed)
  );
}

export type Protocol = "one_phase" | "two_phase" | "three_phase" | "paxos" | "replicated";

/** The protocol of a transaction that has asked for the votes. */
export function protocolOf({ id, members }: OpenTransaction): Protocol {
  const arbiter = arbiterOf(id);
  if (arbiter !== undefined) return arbiter === "acceptors" ? "paxos" : "replicated";
  return members.length > 0 ? "three_phase" : "two_phase";
}

export function committed(open: OpenTransaction): Ending {
  return {
    status: "committed",
    transaction: open.id,
    unfinished: open.phase === "committing" ? unfinished(open) : [],
    heuristic: sitesIn(open, "heuristic"),
  };
}

/** The transaction as a log record. */
export function recordOf(open: OpenTransaction): Commit {
  const { id, key, superior } = open;
  return { transaction: id, participants: sitesIn(open, "prepared"), key, superior };
}

export function newTransaction(
  id: TransactionId,
  key: string,
  superior: TransactionId,
  backoff: Backoff,
): OpenTransaction {
  return {
    id,
    key,
    superior,
    phase: "working",
    members: [],
    branches: new Map(),
    backoff,
    resolveEarly: false,
    terminateAt: Number.POSITIVE_INFINITY,
    takeoverAt: Number.NEGATIVE_INFINITY,
    refusal: undefined,
  };
}

function sitesIn({ branches }: OpenTransaction, wanted: Branch["state"]): Site[] {
  return [...branches.values()].filter(({ state }) => state === wanted).map(({ site }) => site);
}
