import type { Body } from "../body.ts";
import type { Collections, Steps } from "../collections.ts";
import type { QueueSettings } from "../settings/settings.ts";
import { Blobs, kinds } from "./blobs.ts";
import { addBlock, appendRecord, Block, type Ended, type Extras } from "./blocks.ts";
import { type EndState, endStates, historyLimits, keepMsOf, type StoredOutcome, tagBytesOf } from "./life.ts";
import { Postings, terms } from "./postings.ts";
import { deleteStream } from "./streams.ts";

/** The records of one queue, which are numbered from 0. Snapshots contain these field names. */
export interface Lane {
  count: number;
  /** The first record that `keepMax` still allows. */
  from: number;
  /** The newest block, the number of its first record, and the log time at which it began. */
  block: number;
  blockFrom: number;
  blockTime: number;
  /** The number of the first record after the oldest block, and the log time until which that block is kept, at the least. */
  oldestEnd: number;
  dueAt: number;
}

export interface ArchiveHead {
  readonly lastBlob: number;
  readonly bytes: number;
  readonly nextDue: number;
  readonly lanes: readonly (readonly [queue: string, Lane])[];
}

/** Where the record of a message is. */
export interface Located {
  readonly block: Block;
  readonly index: number;
  /** The log time from which the record counts as deleted. */
  readonly keptUntil: number;
}

/** The parts of the state that the archive uses. */
export interface ArchiveGroup {
  readonly collections: Collections;
  readonly time: number;
  readonly bytesMax: number;
  readonly steadyBytes?: number | undefined;
  readonly queues: ReadonlyMap<string, { readonly settings: QueueSettings }>;
}

const never = Number.POSITIVE_INFINITY;
/** Outdated blocks are dropped at multiples of this time, so that they cause few ticks. */
const roundMs = 10_000;
/** How many blobs a command may drop, in addition to as many as it has added. */
const dropsMax = 4;
/** A record has two entries in the index, which it usually shares with other records. */
const recordIndexBytes = 40;
/** The lane of the outcomes that only their callers can find. No queue has this name. */
const outcomesLane = "";

/**
 * The records of ended messages, in blocks for each queue, and their index. A record counts as deleted as soon as `keepMs` or
 * `keepMax` says so. It leaves the disk with its whole block.
 */
export class Archive {
  readonly blobs: Blobs;
  readonly postings: Postings;
  /** How many records the quota has deleted on this node. No command may depend on it. */
  deletedEarly = 0;
  readonly #group: ArchiveGroup;
  readonly #lanes: Map<string, Lane> = new Map();
  /** No block is outdated before this log time. */
  #nextDue: number = never;
  /** The last blob before the current command. */
  #trimmedAt = 0;
  /** Comparing the same string objects is faster. */
  #terms = { queue: "", state: "", inQueue: "" };

  constructor(group: ArchiveGroup) {
    this.#group = group;
    this.blobs = new Blobs(group.collections.blobs());
    this.postings = new Postings(group.collections.postings());
  }

