// What this package uses of a replicated log. Declaring it here saves users without a log the installation of one.
import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { AnyStateMachine } from "@coterie/state-machine";

/** One member of a replicated log. Every `ReplicatedLog` of `@coterie/log-engine` is one. */
export interface LogMember<Command, Result, Query, Answer> extends AsyncDisposable {
  propose(command: Command): Promise<Result>;
  read(
    query: Query,
    options?: { readonly consistency?: "linearizable" | "stale" | undefined },
  ): Promise<Answer>;
  /** Not every replicated log reports its members. */
  status(): {
    readonly id: NodeId;
    readonly voters?: readonly NodeId[];
    readonly learners?: readonly NodeId[];
  };
}

/** Opens this host's member of a replicated log, for example `createRaft`. */
export type OpenLog<Command, Result, Query, Answer> = (
  host: Host,
  options: {
    readonly group: string;
    readonly voters: readonly NodeId[];
    readonly stateMachine: AnyStateMachine<Command, Result, Query, Answer>;
  },
) => Promise<LogMember<Command, Result, Query, Answer>>;

/** What a member of Raft, Paxos or Zab tells about its group's history. Other logs may lack these methods. */
export interface HistoryReports {
  inspect(): {
    readonly historyId: number | undefined;
    /** The term in which `recoverQuorum` has last replaced the group's members, or 0. */
    readonly recoveredIn?: number;
    readonly continuesFromCopy?: boolean;
  };
  on(name: "role", listener: () => void): void;
}
