import { Reader } from "../../bytes/reader.ts";
import { noBytes } from "../columns.ts";
import type { Content, ElementId } from "../content.ts";
import { INSERT_LEFT, INSERT_RIGHT, SEQ_MAX } from "../log.ts";
import { AT_INSERT, AT_REMOVE_BACKWARD, BY_ID } from "./document.ts";

/**
 * Adjacent elements, of which only the number is known: the subtree of a child of the root. If that child is hidden, it is a
 * segment of its own, between those of its left and its right descendants.
 */
interface Segment {
  /** The id of the root's child. */
  readonly writer: number;
  readonly seq: number;
  readonly isHidden: boolean;
  /** The elements that no operation has removed yet. */
  length: number;
}

interface Insertion {
  readonly writer: number;
  readonly seq: number;
  readonly size: number;
  readonly segment: Segment;
}

/** Bounds the linear searches. In a longer sequence, the fixed cost of an engine matters little. */
const INSERTIONS_MAX = 256;

/**
 * Proves without a replay that a body is valid and has no visible element. Only the positions of hidden elements depend on the
 * order, so it is enough to count the elements between them.
 *
 * It must accept nothing that DocumentReader or the sequence's type refuses. If it returns false or throws, a replay decides.
 */
export class EmptinessProof {
  /** The number of operations of each writer, after `checkOperations`. */
  nexts: number[] = [];
  elements = 0;
  readonly #sections = new Reader(noBytes);
  readonly #ops = new Reader(noBytes);
  readonly #positions = new Reader(noBytes);
  readonly #refs = new Reader(noBytes);
  readonly #column = new Reader(noBytes);
  #segments: Segment[] = [];
  #insertions: Insertion[] = [];
  #hidden: { readonly writer: number; readonly seq: number }[] = [];

