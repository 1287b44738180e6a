// The package declares its own view of a log, which the real logs must fit.
import type { Consensus, LogOptions, ReplicatedLog } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import { createRaft } from "@coterie/raft";
import type { CoordinatorOptions } from "../../src/index.ts";
import type { HistoryReports } from "../../src/replicated-log.ts";

declare function openAnyLog<Command, Result, Query, Answer>(
  host: Host,
  options: LogOptions<Command, Result, Query, Answer>,
): Promise<ReplicatedLog<Command, Result, Query, Answer>>;

export const logs: CoordinatorOptions["log"][] = [
  createRaft,
  openAnyLog,
  (host, options) => createRaft(host, { ...options, snapshotEntries: 100 }),
];

declare const member: Consensus<never, unknown, never, unknown>;
type Facts = keyof ReturnType<HistoryReports["inspect"]>;

export const reports: HistoryReports = member;
// An optional field would also fit after it was renamed.
export const facts: Pick<ReturnType<typeof member.inspect>, Facts> = member.inspect();
