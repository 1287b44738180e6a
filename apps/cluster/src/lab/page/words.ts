import type { ConsensusName } from "../../consensus.ts";
import type { LoadView, NodeView, Report, View } from "../view/view.ts";

/** Returns a number with its noun: `1 key`, `2 keys`. */
export function count(number: number, what: string): string {
  return `${number.toLocaleString("en")} ${what}${number === 1 ? "" : "s"}`;
}

export function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join() : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
}

/** The consensus protocol of the cluster. */
export function consensusOf({ nodes }: View): ConsensusName {
  return nodes.find(({ report }) => report)?.report?.consensus ?? "raft";
}

/** The name for a term in each protocol. */
export const terms: Readonly<Record<ConsensusName, string>> = { raft: "term", paxos: "ballot" };

/** Formats a term. A ballot has a number and the index of the node that started it: ballot 2.1 is later than ballot 1.3. */
export function termWords(term: number, consensus: ConsensusName): string {
  return consensus === "raft" ? String(term) : `${ballotNumber(term)}.${term % 256}`;
}

/** Converts a term to a number that increases with each leader, usually by one. */
export function termNumber(term: number, consensus: ConsensusName): number {
  return consensus === "raft" ? term : ballotNumber(term);
}

function ballotNumber(term: number): number {
  return Math.floor(term / 65_536);
}

/** The leader with the highest term: a disconnected node may still consider itself the leader of an older one. */
export function leaderOf({ nodes }: View): Report | undefined {
  const leaders = nodes.flatMap(({ report }) => (report?.role === "leader" ? [report] : []));
  return leaders.sort((a, b) => b.term - a.term)[0];
}

/** The last index of the longest log. */
export function lastOf({ nodes }: View): number {
  return Math.max(0, ...nodes.map(({ report }) => report?.lastIndex ?? 0));
}

/** A node's role or, if the node does not report one, the state of its process. */
export function roleOf({ lab }: View, { id, report }: NodeView): string {
  const process = lab?.processes[id] ?? "running";
  if (process !== "running") return process;
  return report === undefined ? "silent" : report.role.replace("pre-candidate", "pre-vote");
}

export const verdictWords: Readonly<Record<NonNullable<LoadView["verdict"]>, string>> = {
  linearizable: "linearizable",
  illegal: "NOT linearizable",
  unknown: "undecided",
};

export function timeOf(at: number): string {
  return new Date(at).toLocaleTimeString("en-GB");
}
