import { type Changeable, hasLeft, type ReportedMembers, settledAt } from "@coterie/log-engine/internal";
import type { Method, Rpc } from "@coterie/node-kit/rpc";
import { jsonCodec } from "@coterie/node-kit/wire";
import type { NodeId } from "@coterie/ports";
import { quickCall } from "../methods.ts";

/** The members of a shard, as one replica knows them. */
export interface Report extends ReportedMembers {
  readonly shard: number;
  readonly learners: readonly NodeId[];
  readonly settled: number | null;
  /** The term of the last entry that the replica knows to be committed. */
  readonly term: number;
}

/**
 * Whether a report shows that a replica's removal is committed. Indexes compare only within one history, so terms come first: a
 * recovery or an adoption continues in a later term.
 */
export function showsRemoval(report: Report, own: Changeable): boolean {
  const { id, log, members } = own.inspect!();
  return (
    report.term >= log.last.term && hasLeft(id, report.term > log.last.term ? 0 : members.changedAt, report)
  );
}

export interface Question {
  /** The names of the shards' logs. */
  readonly logs: readonly string[];
  /** Whether only a leader answers, once a majority has confirmed it. Its report then has each change before the question. */
  readonly isCurrent: boolean;
}

export const surveyMethod: Method<Question, Report[]> = {
  name: "Survey",
  request: jsonCodec(),
  response: jsonCodec(),
};

/** How long a leader may take to confirm itself. */
export const verifyMs: number = quickCall.timeoutMs;

export function reportOf(shard: number, log: Changeable): Report {
  const { members, commitIndex, log: entries } = log.inspect!();
  const voters = [...new Set([...members.voters, ...members.outgoing])];
  return {
    shard,
    voters,
    learners: members.learners,
    settled: settledAt(log) ?? null,
    term: entries.term(commitIndex) ?? 0,
  };
}

/** Returns the reports of the nodes that answer. With `isCurrent`, it ends once each shard has its report. */
export async function survey(
  rpc: Rpc,
  nodes: readonly NodeId[],
  question: Question,
  signal: AbortSignal,
): Promise<Report[]> {
  const reports: Report[] = [];
  const complete = Promise.withResolvers<void>();
  const ask = async (node: NodeId): Promise<void> => {
    reports.push(...(await rpc.call(node, surveyMethod, question, { signal, timeoutMs: 2 * verifyMs })));
    const shards = new Set(reports.map(({ shard }) => shard));
    if (question.isCurrent && shards.size === question.logs.length) complete.resolve();
  };
  if (question.logs.length > 0) await Promise.race([Promise.allSettled(nodes.map(ask)), complete.promise]);
  signal.throwIfAborted();
  return [...reports];
}
