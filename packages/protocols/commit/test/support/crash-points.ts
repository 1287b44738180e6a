import type { NodeId } from "@coterie/host";

/** Variations of a transaction that writes at two nodes. */
export type Scene =
  /** n3 votes no. */
  | "refusal"
  | "reading"
  /** Only n1 takes part, with its own store. */
  | "alone"
  /** n3 takes long to prepare. */
  | "slow"
  /** n2 is disconnected when it is asked to prepare, and later receives the abort. */
  | "unheard"
  /** Every message is duplicated. */
  | "repeated"
  /** A majority decides. */
  | "three-phase";

/**
 * A point at which a node crashes. n1 coordinates, n2 and n3 are participants. With `after`, the crash is a power failure
 * that many milliseconds later, during the write that begins at the point: data that were not synced are lost or torn.
 */
export interface Point {
  readonly name: string;
  readonly node: NodeId;
  readonly at: string;
  readonly nth?: number;
  readonly after?: number;
  readonly scene?: Scene;
  /** The node crashes again at this point after its restart. */
  readonly again?: string;
  /** Another node crashes first, and restarts after the same time. */
  readonly before?: readonly [node: NodeId, at: string, nth: number];
}

const c = (name: string, at: string, more: Partial<Point> = {}): Point => ({ name, node: "n1", at, ...more });
const p = (name: string, at: string, more: Partial<Point> = {}): Point => ({ name, node: "n2", at, ...more });
const three = { scene: "three-phase" } as const;

/** n1 crashes when all nodes are prepared to commit, or none is: another node must lead. */
const led = { ...three, before: ["n1", "commit:sent-attempt", 3] } as const;
const undecided = { ...three, before: ["n1", "commit:hear-yes", 2] } as const;
/** If two nodes start an election at the same time, the later one in the list of members wins. */
const winner = { node: "n3" } as const;

