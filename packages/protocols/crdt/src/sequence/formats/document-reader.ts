import type { Reader } from "../../bytes/reader.ts";
import { CorruptBytesError, InvalidUpdateError, LimitExceededError } from "../../errors.ts";
import type { Content } from "../content.ts";
import { eachRemoved } from "../history/time-travel.ts";
import {
  INSERT_LEFT,
  INSERT_RIGHT,
  type Kind,
  REMOVE_BACKWARD,
  REMOVE_FORWARD,
  ROOT,
  SEQ_MAX,
} from "../log.ts";
import type { Sequence } from "../sequence.ts";
import { AT_INSERT, AT_REMOVE, AT_REMOVE_BACKWARD } from "./document.ts";
import { readTable } from "./document-outline.ts";

/**
 * Decodes the output of DocumentWriter by replaying it on an empty sequence. If this throws, the caller must discard the
 * sequence.
 */
export class DocumentReader {
  readonly #sequence: Sequence;
  readonly #content: Content;
  readonly #elementsMax: number;
  readonly #body: Reader;
  readonly #table: number[] = [];
  readonly #carets: number[] = [];
  readonly #positions: Reader;
  readonly #refs: Reader;
  readonly #sections: Reader;
  readonly #ops: Reader;
  readonly #hidden: Reader;
  /**
   * With history: the lengths of the alternating present and erased parts of the content, and the state of the current part.
   */
  readonly #stretches: Reader | undefined;
  #gone = true;
  #left = 0;

  constructor(body: Reader, sequence: Sequence, content: Content, elementsMax: number, history: boolean) {
    this.#sequence = sequence;
    this.#content = content;
    this.#elementsMax = elementsMax;
    this.#body = body;
    for (const id of readTable(body, sequence.replicas.replicasMax)) {
      this.#table.push(sequence.replicas.intern(id));
      this.#carets.push(0);
    }
    this.#sections = body.section();
    this.#ops = body.section();
    this.#positions = body.section();
    this.#refs = body.section();
    this.#hidden = body.section();
    this.#stretches = history ? body.section() : undefined;
  }

