import type { InsertsAll, List } from "../../list/list.ts";
import type { MovableList } from "../../list/movable-list.ts";
import type { Attributes } from "../../rich/mark.ts";
import type { FormattedText, RichText } from "../../rich/rich-text.ts";
import type { ElementId } from "../../sequence/content.ts";
import type { Cursor, CursorSide } from "../../sequence/cursor.ts";
import type { Text } from "../../text/text.ts";
import type { AnySequence, SequenceCell } from "../contents/sequences.ts";
import type { ListView, MovableListView, Path, RichTextView, TextView } from "../schema/schema.ts";
import { BASE } from "../version.ts";

/** The view of a text or list. On each access, the view looks up the part. Edits are made in transactions. */
class PartView<S extends AnySequence> {
  protected readonly cell: SequenceCell;

  constructor(cell: SequenceCell) {
    this.cell = cell;
  }

  protected get sequence(): S {
    return this.cell.part.sequence as S;
  }

  get path(): Path {
    return this.cell.part.path;
  }

  get length(): number {
    return this.cell.part.length;
  }

  protected edit(change: () => void): void {
    this.cell.edit(change);
  }

  cursorAt(index: number, side?: CursorSide): Cursor {
    return this.stamped(this.sequence.cursorAt(index, side));
  }

  indexOf(cursor: Cursor): number | undefined {
    return this.sequence.indexOf(this.checked(cursor));
  }

  /** Adds the epoch to an element's id, because each epoch numbers the elements again. */
  protected stamped<Id extends Partial<Cursor> | undefined>(id: Id): Id {
    const { number, mark } = this.cell.epoch;
    return number === 0 || id?.replica === undefined ? id : { ...id, epoch: number, mark };
  }

  /** Returns the id if it certainly still means the same element, and otherwise an id that no element has. */
  protected checked<Id extends Partial<Cursor>>(id: Id): Id {
    if (id?.replica === undefined) return id;
    const { number, mark, base } = this.cell.epoch;
    const { replica, epoch = -1 } = id;
    // A writer keeps its numbers until some of its operations are discarded. `BASE` first appears in epoch 1.
    const isUnchanged = replica === BASE ? number === 1 : !base.get(replica);
    return (epoch < number ? isUnchanged : id.mark === mark) ? id : { ...id, replica: "" };
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "View";
  }
}

export class PlainTextView<S extends Text | RichText = Text> extends PartView<S> implements TextView {
  insert(index: number, text: string): void {
    this.cell.edit((part) => {
      if (!part.begin(index, text)) (part.sequence as S).insert(index, text);
    });
  }

  remove(index: number, count: number): void {
    this.edit(() => this.sequence.remove(index, count));
  }

  update(text: string): void {
    if (this.length === 0) this.insert(0, text);
    else if (text !== this.toString()) this.edit(() => this.sequence.update(text));
  }

  slice(from: number, to?: number): string {
    return this.sequence.slice(from, to);
  }

  override toString(): string {
    return this.cell.part.text;
  }
}

export class FormattedTextView extends PlainTextView<RichText> implements RichTextView {
  override insert(index: number, text: string, attributes?: Attributes): void {
    this.edit(() => this.sequence.insert(index, text, attributes));
  }

  format(index: number, length: number, attributes: Attributes): void {
    this.edit(() => this.sequence.format(index, length, attributes));
  }

  formatBetween(from: Cursor, to: Cursor, attributes: Attributes): void {
    this.edit(() => this.sequence.formatBetween!(this.checked(from), this.checked(to), attributes));
  }

  runs(from?: number, to?: number): readonly FormattedText[] {
    return this.sequence.runs(from, to);
  }
}

export class ValuesView<S extends List<unknown> | MovableList<unknown> = List<unknown>>
  extends PartView<S>
  implements ListView<unknown>
{
  insert(index: number, ...values: readonly unknown[]): void {
    this.edit(() => this.#many.insertAll(index, values));
  }

  push(...values: readonly unknown[]): void {
    this.edit(() => this.#many.insertAll(this.length, values));
  }

  get #many(): InsertsAll {
    return this.sequence as unknown as InsertsAll;
  }

  remove(index: number, count?: number): void {
    this.edit(() => this.sequence.remove(index, count));
  }

  get(index: number): unknown {
    return this.sequence.get(index);
  }

  toArray(): unknown[] {
    return this.sequence.toArray();
  }

  [Symbol.iterator](): Iterator<unknown> {
    return this.sequence[Symbol.iterator]();
  }
}

export class ItemsView extends ValuesView<MovableList<unknown>> implements MovableListView<unknown> {
  move(from: number, to: number): void {
    this.edit(() => this.sequence.move(from, to));
  }

  set(index: number, value: unknown): void {
    this.edit(() => this.sequence.set(index, value));
  }

  itemAt(index: number): ElementId | undefined {
    return this.stamped(this.sequence.itemAt(index));
  }

  indexOfItem(item: ElementId): number | undefined {
    return this.sequence.indexOfItem(this.checked(item));
  }
}
