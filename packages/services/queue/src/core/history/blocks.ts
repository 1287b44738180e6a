// A block has the records of messages that have ended in one queue, one after another. It begins with its kind (u8), the number of
// the queue's earlier records (f64), and the queue's name, preceded by its length (u16). All numbers are little-endian.
import { encodePooled, values } from "@coterie/state-machine";
import type { Body } from "../body.ts";
import { type Blobs, kinds } from "./blobs.ts";
import { type EndState, endStates, type StoredAttempt, type Stream } from "./life.ts";

/** What only some records have. Blocks contain these field names. */
export interface Extras {
  /** Since version 10: the id of the put. */
  readonly customId?: string;
  readonly tags?: readonly string[];
  readonly priority?: number;
  readonly parent?: number;
  /** Since version 10, for an awaited message that was cancelled. */
  readonly hasChildren?: true;
  readonly reason?: string;
  readonly error?: string;
  /** Without the attempt that has acknowledged the message. */
  readonly attempts?: readonly StoredAttempt[];
  readonly progress?: Uint8Array;
  readonly stream?: Stream;
}

/** The record of a message that has ended. */
export interface Ended {
  readonly id: number;
  readonly state: EndState;
  readonly attempt: number;
  /** The log time of the end. */
  readonly time: number;
  /** The message's own `keepMs`; -1: that of the queue applies. */
  readonly keepMs: number;
  /** Wall-clock times; 0: unknown. */
  readonly putAt: number;
  readonly startedAt: number;
  readonly endedAt: number;
  readonly body: Body;
  readonly result: Body;
  /** The process that has acknowledged the message. */
  readonly worker: string;
  readonly key: string;
  readonly extras: Extras | undefined;
}

/** The position of each field in a record. The body, the result, the worker and the key (UTF-8), and the extras follow. */
const at = {
  length: 0,
  state: 4,
  attempt: 5,
  id: 13,
  time: 21,
  keepMs: 29,
  putAt: 37,
  startedAt: 45,
  endedAt: 53,
  bodyBytes: 61,
  resultBytes: 65,
  workerBytes: 69,
  keyBytes: 71,
  body: 73,
} as const;
const nameAt = 11;
const extrasCodec = values<Extras>();

/** Returns the number of the new block. */
export function addBlock(blobs: Blobs, queue: string, earlier: number): number {
  const head = Buffer.alloc(nameAt - 1 + Buffer.byteLength(queue));
  head.writeDoubleLE(earlier, 0);
  head.writeUInt16LE(head.write(queue, nameAt - 1), 8);
  return blobs.add(kinds.block, head);
}

export function appendRecord(blobs: Blobs, number: number, before: Buffer, ended: Ended): void {
  const { body, result, worker, key } = ended;
  const extras = ended.extras && encodePooled(ended.extras);
  const [workerBytes, keyBytes] = [Buffer.byteLength(worker), key === "" ? 0 : Buffer.byteLength(key)];
  const length = at.body + body.length + result.length + workerBytes + keyBytes + (extras?.length ?? 0);
  const block = blobs.grow(number, before, length);
  const start = before.length;
  block.writeUInt32LE(length, start + at.length);
  block[start + at.state] = endStates.indexOf(ended.state);
  block.writeDoubleLE(ended.attempt, start + at.attempt);
  block.writeDoubleLE(ended.id, start + at.id);
  block.writeDoubleLE(ended.time, start + at.time);
  block.writeDoubleLE(ended.keepMs, start + at.keepMs);
  block.writeDoubleLE(ended.putAt, start + at.putAt);
  block.writeDoubleLE(ended.startedAt, start + at.startedAt);
  block.writeDoubleLE(ended.endedAt, start + at.endedAt);
  block.writeUInt32LE(body.length, start + at.bodyBytes);
  block.writeUInt32LE(result.length, start + at.resultBytes);
  block.writeUInt16LE(workerBytes, start + at.workerBytes);
  block.writeUInt16LE(keyBytes, start + at.keyBytes);
  let end = start + at.body;
  end += block.write(body, end, "latin1");
  if (result !== "") end += block.write(result, end, "latin1");
  if (worker !== "") end += block.write(worker, end);
  if (key !== "") end += block.write(key, end);
  if (extras) block.set(extras, end);
}

/** Reads a block. Each method reads only the fields that it needs of the record with this index. */
export class Block {
  readonly queue: string;
  /** The number of the queue's records before this block. */
  readonly earlier: number;
  readonly ids: number[] = [];
  readonly #bytes: Buffer;
  readonly #starts: number[] = [];

  constructor(bytes: Buffer) {
    const first = nameAt + bytes.readUInt16LE(nameAt - 2);
    this.#bytes = bytes;
    this.earlier = bytes.readDoubleLE(1);
    this.queue = bytes.toString("utf8", nameAt, first);
    for (let start = first; start < bytes.length; start += bytes.readUInt32LE(start)) {
      this.#starts.push(start);
      this.ids.push(bytes.readDoubleLE(start + at.id));
    }
  }

  #number(i: number, field: number): number {
    return this.#bytes.readDoubleLE(this.#starts[i]! + field);
  }

  stateOf(i: number): EndState {
    return endStates[this.#bytes[this.#starts[i]! + at.state]!]!;
  }

  putAtOf(i: number): number {
    return this.#number(i, at.putAt);
  }

  /** The log time until which the record is kept, in a queue with this `keepMs`. */
  keptUntil(i: number, keepMs: number): number {
    const own = this.#number(i, at.keepMs);
    return this.#number(i, at.time) + (own < 0 ? keepMs : own);
  }

  /** Where the body, the result, the worker, the key and the extras begin, and where the record ends. */
  #bounds(i: number): readonly [number, number, number, number, number, number] {
    const [bytes, start] = [this.#bytes, this.#starts[i]!];
    const result = start + at.body + bytes.readUInt32LE(start + at.bodyBytes);
    const worker = result + bytes.readUInt32LE(start + at.resultBytes);
    const key = worker + bytes.readUInt16LE(start + at.workerBytes);
    const extras = key + bytes.readUInt16LE(start + at.keyBytes);
    return [start + at.body, result, worker, key, extras, start + bytes.readUInt32LE(start)];
  }

  extrasOf(i: number): Extras | undefined {
    const [, , , , from, to] = this.#bounds(i);
    return from === to ? undefined : extrasCodec.decode(this.#bytes.subarray(from, to));
  }

  recordOf(i: number): Ended {
    const [body, result, worker, key, extras] = this.#bounds(i);
    const bytes = this.#bytes;
    return {
      id: this.ids[i]!,
      state: this.stateOf(i),
      attempt: this.#number(i, at.attempt),
      time: this.#number(i, at.time),
      keepMs: this.#number(i, at.keepMs),
      putAt: this.putAtOf(i),
      startedAt: this.#number(i, at.startedAt),
      endedAt: this.#number(i, at.endedAt),
      body: bytes.toString("latin1", body, result) as Body,
      result: bytes.toString("latin1", result, worker) as Body,
      worker: bytes.toString("utf8", worker, key),
      key: bytes.toString("utf8", key, extras),
      extras: this.extrasOf(i),
    };
  }
}
