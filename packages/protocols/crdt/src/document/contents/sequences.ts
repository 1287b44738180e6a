import type { Writer } from "../../bytes/writer.ts";
import { InvalidUpdateError } from "../../errors.ts";
import type { List } from "../../list/list.ts";
import type { MovableList } from "../../list/movable-list.ts";
import type { FormattedText, RichText } from "../../rich/rich-text.ts";
import type { FormattedRange } from "../../rich/runs.ts";
import type { Content } from "../../sequence/content.ts";
import type { Engine } from "../../sequence/engine.ts";
import type { Changes, Joinable, Step } from "../../sequence/events/changes.ts";
import { type EncodeOptions, isWritten } from "../../sequence/formats/body.ts";
import { SEQUENCE_OPTIONS, type SequenceOptions } from "../../sequence/options.ts";
import type { EngineReplica, Started } from "../../sequence/replicated.ts";
import type { Undo } from "../../sequence/undo/undo.ts";
import type { Version } from "../../sequence/version.ts";
import type { Text, TextFactory } from "../../text/text.ts";
import { type FirstInsertion, hasPairs, type LoadedText } from "../../text/unopened-text.ts";
import type { Assignment, Write } from "../assign/assignment.ts";
import type { Entry } from "../entries/entry.ts";
import type { Epoch } from "../epoch.ts";
import { notIncluded } from "../feature.ts";
import type { Path, SequenceSchema } from "../schema/schema.ts";
import { BASE } from "../version.ts";
import { idsOf } from "./reading.ts";

export type AnySequence = Text | RichText | List<unknown> | MovableList<unknown>;

/** A valid text or list without visible elements, which has not been decoded. */
export interface Emptied {
  /** The writers, and the next sequence number of each. */
  readonly ids: readonly string[];
  readonly nexts: readonly number[];
  decode(): AnySequence;
  encode(history: boolean): Uint8Array;
  /** Writes it as a part of a stored document. */
  write(writer: Writer): void;
}

interface FormFields {
  readonly texts: TextFactory;
  readonly first: FirstInsertion;
  readonly loaded: LoadedText;
  readonly emptied: Emptied;
  readonly sequence: AnySequence;
}

/** The form in which a part begins. */
type Form =
  | Pick<FormFields, "texts" | "first">
  | Pick<FormFields, "texts" | "loaded">
  | Pick<FormFields, "emptied">
  | Pick<FormFields, "sequence">;

/**
 * A text or list of a document. A document can have thousands, and most are only read. A part therefore keeps its content in a
 * cheap form for as long as it can. Exactly one of these four fields is set:
 *
 *     #first      a plain text with at most one insertion: the string and its writer
 *     #loaded     a stored plain text that was validated, but not replayed: the string, its version and its bytes
 *     #emptied    the text or list of a deleted item, still encoded
 *     #sequence   the full text or list
 *
 * The getter `sequence` replaces any of the first three with the fourth, and a part never changes back. The other members
 * therefore try the cheap forms first. Each must give the same result in every form.
 *
 * For example, a card's title begins as `#first` with "". Inserting "Milk" only replaces `#first`, and `text` and `length` read
 * it there. Inserting " and eggs" needs an engine, so the title becomes a `#sequence`.
 */
export class SequencePart {
  readonly entry: Entry;
  readonly schema: SequenceSchema;
  /** Called when the engine is created, before it makes any edit. */
  opened: ((part: SequencePart) => void) | undefined;
  undo: Undo | undefined;
  /** The first sequence number of the current transaction; negative if the transaction has not edited this part. */
  editedFrom = -1;
  /** Whether the current transaction has made the first edit, without an engine. */
  isFilling = false;
  /** Whether the current transaction has called `changes.begin`. */
  isCollecting = false;
  /** Encodes `#first`, and turns it or `#loaded` into a full text. Set if the part began in one of these forms. */
  declare readonly texts: TextFactory | undefined;
  #first: FirstInsertion | undefined;
  #loaded: LoadedText | undefined;
  #emptied: Emptied | undefined;
  #sequence: AnySequence | undefined;
  #key: string | undefined;
  #path: Path | undefined;
  /** The engine of `#sequence` and its changes, once `open` was called. */
  #inside: Started<Joinable> | undefined;

  constructor(entry: Entry, form: Form) {
    const { texts, first, loaded, emptied, sequence }: Partial<FormFields> = form;
    this.entry = entry;
    this.schema = sequenceSchema(entry);
    this.texts = texts;
    this.#first = first;
    this.#loaded = loaded;
    this.#emptied = emptied;
    this.#sequence = sequence;
  }

  /** The encoded form of a deleted item's text or list, until something needs its `sequence`. */
  get emptied(): Emptied | undefined {
    return this.#emptied;
  }

