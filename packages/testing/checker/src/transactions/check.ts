import { checkOptionNames, describeValue } from "../arguments.ts";
import { CheckerOptionError } from "../errors.ts";
import { countJudged, type Judged } from "../history/judged.ts";
import type { History, Operation } from "../history/operation.ts";
import { type Anomaly, type AnomalyKind, Findings, type IsolationLevel } from "./anomaly.ts";
import { findCycles } from "./cycles.ts";
import type { DependencyGraph } from "./graph.ts";
import { analyzeListAppend } from "./list-append.ts";
import { analyzeRegisters } from "./register.ts";
import { describeCycle } from "./story.ts";
import {
  isListAppendStep,
  isRefusal,
  isRegisterStep,
  type ListAppendStep,
  type RegisterStep,
  transactionsOf,
} from "./transaction.ts";

/** Options of `checkTransactions`. */
export interface TransactionOptions {
  /** The type of data: lists with appends and reads, or registers with writes and reads. */
  readonly model: "list-append" | "register";
  /**
   * For registers: whether each key alone is known to be linearizable. If so, the order of versions follows from the times of
   * writes, and more anomalies are found. Default false.
   */
  readonly linearizableKeys?: boolean | undefined;
  /** Maximum number of reported anomalies of each kind. Further anomalies are only counted. Default 16. */
  readonly perKindMax?: number | undefined;
  /** Maximum number of edges that the search for cycles may visit. Default 50,000,000, which takes some seconds. */
  readonly steps?: number | undefined;
}

/** A step of either model. */
export type TransactionStep = ListAppendStep | RegisterStep;

type Output = readonly (TransactionStep | readonly ["abort"])[];

/** The result of `checkTransactions`. */
export interface TransactionReport {
  readonly model: "list-append" | "register";
  /** Up to `perKindMax` anomalies of each kind. At most one cycle of each kind per strongly connected component. */
  readonly anomalies: readonly Anomaly[];
  /** Number of anomalies of each kind. */
  readonly counts: ReadonlyMap<AnomalyKind, number>;
  /** The strongest level that no anomaly violates; `none` if even the weakest is violated. */
  readonly strongest: IsolationLevel | "none";
  /** False if the search for cycles reached its limit, so that there may be more anomalies. */
  readonly complete: boolean;
  /** Number of transactions known to have committed or refused, and of dependencies between them. */
  readonly size: { readonly transactions: number; readonly precedences: number };
  /** The transactions that were checked. Without a read in an output, there are none. */
  readonly judged: Judged;
}

/**
 * Determines the isolation level of a history of transactions, like Elle (Alvaro and Kingsbury 2020). Every value is written
 * only once, so reads show the dependencies between transactions. A cycle of dependencies is an anomaly. Every reported anomaly
 * did happen, but other anomalies may remain undetected. The level is exact for lists whose keys are read again at the end, and
 * less precise for registers. Nearly linear in the size of the history.
 *
 * An output that ends with `["abort"]` is a refusal: its reads are checked, and its writes count as rolled back.
 *
 * Throws `HistoryError` for steps of another model, and for values that are not unique per key.
 */
export function checkTransactions(
  history: History<readonly TransactionStep[], readonly (TransactionStep | readonly ["abort"])[]>,
  options: TransactionOptions,
): TransactionReport {
  checkOptionNames("checkTransactions", options, ["model", "linearizableKeys", "perKindMax", "steps"]);
  const { model, perKindMax = 16, steps = 50_000_000, linearizableKeys } = options;
  if (typeof (linearizableKeys ?? false) !== "boolean")
    throw new CheckerOptionError(
      `linearizableKeys must be a boolean, not ${describeValue(linearizableKeys)}`,
    );
  if (!(perKindMax >= 1)) throw new CheckerOptionError(`perKindMax must be at least 1, not ${perKindMax}`);
  if (!(steps >= 1)) throw new CheckerOptionError(`steps must be at least 1, not ${steps}`);
  const findings = new Findings(perKindMax);
  const graph = analyze(history, options, findings);
  const { found, complete } = findCycles(graph, steps);
  const gap = complete ? writeGap(history) : `all cycles: the search reached its limit of ${steps} steps`;
  const judged = countJudged("checkTransactions", history, (index) => reads(history[index]!), gap);
  for (const { kind, cycle } of found) {
    const transactions = cycle.map((edge) => edge.from);
    findings.add(kind, transactions, () => describeCycle(kind, cycle));
  }
  const admitted = history.filter((_, index) => graph.has(index)).length;
  return {
    model,
    anomalies: findings.anomalies,
    counts: findings.counts,
    strongest: findings.levelsLeft()[0] ?? "none",
    complete,
    size: { transactions: admitted, precedences: graph.edges },
    judged,
  };
}

function reads(transaction: Operation<readonly TransactionStep[], Output>): boolean {
  return transaction.outcome === "ok" && transaction.output.some(([verb]) => verb === "r");
}

/** The analysis takes the steps of a committed transaction from its output, so it misses writes that only the input has. */
function writeGap(history: History<readonly TransactionStep[], Output>): string | undefined {
  const writes = (steps: Output): number =>
    Array.isArray(steps) ? steps.filter((step) => step?.[0] === "w" || step?.[0] === "append").length : 0;
  const index = history.findIndex(
    (one) => one.outcome === "ok" && !isRefusal(one.output) && writes(one.output) < writes(one.input),
  );
  if (index < 0) return undefined;
  return `all writes: the output of operation ${index} must repeat the writes of its input`;
}

function analyze(
  history: History,
  { model, linearizableKeys = false }: TransactionOptions,
  findings: Findings,
): DependencyGraph {
  if (model === "list-append") return analyzeListAppend(transactionsOf(history, isListAppendStep), findings);
  if (model === "register")
    return analyzeRegisters(transactionsOf(history, isRegisterStep), linearizableKeys, findings);
  throw new CheckerOptionError(`model must be list-append or register, not ${String(model)}`);
}
