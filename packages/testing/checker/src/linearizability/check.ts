import { checkOptionNames } from "../arguments.ts";
import { countJudged, type Judged } from "../history/judged.ts";
import { assertHistory, assertInputs, type CompletedOperation, type History } from "../history/operation.ts";
import { type Budget, BudgetTracker } from "./budget.ts";
import { illegal, type Model, type PartKey, type Seen, unseen } from "./model.ts";
import { type Judgement, Search, type Verdict } from "./search.ts";
import type { Call } from "./states.ts";
import { locateViolation } from "./violation.ts";
import { judgeByZones } from "./zones.ts";

/** The result for one part of a history. Its verdict is also `unknown` if another part was found illegal first. */
export interface PartReport extends Judgement {
  /** Indexes of the part's operations, without failed operations. */
  readonly operations: readonly number[];
}

/** The result of `checkLinearizable`. */
export interface LinearizabilityReport {
  /** `illegal` if any part is illegal, `linearizable` if all parts are linearizable. */
  readonly verdict: Verdict;
  readonly model: string;
  readonly parts: readonly PartReport[];
  /** The illegal part, if there is one. */
  readonly violation: PartReport | undefined;
  /** Number of search steps over all parts. */
  readonly steps: number;
  /** The operations that were checked. A history without completed operations is always linearizable. */
  readonly judged: Judged;
}

/** Options of `checkLinearizable`. */
export interface LinearizabilityOptions {
  readonly budget?: Budget | undefined;
}

// Steps per part in the first round, which decide most parts. Illegal parts are usually found within a few rounds.
const FIRST_SLICE = 4_096;

/**
 * Checks whether a history is linearizable (Herlihy and Wing 1990): whether all operations can be ordered so that each takes effect
 * between its call and its result, and the model allows the sequence. Operations with unknown outcome may take effect at any time after
 * their call, or never. Failed operations have no effect.
 *
 * Reads and writes of distinct values take O(n log n). Other histories need a search, which is exponential in the number of concurrent
 * operations, but linear in the length of most histories. Parts are searched in turns with growing numbers of steps, so that a hard part
 * does not use up the budget before an easy violation elsewhere is found. Deterministic for a given history and number of steps.
 *
 * Throws `HistoryError` for an invalid history or operations that the model does not accept, and errors of the model.
 */
export function checkLinearizable<State, Input, Output>(
  history: History<Input, Output>,
  model: Model<State, Input, Output>,
  options: LinearizabilityOptions = {},
): LinearizabilityReport {
  assertHistory(history);
  assertInputs(history, model, `model ${model.name}`);
  checkOptionNames("checkLinearizable", options, ["budget"]);
  const judged = countJudged("checkLinearizable", history, isCheckable(history, model), timeGap(history));
  const budget = new BudgetTracker(options.budget ?? {});
  const parts = splitIntoParts(history, model);
  const judgements = [...parts].map(([part, calls]) => startJudging(model, part, calls));
  if (!judgements.some(isIllegal)) runInTurns(judgements.filter(isSearch), budget);

  const reports = judgements.map((judgement): PartReport => {
    const { part, verdict, order, blocked, steps } = judgement;
    const calls = parts.get(part)!;
    const operations = calls.map((call) => call.index);
    const report = { part, verdict, operations, order, blocked, steps };
    if (!isIllegal(judgement) || (isSearch(judgement) && judgement.findsFirstViolation)) return report;
    const located = locateViolation(calls, (prefix) => finish(startJudging(model, part, prefix), budget));
    return { ...report, ...located, steps: steps + located.steps };
  });
  const violation = reports.find(isIllegal);
  const open = reports.some((report) => report.verdict === "unknown");
  return {
    verdict: violation ? "illegal" : open ? "unknown" : "linearizable",
    model: model.name,
    parts: reports,
    violation,
    steps: reports.reduce((sum, report) => sum + report.steps, 0),
    judged,
  };
}

/** A clock that stands still makes the operations of all processes concurrent, so that every stale read is legal. */
function timeGap(history: History): string | undefined {
  const [first] = history;
  const isStill = history.every(
    ({ invokedAt, completedAt }) =>
      invokedAt === first!.invokedAt && (completedAt ?? invokedAt) === invokedAt,
  );
  if (!isStill || history.every(({ process }) => process === first!.process)) return undefined;
  return "for stale reads: all operations have the same time, so use a finer clock or a counter";
}

