import type { NodeId, Wait } from "@coterie/ports";
import type { Ending } from "../core/outcome.ts";
import type { Site, TransactionId } from "../core/transaction-id.ts";
import type { InDoubt } from "../core/two-phase/participants-core.ts";
import type { TransactionOptions } from "../options.ts";
import type { Transaction } from "./running-transaction.ts";
import type { Step } from "./timeline.ts";

/** The outcome of a transaction. `result` is the work function's result; undefined if an earlier call committed the work. */
export type Outcome<Result> =
  | (Extract<Ending, { status: "committed" }> & { readonly result: Result | undefined })
  | Exclude<Ending, { status: "committed" }>;

export interface CoordinatorEvents {
  /** A transaction of this node has ended, or its caller has stopped waiting. */
  ended: Ending;
  /** A participant of this node has failed to carry out a required step. The step is retried. */
  trouble: {
    readonly participant: string;
    readonly transaction: TransactionId | undefined;
    readonly error: unknown;
  };
  /** An operator's decision differs from the final decision, or a database has lost prepared changes. The data must be repaired. */
  damage: {
    readonly participant: string;
    readonly transaction: TransactionId;
    readonly decision: "commit" | "abort";
  };
  /** A transaction's state has changed at this node's coordinator or participants. For `drawTimeline`. */
  step: Step;
  /** Another node asks for an outcome from a log that this node has lost. Call `decide` on that node. */
  unanswerable: { readonly transaction: TransactionId; readonly participant: Site };
}

export const eventNames: Readonly<Record<keyof CoordinatorEvents, true>> = {
  ended: true,
  trouble: true,
  damage: true,
  step: true,
  unanswerable: true,
};

/** One node's part in atomic commit: it coordinates its own transactions, and makes its participants available to all nodes. */
export interface Coordinator extends AsyncDisposable {
  readonly id: NodeId;
  /**
   * Runs the work and commits its changes at all participants or at none. Failures are reported in the outcome. Throws only
   * if nothing was started: `OptionError`, `BusyError` or `StoppedError`.
   */
  transaction<Result>(
    work: (transaction: Transaction) => Result | Promise<Result>,
    options?: TransactionOptions,
  ): Promise<Outcome<Result>>;
  /**
   * In-doubt transactions: participants of this node have prepared them and wait for the decision. After `decide`, an item has
   * `forcedTo`, and stays until the coordinator's decision arrives.
   */
  inDoubt(): readonly (InDoubt & { readonly forMs: number })[];
  /**
   * Decides an in-doubt transaction for one participant of this node. If the coordinator's decision turns out to differ, the
   * event `damage` is emitted. Resolves once the locks are released, or earlier if the participant fails or takes 10 seconds;
   * the node then keeps trying. Throws `OptionError` if the participant is not in doubt, unless it already has this decision.
   */
  decide(inDoubt: Pick<InDoubt, "participant" | "transaction">, decision: "commit" | "abort"): Promise<void>;
  /**
   * Adds a node that runs with `voters: []` to the replicated log of decisions.
   * Throws `OptionError` if this node is not a member of such a log, and the errors of the log's `addVoter`.
   */
  addVoter(id: NodeId, address?: string, wait?: Wait): Promise<void>;
  /**
   * `removeVoter(id, wait?): Promise<void>` removes a running or dead node from the replicated log of decisions. Throws as
   * `addVoter` does. Every coordinator has it. It is declared as optional, so that a program's own wrappers still have this type.
   */
  // biome-ignore lint/suspicious/noExplicitAny: with any other type, callers would have to test for the method.
  removeVoter?: any;
  /** Returns a function that removes the listener. */
  on<Name extends keyof CoordinatorEvents>(
    name: Name,
    listener: (event: CoordinatorEvents[Name]) => void,
  ): () => void;
  /** Named counters and gauges. */
  metrics(): Readonly<Record<string, number>>;
}
