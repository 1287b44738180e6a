import { deleteOldest } from "@coterie/node-kit";
import { type StateMachine, stateMachine } from "@coterie/state-machine";
import { startOf, type TransactionId } from "../transaction-id.ts";

/** Decides a transaction, unless it is already decided. Field names are part of the log's stored format. */
export interface DecisionCommand {
  readonly transaction: TransactionId;
  readonly commit: boolean;
  /** Transactions whose decision all participants have carried out. */
  readonly ended: readonly TransactionId[];
}

/** The result of a command is the final decision: true for commit. */
export type DecisionMachine = StateMachine<DecisionCommand, boolean, null, DecisionCounts>;

export interface DecisionCounts {
  readonly commits: number;
  readonly aborts: number;
}

interface State {
  /** Committed, but some participants may not know it yet. */
  readonly commits: Set<TransactionId>;
  /** Committed at all participants. Kept to answer late requests. */
  readonly followed: Set<TransactionId>;
  /** Aborted before the coordinator proposed to commit. */
  readonly aborts: Set<TransactionId>;
  /** Transactions that started up to this time can no longer be committed, unless they are in `commits` or `followed`. */
  horizon: number;
}

const followedMax = 16_384;

/** Decisions of two-phase commit as a state machine for replicated logs. The first decision about a transaction is final. */
export function decisionMachine(abortsMax: number = 100_000): DecisionMachine {
  return stateMachine({
    initial: (): State => ({ commits: new Set(), followed: new Set(), aborts: new Set(), horizon: 0 }),
    apply(state, { transaction, commit, ended }: DecisionCommand): boolean {
      const { commits, followed, aborts } = state;
      for (const id of ended) if (commits.delete(id)) followed.add(id);
      while (followed.size > followedMax) deleteOldest(followed);
      if (commits.has(transaction) || followed.has(transaction)) return true;
      if (aborts.has(transaction) || startOf(transaction) <= state.horizon) return false;
      (commit ? commits : aborts).add(transaction);
      if (aborts.size > abortsMax) discardOldAborts(state);
      return commit;
    },
    // A query may also be an id, and then counts only that id. The public type of the option `log` leaves this out.
    query: ({ commits, followed, aborts }, id: null): DecisionCounts =>
      typeof id === "string"
        ? { commits: Number(commits.has(id) || followed.has(id)), aborts: Number(aborts.has(id)) }
        : { commits: commits.size, aborts: aborts.size },
  });
}

/** Discards the older half of the aborted transactions. `horizon` then keeps their coordinators from committing them. */
function discardOldAborts(state: State): void {
  const starts = [...state.aborts].map(startOf).sort((a, b) => a - b);
  state.horizon = Math.max(state.horizon, starts[Math.floor(starts.length / 2)]!);
  for (const id of state.aborts) if (startOf(id) <= state.horizon) state.aborts.delete(id);
}