/** Returns whether an operation's output could have been wrong, that is, whether the model rejects some output for it. */
function isCheckable<State, Input, Output>(
  history: History<Input, Output>,
  model: Model<State, Input, Output>,
): (index: number) => boolean {
  const known = new Map<unknown, boolean>();
  return (index) => {
    const { input, output } = history[index] as CompletedOperation<Input, Output>;
    if (model.verifies) return model.verifies(input, output);
    const kind = (input as { op?: unknown } | null)?.op ?? input;
    let isRejected = known.get(kind);
    if (isRejected === undefined) {
      isRejected = rejectsInvalidOutput(model, input);
      known.set(kind, isRejected);
    }
    return isRejected;
  };
}

function rejectsInvalidOutput<State, Input, Output>(
  model: Model<State, Input, Output>,
  input: Input,
): boolean {
  try {
    return model.step(model.initial(model.partition?.(input)), input, {} as Output) === illegal;
  } catch {
    return true;
  }
}

/** Splits a history by `model.partition`. Linearizability is local (Herlihy and Wing 1990, theorem 1), so each part is checked alone. */
function splitIntoParts<State, Input, Output>(
  history: History<Input, Output>,
  model: Model<State, Input, Output>,
): Map<PartKey | undefined, Call<Input, Output>[]> {
  const parts = new Map<PartKey | undefined, Call<Input, Output>[]>();
  const calls: Call<Input, Output>[] = [];
  let whole = model.partition === undefined;
  for (const [index, operation] of history.entries()) {
    if (operation.outcome === "failed") continue;
    const { process, invokedAt, input } = operation;
    const seen = operation.outcome === "ok";
    const completedAt = seen ? operation.completedAt : Number.POSITIVE_INFINITY;
    const output: Seen<Output> = seen ? operation.output : unseen;
    const times = { invokedAt, completedAt, freeAt: completedAt };
    const call: Call<Input, Output> = { index, process, ...times, input, output };
    calls.push(call);
    if (whole) continue;
    const key = model.partition!(input);
    if (key === undefined) whole = true;
    else if (!parts.get(key)?.push(call)) parts.set(key, [call]);
  }
  return whole ? new Map([[undefined, calls]]) : parts;
}

/** Judges a part by zones if possible, otherwise creates a search. */
function startJudging<State, Input, Output>(
  model: Model<State, Input, Output>,
  part: PartKey | undefined,
  calls: readonly Call<Input, Output>[],
): Judgement | Search<State, Input, Output> {
  return judgeByZones(model, part, calls) ?? new Search(model, part, calls);
}

/** Runs all searches in turns with growing slices, until one is illegal, all have finished, or the budget is used up. */
function runInTurns(searches: readonly AnySearch[], budget: BudgetTracker): void {
  let open = searches.filter((search) => search.verdict === "unknown");
  for (let slice = FIRST_SLICE; open.length > 0; slice *= 2) {
    for (const search of open) if (!advance(search, slice, budget) || search.verdict === "illegal") return;
    open = open.filter((search) => search.verdict === "unknown");
  }
}

/** Runs one search for at most `slice` steps. Returns false if the budget is used up. */
function advance(search: AnySearch, slice: number, budget: BudgetTracker): boolean {
  for (let left = slice; left > 0 && search.verdict === "unknown";) {
    const granted = budget.grant(left);
    if (granted === 0) return false;
    const { steps, bytes } = search;
    search.run(granted);
    budget.spend(search.steps - steps, search.bytes - bytes);
    left -= granted;
  }
  return true;
}

/** Runs a search until it has finished or the budget is used up. */
function finish(judgement: Judgement, budget: BudgetTracker): Judgement {
  if (!isSearch(judgement)) return judgement;
  advance(judgement, Number.POSITIVE_INFINITY, budget);
  budget.spend(0, -judgement.bytes);
  return judgement;
}

type AnySearch = Search<unknown, unknown, unknown>;

function isIllegal(judgement: Judgement): boolean {
  return judgement.verdict === "illegal";
}

function isSearch(judgement: Judgement): judgement is AnySearch {
  return judgement instanceof Search;
}
