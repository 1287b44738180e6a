import { type StateMachine, stateMachine } from "@coterie/state-machine";
import { endUnlisted, type UnlistedCommits } from "../../legacy/unlisted-commits.ts";
import {
  hasCommit,
  mayBeForgotten,
  noCommits,
  type RecentCommits,
  rememberCommit,
} from "../recent-commits.ts";
import { type Site, startOf, type TransactionId } from "../transaction-id.ts";

/** Decides a transaction, unless it is already decided. Field names are part of the log's stored format. */
export interface DecisionCommand {
  readonly transaction: TransactionId;
  readonly commit: boolean;
  /** Transactions whose decision all participants have carried out. */
  readonly ended: readonly TransactionId[];
  /** With a commit, the participants that have prepared. With an abort, the one that asks. Missing in commands of 1.x. */
  readonly participants?: readonly Site[];
  /** The log may lack decisions of transactions that started before this time, because it continues from a copy. */
  readonly lostUntil?: number;
  /** When the proposer has opened the log. In a log's first command, it counts as `lostUntil`: the log may replace another. */
  readonly foundedAt?: number;
  /** Names the log's history, which a restore or a recovery ends. `lostUntil` covers the gap before it. */
  readonly history?: string;
}

/** The result of a command is the final decision: true for commit. It is null if the log may have lost or forgotten it. */
export type DecisionMachine = StateMachine<DecisionCommand, boolean | null, null, DecisionCounts>;

export interface DecisionCounts {
  readonly commits: number;
  readonly aborts: number;
  /** Only for the empty id, and once a command has set it: the log decides no transaction that started earlier. */
  readonly lostUntil?: number | undefined;
  /** Only for the empty id: the latest `history` of a command. */
  readonly history?: string | undefined;
}

interface State extends UnlistedCommits {
  /** Aborted before the coordinator proposed to commit. */
  readonly aborts: Set<TransactionId>;
  /** Transactions that started up to this time can no longer be committed, unless the log has their commit. */
  horizon: number;
  /** Created by the first command with `participants`, so that earlier commands replay to the same state. */
  listed?: {
    /** Committed, but some participants may not know it yet. */
    readonly open: Set<TransactionId>;
    readonly recent: RecentCommits;
    lostUntil: number;
    history?: string;
  };
}

/** Decisions of two-phase commit as a state machine for replicated logs. The first decision about a transaction is final. */
export function decisionMachine(abortsMax: number = 100_000): DecisionMachine {
  return stateMachine({
    initial: (): State => ({ commits: new Set(), followed: new Set(), aborts: new Set(), horizon: 0 }),
    apply(state, command: DecisionCommand): boolean | null {
      const { transaction: id, commit, ended, participants, lostUntil = 0, foundedAt = 0 } = command;
      const { aborts } = state;
      if (participants)
        state.listed ??= { open: new Set(), recent: noCommits(), lostUntil: isEmpty(state) ? foundedAt : 0 };
      const listed = participants && state.listed;
      endUnlisted(state, ended, listed === undefined);
      if (listed) {
        for (const each of ended) listed.open.delete(each);
        listed.lostUntil = Math.max(listed.lostUntil, lostUntil);
        if (command.history !== undefined) listed.history = command.history;
      }
      if (isCommitted(state, id)) return true;
      if (aborts.has(id)) return false;
      // The lost decision may be an abort as well as a commit.
      if (listed && startOf(id) < listed.lostUntil) return null;
      if (listed && !commit && participants.some((asker) => mayBeForgotten(listed.recent, id, asker)))
        return null;
      if (startOf(id) <= state.horizon) return false;
      (commit ? (listed?.open ?? state.commits) : aborts).add(id);
      if (listed && commit) rememberCommit(listed.recent, id, participants);
      if (aborts.size > abortsMax) discardOldAborts(state);
      return commit;
    },
    // A query may also be an id, and then counts only that id. The public type of the option `log` leaves this out.
    query: (state, id: null): DecisionCounts =>
      typeof id === "string"
        ? {
            commits: Number(isCommitted(state, id)),
            aborts: Number(state.aborts.has(id)),
            ...(id === "" && { lostUntil: state.listed?.lostUntil, history: state.listed?.history }),
          }
        : { commits: state.commits.size + (state.listed?.open.size ?? 0), aborts: state.aborts.size },
  });
}

function isEmpty({ commits, followed, aborts, horizon }: State): boolean {
  return commits.size + followed.size + aborts.size + horizon === 0;
}

function isCommitted({ commits, followed, listed }: State, id: TransactionId): boolean {
  if (commits.has(id) || followed.has(id)) return true;
  return listed !== undefined && (listed.open.has(id) || hasCommit(listed.recent, id));
}

/** Discards the older half of the aborted transactions. `horizon` then keeps their coordinators from committing them. */
function discardOldAborts(state: State): void {
  const starts = [...state.aborts].map(startOf).sort((a, b) => a - b);
  state.horizon = Math.max(state.horizon, starts[Math.floor(starts.length / 2)]!);
  for (const id of state.aborts) if (startOf(id) <= state.horizon) state.aborts.delete(id);
}
