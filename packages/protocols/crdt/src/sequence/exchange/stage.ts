import type { Reader } from "../../bytes/reader.ts";
import {
  CorruptBytesError,
  InvalidUpdateError,
  LimitExceededError,
  ReplicaReusedError,
} from "../../errors.ts";
import { grown } from "../columns.ts";
import type { Content, ElementId } from "../content.ts";
import { DOCUMENT } from "../formats/document.ts";
import { OP_CHAIN, OP_DROPPED, OP_SCALE, SHORT_FORMAT, UPDATE, UPDATE_FORMAT } from "../formats/update.ts";
import { INSERT_LEFT, INSERT_RIGHT, type Kind, ROOT, SEQ_MAX } from "../log.ts";
import { AMBIGUOUS, isReplicaId, type MissingCause, nameOfDigest, readDigest } from "../replicas.ts";
import type { Sequence } from "../sequence.ts";
import { checkDirection, checkHidden, checkReference, isSame } from "./check.ts";
import { highestRef, isInsertion, lowestRef, type Operation, skipFirst } from "./operation.ts";
import { Staged } from "./staged.ts";

const WHOLE =
  "they are a whole text or list from encode(), not an update; open them with decodeText, decodeRichText, " +
  "decodeList or decodeMovableList, or apply updateSince(version()) instead";

/** The operations of a text or list in a document's update. */
export interface PartOperations {
  /** The ids that operations refer to by number. */
  readonly ids: readonly string[];
  /** The operations are this writer's, from `seq` on. Without `seq`, they are sections. */
  readonly writer: string;
  readonly seq: number | undefined;
  readonly bytes: Reader;
}

/**
 * Updates that were decoded and validated, but not yet applied. An invalid update has no effect: errors occur only while
 * updates are staged, and `commit` cannot fail.
 */