  /** Reads the columns that follow the table of ids. */
  checkOperations(body: Reader, writers: number): boolean {
    const sections = this.#sections;
    body.sectionInto(sections);
    body.sectionInto(this.#ops);
    body.sectionInto(this.#positions);
    body.sectionInto(this.#refs);
    if (!this.#readHidden(body)) return false;
    const nexts = new Array<number>(writers).fill(0);
    const carets = nexts.slice();
    this.nexts = nexts;
    this.elements = 0;
    this.#segments = [];
    this.#insertions = [];
    while (sections.left > 0) {
      const writer = sections.uint();
      if (writer >= writers) return false;
      for (let left = sections.uint(); left > 0; left--) if (!this.#operation(writer, carets)) return false;
    }
    if (this.#ops.left + this.#positions.left + this.#refs.left > 0) return false;
    let hidden = 0;
    for (const segment of this.#segments)
      if (segment.isHidden) hidden++;
      else if (segment.length > 0) return false;
    return hidden === this.#hidden.length && this.elements > 0 && !nexts.includes(0);
  }

  /** Reads the content of a body with history. It may have removed content and marks only if these are allowed. */
  checkContent(
    body: Reader,
    ids: readonly string[],
    content: Content,
    allowsRemoved: boolean,
    allowsMarks: boolean,
  ): boolean {
    const stretches = this.#column;
    body.sectionInto(stretches);
    const exists = ({ replica, seq }: ElementId): boolean =>
      this.#find(ids.indexOf(replica), seq) !== undefined;
    let isErased = true;
    let left = 0;
    for (const insertion of this.#insertions)
      for (let rest = insertion.size; rest > 0;) {
        if (left === 0) {
          isErased = !isErased;
          left = stretches.uint();
          if (left === 0 && isErased) return false;
          continue;
        }
        const piece = Math.min(rest, left);
        left -= piece;
        rest -= piece;
        if (isErased) continue;
        content.unstage(0);
        const at = content.stage(body, piece);
        const references = content.references(at, piece);
        const { isHidden } = insertion.segment;
        if (!content.hidesStaged(at)) {
          if (isHidden || !allowsRemoved || references.length > 0) return false;
        } else if (!allowsMarks || !references.every(exists)) return false;
        else if (!isHidden) {
          const mayStay = allowsRemoved || content.lacksValueStaged?.(at);
          if (!mayStay || !content.removableStaged(at) || !this.#isAlone(insertion)) return false;
        }
      }
    return left + stretches.left === 0;
  }

  /** Whether an insertion is a single child of the root that no other element continues, as a removed mark must be. */
  #isAlone({ writer, seq, size, segment }: Insertion): boolean {
    return (
      size === 1 &&
      segment.writer === writer &&
      segment.seq === seq &&
      this.#find(writer, seq + 1) !== segment
    );
  }

  #readHidden(body: Reader): boolean {
    const column = this.#column;
    body.sectionInto(column);
    this.#hidden = [];
    while (column.left > 0) {
      const writer = column.uint();
      const first = column.uint();
      const size = column.uint();
      if (size === 0 || this.#hidden.length + size > INSERTIONS_MAX) return false;
      for (let at = 0; at < size; at++) this.#hidden.push({ writer, seq: first + at });
    }
    return true;
  }

  #operation(writer: number, carets: number[]): boolean {
    const head = this.#ops.uint();
    const what = head % 4;
    const size = (head - what) / 4;
    const seq = this.nexts[writer]!;
    if (size === 0 || seq + size > SEQ_MAX) return false;
    this.nexts[writer] = seq + size;
    let segment: Segment | undefined;
    if (what === BY_ID) segment = this.#referenced(writer, seq);
    else {
      const index = carets[writer]! + this.#positions.int() - (what === AT_REMOVE_BACKWARD ? size : 0);
      if (index < 0) return false;
      carets[writer] = what === AT_INSERT ? index + size : index;
      if (what !== AT_INSERT) return this.#remove(index, size);
      segment = index === 0 ? (this.#segments[0] ?? this.#underRoot(writer, seq)) : this.#behind(index - 1);
    }
    if (segment === undefined || (segment.isHidden && size > 1)) return false;
    // An insertion that continues a hidden element would join its run.
    if (segment.writer === writer && segment.seq === seq - 1)
      if (this.#segments[this.#segments.indexOf(segment) - 1]?.isHidden) return false;
    segment.length += size;
    this.elements += size;
    return this.#insertions.push({ writer, seq, size, segment }) <= INSERTIONS_MAX;
  }

  /** The segment of an insertion by reference. Only a replay shows the effect of a removal by reference. */
  #referenced(writer: number, seq: number): Segment | undefined {
    const kind = this.#refs.byte();
    const number = this.#refs.uint();
    if (number === 0) return kind === INSERT_RIGHT ? this.#underRoot(writer, seq) : undefined;
    if (kind > INSERT_LEFT) return undefined;
    const parent = this.#find(number - 1, this.#refs.uint());
    if (!parent?.isHidden) return parent;
    return this.#segments[this.#segments.indexOf(parent) + (kind === INSERT_LEFT ? -1 : 1)];
  }

  /** Siblings are ordered by their ids, and so is the table of writers. */
  #underRoot(writer: number, seq: number): Segment {
    const segments = this.#segments;
    const isHidden = this.#hidden.some((one) => one.writer === writer && one.seq === seq);
    const segment = newSegment(writer, seq, isHidden);
    let at = segments.length;
    while (at > 0 && segments[at - 1]!.writer > writer) at--;
    if (isHidden)
      segments.splice(at, 0, newSegment(writer, seq, false), segment, newSegment(writer, seq, false));
    else if (at === segments.length) segments.push(segment);
    else segments.splice(at, 0, segment);
    return segment;
  }

  /** The segment of an insertion behind an element, which makes it a right descendant of that element. */
  #behind(index: number): Segment | undefined {
    const segments = this.#segments;
    for (let at = 0, end = 0; at < segments.length; at++) {
      end += segments[at]!.length;
      if (index < end) return segments[segments[at]!.isHidden ? at + 1 : at];
    }
    return undefined;
  }

  #remove(index: number, size: number): boolean {
    let start = 0;
    for (const segment of this.#segments) {
      const end = start + segment.length;
      const removed = Math.min(end, index + size) - Math.max(start, index);
      start = end;
      if (removed <= 0) continue;
      if (segment.isHidden) return false;
      segment.length -= removed;
    }
    return index + size <= start;
  }

  /** The segment of an element; undefined if there is no such element. */
  #find(writer: number, seq: number): Segment | undefined {
    return this.#insertions.find((one) => one.writer === writer && one.seq <= seq && seq < one.seq + one.size)
      ?.segment;
  }
}

function newSegment(writer: number, seq: number, isHidden: boolean): Segment {
  return { writer, seq, isHidden, length: 0 };
}
