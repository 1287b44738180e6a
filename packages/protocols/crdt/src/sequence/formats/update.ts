import { Writer } from "../../bytes/writer.ts";
import type { Content } from "../content.ts";
import { INSERT_LEFT, INSERT_RIGHT, REMOVE_FORWARD, ROOT } from "../log.ts";
import { writeDigest } from "../replicas.ts";
import type { Sequence } from "../sequence.ts";
import type { Version } from "../version.ts";
import { inCanonicalOrder } from "./canonical-order.ts";

/** The first byte of an update, and the version of its format. */
export const UPDATE = 0xc1;
export const UPDATE_FORMAT = 1;
/** Like UPDATE_FORMAT, but ids known to all readers may be digests. */
export const SHORT_FORMAT = 2;

/** An operation begins with a number that contains the size and, in the lowest bits, the kind of the operation. */
export const OP_SCALE = 16;
/** An insertion that continues the previous element; it has no reference. */
export const OP_CHAIN = 4;
/** Added for an insertion whose content was erased. */
export const OP_DROPPED = 8;

/** Shared by all sequences, because updates are written one at a time and returned as copies. */
const writer = new Writer(256);
const body = new Writer(256);
const ops = new Writer(256);

/**
 * Writes updates: the operations that a peer lacks, by id. Each replica's operations are in order, and elements precede
 * references to them.
 *
 * Layout: UPDATE, format, content tag, table of replica ids, then sections [replica, first sequence number, number of
 * operations, operations], checksum. A reference consists of the replica's number in the table plus one (0 is the root) and a
 * sequence number. In a reference to an element of the section's own replica, the distance backwards is written instead of the
 * sequence number.
 */
export class UpdateWriter {
  readonly #sequence: Sequence;
  readonly #content: Content;
  readonly #tableNumbers: number[] = [];
  #table: number[] = [];
  #opCount = 0;
  /** Looks up a replica in the document's table; undefined if the update has its own table. */
  #numberOf: ((id: string) => number) | undefined;

  constructor(sequence: Sequence, content: Content) {
    this.#sequence = sequence;
    this.#content = content;
  }

  /** One replica's operations from `from` on, in SHORT_FORMAT. */
  one(replica: number, from: number): Uint8Array {
    this.#begin();
    const first = this.#whole(replica, from);
    this.#runsFrom(replica, first);
    this.#section(replica, first);
    // Readers that can apply the update know all ids in it, except the writer's id if this is the writer's first update.
    return this.#end((index) => index !== replica || first > 0);
  }

  /**
   * One replica's operations without a header; undefined if `from` is inside a character. The result is a shared writer, so copy
   * its content immediately. Instead of the ids of replicas, the numbers returned by `numberOf` are written.
   */
  operations(replica: number, from: number, numberOf: (id: string) => number): Writer | undefined {
    if (this.#whole(replica, from) !== from) return undefined;
    this.#numberOf = numberOf;
    this.#runsFrom(replica, from);
    this.#numberOf = undefined;
    return ops;
  }

  #runsFrom(replica: number, from: number): void {
    const { log } = this.#sequence;
    ops.reset();
    this.#opCount = 0;
    for (let place = log.placeOf(replica, from); place < log.runCount(replica); place++)
      this.#run(replica, log.run(replica, place), from);
  }

  /** Everything that a replica at `version` lacks. */
  since(version: Version): Uint8Array {
    const { log, replicas } = this.#sequence;
    const from = new Map<number, number>();
    for (let replica = 0; replica < replicas.size; replica++) {
      const seen = version.get(replicas.id(replica)) ?? 0;
      if (seen < log.next(replica)) from.set(replica, seen);
    }
    return this.some(from);
  }

  /** The operations of some replicas, each from the given number on. Changes `from`. */
  some(from: Map<number, number>): Uint8Array {
    this.sections(from);
    return this.#end();
  }

  /** The same without a header, in a shared writer. With `numberOf`, the ids have its numbers. */
  sections(from: Map<number, number>, numberOf?: (id: string) => number): Writer {
    const { log } = this.#sequence;
    this.#numberOf = numberOf;
    for (const [replica, seq] of from) from.set(replica, this.#whole(replica, seq));
    this.#begin();
    let current = -1;
    let first = 0;
    const flush = (): void => {
      if (current >= 0) this.#section(current, first);
    };
    inCanonicalOrder(this.#sequence, from, (replica, run) => {
      if (replica !== current) {
        flush();
        current = replica;
        first = Math.max(from.get(replica)!, log.seq(run));
        ops.reset();
        this.#opCount = 0;
      }
      this.#run(replica, run, from.get(replica)!);
    });
    flush();
    this.#numberOf = undefined;
    return body;
  }

