import { release } from "@coterie/node-kit/wire";
import type { Channel, NodeId } from "@coterie/ports";
import { isDiskFull } from "@coterie/storage/errors";
import { compareHistories } from "../core/history.ts";
import type { SnapshotJudge, SnapshotOrigin } from "../core/ordering-core.ts";
import type { SnapshotAck, SnapshotChunk, SnapshotMessage, SnapshotMeta, SnapshotSum } from "../gen/log.ts";
import { isSameSum, RunningSum } from "./sum.ts";

/** Writes one snapshot to the snapshot store. */
export interface SnapshotWriter {
  /** Whether the written bytes become the state without another copy. Such a writer keeps no chunk in memory. */
  readonly isInPlace?: boolean;
  write(chunk: Uint8Array): Promise<void>;
  /** Makes the snapshot durable, and makes it the latest snapshot. */
  commit(): Promise<void>;
  abort(): Promise<void>;
}

export interface ReceiverParts {
  readonly channel: Pick<Channel<SnapshotMessage>, "send">;
  readonly term: () => number;
  readonly now: () => number;
  /** Whether this member may store such a snapshot. Default: it takes any. */
  readonly accepts?: (from: NodeId, origin: SnapshotOrigin) => boolean;
  /** Called instead of `install` if this member has entered another history while the snapshot became durable. */
  readonly discard?: (from: NodeId) => Promise<void>;
  /** Whether the snapshot contains entries that are not committed here yet, or a repair needs the snapshot. */
  readonly isNeeded: (meta: SnapshotMeta, from: NodeId) => boolean;
  /** Resolves with null while another snapshot is being written. The sender will try again. */
  readonly begin: (meta: SnapshotMeta) => Promise<SnapshotWriter | null>;
  /** In protocols that trust no peer: verifies the whole snapshot before it is installed. */
  readonly judge?: (meta: SnapshotMeta) => SnapshotJudge | undefined;
  /** Called when the snapshot is durable. */
  readonly install: (from: NodeId, meta: SnapshotMeta, origin: SnapshotOrigin) => void;
  /** Called when a snapshot did not fit. Resolves with whether it has made room. Default: `receive` rejects. */
  readonly noRoom?: ((overflow: Overflow) => Promise<boolean>) | undefined;
}

/** A snapshot for which the disk had no room. */
export interface Overflow {
  readonly error: Error;
  readonly index: number;
  readonly bytes: number;
  /** How many of its bytes did fit. */
  readonly writtenBytes: number;
  /** As in its writer. */
  readonly isInPlace?: boolean;
}

interface Incoming {
  /** The sender, and the number of its transfer. If another sender continues the transfer, both are replaced. */
  from: NodeId;
  transfer: number;
  readonly writer: SnapshotWriter;
  readonly meta: SnapshotMeta;
  /** What the first sender has said about the snapshot. */
  readonly origin: SnapshotOrigin;
  /** The announced length and checksum. */
  readonly sum: SnapshotSum;
  /** The length and checksum of the written part. The length is also the offset of the next byte. */
  readonly written: RunningSum;
  readonly judge: SnapshotJudge | undefined;
  /** When the last chunk arrived. */
  at: number;
}

/** How many chunks are buffered until they can be written. A sender's window is smaller. */
export const chunksHeldMax = 256;
/** After this much silence, a lower number is no late chunk: a sender with an emptied folder counts from the start again. */
const lateMs = 10_000;

/**
 * Receives snapshots from leaders, one at a time. If a transfer ends early, the received part is kept. Another transfer of the
 * same snapshot continues there, even if it comes from a new leader.
 */