export class Stage {
  readonly #sequence: Sequence;
  readonly #content: Content;
  readonly #elementsMax: number;
  readonly #staged: Staged;
  readonly #operation: Operation = {
    replica: 0,
    seq: 0,
    size: 0,
    kind: INSERT_RIGHT,
    refReplica: 0,
    refSeq: 0,
    content: 0,
    dropped: false,
    hidden: false,
  };

  /** Replica ids that are used by two writers, each with the number of the first operation that differs. */
  readonly reused: Map<number, number> = new Map();

  /** If set, collects the number of the first operation that is applied from now on, by replica. */
  arrived: Map<number, number> | undefined;

  /** The elements that staged content refers to. */
  #references: ElementId[] = [];

  /** How many replica numbers were assigned for staged updates. These numbers are removed again if the stage is cleared. */
  #newReplicas = 0;

  /** The start of the previous update, including its table of ids. Most updates of a session start with the same bytes. */
  #beginning: Uint8Array = new Uint8Array(64);
  #beginningSize = 0;
  readonly #table: number[] = [];
  #ids: readonly string[] = [];
  /** The name of a replica in the table if its digest is unknown or ambiguous. */
  #unknownReplica: string | undefined;

  constructor(sequence: Sequence, content: Content, elementsMax: number) {
    this.#sequence = sequence;
    this.#content = content;
    this.#elementsMax = elementsMax;
    this.#staged = new Staged(sequence, content);
  }

  /**
   * Stages an update whose checksum was verified. If operations are missing, stages nothing and returns the first missing
   * operations. Throws if the update is invalid.
   */
  add(reader: Reader): MissingCause | undefined {
    this.#staged.mark();
    const table = this.#readTable(reader);
    let missing: MissingCause | undefined =
      this.#unknownReplica === undefined ? undefined : { replica: this.#unknownReplica, from: 0, to: 1 };
    while (reader.left > 0 && missing === undefined) missing = this.#section(reader, table);
    return this.#added(missing);
  }

  /** Stages operations from a document's update, in the same way as `add`. */
  addPart({ ids, writer, seq, bytes }: PartOperations): MissingCause | undefined {
    this.#staged.mark();
    const [reader, table] = [bytes.fork(), []];
    this.#ids = ids;
    let missing = seq === undefined ? undefined : this.#operations(reader, table, this.#intern(writer), seq);
    while (reader.left > 0 && missing === undefined) missing = this.#section(reader, table);
    return this.#added(missing);
  }

  /** The replica with a number in the table. Of a document's ids, a part learns only those that it uses. */
  #replicaAt(table: readonly number[], number: number): number {
    const id = table === this.#table ? undefined : this.#ids[number];
    if (table[number] === undefined && id !== undefined) (table as number[])[number] = this.#intern(id);
    if (table[number] === undefined) throw new InvalidUpdateError("it refers to a replica outside its table");
    return table[number];
  }

  #added(missing: MissingCause | undefined): MissingCause | undefined {
    const first = missing ?? (this.#references.length > 0 ? this.#missingOfContent() : undefined);
    if (first !== undefined) {
      this.#staged.rollBack();
      this.#references = [];
    }
    return first;
  }

  /** Content may refer to elements that come later in the same update, so its references are checked at the end. */
  #missingOfContent(): MissingCause | undefined {
    const references = this.#references;
    this.#references = [];
    const { replicas } = this.#sequence;
    for (const { replica, seq } of references) {
      const known = replicas.find(replica);
      const next = known === undefined ? 0 : this.#staged.next(known);
      if (known === undefined || seq >= next) return { replica, from: next, to: seq + 1 };
      if (!this.#staged.isElement(known, seq))
        throw new InvalidUpdateError("its content refers to an operation that is not an insertion");
    }
    return undefined;
  }

  /**
   * Applies an update with a single operation and no missing dependencies, as sent for each keystroke, without staging it.
   * Returns the number of new operations. For any other or invalid update, changes nothing and returns -1.
   */
  applySmall(reader: Reader): number {
    const table = this.#readTable(reader);
    if (reader.left === 0 || this.reused.size > 0 || this.#unknownReplica !== undefined) return -1;
    const replica = table[reader.uint()];
    const seq = reader.uint();
    const { log } = this.#sequence;
    if (replica === undefined || seq !== log.next(replica) || reader.uint() !== 1) return -1;
    const operation = this.#operation;
    this.#read(reader, table, replica, seq);
    const applied = reader.left === 0 && this.#isPlain(operation) ? operation.size : -1;
    if (applied > 0) {
      this.#newReplicas = 0;
      this.#apply(operation);
    }
    this.#content.unstage(0);
    return applied;
  }

  /** Whether an operation refers to a single known run and splits no character. Others are staged, which finds any errors. */
  #isPlain(operation: Operation): boolean {
    const { log } = this.#sequence;
    const { replica, kind, refReplica, refSeq } = operation;
    if (kind <= INSERT_LEFT && !this.#content.plain) return false;
    if (refReplica === ROOT) return kind === INSERT_RIGHT;
    if (kind === INSERT_RIGHT && log.continues(replica, refReplica, refSeq)) return true;
    const lowest = lowestRef(operation);
    const highest = highestRef(operation);
    if (lowest < 0 || !log.isElement(refReplica, highest)) return false;
    if (kind > INSERT_LEFT && log.seq(log.runOf(refReplica, highest)) > lowest) return false;
    if (kind > INSERT_LEFT && !this.#staged.removable(refReplica, lowest, highest)) return false;
    if (!this.#content.mayCut) return true;
    if (kind !== INSERT_RIGHT && this.#cuts(refReplica, lowest)) return false;
    return kind === INSERT_LEFT || !this.#cuts(refReplica, highest + 1);
  }

  #cuts(replica: number, seq: number): boolean {
    const { log } = this.#sequence;
    return log.isElement(replica, seq) && this.#content.splits(replica, log.contentOf(replica, seq));
  }

  /** Applies all staged operations and clears the stage. Cannot fail. Returns the number of new operations. */
  commit(): number {
    this.#newReplicas = 0;
    const operation = this.#operation;
    let operations = 0;
    for (let row = 0; row < this.#staged.count; row++) {
      this.#staged.read(row, operation);
      operations += operation.size;
      this.#apply(operation);
    }
    this.#sequence.observer?.committed?.();
    this.clear();
    return operations;
  }

  /** For each replica id with staged operations, the sequence number after the last staged operation. */
  nexts(): Map<string, number> {
    const nexts = new Map<string, number>();
    for (let row = 0; row < this.#staged.count; row++) {
      this.#staged.read(row, this.#operation);
      nexts.set(this.#id(this.#operation.replica), this.#operation.seq + this.#operation.size);
    }
    return nexts;
  }

  /** Whether exactly `size` operations are staged, all by one writer. */
  isOnly(writer: string, size: number): boolean {
    let left = size;
    for (let row = 0; row < this.#staged.count; row++) {
      this.#staged.read(row, this.#operation);
      if (this.#id(this.#operation.replica) !== writer) return false;
      left -= this.#operation.size;
    }
    return left === 0;
  }

  /** The number of replicas in the table of the last update. */
  get replicasNamed(): number {
    return this.#table.length;
  }

  /** The number of elements that the staged operations add. Assumes that the elements to be removed still exist. */
  growth(): number {
    let growth = 0;
    for (let row = 0; row < this.#staged.count; row++) {
      this.#staged.read(row, this.#operation);
      growth += isInsertion(this.#operation) ? this.#operation.size : -this.#operation.size;
    }
    return growth;
  }

  clear(): void {
    this.#staged.clear();
    if (this.#references.length > 0) this.#references = [];
    if (this.#newReplicas === 0) return;
    this.#sequence.replicas.forget(this.#newReplicas);
    this.#newReplicas = 0;
    this.#beginningSize = 0;
  }

  #apply({ replica, seq, size, kind, refReplica, refSeq, content, hidden }: Operation): void {
    if (this.arrived?.has(replica) === false) this.arrived.set(replica, seq);
    if (kind > INSERT_LEFT) {
      this.#sequence.removeRun(replica, size, kind, refReplica, refSeq);
      return;
    }
    this.#content.commit(replica, content, size);
    this.#sequence.insertUnder(replica, size, kind, refReplica, refSeq, hidden);
  }

  #readTable(reader: Reader): readonly number[] {
    if (this.#beginningSize > 0 && reader.skip(this.#beginning, this.#beginningSize)) return this.#table;
    const from = reader.at;
    const first = reader.byte();
    if (first !== UPDATE) throw new CorruptBytesError(first === DOCUMENT ? WHOLE : "they are not an update");
    const format = reader.byte();
    if (format !== UPDATE_FORMAT && format !== SHORT_FORMAT)
      throw new CorruptBytesError(`format ${format} is not known to this version`);
    if (reader.byte() !== this.#content.tag)
      throw new InvalidUpdateError("it is for another type of sequence");
    const size = reader.uint();
    const end = reader.at + size;
    // Reading overwrites the remembered table. It becomes valid again when the new table has been read completely.
    this.#beginningSize = 0;
    const table = this.#table;
    const count = reader.count(2);
    // Assign the length only if it changes, because this is a native call.
    if (table.length !== count) table.length = count;
    this.#unknownReplica = undefined;
    for (let at = 0; at < count; at++)
      table[at] =
        format === SHORT_FORMAT && reader.peek() === 0 ? this.#digested(reader) : this.#intern(reader.text());
    if (reader.at !== end)
      throw new CorruptBytesError("the table of replicas does not have the stated length");
    if (this.#unknownReplica !== undefined) return table;
    this.#beginningSize = end - from;
    this.#beginning = grown(this.#beginning, this.#beginningSize);
    reader.copy(from, this.#beginning);
    return table;
  }

  /** Reads a digest. If it is unknown, the update depends on missing operations. */
  #digested(reader: Reader): number {
    reader.byte();
    const digest = readDigest(reader);
    const known = this.#sequence.replicas.findDigest(digest);
    if (known === undefined || known === AMBIGUOUS) this.#unknownReplica = nameOfDigest(digest);
    return known ?? AMBIGUOUS;
  }

  #intern(id: string): number {
    if (!isReplicaId(id)) throw new InvalidUpdateError("a replica id in it is not allowed");
    const { replicas } = this.#sequence;
    const before = replicas.size;
    const replica = replicas.intern(id);
    this.#newReplicas += replicas.size - before;
    return replica;
  }

  #id(replica: number): string {
    return this.#sequence.replicas.id(replica);
  }

  #section(reader: Reader, table: readonly number[]): MissingCause | undefined {
    const replica = this.#replicaAt(table, reader.uint());
    const seq = reader.uint();
    return this.#operations(reader, table, replica, seq, reader.count(1));
  }

  /** Stages `count` consecutive operations of a replica; by default, all operations that are left. */
  #operations(
    reader: Reader,
    table: readonly number[],
    replica: number,
    from: number,
    count: number = Number.POSITIVE_INFINITY,
  ): MissingCause | undefined {
    let seq = from;
    const next = this.#staged.next(replica);
    if (seq > next) return { replica: this.#id(replica), from: next, to: seq };
    // Only an update that contains the first differing operation shows which of the two writers it is from.
    const differs = this.reused.get(replica) ?? seq;
    if (seq > differs) return { replica: this.#id(replica), from: differs, to: seq };
    const isCounted = count !== Number.POSITIVE_INFINITY;
    for (let left = count; isCounted ? left > 0 : reader.left > 0; left--) {
      this.#read(reader, table, replica, seq);
      seq += this.#operation.size;
      const missing = this.#stage(this.#operation);
      if (missing !== undefined) return missing;
    }
    return undefined;
  }

  /** Decodes the next operation into the shared object. */
  #read(reader: Reader, table: readonly number[], replica: number, seq: number): void {
    const operation = this.#operation;
    const head = reader.uint();
    const op = head % OP_SCALE;
    const size = (head - op) / OP_SCALE;
    if (size === 0 || seq + size > SEQ_MAX) throw new InvalidUpdateError("an operation has an invalid size");
    operation.replica = replica;
    operation.seq = seq;
    operation.size = size;
    operation.dropped = op >= OP_DROPPED;
    const shape = operation.dropped ? op - OP_DROPPED : op;
    operation.kind = (shape === OP_CHAIN ? INSERT_RIGHT : shape) as Kind;
    if (shape > OP_CHAIN || (operation.dropped && !isInsertion(operation)))
      throw new InvalidUpdateError(`it has an operation of the unknown kind ${op}`);
    if (shape === OP_CHAIN) {
      operation.refReplica = replica;
      operation.refSeq = seq - 1;
    } else this.#readReference(reader, table);
    if (isInsertion(operation)) this.#readContent(reader);
  }

  #readReference(reader: Reader, table: readonly number[]): void {
    const operation = this.#operation;
    const number = reader.uint();
    const replica = number === 0 ? ROOT : this.#replicaAt(table, number - 1);
    operation.refReplica = replica;
    if (replica === ROOT) operation.refSeq = 0;
    else operation.refSeq = replica === operation.replica ? operation.seq - reader.uint() : reader.uint();
  }

  #readContent(reader: Reader): void {
    const operation = this.#operation;
    if (this.#staged.elements + operation.size > this.#elementsMax) this.#admit(operation);
    operation.content = operation.dropped
      ? this.#content.stageDropped(operation.size)
      : this.#content.stage(reader, operation.size);
    operation.hidden = operation.dropped || this.#content.hidesStaged(operation.content);
  }

  /** Throws if an insertion would exceed the limit. Elements that are already known are not counted. */
  #admit({ replica, seq, size }: Operation): void {
    const known = Math.min(size, Math.max(0, this.#staged.next(replica) - seq));
    if (this.#staged.elements + size - known > this.#elementsMax)
      throw new LimitExceededError(`The sequence would have more than ${this.#elementsMax} elements.`);
  }

  /** Skips the known part of an operation, validates the rest and stages it. */
  #stage(operation: Operation): MissingCause | undefined {
    if (this.#content.plain && this.#staged.lengthen(operation)) return undefined;
    checkDirection(operation);
    const known = Math.min(operation.size, this.#staged.next(operation.replica) - operation.seq);
    if (known > 0) {
      this.#compare(operation, known);
      if (known === operation.size) return undefined;
      skipFirst(operation, known);
    }
    if (operation.refReplica !== ROOT) {
      const next = this.#staged.next(operation.refReplica);
      const highest = highestRef(operation);
      if (highest >= next) return { replica: this.#id(operation.refReplica), from: next, to: highest + 1 };
      checkReference(operation, this.#staged);
    }
    if (!this.#content.plain && isInsertion(operation)) this.#checkContent(operation);
    this.#staged.push(operation);
    return undefined;
  }

  #checkContent(operation: Operation): void {
    checkHidden(operation, operation.hidden && !operation.dropped, this.#staged);
    if (!operation.dropped)
      for (const id of this.#content.references(operation.content, operation.size)) this.#references.push(id);
  }

  /** Operations with the same number must be equal; otherwise two writers share a replica id. */
  #compare(operation: Operation, known: number): void {
    const { log } = this.#sequence;
    const { replica } = operation;
    const end = Math.min(operation.seq + known, log.next(replica));
    for (let seq = operation.seq; seq < end;) {
      const run = log.runOf(replica, seq);
      const size = Math.min(end, log.last(run) + 1) - seq;
      const offset = seq - operation.seq;
      const same =
        isSame(log, run, seq, operation, offset, size) &&
        (!isInsertion(operation) ||
          this.#content.matches(replica, log.contentOf(replica, seq), operation.content + offset, size));
      if (!same) throw new ReplicaReusedError(this.#id(replica), seq);
      seq += size;
    }
  }
}