  read(): void {
    while (this.#sections.left > 0) {
      const number = this.#sections.uint();
      if (number >= this.#table.length)
        throw new InvalidUpdateError("it refers to a replica outside its table");
      for (let left = this.#sections.uint(); left > 0; left--) this.#operation(number);
    }
    for (const column of [this.#ops, this.#positions, this.#refs]) column.finish();
    this.#hide();
    if (this.#stretches === undefined) this.#fillVisible();
    else {
      this.#finishHistory(this.#stretches);
      this.#checkVisible();
    }
    if (!this.#content.plain) this.#checkRemovals();
    this.#body.finish();
  }

  /** Check removals last. Whether an element may be removed depends on its content, which is at the end of the document. */
  #checkRemovals(): void {
    eachRemoved(this.#sequence, (replica, seq) => {
      if (!this.#content.removable(replica, this.#sequence.log.contentOf(replica, seq)))
        throw new InvalidUpdateError("an operation removes an element that cannot be removed");
    });
  }

  #operation(number: number): void {
    const head = this.#ops.uint();
    const what = head % 4;
    const size = (head - what) / 4;
    const replica = this.#table[number]!;
    if (size === 0 || this.#sequence.log.next(replica) + size > SEQ_MAX)
      throw new InvalidUpdateError("an operation has an invalid size");
    if (what === AT_INSERT) this.#insertAt(number, replica, size);
    else if (what === AT_REMOVE || what === AT_REMOVE_BACKWARD)
      this.#removeAt(number, replica, size, what === AT_REMOVE_BACKWARD);
    else this.#byId(replica, size);
  }

  #insertAt(number: number, replica: number, size: number): void {
    const index = this.#carets[number]! + this.#positions.int();
    if (index < 0 || index > this.#sequence.length)
      throw new InvalidUpdateError("a position is out of range");
    this.#carets[number] = index + size;
    this.#readContent(replica, size);
    this.#sequence.insertAt(replica, index, size);
  }

  #removeAt(number: number, replica: number, size: number, backward: boolean): void {
    const index = this.#carets[number]! + this.#positions.int() - (backward ? size : 0);
    if (index < 0 || index + size > this.#sequence.length)
      throw new InvalidUpdateError("a position is out of range");
    this.#carets[number] = index;
    this.#sequence.removeAt(replica, index, size, backward);
  }

  #byId(replica: number, size: number): void {
    const { log } = this.#sequence;
    const kind = this.#refs.byte() as Kind;
    const number = this.#refs.uint();
    const refReplica = number === 0 ? ROOT : this.#table[number - 1];
    if (kind > REMOVE_BACKWARD || refReplica === undefined || (refReplica === ROOT && kind !== INSERT_RIGHT))
      throw new InvalidUpdateError("an operation has an invalid reference");
    const refSeq = refReplica === ROOT ? 0 : this.#refs.uint();
    const lowest = kind === REMOVE_BACKWARD ? refSeq - size + 1 : refSeq;
    const highest = kind === REMOVE_FORWARD ? refSeq + size - 1 : refSeq;
    if (refReplica !== ROOT) {
      if (lowest < 0 || highest >= log.next(refReplica))
        throw new InvalidUpdateError("an operation refers to an element that cannot exist");
      for (let seq = lowest; seq <= highest; seq = log.last(log.runOf(refReplica, seq)) + 1)
        if (!log.isElement(refReplica, seq))
          throw new InvalidUpdateError("an operation refers to one that is not an insertion");
    }
    if (kind > INSERT_LEFT) {
      this.#sequence.removeRun(replica, size, kind, refReplica, refSeq);
      return;
    }
    this.#readContent(replica, size);
    this.#sequence.insertUnder(replica, size, kind, refReplica, refSeq, false);
  }

  /** If there is a history, reads the content of the next insertion. Otherwise, all content is read at the end. */
  #readContent(replica: number, size: number): void {
    if (this.#sequence.log.elements + size > this.#elementsMax)
      throw new LimitExceededError(`The sequence would have more than ${this.#elementsMax} elements.`);
    const stretches = this.#stretches;
    if (stretches === undefined) return;
    for (let rest = size; rest > 0;) {
      if (this.#left === 0) {
        this.#gone = !this.#gone;
        this.#left = stretches.uint();
        if (this.#left === 0 && this.#gone) throw new CorruptBytesError("a part of the content is empty");
        continue;
      }
      const piece = Math.min(rest, this.#left);
      if (this.#gone) this.#content.commitDropped(replica, piece);
      else {
        this.#content.commit(replica, this.#content.stage(this.#body, piece), piece);
        this.#content.unstage(0);
      }
      this.#left -= piece;
      rest -= piece;
    }
  }

  #hide(): void {
    const { log } = this.#sequence;
    while (this.#hidden.left > 0) {
      const replica = this.#table[this.#hidden.uint()];
      const first = this.#hidden.uint();
      const end = first + this.#hidden.uint();
      if (replica === undefined || end > log.next(replica))
        throw new InvalidUpdateError("a hidden element never existed");
      for (let seq = first; seq < end; seq = log.last(log.runOf(replica, seq)) + 1)
        if (!log.isElement(replica, seq)) throw new InvalidUpdateError("a hidden element never existed");
      this.#sequence.hide(replica, first, end - first);
    }
  }

  #finishHistory(stretches: Reader): void {
    if (this.#sequence.tree.isEmpty) stretches.uint();
    stretches.finish();
    if (this.#left !== 0) throw new CorruptBytesError("a part of the content is too long");
  }

  #fillVisible(): void {
    const { tree, log } = this.#sequence;
    const content = this.#content;
    for (const replica of this.#table) content.commitDropped(replica, log.inserted(replica));
    // Content is read in whole characters. This detects visible spans that begin inside a character.
    tree.visit(0, tree.length, (replica, seq, size) =>
      content.fill(replica, log.contentOf(replica, seq), this.#body, size),
    );
  }

  /** No visible span may begin inside a character or have erased content. */
  #checkVisible(): void {
    const { tree, log } = this.#sequence;
    const content = this.#content;
    tree.visit(0, tree.length, (replica, seq, size) => {
      const at = log.contentOf(replica, seq);
      if (content.splits(replica, at))
        throw new InvalidUpdateError("an operation cuts a surrogate pair in two");
      if (content.isDropped(replica, at) || content.runLength(replica, at, size) < size)
        throw new InvalidUpdateError("erased content is visible");
    });
  }
}
