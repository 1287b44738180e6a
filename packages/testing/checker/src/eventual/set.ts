import { checkOptionNames, describeValue, settledAtOf } from "../arguments.ts";
import { HistoryError } from "../errors.ts";
import { canonical } from "../history/canonical.ts";
import { assertHistory, assertInputs, type CompletedOperation, type History } from "../history/operation.ts";
import { type SetInput, type SetOutput, set } from "../models/set.ts";
import {
  type EventualOptions,
  type EventualReport,
  type Finding,
  lossGap,
  mustSee,
  reportOf,
} from "./finding.ts";

/** A violation in an eventually consistent set. */
export type SetFinding =
  /** An acknowledged add is missing from a read after `settledAt`. */
  | "lost"
  /** A read contains a member that no operation had tried to add. */
  | "unexpected"
  /** A read contains a member twice. */
  | "duplicate";

type SetHistory = History<SetInput, SetOutput>;
type Add = { readonly index: number; readonly completedAt: number };
type Read = { readonly index: number; readonly operation: CompletedOperation<SetInput, SetOutput> };

/**
 * Checks that an eventually consistent set neither loses nor invents members. Reads may be stale until `settledAt`. From then
 * on, they must contain every acknowledged add of a value that no operation tried to remove. A value that was both added and
 * removed may be present or not, because that depends on the set's semantics. `contains` counts as a read of one value.
 * O(members read).
 */
export function checkSet(history: SetHistory, options: EventualOptions = {}): EventualReport<SetFinding> {
  assertHistory(history);
  assertInputs(history, set, "a set");
  checkOptionNames("checkSet", options, ["settledAt", "warn"]);
  const settledAt = settledAtOf(options) ?? Number.POSITIVE_INFINITY;
  const { attempted, expected } = writesOf(history);
  const findings: Finding<SetFinding>[] = [];
  let gap: string | undefined = lossGap(settledAt);
  for (const read of readsOf(history)) {
    const { input, invokedAt } = read.operation;
    const members = readMembers(read).map(canonical);
    for (const finding of invalidMembers(read, members, attempted)) findings.push(finding);
    if (invokedAt < settledAt) continue;
    const present = new Set(members);
    for (const member of input.op === "contains" ? [canonical(input.value)] : expected.keys()) {
      const add = expected.get(member);
      if (add === undefined || !mustSee(invokedAt, add.completedAt, settledAt)) continue;
      gap = undefined;
      if (present.has(member)) continue;
      const story = `operation ${add.index} added ${member} and was acknowledged, but operation ${read.index}, a read after settledAt, does not contain it`;
      findings.push({ kind: "lost", operations: [add.index, read.index], story });
    }
  }
  return reportOf("checkSet", findings, history, (index) => isRead(history[index]!.input), gap, options.warn);
}

/** Returns the time of the first attempt to add each member, and the first acknowledged add of each member that must stay. */
function writesOf(history: SetHistory): { attempted: Map<string, number>; expected: Map<string, Add> } {
  const attempted = new Map<string, number>();
  const expected = new Map<string, Add>();
  const removed = new Set<string>();
  for (const [index, { input, outcome, invokedAt, completedAt }] of history.entries()) {
    if (outcome === "failed" || (input.op !== "add" && input.op !== "remove")) continue;
    const member = canonical(input.value);
    if (input.op === "remove") removed.add(member);
    else {
      attempted.set(member, Math.min(invokedAt, attempted.get(member) ?? invokedAt));
      if (outcome === "ok" && completedAt < (expected.get(member)?.completedAt ?? Number.POSITIVE_INFINITY))
        expected.set(member, { index, completedAt });
    }
  }
  for (const member of removed) expected.delete(member);
  return { attempted, expected };
}

function isRead({ op }: SetInput): boolean {
  return op === "read" || op === "contains";
}

function readsOf(history: SetHistory): Read[] {
  return history.flatMap((operation, index) =>
    operation.outcome === "ok" && isRead(operation.input) ? [{ index, operation }] : [],
  );
}

function readMembers({ index, operation: { input, output } }: Read): readonly unknown[] {
  if (input.op === "contains" && typeof output === "boolean") return output ? [input.value] : [];
  if (input.op === "read" && Array.isArray(output)) return output;
  const rule =
    input.op === "read" ? "a read of a set must return an array" : "contains must return a boolean";
  throw new HistoryError(`${rule}, not ${describeValue(output)}`, { operation: index });
}

function invalidMembers(
  read: Read,
  members: readonly string[],
  attempted: ReadonlyMap<string, number>,
): Finding<SetFinding>[] {
  const findings: Finding<SetFinding>[] = [];
  const seen = new Set<string>();
  for (const member of members) {
    const operations = [read.index];
    if (seen.has(member))
      findings.push({ kind: "duplicate", operations, story: `operation ${read.index} read ${member} twice` });
    seen.add(member);
    const attemptedAt = attempted.get(member);
    if (attemptedAt === undefined || attemptedAt > read.operation.completedAt)
      findings.push({
        kind: "unexpected",
        operations,
        story: `operation ${read.index} read ${member}, which no operation had tried to add by then`,
      });
  }
  return findings;
}