export class SnapshotReceiver {
  readonly #parts: ReceiverParts;
  readonly #queue: {
    readonly from: NodeId;
    readonly chunk: SnapshotChunk;
    readonly origin: SnapshotOrigin;
  }[] = [];
  #working: Promise<void> | null = null;
  #incoming: Incoming | null = null;
  /** The last transfer that did not fit. More of its chunks may be on their way. */
  #refused: Pick<Incoming, "from" | "transfer"> | undefined;

  constructor(parts: ReceiverParts) {
    this.#parts = parts;
  }

  /** Receives a chunk, and copies its data. Rejects with the disk's errors. */
  receive(from: NodeId, chunk: SnapshotChunk, origin: SnapshotOrigin = {}): Promise<void> {
    if (this.#queue.length < chunksHeldMax)
      this.#queue.push({ from, origin, chunk: { ...chunk, data: new Uint8Array(chunk.data) } });
    this.#working ??= this.#work().finally(() => {
      this.#working = null;
    });
    return this.#working;
  }

  async #work(): Promise<void> {
    for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift())
      try {
        await this.#take(next.from, next.chunk, next.origin);
      } catch (error) {
        await this.#overflowed(next.from, next.chunk, error as Error);
      }
  }

  async #overflowed(from: NodeId, chunk: SnapshotChunk, error: Error): Promise<void> {
    const { noRoom } = this.#parts;
    if (!noRoom || !isDiskFull(error)) throw error;
    const isInPlace = this.#incoming?.writer.isInPlace;
    // After a failed write, the writer may already have discarded the snapshot.
    await this.#dropIncoming(from, chunk.transfer).catch(() => {});
    const overflow = { error, index: chunk.meta!.index, bytes: chunk.sum!.bytes, writtenBytes: chunk.offset };
    const refused = !(await noRoom({ ...overflow, ...(isInPlace && { isInPlace }) }));
    if (refused) this.#refused = { from, transfer: chunk.transfer };
    this.#ack(from, chunk, { offset: 0, refused });
  }

  async #take(from: NodeId, chunk: SnapshotChunk, origin: SnapshotOrigin): Promise<void> {
    const { meta, sum, transfer } = chunk;
    if (meta === undefined || sum === undefined) return;
    if (this.#isUnfit(from, origin)) return this.#refuseUnfit(from, chunk);
    if (!this.#parts.isNeeded(meta, from)) {
      await this.#dropIncoming(from, transfer);
      return this.#ack(from, chunk, { offset: 0, done: true });
    }
    if (this.#refused?.from === from && this.#refused.transfer === transfer)
      return this.#ack(from, chunk, { offset: 0, refused: true });
    // The sender has since abandoned this transfer.
    const last = this.#incoming;
    if (last?.from === from && transfer < last.transfer && this.#parts.now() - last.at < lateMs) return;
    const incoming = await this.#incomingOf(from, chunk.transfer, meta, sum, origin);
    if (incoming === null) return;
    incoming.at = this.#parts.now();
    const { written, writer } = incoming;
    if (chunk.offset === written.bytes) {
      if (chunk.data.length > 0) await writer.write(chunk.data);
      written.add(chunk.data);
      incoming.judge?.add(chunk.data);
      if (writer.isInPlace) release(chunk.data);
      if (chunk.last) return this.#finish(incoming, chunk);
    }
    this.#ack(from, chunk, { offset: written.bytes });
  }

  #isUnfit(from: NodeId, origin: SnapshotOrigin): boolean {
    return this.#parts.accepts?.(from, origin) === false;
  }

  async #refuseUnfit(from: NodeId, chunk: SnapshotChunk): Promise<void> {
    await this.#dropIncoming(from, chunk.transfer);
    this.#ack(from, chunk, { offset: 0, refused: true, isUnfit: true });
  }

  /** The snapshot that this chunk belongs to: the snapshot that is being received, or a new one. */
  async #incomingOf(
    from: NodeId,
    transfer: number,
    meta: SnapshotMeta,
    sum: SnapshotSum,
    origin: SnapshotOrigin,
  ): Promise<Incoming | null> {
    const incoming = this.#incoming;
    const { index, term } = incoming?.meta ?? {};
    const isEqual = meta.index === index && meta.term === term && isSameSum(incoming!.sum, sum);
    if (incoming && isEqual && compareHistories(incoming.origin, origin) === "same") {
      incoming.from = from;
      incoming.transfer = transfer;
      return incoming;
    }
    this.#incoming = null;
    await incoming?.writer.abort();
    const writer = await this.#parts.begin(meta);
    if (writer === null) return null;
    const written = new RunningSum();
    const judge = this.#parts.judge?.(meta);
    this.#incoming = { from, transfer, writer, meta, origin, sum, written, judge, at: this.#parts.now() };
    return this.#incoming;
  }

  async #finish(incoming: Incoming, chunk: SnapshotChunk): Promise<void> {
    const { from, writer, written, meta, origin, sum, judge } = incoming;
    this.#incoming = null;
    if (!isSameSum(chunk.finalSum ?? sum, written) || (await judge?.holds()) === false) {
      await writer.abort();
      return this.#ack(from, chunk, { offset: 0, refused: true });
    }
    // The next start loads a stored snapshot, and the member may have learned its history since the last check.
    if (this.#isUnfit(from, origin)) return writer.abort().then(() => this.#refuseUnfit(from, chunk));
    await writer.commit();
    if (this.#isUnfit(from, origin)) {
      await this.#parts.discard?.(from);
      return this.#refuseUnfit(from, chunk);
    }
    this.#parts.install(from, meta, origin);
    this.#ack(from, chunk, { offset: written.bytes, done: true });
  }

  /** Drops an incomplete snapshot that is no longer needed, or whose sender has been silent for `idleMs`. */
  async abandonStale(idleMs: number): Promise<void> {
    const incoming = this.#incoming;
    if (incoming === null || this.#working) return;
    if (this.#parts.isNeeded(incoming.meta, incoming.from) && this.#parts.now() - incoming.at < idleMs)
      return;
    this.#incoming = null;
    await incoming.writer.abort();
  }

  async #dropIncoming(from: NodeId, transfer: number): Promise<void> {
    const incoming = this.#incoming;
    if (incoming?.from !== from || incoming.transfer !== transfer) return;
    this.#incoming = null;
    await incoming.writer.abort();
  }

  #ack(
    to: NodeId,
    { transfer, pass }: SnapshotChunk,
    { offset, done = false, refused = false, isUnfit }: Pick<SnapshotAck, "offset"> & Partial<SnapshotAck>,
  ): void {
    const value = { transfer, offset, done, refused, pass, ...(isUnfit && { isUnfit }) };
    this.#parts.channel.send(to, { term: this.#parts.term(), body: { $case: "ack", value } });
  }

  /** Waits for pending writes and drops an incomplete snapshot. */
  async close(): Promise<void> {
    this.#queue.length = 0;
    await this.#working?.catch(() => {});
    await this.#incoming?.writer.abort().catch(() => {});
    this.#incoming = null;
  }
}