export const points: readonly Point[] = [
  c("C1 before any question", "commit:send-prepare"),
  c("C2 some are asked", "commit:send-prepare", { nth: 2 }),
  c("C3 all are asked", "commit:sent-prepare", { nth: 2 }),
  c("C4 some have voted", "commit:hear-yes", { nth: 2 }),
  c("C5 all yes, nothing written", "commit:before-persist"),
  c("C6 the decision is being written", "commit:before-persist", { after: 0.05 }),
  c("C7 the decision is written, not synced", "commit:before-persist", { after: 0.2 }),
  c("C8 the decision is durable, but no participant knows", "commit:after-persist"),
  c("C10 some know the decision", "commit:sent-decision"),
  c("C11 all know it", "commit:sent-decision", { nth: 2 }),
  c("C12 some have committed", "commit:hear-done", { nth: 2 }),
  c("C13 all have committed, the end is not written", "commit:before-persist", { nth: 2 }),
  c("C14 the end is being written", "commit:before-persist", { nth: 2, after: 0.2 }),
  c("C16 refused, but no participant knows", "commit:hear-no", { scene: "refusal" }),
  c("C17 some know that it is aborted", "commit:send-decision", { scene: "refusal" }),
  c("C18 answering one in doubt", "commit:before-persist", { again: "commit:send-decision" }),
  c("C19 crash in recovery", "commit:after-persist", { again: "commit:sent-decision" }),
  c("C20 all participants only read", "commit:hear-readOnly", { nth: 2, scene: "reading" }),
  c("C21 alone, before it commits", "commit:alone", { scene: "alone" }),
  c("C21 alone, the commit is being written", "commit:alone", { after: 0.2, scene: "alone" }),
  c("C21 alone, committed and not said", "commit:alone-done", { scene: "alone" }),
  c("C23 asked by one in doubt while others still vote", "commit:send-wait", { scene: "slow" }),
  p("P1 at work", "commit:work"),
  p("P2 asked, nothing written", "commit:hear-prepare"),
  p("P3 the promise is being written", "commit:prepare", { after: 0.05 }),
  p("P4 the promise is written, not synced", "commit:prepare", { after: 0.2 }),
  p("P5 promised, not said", "commit:prepare-done"),
  p("P6 voted yes", "commit:sent-yes"),
  p("P7 the decision has come", "commit:hear-decision"),
  p("P8 the commit is being written", "commit:commit", { after: 0.2 }),
  p("P9 committed, not said", "commit:commit-done"),
  p("P12 before it says so", "commit:send-done"),
  p("P13 has said so", "commit:sent-done"),
  p("P14 before it refuses", "commit:send-no", { node: "n3", scene: "refusal" }),
  p("P14 has refused", "commit:sent-no", { node: "n3", scene: "refusal" }),
  p("P15 told to abort its promise", "commit:hear-decision", { scene: "refusal" }),
  p("P16 told to abort, and never asked", "commit:hear-decision", { scene: "unheard" }),
  p("P17 asked again", "commit:hear-prepare", { nth: 2, scene: "repeated" }),
  p("P18 crash while it locks again", "commit:sent-yes", { again: "commit:recover-done" }),
  p("P19 crash while it asks", "commit:sent-yes", { again: "commit:send-yes" }),
  p("P20 asked by one in doubt, before it aborts", "commit:hear-ask", {
    node: "n3",
    before: ["n1", "commit:send-prepare", 2],
  }),
  p("P20 has aborted, and does not say so", "commit:abort-done", {
    node: "n3",
    before: ["n1", "commit:send-prepare", 2],
  }),
  p("P21 a reader is gone", "commit:sent-readOnly", { scene: "reading" }),

  c("T1 all yes, nothing proposed", "commit:hear-yes", { nth: 2, ...three }),
  c("T2 its own preparation is being written", "commit:before-persist", { after: 0.2, ...three }),
  c("T3 it is prepared, and has asked no one", "commit:send-attempt", three),
  c("T4 some are asked to prepare", "commit:send-attempt", { nth: 3, ...three }),
  c("T5 all are asked to prepare", "commit:sent-attempt", { nth: 3, ...three }),
  c("T6 some are prepared", "commit:hear-attempted", three),
  c("T7 a majority is prepared", "commit:hear-attempted", { nth: 2, ...three }),
  c("T8 the decision is being written", "commit:send-outcome", { after: 0.2, ...three }),
  c("T9 some know the decision", "commit:sent-decision", three),
  c("T10 all know it", "commit:sent-decision", { nth: 2, ...three }),
  p("Q1 asked to prepare, nothing written", "commit:hear-attempt", three),
  p("Q2 the preparation is being written", "commit:hear-attempt", { after: 0.2, ...three }),
  p("Q3 prepared, not said", "commit:send-attempted", three),
  p("Q4 has said so", "commit:sent-attempted", three),
  p("Q5 has promised, and hears nothing", "commit:send-elect", undecided),
  p("Q6 is prepared, and hears nothing", "commit:send-elect", led),
  p("Q7 the decision has come", "commit:hear-outcome", three),
  p("E1 elected, and has asked no one", "commit:send-elect", led),
  p("E2 some are asked how they stand", "commit:send-elect", { nth: 3, ...led }),
  p("E3 some have said how they stand", "commit:hear-standing", led),
  p("E4 it knows enough, and proposes nothing", "commit:send-attempt", { ...winner, ...undecided }),
  p("E5 some are told what to prepare for", "commit:send-attempt", { nth: 2, ...winner, ...undecided }),
  p("E6 all are told, nothing is decided", "commit:sent-attempt", { nth: 3, ...winner, ...undecided }),
  p("E7 decided, and no one is told", "commit:send-outcome", { ...winner, ...led }),
  p("E8 some know what was decided", "commit:sent-outcome", { ...winner, ...led }),
];

/** Crash points in the literature that are not listed above, and the reason. */
export const others: Readonly<Record<string, string>> = {
  C9: "does not exist: callers get the outcome when all have committed, or at their time limit",
  C15: "log compaction has its own test",
  C22: "a timeout around the last vote has its own test",
  C24: "retries with a key have their own test",
  P10: "does not exist: one record holds all changes, and they are applied in memory",
  P11: "does not exist: a store releases its locks in the same turn in which it learns that the commit is durable",
  P22: "operators' decisions have their own test",
  P23: "no protocol can restore the data of a lost disk",
  E9: "in every E row, both participants start an election at the same time",
  E10: "the E rows with an immediate restart",
  E11: "the E rows: when the new leader fails, the third node takes over",
  E12: "the E rows with an immediate restart: the restarted node reports its state",
  E13: "the E rows with a late restart: for a while one node is left, and waits",
  E14: "the simulated worlds of commit-quorum, where messages are reordered",
  E15: "the partition that breaks the textbook's form, in three-phase.simulation.cases.ts",
};
