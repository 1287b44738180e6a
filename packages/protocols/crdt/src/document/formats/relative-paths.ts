/**
 * The path of each part in an update, relative to the previous part. Of ten fields of one item, only the first names the item.
 *
 * The first path begins with the root's signature. A step is one number: its kind in the lowest two bits, and the head of a name.
 * The name of a field is followed by its signature. A field that was named before is only numbered.
 */
import { readName, writeName } from "../../bytes/names.ts";
import type { Reader } from "../../bytes/reader.ts";
import type { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import type { DotStore } from "../../kernel/dot-store.ts";
import { type Entry, isSamePlace } from "../entries/entry.ts";
import type { AnyLattices } from "../lattices/lattices.ts";
import { checkRoot, fieldFor } from "../schema/hidden-fields.ts";
import { dotsFor } from "../schema/stored-codecs.ts";

const PART = 0;
const ENTER = 1;
/** With a name, it also enters that key of the record above. */
const LEAVE = 2;
/** Has no name, but one of the following numbers. */
const KNOWN = 3;
/** The presence mark of the current record key. */
const MARK = 0;
const ROOT = 1;
/** This plus the number of a field, in the order in which they were named. */
const FIELD = 2;
const KINDS = 4;
/** The step to any of these fields takes one byte. */
const FIELDS_MAX = 30;

export class PathWriter {
  readonly #writer: Writer;
  #at: Entry;
  #fields: Entry[] | undefined;

  constructor(writer: Writer, top: Entry) {
    this.#writer = writer;
    this.#at = top;
  }

  write(part: Entry): void {
    const writer = this.#writer;
    const { above, name } = part;
    if (this.#fields === undefined) writer.uint(this.#at.shape.signature);
    this.#fields ??= [];
    if (above !== undefined && above !== this.#at) this.#go(above);
    if (above === undefined || name === 0) writer.uint(KINDS * (above ? MARK : ROOT) + KNOWN);
    else this.#step(part, PART);
  }

  #step(entry: Entry, kind: number): void {
    const writer = this.#writer;
    const fields = this.#fields!;
    const { name, shape } = entry;
    if (entry.isKey) {
      writeName(writer, name as string, kind);
      return;
    }
    let number = 0;
    while (
      number < fields.length &&
      (fields[number]!.name !== name || fields[number]!.shape.signature !== shape.signature)
    )
      number++;
    if (number < fields.length) writer.uint(KINDS * (FIELD + number) + KNOWN);
    else {
      writeName(writer, name as string, kind);
      writer.uint(shape.signature);
      if (number < FIELDS_MAX) fields.push(entry);
    }
  }

  /** Writes the steps from the previous part to `to`: first up to the common ancestor, then down. */
  #go(to: Entry): void {
    if (isSamePlace(this.#at, to)) return;
    const isSibling = to.isKey && to.name !== "" && isSamePlace(this.#at.above, to.above);
    if (!isSibling && this.#at.depth >= to.depth + (to.isKey ? 1 : 0)) {
      this.#writer.uint(LEAVE);
      this.#at = this.#at.above!;
      this.#go(to);
      return;
    }
    if (!isSibling) this.#go(to.above!);
    this.#step(to, isSibling ? LEAVE : ENTER);
    this.#at = to;
  }
}

/** Finds parts by the paths that PathWriter has written. */
export class PathReader {
  readonly #reader: Reader;
  readonly #lattices: AnyLattices;
  #at: Entry;
  #fields: { readonly name: string; readonly signature: number }[] | undefined;
  /** The writer's signature of the last field, which is also that of the values of a record there. */
  #signature = 0;

  constructor(reader: Reader, lattices: AnyLattices) {
    this.#lattices = lattices;
    this.#reader = reader;
    this.#at = lattices.top;
  }

  /** Adds the hidden fields on the path. Throws CorruptBytesError for an invalid path, and InvalidUpdateError if it has no part. */
  read(): Entry {
    const reader = this.#reader;
    if (this.#fields === undefined) {
      this.#signature = reader.uint();
      checkRoot(this.#lattices, this.#signature);
      this.#fields = [];
    }
    for (;;) {
      const step = reader.uint();
      const kind = step % KINDS;
      const number = (step - kind) / KINDS;
      if (kind === KNOWN && number < FIELD) return this.#special(number);
      if (kind === LEAVE) {
        if (this.#at.above === undefined) throw new CorruptBytesError("a relative path leaves the document");
        this.#at = this.#at.above;
        if (number === 0) continue;
      }
      const next = kind === KNOWN ? this.#field(this.#fields[number - FIELD]) : this.#named(step);
      if (kind === PART && !next.shape.isPart)
        throw new InvalidUpdateError(`this document's schema has no part at ${next.key}`);
      if (next.shape.isPart && (kind === PART || !next.isKey)) return next;
      this.#at = next;
    }
  }

  /** What reads the writer's store of the last part. Throws CorruptBytesError if that is no lattice. */
  dotsOf(part: Entry): DotStore<unknown> {
    return dotsFor(part.shape, this.#signature);
  }

  #named(step: number): Entry {
    const name = readName(this.#reader, step);
    if (this.#at.shape.values !== undefined) return this.#at.under(name);
    const field = { name, signature: this.#reader.uint() };
    if (this.#fields!.length < FIELDS_MAX) this.#fields!.push(field);
    return this.#field(field);
  }

  #field(field: { readonly name: string; readonly signature: number } | undefined): Entry {
    if (field === undefined) throw new CorruptBytesError("a path has an unknown field");
    this.#signature = field.signature;
    return fieldFor(this.#lattices, this.#at, field.name, field.signature);
  }

  #special(number: number): Entry {
    const { top } = this.#lattices;
    if (number === MARK && this.#at.isKey) return this.#at.mark;
    if (number === ROOT && top.shape.isPart) return top;
    throw new CorruptBytesError("a relative path leads nowhere");
  }
}
