import { Reader } from "../../bytes/reader.ts";
import { CorruptBytesError, InvalidUpdateError, LimitExceededError } from "../../errors.ts";
import { noBytes } from "../columns.ts";
import { SEQ_MAX } from "../log.ts";
import type { SequenceLimits } from "../options.ts";
import { checkReplicaId } from "../replicas.ts";
import type { Version } from "../version.ts";
import { AT_REMOVE, AT_REMOVE_BACKWARD, BY_ID } from "./document.ts";

const column = (): Reader => new Reader(noBytes);
/** Reused for all bodies, because a document can have ten thousand texts. */
const columns = [column(), column(), column(), column(), column()] as const;

/** What is known about a document without replaying its operations. */
export interface Outline {
  /** The number of visible elements. */
  readonly length: number;
  readonly version: Version;
}

/**
 * Validates a body without a replay and returns its outline; `body` is then positioned at the content. All operations must be
 * encoded by position, which is the case if there were no concurrent edits. Whether such operations are valid depends only on
 * the length of the text at each step, so the replay can wait until the first edit. Returns undefined if a replay is needed.
 * Throws the same errors as DocumentReader.
 */
export function outline(body: Reader, limits: SequenceLimits): Outline | undefined {
  const table = readTable(body, limits.replicasMax);
  const replicas = table.length;
  for (const column of columns) body.sectionInto(column);
  const [sections, ops, positions, refs, hidden] = columns;
  // After history is discarded, a text has one hidden element. Positions count it, so its index is followed here.
  const placeholder = hidden.left > 0 ? { number: hidden.uint(), seq: hidden.uint() } : undefined;
  if (refs.left > 0 || (placeholder && hidden.uint() !== 1) || hidden.left > 0) return undefined;
  let hiddenAt = -1;
  const carets = new Array<number>(replicas).fill(0);
  const nexts = new Array<number>(replicas).fill(0);
  let length = 0;
  let elements = 0;
  while (sections.left > 0) {
    const number = sections.uint();
    if (number >= replicas) throw new InvalidUpdateError("it refers to a replica outside its table");
    let caret = carets[number]!;
    let next = nexts[number]!;
    for (let left = sections.uint(); left > 0; left--) {
      const head = ops.uint();
      const what = head % 4;
      const size = (head - what) / 4;
      next += size;
      if (what === BY_ID) return undefined;
      if (size === 0 || next > SEQ_MAX) throw new InvalidUpdateError("an operation has an invalid size");
      const removes = what === AT_REMOVE || what === AT_REMOVE_BACKWARD;
      caret += positions.int() - (what === AT_REMOVE_BACKWARD ? size : 0);
      if (caret < 0 || caret + (removes ? size : 0) > length)
        throw new InvalidUpdateError("a position is out of range");
      if (removes) {
        if (caret <= hiddenAt) hiddenAt = hiddenAt < caret + size ? -1 : hiddenAt - size;
        length -= size;
      } else {
        const offset = number === placeholder?.number ? placeholder.seq - (next - size) : -1;
        if (offset >= 0 && offset < size) hiddenAt = caret + offset;
        else if (caret <= hiddenAt) hiddenAt += size;
        length += size;
        elements += size;
        caret += size;
      }
    }
    carets[number] = caret;
    nexts[number] = next;
  }
  if (elements > limits.elementsMax)
    throw new LimitExceededError(`The sequence would have more than ${limits.elementsMax} elements.`);
  ops.finish();
  positions.finish();
  if (placeholder && hiddenAt < 0) return undefined;
  const version = new Map<string, number>();
  for (let number = 0; number < replicas; number++)
    if (nexts[number]! > 0) version.set(table[number]!, nexts[number]!);
  return { length: placeholder ? length - 1 : length, version };
}

/** Reads the sorted replica ids of a document. */
export function readTable(body: Reader, replicasMax: number): string[] {
  const table: string[] = [];
  let before = "";
  const count = body.count(2);
  if (count > replicasMax) throw new LimitExceededError(`There are more than ${replicasMax} replicas.`);
  for (let left = count; left > 0; left--) {
    const id = body.text();
    checkReplicaId(id);
    if (id <= before) throw new CorruptBytesError("the replica ids are not sorted");
    before = id;
    table.push(id);
  }
  return table;
}
