/**
 * The updates of documents.
 *
 * Layout: UPDATE, FORMAT, a head with the flags below and the number of dependencies, the table of ids, the epoch and its mark if
 * flagged, the epoch's base if flagged, the dependencies, the number of the first operation, the runs, and a checksum. The runs
 * begin with those of the table's first id. An id that all readers must know may be a digest.
 *
 * A run begins with a number. Its lowest two bits are one of the four kinds below, and the rest is an argument.
 */
import { readName, writeName } from "../../bytes/names.ts";
import { openSealed, type Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import { AMBIGUOUS, type Replicas, readDigest, writeDigest } from "../../sequence/replicas.ts";
import { type Version, writeVersion } from "../../sequence/version.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Entry } from "../entries/entry.ts";
import type { Run } from "../history/history.ts";
import type { Change } from "../lattices/change.ts";
import type { LatticeState } from "../lattices/lattices.ts";
import { BASE, checkReceivedReplica, readVersion } from "../version.ts";
import { checkedId, FORMAT, UPDATE, useIds } from "./head.ts";
import { forReceived, latticeFormat } from "./lattice-format.ts";
import { readOperations, writeOperations } from "./operations.ts";
import type { Known, Operations, Outgoing, Section, UnknownReplica, Update } from "./outline.ts";
import { PathReader, PathWriter } from "./relative-paths.ts";

const IS_LATER_EPOCH = 1;
const HAS_BASE = 2;
/** The first id is a digest. Later digests begin with an empty name. */
const IS_DIGEST = 4;
/** The number of further ids follows the first one. */
const HAS_MORE_IDS = 8;
const FLAGS = 16;

/**
 * Edits of a text or list. At its first run, it is named in one of the four ways below, and all its operations follow. A later run
 * has NAMED plus the part's number. Each run ends with what the operations do not tell of its size and first sequence number.
 */
const EDITS = 0;
const BY_PATH = 0;
/** The part of the writer's previous operation. */
const SAME_PART = 1;
/** The part of an earlier operation: of the writer, by its distance, or of another replica, by its id and number. */
const BY_OWN_OPERATION = 2;
const BY_OTHER_OPERATION = 3;
const NAMED = 4;
/** One transaction's change of lattices. The argument is the number of its deltas. */
export const CHANGE = 1;
/** A change that only removes a record key above the last text or list. See `writeChange`. */
export const REMOVAL = 2;
const OTHER = 3;
/** The id of the next section's writer, and the number of its first operation. */
const SECTION = 0;
/** The effect of all counted lattice changes follows, as one change or as a part of the state. It ends the update. */
const RESULT = 1;
const STATE = 2;
/** This plus n stands for n lattice changes, of which only the effect is sent. */
const COUNTED = 2;
const KINDS = 4;

const noVersion: Version = new Map();

/** The writer of the last small update. Allocating a buffer takes longer than encoding a keystroke. */
let spare: Writer | undefined;
const out = new Writer(256);

export function encodeUpdate(known: Known, update: Outgoing): Uint8Array {
  const { epoch, withBase, causes, sections, isOwn } = update;
  const { replica: first = BASE, from = 0 } = sections[0] ?? {};
  const body = spare ?? new Writer(256);
  const ids = new Map<string, number>().set(first, 0);
  spare = undefined;
  body.reset();
  body.numberOf = (id) => ids.get(id) ?? ids.set(id, ids.size).size - 1;
  if (epoch.number > 0) {
    body.uint(epoch.number);
    body.uint(epoch.mark);
  }
  if (withBase) writeVersion(body, epoch.base);
  for (const [id, count] of causes) {
    body.id(id);
    body.uint(count);
  }
  body.uint(from);
  new RunWriter(body, known, update).write();
  const writer = body.length < 4_096 ? out : new Writer(body.length + 1_024);
  if (writer === out) spare = body;
  writer.reset();
  writer.byte(UPDATE);
  writer.byte(FORMAT);
  const digests = isOwn ? known.history.known : undefined;
  const digest = from > 0 ? digests?.digestOf(first) : undefined;
  const flags = (epoch.number > 0 ? IS_LATER_EPOCH : 0) + (withBase ? HAS_BASE : 0);
  const idFlags = (digest === undefined ? 0 : IS_DIGEST) + (ids.size > 1 ? HAS_MORE_IDS : 0);
  writer.uint(FLAGS * causes.size + idFlags + flags);
  if (digest === undefined) writeName(writer, first);
  else writeDigest(writer, digest, false);
  if (ids.size > 1) {
    writer.uint(ids.size - 1);
    ids.delete(first);
    for (const id of ids.keys()) {
      const digest = digests?.digestOf(id);
      if (digest === undefined) writeName(writer, id);
      else writeDigest(writer, digest);
    }
  }
  writer.append(body);
  return writer.sealed();
}

class RunWriter {
  readonly #writer: Writer;
  readonly #known: Known;
  readonly #update: Outgoing;
  readonly #places: PathWriter;
  readonly #numbers = new Map<string, number>();
  /** The parts with operations of several writers, with the first sequence number of each. */
  #shared: Map<string, Version> | undefined;
  /** The last text or list that was named. */
  #last: Entry | undefined;

  constructor(writer: Writer, known: Known, update: Outgoing) {
    this.#writer = writer;
    this.#known = known;
    this.#update = update;
    this.#places = new PathWriter(writer, known.contents.top);
    const { sections } = update;
    if (sections.length < 2) return;
    const firsts = new Map(sections.map(({ replica, from }) => [replica, from]));
    for (const [part, seqs] of known.history.firstSeqs(firsts, firsts.keys()))
      if (seqs.size > 1) this.#shared = (this.#shared ?? new Map()).set(part, seqs);
  }

  write(): void {
    const writer = this.#writer;
    const { sections, result, state } = this.#update;
    for (const section of sections) {
      if (section !== sections[0]) {
        writer.uint(KINDS * SECTION + OTHER);
        writer.id(section.replica);
        writer.uint(section.from);
      }
      this.#section(section, (result ?? state) !== undefined);
    }
    if (result ?? state) writer.uint(KINDS * (result ? RESULT : STATE) + OTHER);
    if (result) latticeFormat.required.writeChange(writer, this.#places, result);
    else if (state) latticeFormat.required.writeState(writer, this.#places, state);
  }

  #section(section: Section, counts: boolean): void {
    const writer = this.#writer;
    let counted = 0;
    for (const run of section.runs) {
      if (run.part === undefined) {
        if (counts) counted += run.size;
        else latticeFormat.required.writeChange(writer, this.#places, run.delta!, this.#last);
        continue;
      }
      if (counted > 0) writer.uint(KINDS * (COUNTED + counted) + OTHER);
      counted = 0;
      this.#edits(section, run, run.part);
    }
    if (counted > 0) writer.uint(KINDS * (COUNTED + counted) + OTHER);
  }

  #edits(section: Section, run: Run, key: string): void {
    const writer = this.#writer;
    const number = this.#numbers.get(key);
    if (number !== undefined) {
      writer.uint(KINDS * (NAMED + number) + EDITS);
      writer.uint(run.size);
      if (this.#shared?.has(key)) writer.uint(run.seq);
      return;
    }
    const part = this.#known.contents.sequences.get(key)!;
    if (!this.#update.isOwn || !this.#refer(section, run, part)) {
      writer.uint(KINDS * BY_PATH + EDITS);
      this.#places.write(part.entry);
    }
    this.#numbers.set(key, this.#numbers.size);
    this.#last = part.entry;
    const firsts = writeOperations(writer, part, section.replica, run, this.#shared?.get(key));
    if (firsts) this.#shared = (this.#shared ?? new Map()).set(key, firsts);
  }

  /** Names a part by an earlier operation, if there is one that takes little time to find. */
  #refer({ replica, from, runs }: Section, { seq }: Run, part: SequencePart): boolean {
    const writer = this.#writer;
    const { history } = this.#known;
    if (this.#numbers.size === 0 && seq > 0 && history.partAt(replica, from - 1) === part.key) {
      writer.uint(KINDS * SAME_PART + EDITS);
      return true;
    }
    // The index of the history pays only for a removed key, whose path would be most of the update.
    const owner = runs.at(-1)!.delta?.removesKey && !part.first && part.engine.ownerOfTarget(replica, seq);
    const number = owner ? history.firstOperationIn(owner, part.key) : undefined;
    if (!owner || number === undefined || (owner === replica && number >= from)) return false;
    writer.uint(KINDS * (owner === replica ? BY_OWN_OPERATION : BY_OTHER_OPERATION) + EDITS);
    if (owner !== replica) writer.id(owner);
    writer.uint(owner === replica ? from - number : number);
    return true;
  }
}

/** The number of an update's epoch. Throws CorruptBytesError. */
export function epochOfUpdate(bytes: Uint8Array): number {
  const reader = open(bytes);
  const head = reader.uint();
  if (head & IS_DIGEST) readDigest(reader);
  else readName(reader);
  for (let left = head & HAS_MORE_IDS ? reader.count(2) : 0; left > 0; left--)
    if (readName(reader) === "") readDigest(reader);
  return head & IS_LATER_EPOCH ? reader.uint() : 0;
}

function open(bytes: Uint8Array): Reader {
  return openSealed(bytes, UPDATE, FORMAT, "they are not an update of a document");
}

/** Returns the update, or the first unknown replica in it. Throws CorruptBytesError or InvalidUpdateError. */
export function decodeUpdate(bytes: Uint8Array, known: Known): Update | UnknownReplica {
  const reader = open(bytes);
  const head = reader.uint();
  const ids: string[] = [];
  for (let count = 1; ids.length < count;) {
    const name = ids.length === 0 && head & IS_DIGEST ? "" : readName(reader);
    const id = name === "" ? idOfDigest(reader, known.history.known) : checkedId(name);
    if (typeof id !== "string") return id;
    if (ids.push(id) === 1 && head & HAS_MORE_IDS) count += reader.count(2);
  }
  useIds(reader, ids);
  const number = head & IS_LATER_EPOCH ? reader.uint() : 0;
  const mark = head & IS_LATER_EPOCH ? reader.uint() : 0;
  const withBase = (head & HAS_BASE) !== 0;
  const epoch = { number, mark, base: withBase ? readVersion(reader) : noVersion };
  const causes = new Map<string, number>();
  for (let left = Math.floor(head / FLAGS); left > 0; left--) causes.set(reader.id(), reader.uint());
  const { sections, parts, state } = new RunReader(reader, known);
  return { epoch, withBase, causes, sections, parts, state };
}

export function idOfDigest(reader: Reader, known: Replicas): string | UnknownReplica {
  const digest = readDigest(reader);
  const index = known.findDigest(digest);
  return index === undefined || index === AMBIGUOUS
    ? { digest, isAmbiguous: index === AMBIGUOUS }
    : known.id(index);
}

/** A text or list of an update. `seq` is the next sequence number, if it has only one writer. */
interface Named {
  readonly key: string;
  readonly entry: Entry | undefined;
  seq: number | undefined;
}

class RunReader {
  readonly sections: Section[] = [];
  readonly parts = new Map<string, Operations>();
  state: LatticeState | undefined;
  readonly #reader: Reader;
  readonly #known: Known;
  readonly #places: PathReader;
  readonly #named: Named[] = [];
  #section: Section & { readonly runs: Run[] };
  #next: number;
  /** The runs of lattice changes whose effect comes at the end. */
  #counted: Run[] | undefined;

  constructor(reader: Reader, known: Known) {
    this.#reader = reader;
    this.#known = known;
    this.#places = new PathReader(reader, known.contents.lattices);
    this.#next = reader.uint();
    this.#section = { replica: reader.ids![0]!, from: this.#next, runs: [] };
    while (reader.left > 0) {
      const head = reader.uint();
      const kind = head % KINDS;
      if (kind === EDITS) this.#edits(head / KINDS);
      else if (kind === OTHER) this.#other((head - kind) / KINDS);
      else this.#add(1, undefined, 0, this.#change(head));
    }
    if (this.#counted) throw new InvalidUpdateError("it lacks the effect of its changes");
  }

  #add(size: number, part: string | undefined, seq: number, delta?: Change): Run {
    const { replica, runs } = this.#section;
    if (size === 0 || !Number.isSafeInteger(this.#next + size))
      throw new InvalidUpdateError("a run has an invalid size");
    if (replica === BASE) checkReceivedReplica(replica);
    const run = { from: this.#next, size, part, seq, delta };
    if (runs.push(run) === 1) this.sections.push(this.#section);
    this.#next += size;
    return run;
  }

  #change(head: number, isResult = false): Change {
    return forReceived(latticeFormat).readChange(
      this.#reader,
      this.#places,
      head,
      this.#named.at(-1)?.entry,
      isResult,
    );
  }

  #other(what: number): void {
    const reader = this.#reader;
    if (what === SECTION) {
      this.#section = { replica: reader.id(), from: reader.uint(), runs: [] };
      this.#next = this.#section.from;
    } else if (what > COUNTED) {
      this.#counted ??= [];
      this.#counted.push(this.#add(what - COUNTED, undefined, 0));
    } else {
      const result = what === RESULT ? this.#change(reader.uint(), true) : undefined;
      if (!result) this.state = forReceived(latticeFormat).readState(reader, this.#places);
      for (const run of this.#counted ?? []) run.delta = result;
      this.#counted = undefined;
      reader.finish();
    }
  }

  #edits(how: number): void {
    const reader = this.#reader;
    let named = this.#named[how - NAMED];
    let size: number | undefined;
    if (how < NAMED) {
      const entry = how === BY_PATH ? this.#places.read() : undefined;
      // Without the earlier operation, the update waits or is outdated, and its key is not used.
      const key = entry?.key ?? this.#referred(how) ?? `?${this.#named.length}`;
      if (this.parts.has(key)) throw new InvalidUpdateError("it names a part twice");
      const place = entry ?? this.#known.contents.sequences.get(key)?.entry;
      const read = readOperations(reader, this.#section.replica, place);
      this.parts.set(key, read);
      named = { key, entry: place, seq: read.operations.seq };
      this.#named.push(named);
      size = read.size;
    }
    if (named === undefined) throw new CorruptBytesError("they refer to an unknown part");
    size ??= reader.uint();
    this.#add(size, named.key, named.seq ?? reader.uint());
    if (named.seq !== undefined) named.seq += size;
  }

  #referred(how: number): string | undefined {
    const reader = this.#reader;
    const { history } = this.#known;
    const { replica, from } = this.#section;
    if (how === BY_OTHER_OPERATION) return history.partAt(reader.id(), reader.uint());
    return history.partAt(replica, from - (how === SAME_PART ? 1 : reader.uint()));
  }
}