  get head(): ArchiveHead {
    const lanes = Array.from(this.#lanes, ([queue, lane]) => [queue, { ...lane }] as const);
    return { lastBlob: this.blobs.last, bytes: this.blobs.bytes, nextDue: this.#nextDue, lanes };
  }

  set head({ lastBlob, bytes, nextDue, lanes }: ArchiveHead) {
    Object.assign(this.blobs, { last: lastBlob, bytes });
    this.#trimmedAt = lastBlob;
    this.#nextDue = nextDue;
    for (const [queue, lane] of lanes) this.#lanes.set(queue, { ...lane });
  }

  get bytesMax(): number {
    return Math.floor((this.#group.steadyBytes ?? this.#group.bytesMax) * historyLimits.share);
  }

  /** The log time at which there is something to drop. */
  get nextDue(): number {
    return this.blobs.bytes > this.bytesMax ? this.#group.time : this.#nextDue;
  }

  add(
    queue: string,
    { keepMax = historyLimits.keepMax }: Pick<QueueSettings, "keepMax">,
    ended: Ended,
  ): void {
    const { time } = this.#group;
    const lane = this.#lanes.get(queue) ?? this.#addLane(queue);
    const isOpen =
      lane.count - lane.blockFrom < historyLimits.blockRecords &&
      time - lane.blockTime < historyLimits.blockMs;
    let block = isOpen ? this.blobs.all.get(lane.block) : undefined;
    if (block === undefined || block.length >= historyLimits.blockBytes) {
      lane.block = addBlock(this.blobs, queue, lane.count);
      lane.blockFrom = lane.count;
      lane.blockTime = time;
      this.postings.add(terms.blocks(queue), 0, lane.block);
      block = this.blobs.all.get(lane.block)!;
    }
    appendRecord(this.blobs, lane.block, block, ended);
    this.#index(queue, ended.state, ended.id, ended.extras, lane.block);
    this.blobs.bytes += indexBytesOf(ended.extras);
    lane.from = Math.max(lane.from, ++lane.count - keepMax);
    if (lane.from >= lane.oldestEnd) this.#lookAt(lane);
  }

  /** Keeps an outcome where no lookup or search finds it. The record's `key` is its queue, and its `worker` is its caller. */
  addOutcome(id: number, queue: string, caller: string, outcome: StoredOutcome, progress?: Uint8Array): void {
    const { state, attempt, result, reason, error, hasChildren } = outcome;
    const times = {
      time: this.#group.time,
      keepMs: historyLimits.outcomeKeepMs,
      putAt: 0,
      startedAt: 0,
      endedAt: 0,
    };
    const extras =
      reason || error || progress
        ? {
            reason,
            error,
            ...(progress && { progress: new Uint8Array(progress) }),
            ...(hasChildren && { hasChildren }),
          }
        : undefined;
    const record = {
      id,
      state,
      attempt,
      result,
      body: "" as Body,
      worker: caller,
      key: queue,
      extras,
      ...times,
    };
    this.add(outcomesLane, { keepMax: never }, record);
  }

  findOutcome(id: number): Ended | undefined {
    const number = this.postings.blockOf(terms.outcome, id);
    if (number === undefined) return undefined;
    const block = new Block(this.blobs.all.get(number)!);
    const index = block.ids.indexOf(id);
    return block.keptUntil(index, 0) > this.#group.time ? block.recordOf(index) : undefined;
  }

  #addLane(queue: string): Lane {
    const lane = { count: 0, from: 0, block: 0, blockFrom: 0, blockTime: 0, oldestEnd: 0, dueAt: 0 };
    this.#lanes.set(queue, lane);
    return lane;
  }

  #lookAt(lane: Lane): void {
    lane.dueAt = this.#group.time;
    this.#nextDue = Math.min(this.#nextDue, lane.dueAt);
  }

  #index(queue: string, state: EndState, id: number, extras: Extras | undefined, block: number): void {
    if (queue === outcomesLane) return this.postings.add(terms.outcome, id, block);
    if (this.#terms.queue !== queue || this.#terms.state !== state)
      this.#terms = { queue, state, inQueue: terms.state(state, queue) };
    this.postings.add(terms.state(state), id, block);
    this.postings.add(this.#terms.inQueue, id, block);
    if (extras) for (const term of termsOf(queue, extras)) this.postings.add(term, id, block);
  }

  /** Adds a blob of a snapshot. The head has counted it. */
  restore(number: number, blob: Buffer): void {
    this.blobs.all.set(number, blob);
    if (blob[0] !== kinds.block) return;
    const block = new Block(blob);
    this.postings.add(terms.blocks(block.queue), 0, number);
    for (const [i, id] of block.ids.entries())
      this.#index(block.queue, block.stateOf(i), id, block.extrasOf(i), number);
  }

  /** Must be called when a queue has got other settings, or was removed. */
  onSettings(queue: string): void {
    const lane = this.#lanes.get(queue);
    if (lane === undefined) return;
    const { keepMax = historyLimits.keepMax } = this.#group.queues.get(queue)?.settings ?? { keepMax: 0 };
    lane.from = Math.max(lane.from, lane.count - keepMax);
    this.#lookAt(lane);
  }

  /** Finds the record of a message. `read` keeps the blocks that one query has read. */
  locate(id: number, read: Map<number, Block> = new Map()): Located | undefined {
    for (const state of endStates) {
      const number = this.postings.blockOf(terms.state(state), id);
      if (number === undefined) continue;
      const block = read.get(number) ?? new Block(this.blobs.all.get(number)!);
      read.set(number, block);
      const index = block.ids.indexOf(id);
      const isCounted = block.earlier + index >= this.#lanes.get(block.queue)!.from;
      return { block, index, keptUntil: isCounted ? block.keptUntil(index, this.#keepMsOf(block.queue)) : 0 };
    }
    return undefined;
  }

  #keepMsOf(queue: string): number {
    return keepMsOf(this.#group.queues.get(queue)?.settings ?? {});
  }

  /** Drops a few outdated blocks, and the oldest blobs while the history is too large. Later commands drop the rest. */
  *trim(): Steps {
    let left = dropsMax + this.blobs.last - this.#trimmedAt;
    const { time } = this.#group;
    if (this.#nextDue <= time) {
      this.#nextDue = never;
      for (const [queue, lane] of this.#lanes) {
        for (; lane.dueAt <= time && left > 0 && (yield* this.#dropOutdated(queue, lane));) left--;
        this.#nextDue = Math.min(this.#nextDue, lane.dueAt);
      }
    }
    // A few large blobs may have to replace many small ones, so these count by their work.
    for (let work = 0; this.blobs.bytes > this.bytesMax && work < left * historyLimits.blockRecords;) {
      const number = this.blobs.all.minKey()!;
      const blob = this.blobs.all.get(number)!;
      const block = blob[0] === kinds.block ? new Block(blob) : undefined;
      if (block) yield* this.#drop(number, block);
      else this.blobs.delete(number);
      this.deletedEarly += block?.ids.length ?? 0;
      work += block?.ids.length ?? 1;
      yield;
    }
    this.#trimmedAt = this.blobs.last;
  }

  /** Drops the queue's oldest block, or notes when to look at it again. Returns whether it was dropped. */
  *#dropOutdated(queue: string, lane: Lane): Steps<boolean> {
    const number = this.postings.blockOf(terms.blocks(queue), 0)!;
    const block = new Block(this.blobs.all.get(number)!);
    const keepMs = this.#keepMsOf(queue);
    let until = 0;
    for (let i = Math.max(0, lane.from - block.earlier); i < block.ids.length; i++)
      until = Math.max(until, block.keptUntil(i, keepMs));
    if (until <= this.#group.time) {
      yield* this.#drop(number, block);
      return true;
    }
    lane.oldestEnd = block.earlier + block.ids.length;
    lane.dueAt = Math.ceil(until / roundMs) * roundMs;
    return false;
  }

  /** The block must be the oldest of its queue. Its records cannot be found from the first step on. */
  *#drop(number: number, block: Block): Steps {
    const { queue, ids } = block;
    const lane = this.#lanes.get(queue)!;
    if (queue === outcomesLane) this.postings.deleteAll(terms.outcome, [...ids], number);
    for (const state of queue === outcomesLane ? [] : endStates) {
      const own = ids.filter((_, i) => block.stateOf(i) === state);
      for (const term of [terms.state(state), terms.state(state, queue)])
        this.postings.deleteAll(term, own, number);
    }
    this.postings.delete(terms.blocks(queue), 0, number);
    this.blobs.delete(number);
    if (number === lane.block) {
      this.#lanes.delete(queue);
      lane.dueAt = never;
    }
    for (const [i, id] of ids.entries()) {
      const extras = block.extrasOf(i);
      this.blobs.bytes -= indexBytesOf(extras);
      if (!extras) continue;
      for (const term of termsOf(queue, extras)) this.postings.delete(term, id, number);
      deleteStream(this.blobs, extras.stream);
      yield;
    }
  }
}

function termsOf(queue: string, { tags = [], customId }: Extras): string[] {
  return [...tags.map(terms.tag), ...(customId ? [terms.endedId(queue, customId)] : [])];
}

function indexBytesOf(extras: Extras | undefined): number {
  return recordIndexBytes + tagBytesOf(extras?.tags) + (extras?.customId ? tagBytesOf([extras.customId]) : 0);
}
