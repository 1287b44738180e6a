import { InvalidUpdateError } from "../../errors.ts";
import { INSERT_LEFT, INSERT_RIGHT, type Log, REMOVE_FORWARD, ROOT } from "../log.ts";
import { highestRef, lowestRef, type Operation } from "./operation.ts";
import type { Staged } from "./staged.ts";

/** Throws unless an operation refers only to earlier elements, which may be known or staged, and splits no character. */
export function checkReference(operation: Operation, staged: Staged): void {
  const { kind, refReplica, refSeq } = operation;
  if (refReplica === ROOT) return;
  const chained = kind === INSERT_RIGHT && refReplica === operation.replica && refSeq + 1 === operation.seq;
  if (chained) {
    // Only whole characters are received, so a run of insertions can only be continued after a whole character.
    if (!staged.isElement(refReplica, refSeq)) fail("refers to one that is not an insertion");
    return;
  }
  const lowest = lowestRef(operation);
  const highest = highestRef(operation);
  for (let seq = lowest; seq <= highest;) {
    if (!staged.isElement(refReplica, seq)) fail("refers to one that is not an insertion");
    const last = seq === highest ? seq : Math.min(highest, staged.lastOfRun(refReplica, seq));
    if (kind > INSERT_LEFT && !staged.removable(refReplica, seq, last))
      fail("removes an element that cannot be removed");
    seq = last + 1;
  }
  if (!staged.content.mayCut) return;
  if (kind !== INSERT_RIGHT) checkBorder(operation, lowest, staged);
  if (kind !== INSERT_LEFT) checkBorder(operation, highest + 1, staged);
}

/** Throws if a hidden element is not a separate child of the root, or if another element continues its run. */
export function checkHidden(operation: Operation, hides: boolean, staged: Staged): void {
  const { kind, size, refReplica, refSeq } = operation;
  if (hides && (size !== 1 || refReplica !== ROOT)) fail("hides an element that is not a child of the root");
  if (kind === INSERT_RIGHT && refReplica !== ROOT && staged.hides(refReplica, refSeq))
    fail("continues a hidden element");
}

function checkBorder({ refReplica }: Operation, seq: number, staged: Staged): void {
  if (seq >= staged.next(refReplica) || !staged.isElement(refReplica, seq)) return;
  if (staged.splits(refReplica, seq)) fail("cuts a surrogate pair in two");
}

/** Throws if an operation refers to itself or to a later operation, or if it refers to the root in an impossible way. */
export function checkDirection(operation: Operation): void {
  const { kind, replica, seq, refReplica } = operation;
  const bad =
    refReplica === ROOT
      ? kind !== INSERT_RIGHT
      : lowestRef(operation) < 0 || (refReplica === replica && highestRef(operation) >= seq);
  if (bad) fail("refers to an element that cannot exist");
}

/** Whether `size` operations, from position `offset` of `operation` on, equal the logged operations from `seq` on. */
export function isSame(
  log: Log,
  run: number,
  seq: number,
  operation: Operation,
  offset: number,
  size: number,
): boolean {
  const logged = {
    replica: operation.replica,
    kind: log.kind(run),
    refReplica: log.refReplica(run),
    refSeq: log.refSeq(run),
  };
  const known = meaningOf(logged, seq, seq - log.seq(run), size);
  const claimed = meaningOf(operation, seq, offset, size);
  return known.every((value, at) => value === claimed[at]);
}

/** The kind and the first reference of `size` operations in a run, which begin at position `offset` and at number `seq`. */
function meaningOf(
  { replica, kind, refReplica, refSeq }: Pick<Operation, "replica" | "kind" | "refReplica" | "refSeq">,
  seq: number,
  offset: number,
  size: number,
): readonly [kind: number, refReplica: number, refSeq: number] {
  // In a run of insertions, each element is the right child of the previous one.
  if (kind <= INSERT_LEFT) return offset > 0 ? [INSERT_RIGHT, replica, seq - 1] : [kind, refReplica, refSeq];
  // A single removal has no direction.
  const direction = size === 1 ? REMOVE_FORWARD : kind;
  return [direction, refReplica, kind === REMOVE_FORWARD ? refSeq + offset : refSeq - offset];
}

function fail(what: string): never {
  throw new InvalidUpdateError(`an operation ${what}`);
}