  /** The full text or list. Reading this property ends the cheap form. */
  get sequence(): AnySequence {
    if (this.#emptied !== undefined) {
      this.#sequence = this.#emptied.decode();
      this.#emptied = undefined;
    } else if (this.#sequence === undefined) {
      this.#sequence = this.#loaded
        ? this.texts!.decoded(this.#loaded.bytes, this.#loaded)
        : this.texts!.open(this.#first!);
      this.#loaded = undefined;
      this.#first = undefined;
    }
    return this.#sequence;
  }

  /** Stores the first insertion in compact form. Returns false if the text cannot be stored in this form. */
  begin(index: number, text: string): boolean {
    if (this.#first?.text !== "" || index !== 0) return false;
    const begun = this.texts!.firstInsertion(text);
    if (begun === undefined) return false;
    this.#first = begun;
    return true;
  }

  get key(): string {
    this.#key ??= this.entry.key;
    return this.#key;
  }

  set key(key: string) {
    this.#key = key;
  }

  get path(): Path {
    this.#path ??= this.entry.path;
    return this.#path;
  }

  get isOpen(): boolean {
    return this.#inside !== undefined;
  }

  get engine(): Engine {
    return this.open().engine;
  }

  get changes(): Changes<Joinable> {
    return this.open().changes;
  }

  get length(): number {
    if (this.#emptied !== undefined) return 0;
    return (this.#first ?? this.#loaded)?.text.length ?? this.sequence.length;
  }

  /** The next sequence number of a replica. */
  next(replica: string): number {
    if (this.#emptied !== undefined) {
      const at = this.#emptied.ids.indexOf(replica);
      return at < 0 ? 0 : this.#emptied.nexts[at]!;
    }
    const first = this.#first;
    if (first !== undefined) return first.writer === replica ? first.text.length : 0;
    if (this.#loaded !== undefined) return this.#loaded.version.get(replica) ?? 0;
    return (this.sequence as unknown as EngineReplica<Joinable>).countOf(replica);
  }

  get writers(): number {
    if (this.#emptied !== undefined) return this.#emptied.ids.length;
    if (this.#first !== undefined) return this.#first.text === "" ? 0 : 1;
    if (this.#loaded !== undefined) return this.#loaded.version.size;
    return (this.sequence as unknown as EngineReplica<Joinable>).writers;
  }

  /** Whether it has any operations that were not discarded. */
  get hasHistory(): boolean {
    return this.length > 0 || this.writers > (this.next(BASE) > 0 ? 1 : 0);
  }

  encode(options: EncodeOptions): Uint8Array {
    if (this.#emptied && !options.compression) return this.#emptied.encode(options.history === true);
    if (this.#loaded && isWritten(this.#loaded.bytes, options)) return this.#loaded.bytes.slice();
    if (this.#first && options.history !== true) return this.texts!.encoded(this.#first);
    return this.sequence.encode(options);
  }

  /** The content of a text that has at most one insertion, and no engine yet. */
  get first(): FirstInsertion | undefined {
    return this.#first;
  }

  /** The content of a text that has exactly one insertion, in any form. */
  firstInsertion(): FirstInsertion | undefined {
    if (this.#first || this.schema.kind !== "text" || this.#emptied) return this.#first;
    if (this.#loaded) return this.texts!.readFirstInsertion(this.#loaded.bytes);
    const writer = this.engine.onlyInserter;
    return writer === undefined || hasPairs(this.text) ? undefined : { text: this.text, writer };
  }

  /** The next sequence number of each writer. */
  version(): Version {
    if (this.#emptied) return new Map(this.#emptied.ids.map((id, at) => [id, this.#emptied!.nexts[at]!]));
    if (this.#first)
      return new Map(this.#first.text === "" ? [] : [[this.#first.writer, this.#first.text.length]]);
    return this.#loaded?.version ?? this.engine.version();
  }

  /** A part with the same content for another entry. This one must not be open, and must not be used any more. */
  at(entry: Entry): SequencePart {
    const form = { texts: this.texts, first: this.#first, loaded: this.#loaded, emptied: this.#emptied };
    return entry === this.entry
      ? this
      : new SequencePart(entry, { ...form, sequence: this.#sequence } as Form);
  }

  get text(): string {
    return (this.#first ?? this.#loaded)?.text ?? this.sequence.toString();
  }

  clear(): void {
    if (this.length > 0) this.sequence.remove(0, this.length);
  }

  value(): unknown {
    if (this.schema.kind === "text") return this.text;
    if (this.schema.kind === "richText") return (this.sequence as RichText).runs();
    return (this.sequence as List<unknown> | MovableList<unknown>).toArray();
  }

  valueAt(version: Version): Joinable {
    return this.schema.kind === "richText"
      ? (this.sequence as RichText).runsAt(version)
      : this.sequence.at(version);
  }

  /** The whole content, as a change to an empty part. */
  get inserted(): PartChange {
    const { above } = this.entry;
    const value = above?.shape.isList ? Object.freeze(idsOf(above)) : this.value();
    if (this.schema.kind !== "richText") return { steps: insertion(value as Joinable) };
    const formatted: FormattedRange[] = [];
    let text = "";
    for (const { insert, attributes } of value as readonly FormattedText[]) {
      formatted.push({ index: text.length, length: insert.length, attributes });
      text += insert;
    }
    return { steps: insertion(text), formatted };
  }

  changesBetween(before: Version, after: Version): PartChange {
    const steps = this.sequence.diff(before, after);
    if (this.schema.kind !== "richText") return { steps };
    return { steps, formatted: (this.sequence as RichText).formatDiff(before, after) };
  }

  /** Creates the engine, so that edits can be observed. */
  open(): Started<Joinable> {
    if (this.#inside === undefined) {
      this.#inside = (this.sequence as unknown as EngineReplica<Joinable>).internals();
      this.opened?.(this);
    }
    return this.#inside;
  }
}

function insertion(inserted: Joinable): readonly Step<Joinable>[] {
  return Object.freeze([Object.freeze({ index: 0, removed: 0, inserted })]);
}

export interface PartChange {
  readonly steps: readonly Step<Joinable>[];
  readonly formatted?: readonly FormattedRange[];
}

/** Gives a view access to its text or list. */
export interface SequenceCell {
  readonly epoch: Epoch;
  readonly part: SequencePart;
  edit(change: (part: SequencePart) => void): void;
}

/** Everything a document needs to know about a type of text or list. */
export interface SequenceKind<S extends SequenceSchema = SequenceSchema> {
  readonly name: SequenceSchema["kind"];
  /** Only for plain texts: creates the compact form of a text with a single insertion. Most texts have only one insertion. */
  readonly factory?: (options: SequenceOptions) => TextFactory;
  empty(schema: S, options: SequenceOptions): AnySequence;
  decoded(schema: S, bytes: Uint8Array, options: SequenceOptions): AnySequence;
  /** An empty store for the elements, to validate them without an engine. */
  content(schema: S): Content;
  readonly View: new (cell: SequenceCell) => unknown;
  /** Compares a text or list with a value that is assigned to it. */
  plan(target: Assignment): Write;
  /** Fills an empty text or list when history is discarded. */
  readonly Rebase: new (
    old: Engine,
    at: Version,
    fresh: Engine,
  ) => { run(): void };
}

/**
 * The registered types by schema kind. Schemas are plain data and do not refer to their type. A static table would add every
 * type to every bundle.
 */
const kinds = new Map<string, SequenceKind>();

export function useKind(kind: SequenceKind): void {
  kinds.set(kind.name, kind);
}

export function kindOf({ kind }: SequenceSchema): SequenceKind {
  const known = kinds.get(kind);
  if (known === undefined) throw notIncluded(kind);
  return known;
}

/** The options of a document that also apply to each of its texts and lists. */
export function sequenceOptionsOf(options: SequenceOptions): SequenceOptions {
  const theirs = Object.entries(options).filter(([name]) => SEQUENCE_OPTIONS.includes(name));
  return Object.fromEntries(theirs) as unknown as SequenceOptions;
}

/** Creates an empty text or list. Throws InvalidUpdateError if the schema has no text or list there. */
export function emptyPart(entry: Entry, options: SequenceOptions): SequencePart {
  const schema = sequenceSchema(entry);
  const kind = kindOf(schema);
  const texts = kind.factory?.(options);
  if (texts) return new SequencePart(entry, { texts, first: texts.nothing });
  return new SequencePart(entry, { sequence: kind.empty(schema, options) });
}

/** Decodes a stored text or list. A plain text gets the cheapest form that its bytes allow. */
export function decodedPart(entry: Entry, bytes: Uint8Array, options: SequenceOptions): SequencePart {
  const schema = sequenceSchema(entry);
  const kind = kindOf(schema);
  const texts = kind.factory?.(options);
  if (texts) {
    const first = texts.readFirstInsertion(bytes);
    if (first) return new SequencePart(entry, { texts, first });
    const loaded = texts.load(bytes);
    if (loaded) return new SequencePart(entry, { texts, loaded });
  }
  return new SequencePart(entry, { sequence: kind.decoded(schema, bytes, options) });
}

/** A text with one insertion; undefined if the part or the insertion is unsuitable for that form. */
export function insertedPart(
  entry: Entry,
  first: FirstInsertion,
  options: SequenceOptions,
): SequencePart | undefined {
  const texts = kindOf(sequenceSchema(entry)).factory?.(options);
  return texts?.firstInsertion(first.text) && new SequencePart(entry, { texts, first });
}

function sequenceSchema(entry: Entry): SequenceSchema {
  const { sequence } = entry.shape;
  if (sequence !== undefined) return sequence;
  throw new InvalidUpdateError(`there is no text or list at ${entry.key}`);
}
