import type { Reader } from "../bytes/reader.ts";
import type { Writer } from "../bytes/writer.ts";
import { CorruptBytesError } from "../errors.ts";
import { compareKeys } from "../kernel/codec.ts";
import { readDot } from "../kernel/dots.ts";

/** -1 is towards the first sibling, and 1 is towards the last. */
export type Side = -1 | 1;

/** One step of a position. Steps that differ only in their offset form a run, which only its writer extends. */
export interface Step {
  /** Whether the step leads before or after the position that the earlier steps describe. */
  readonly side: Side;
  readonly rank: number;
  /** The replica that created the step. */
  readonly id: string;
  /** The counter of the move that created the step, which makes the step unique. Negative if the run grew backwards. */
  readonly offset: number;
}

/**
 * The sort key of a node among its siblings: a path that starts at a name. A node without a chosen place is at its own name. A
 * position refers to no other move, so it keeps its meaning if moves are late, skipped or discarded.
 */
export interface Position {
  readonly name: string;
  readonly steps: readonly Step[];
}

export function comparePositions(a: Position, b: Position): number {
  if (a.name !== b.name) return compareKeys(a.name, b.name);
  const depth = sharedSteps(a, b);
  const [mine, theirs] = [a.steps[depth], b.steps[depth]];
  return mine && theirs ? compareSteps(mine, theirs) : (mine?.side ?? 0) - (theirs?.side ?? 0);
}

/** The number of steps before two paths part. */
export function sharedSteps(a: Position, b: Position): number {
  const end = a.name === b.name ? Math.min(a.steps.length, b.steps.length) : 0;
  let depth = 0;
  while (depth < end && compareSteps(a.steps[depth]!, b.steps[depth]!) === 0) depth++;
  return depth;
}

function compareSteps(a: Step, b: Step): number {
  return a === b ? 0 : a.side - b.side || a.rank - b.rank || compareKeys(a.id, b.id) || a.offset - b.offset;
}

const AFTER = 1;
const FORWARDS = 2;
const OTHER_WRITER = 4;

/** A step omits its writer if the previous step has the same. For the first step, that is `mover`. */
export function writePosition(writer: Writer, { name, steps }: Position, mover: string): void {
  writer.text(name);
  writer.uint(steps.length);
  for (const [at, { side, rank, id, offset }] of steps.entries()) {
    const isOther = id !== (steps[at - 1]?.id ?? mover);
    writer.byte((side > 0 ? AFTER : 0) | (offset > 0 ? FORWARDS : 0) | (isOther ? OTHER_WRITER : 0));
    writer.int(rank);
    if (isOther) writer.dot(id, Math.abs(offset));
    else writer.uint(Math.abs(offset));
  }
}

export function readPosition(reader: Reader, mover: string): Position {
  const name = reader.text();
  const steps: Step[] = [];
  for (let left = reader.count(3); left > 0; left--) steps.push(readStep(reader, steps.at(-1)?.id ?? mover));
  if (steps.length === 0) throw new CorruptBytesError("a position has no steps");
  return { name, steps };
}

function readStep(reader: Reader, previous: string): Step {
  const flags = reader.byte();
  const rank = reader.int();
  const isOther = (flags & OTHER_WRITER) !== 0;
  const { id, counter } = isOther ? readDot(reader) : { id: previous, counter: reader.uint() };
  if (flags > (AFTER | FORWARDS | OTHER_WRITER) || counter === 0 || (isOther && id === previous))
    throw new CorruptBytesError("a position has an invalid step");
  return { side: flags & AFTER ? 1 : -1, rank, id, offset: flags & FORWARDS ? counter : -counter };
}