  /** If `from` is inside a character, starts one operation earlier. The receiver skips the operation that it already knows. */
  #whole(replica: number, from: number): number {
    const { log } = this.#sequence;
    if (from === 0 || !log.isElement(replica, from)) return from;
    return this.#content.splits(replica, log.contentOf(replica, from)) ? from - 1 : from;
  }

  #begin(): void {
    for (const replica of this.#table) this.#tableNumbers[replica] = 0;
    this.#table = [];
    body.reset();
  }

  /** The number of a replica in the table, starting at 1. */
  #number(replica: number): number {
    if (this.#numberOf !== undefined) return this.#numberOf(this.#sequence.replicas.id(replica)) + 1;
    const number = this.#tableNumbers[replica];
    if (number) return number;
    const made = this.#table.push(replica);
    this.#tableNumbers[replica] = made;
    return made;
  }

  #section(replica: number, first: number): void {
    body.uint(this.#number(replica) - 1);
    body.uint(first);
    body.uint(this.#opCount);
    body.append(ops);
  }

  /** Writes the part of a run from `from` on. */
  #run(replica: number, run: number, from: number): void {
    const { log } = this.#sequence;
    const skip = Math.max(0, from - log.seq(run));
    const kind = log.kind(run);
    const refReplica = log.refReplica(run);
    const refSeq = log.refSeq(run);
    const seq = log.seq(run) + skip;
    const size = log.size(run) - skip;
    if (kind > INSERT_LEFT) {
      this.#head(kind, size);
      this.#ref(replica, seq, refReplica, kind === REMOVE_FORWARD ? refSeq + skip : refSeq - skip);
      return;
    }
    this.#insertions(replica, run, seq, size, skip > 0);
  }

  /** Writes a run of insertions, split into parts with present and with erased content. */
  #insertions(replica: number, run: number, first: number, total: number, inside: boolean): void {
    const { log } = this.#sequence;
    const refReplica = log.refReplica(run);
    const refSeq = log.refSeq(run);
    let seq = first;
    const follows = log.kind(run) === INSERT_RIGHT && refReplica === replica && refSeq + 1 === seq;
    let chained = inside || follows;
    while (seq < first + total) {
      const at = log.content(run) + seq - log.seq(run);
      const size = this.#content.runLength(replica, at, first + total - seq);
      const dropped = this.#content.isDropped(replica, at);
      this.#head((chained ? OP_CHAIN : log.kind(run)) + (dropped ? OP_DROPPED : 0), size);
      if (!chained) this.#ref(replica, seq, refReplica, refSeq);
      if (!dropped) this.#content.write(ops, replica, at, at + size);
      seq += size;
      chained = true;
    }
  }

  #head(op: number, size: number): void {
    this.#opCount++;
    ops.uint(size * OP_SCALE + op);
  }

  #id(table: Writer, replica: number, isSeen: boolean): void {
    const { replicas } = this.#sequence;
    const digest = isSeen ? replicas.digestOf(replicas.id(replica)) : undefined;
    if (digest === undefined) table.raw(replicas.bytes(replica));
    else writeDigest(table, digest);
  }

  #ref(replica: number, seq: number, refReplica: number, refSeq: number): void {
    if (refReplica === ROOT) {
      ops.byte(0);
      return;
    }
    ops.uint(this.#number(refReplica));
    ops.uint(refReplica === replica ? seq - refSeq : refSeq);
  }

  /** `isSeen` returns whether all readers know a replica. */
  #end(isSeen?: (replica: number) => boolean): Uint8Array {
    writer.reset();
    writer.byte(UPDATE);
    writer.byte(isSeen === undefined ? UPDATE_FORMAT : SHORT_FORMAT);
    writer.byte(this.#content.tag);
    // The table is a separate block, so that the receiver can compare it with the table of the previous update.
    const table = ops;
    table.reset();
    table.uint(this.#table.length);
    for (const replica of this.#table) this.#id(table, replica, isSeen?.(replica) === true);
    writer.uint(table.length);
    writer.append(table);
    writer.append(body);
    return writer.sealed();
  }
}
