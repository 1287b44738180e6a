// What a read may return, with and without `merge` or `siblings`.
import type { Ending, Operation } from "@coterie/test-support/calm/program";
import { beganBefore, type Call } from "./workload.ts";

type Op = Operation<Call>;

export const nodeOf = ({ process }: Op): string => process.split(".")[0]!;
export const isWrite = ({ input }: Op): boolean => input.op === "put" || input.op === "delete";
export const describe = (call: Op): string =>
  `the ${call.input.op} ${call.process} of ${call.input.key} at ${Math.round(call.invokedAt)} ms`;

/** A call that has failed may still take effect at any time. */
export const precedes = (one: Op, other: Op): boolean =>
  one.outcome === "ok" && one.completedAt! < other.invokedAt;

/** `mayBeOld` tells whether the manual allows a call to see an older state. Returns what is wrong. */
export function judgeReads(
  { use, history, except }: Ending<unknown, Call>,
  mayBeOld: (call: Op) => boolean,
): string | undefined {
  const { merge, siblings } = use.options;
  const writesByKey = Map.groupBy(history.filter(isWrite), ({ input }) => input.key);
  for (const read of history.filter(({ input, outcome }) => input.op === "get" && outcome === "ok")) {
    const writes = (writesByKey.get(read.input.key) ?? []).filter(
      ({ invokedAt }) => invokedAt <= read.completedAt!,
    );
    const sources = (read.output as number[]).map((index) => history[index]!);
    if (!sources.every((source) => writes.includes(source)))
      return `${describe(read)} returned ${read.output}, which was never written there`;
    const wrong =
      merge || siblings
        ? (findLost(read, sources, writes, !merge) ?? findReplaced(read, sources, writes, !merge, mayBeOld))
        : findOverwritten(read, sources, writes, use.habits !== "retries");
    if (wrong === undefined) continue;
    if (!mayBeOld(read)) return `${describe(read)} returned [${read.output}], ${wrong}`;
    except("old-read");
  }
  return undefined;
}

/** The later write wins, also among the overlapping calls of one node. A retry writes again, so it gives up that order. */
function findOverwritten(
  read: Op,
  sources: readonly Op[],
  writes: readonly Op[],
  keepsOrder: boolean,
): string | undefined {
  const done = writes.filter((write) => precedes(write, read));
  if (done.length === 0) return undefined;
  const isNextOfNode = (source: Op, later: Op): boolean =>
    keepsOrder &&
    nodeOf(source) === nodeOf(later) &&
    beganBefore(source.input, later.input) &&
    later.invokedAt <= source.completedAt!;
  const candidates = sources.length > 0 ? sources : writes.filter(({ input }) => input.op === "delete");
  const successorOf = (source: Op): Op | undefined =>
    done.findLast((later) => precedes(source, later)) ??
    done.findLast((later) => isNextOfNode(source, later));
  if (candidates.findLast((source) => !successorOf(source))) return undefined;
  const source = candidates.at(-1);
  const later = source ? successorOf(source)! : done.at(-1)!;
  return `although ${describe(later)} came later${source && !precedes(source, later) ? " from the same node" : ""}`;
}

/** An acknowledged item stays, unless a write that removes items may have seen it. */
function findLost(
  read: Op,
  sources: readonly Op[],
  writes: readonly Op[],
  putsReplace: boolean,
): string | undefined {
  const removals = writes.filter(({ input }) => putsReplace || input.op === "delete");
  const lost = writes.find(
    (put) =>
      put.input.op === "put" &&
      precedes(put, read) &&
      !sources.includes(put) &&
      !removals.findLast((removal) => removal !== put && !precedes(removal, put)),
  );
  return lost && `without the item of ${describe(lost)}`;
}

/** A removed item does not return. With `merge`, a put that may have missed the deletion during a change may keep it. */
function findReplaced(
  read: Op,
  sources: readonly Op[],
  writes: readonly Op[],
  putsReplace: boolean,
  mayBeOld: (call: Op) => boolean,
): string | undefined {
  const isContested = (removal: Op): boolean =>
    writes.some((put) => put.input.op === "put" && !precedes(put, removal) && mayBeOld(put));
  const isSure = (removal: Op): boolean =>
    putsReplace ? !mayBeOld(removal) : removal.input.op === "delete" && !isContested(removal);
  for (const source of sources) {
    const removal = writes.find((one) => precedes(source, one) && precedes(one, read) && isSure(one));
    if (removal) return `although ${describe(removal)} had removed ${source.input.index}`;
  }
  return undefined;
}
