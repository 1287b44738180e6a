import { readName, writeName } from "../../bytes/names.ts";
import type { Reader } from "../../bytes/reader.ts";
import type { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import type { Entry } from "../entries/entry.ts";
import { below, UnknownPartError } from "../entries/key-lookup.ts";
import type { AnyLattices } from "../lattices/lattices.ts";
import { addHidden, checkRoot, localName } from "../schema/hidden-fields.ts";
import { addKinds, bareKinds } from "../schema/kinds.ts";

/** The kinds of steps. A step is written as one number: the kind in the lowest bits, and the length of the following name. */
const PART = 0;
const ENTER = 1;
const LEAVE = 2;
/** Refers to the presence mark of the current record key. With a name length of 1, refers to the root of the document. */
const HERE = 3;
const TOP = 4 + HERE;
const KINDS = 4;

/** Writes the path of each part relative to the previous part. Of ten fields of one entry, only the first names the entry. */
export class PathWriter {
  readonly #writer: Writer;
  #at: Entry;

  readonly #isCompact: boolean;
  #isFirst = true;

  /** Compact paths have shorter UUIDs, begin with the root's signature, and have a signature after the name of each field. */
  constructor(writer: Writer, top: Entry, isCompact: boolean) {
    this.#isCompact = isCompact;
    this.#writer = writer;
    this.#at = top;
  }

  write(part: Entry): void {
    const { above, name } = part;
    if (this.#isCompact && this.#isFirst) this.#writer.uint(this.#at.shape.signature);
    this.#isFirst = false;
    if (above === undefined) {
      this.#writer.uint(TOP);
      return;
    }
    // The usual steps need no keys.
    if (above.above === this.#at) this.#step(above, ENTER);
    else if (above === this.#at.above) this.#writer.uint(LEAVE);
    else if (above !== this.#at) this.#go(above);
    this.#at = above;
    if (name === 0) this.#writer.uint(HERE);
    else this.#step(part, PART);
  }

  #step({ name, isKey, shape }: Entry, kind: number): void {
    if (this.#isCompact) writeName(this.#writer, name as string, kind);
    else this.#writer.kindOfText(name as string, kind);
    if (this.#isCompact && !isKey) this.#writer.uint(shape.signature);
  }

  /** Writes the steps from the previous part to `to`: first up to the common ancestor, then down. */
  #go(to: Entry): void {
    const down: Entry[] = [];
    let common = to;
    // Compare keys, because a record key that was removed and added again has several entries.
    while (!isWithin(this.#at, common)) {
      down.push(common);
      common = common.above!;
    }
    for (let at = this.#at; at.stem !== common.stem; at = at.above!) this.#writer.uint(LEAVE);
    for (let at = down.length - 1; at >= 0; at--) this.#step(down[at]!, ENTER);
  }
}

function isWithin(entry: Entry, above: Entry): boolean {
  return entry === above || entry.stem.startsWith(above.stem);
}

/** Finds parts by the paths written by PathWriter. */
export class PathReader {
  readonly #reader: Reader;
  readonly #top: Entry;
  #at: Entry;

  readonly #lattices: AnyLattices;
  readonly isCompact: boolean;
  #isFirst = true;

  constructor(reader: Reader, lattices: AnyLattices, isCompact: boolean) {
    const { top } = lattices;
    this.#lattices = lattices;
    this.isCompact = isCompact;
    this.#reader = reader;
    this.#top = top;
    this.#at = top;
  }

  /** Throws CorruptBytesError for an invalid path, and InvalidUpdateError if the schema has no part there. */
  read(): Entry {
    const reader = this.#reader;
    if (this.isCompact && this.#isFirst) checkRoot(this.#lattices, reader.uint());
    this.#isFirst = false;
    for (;;) {
      const step = reader.uint();
      const kind = step % KINDS;
      if (kind === HERE) return this.#here(step);
      if (kind === LEAVE) {
        if (step !== LEAVE || this.#at.above === undefined)
          throw new CorruptBytesError("a relative path leaves the document");
        this.#at = this.#at.above;
        continue;
      }
      const name = this.isCompact ? this.#compactName(step) : reader.textOf((step - kind) / KINDS);
      const next = below(this.#at, name);
      if (next === undefined) throw new UnknownPartError(`${JSON.stringify(name)} in ${this.#at.key}`);
      if (kind === PART && !next.shape.isPart)
        throw new InvalidUpdateError(`this document's schema has no part at ${next.key}`);
      if (kind === PART) return next;
      this.#at = next;
    }
  }

  /** Reads a name, and adds a hidden field if the schema lacks it. */
  #compactName(step: number): string {
    const at = this.#at;
    const written = readName(this.#reader, step);
    if (at.shape.values !== undefined || at.shape.isPart) return written;
    const signature = this.#reader.uint();
    const name = localName(at.shape, written, signature);
    if (at.shape.slotOf(name) !== undefined) return name;
    const kinds = bareKinds(this.#top.shape.signature);
    addKinds(kinds, at).fields.set(name, bareKinds(signature));
    addHidden(this.#lattices, kinds);
    followShape(at);
    return name;
  }

  #here(step: number): Entry {
    if (step === HERE && this.#at.isKey) return this.#at.mark;
    if (step === TOP && this.#top.shape.isPart) return this.#top;
    throw new CorruptBytesError("a relative path leads nowhere");
  }
}

/** Gives the current shapes to an entry whose record keys may not be stored yet. */
function followShape(entry: Entry): void {
  if (entry.above === undefined) return;
  followShape(entry.above);
  if (entry.isKey) entry.reshape(entry.above.shape.values!);
}
