import { TransferWindow } from "@coterie/node-kit/rpc";
import type { Cancel, Channel, Clock, NodeId } from "@coterie/ports";
import type { SnapshotAck, SnapshotMessage, SnapshotMeta, SnapshotSum } from "../gen/log.ts";
import type { Links } from "../links.ts";
import { SnapshotCursor } from "./cursor.ts";
import { chunksHeldMax } from "./receiver.ts";

/** A durable snapshot that can be read. */
export interface ReadableSnapshot {
  readonly meta: SnapshotMeta;
  /**
   * The checksum of the whole snapshot. Snapshots with the same position and checksum are equal, even if
   * different members have written them.
   */
  sum(): Promise<SnapshotSum>;
  /** Returns the chunks from byte `offset` on. */
  read(offset: number): AsyncIterable<Uint8Array>;
  /** Set if the checksum is known only after the last chunk was read. */
  readonly finalSum?: SnapshotSum;
  /** Called with a chunk of `read` that the follower has received. */
  readonly release?: (chunk: Uint8Array) => void;
}

export type TransferChannel = Pick<Channel<SnapshotMessage>, "send" | "drained">;

export interface SenderOptions {
  /** How many bytes may be unacknowledged, unless `links` justifies another window. */
  readonly windowBytes: number;
  /** How long to wait for an acknowledgement before asking the follower for its offset. */
  readonly retryMs: number;
  /** How many times to ask the follower for its offset without any progress before the transfer fails. */
  readonly retriesMax: number;
  /** The rate limit that all transfers of the group share. */
  readonly rateLimit: RateLimit;
  /** On a slow link, shrinks the window and the chunks, and lengthens `retryMs`. On a long, fast link, lets the window grow. */
  readonly links?: Links;
  /** Whether the snapshot has become useless while the follower did not respond. Asked before the first data is sent. */
  readonly isOutdated?: () => boolean;
  /** Whether to give up, when the follower has this many bytes. */
  readonly isTooSlow?: (bytes: number) => boolean;
}

/** Limits the rate at which bytes are sent. */
export class RateLimit {
  readonly #bytesPerSecond: number;
  /** When the next byte may be sent. */
  #freeAt = 0;

  constructor(bytesPerSecond: number) {
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Reserves `bytes`. Returns when they may be sent. */
  reserve(bytes: number, now: number): number {
    const at = Math.max(now, this.#freeAt);
    this.#freeAt = at + (bytes / this.#bytesPerSecond) * 1_000;
    return at;
  }
}

const nothing = new Uint8Array();
/** Chunks begin with this size and grow with the acknowledged bytes, because the rate of an idle link is unknown. */
const firstChunkBytes = 32_768;
/** A follower whose disk stalls must also have room for the empty chunks of further passes. */
const unacknowledgedChunksMax = chunksHeldMax - 16;

/**
 * Sends one snapshot to one follower, in passes. Each pass begins with an empty chunk, which asks the follower for its offset.
 * The pass continues from that offset, within a window. If no acknowledgement arrives, the next pass begins. So data that the
 * follower already has from an earlier transfer of the same snapshot is not sent again, even if another leader sent it. While
 * the link is down, only empty chunks are sent.
 */
export class SnapshotSender {
  readonly #clock: Clock;
  readonly #channel: TransferChannel;
  readonly #to: NodeId;
  readonly #options: SenderOptions;
  readonly #transfer: number;
  /** Counts the passes that have sent data. A pass without a response repeats its empty chunk with the same number. */
  #pass = 1;
  #isAsking = true;
  #acknowledged = 0;
  #bytes = 0;
  #retries = 0;
  #restart = true;
  #awaitsRoom = false;
  #ended: boolean | null = null;
  #refusal: string | null = null;
  #wake: () => void = () => {};

  constructor(clock: Clock, channel: TransferChannel, to: NodeId, transfer: number, options: SenderOptions) {
    this.#clock = clock;
    this.#channel = channel;
    this.#to = to;
    this.#transfer = transfer;
    this.#options = options;
  }

  /** Resolves with `true` if the follower has installed the snapshot. Rejects if the snapshot cannot be read. */
  async send(snapshot: ReadableSnapshot, term: () => number): Promise<boolean> {
    const sum = await snapshot.sum();
    this.#bytes = sum.bytes;
    const chunk = (offset: number, data: Uint8Array, last: boolean): boolean => {
      const value = {
        transfer: this.#transfer,
        meta: snapshot.meta,
        offset,
        data,
        last,
        sum,
        pass: this.#pass,
        ...(last && snapshot.finalSum && { finalSum: snapshot.finalSum }),
      };
      if (snapshot.meta.fileFormat === undefined)
        return this.#channel.send(this.#to, { term: term(), body: { $case: "chunk", value } });
      return this.#channel.send(this.#to, { term: term(), body: undefined, fileChunk: value });
    };
    const cursor = new SnapshotCursor((offset) => snapshot.read(offset), snapshot.release);
    const { links, windowBytes } = this.#options;
    const window = new TransferWindow(links?.transport ?? {}, this.#to, windowBytes);
    try {
      // Opens the file, which may be deleted before the follower responds.
      await cursor.read(0, 0);
      while (this.#ended === null) {
        this.#restart = false;
        await this.#sendFrom(cursor, window, chunk);
      }
      return this.#ended;
    } finally {
      window.close();
      await cursor.close();
    }
  }

  /** Why a responsive follower has not installed the snapshot; null if it has, or if it does not respond. */
  get refusal(): string | null {
    return this.#refusal;
  }

  async #sendFrom(
    cursor: SnapshotCursor,
    window: TransferWindow,
    chunk: (offset: number, data: Uint8Array, last: boolean) => boolean,
  ): Promise<void> {
    if (!this.#isAsking) this.#pass++;
    this.#isAsking = true;
    chunk(this.#acknowledged, nothing, false);
    while (this.#isAsking && this.#goesOn()) await this.#answer();
    const { links, isOutdated } = this.#options;
    if (this.#goesOn() && this.#pass === 1 && isOutdated?.()) return this.stop();
    const begin = this.#acknowledged;
    const unacknowledged: { readonly end: number; readonly bytes: number }[] = [];
    // A read beyond the end would look like damage.
    for (let offset = Math.min(begin, this.#bytes); this.#goesOn();) {
      const now = this.#clock.now();
      while (unacknowledged.length > 0 && unacknowledged[0]!.end <= this.#acknowledged)
        window.consumed(unacknowledged.shift()!.bytes, now);
      const windowBytes = links?.windowBytes(this.#to, window.bytes, now) ?? window.bytes;
      if (offset - this.#acknowledged >= windowBytes || unacknowledged.length >= unacknowledgedChunksMax) {
        await this.#answer();
        continue;
      }
      cursor.release(Math.min(offset, this.#acknowledged));
      const bytesMax = Math.max(firstChunkBytes, this.#acknowledged - begin);
      const { data, last } = await cursor.read(
        offset,
        links?.messageBytes(this.#to, bytesMax, now) ?? bytesMax,
      );
      await this.#waitForRate(data.length);
      // The follower would discard all that follows a dropped chunk.
      while (this.#goesOn() && !chunk(offset, data, last)) {
        if (!this.#awaitsRoom) void this.#wakeOnRoom();
        await this.#answer();
      }
      if (last) break;
      offset += data.length;
      unacknowledged.push({ end: offset, bytes: data.length });
    }
    while (this.#goesOn()) await this.#answer();
  }

  /** If the outbox has room already, the chunk was dropped for another reason, and an immediate repeat would fail too. */
  async #wakeOnRoom(): Promise<void> {
    this.#awaitsRoom = true;
    try {
      const room = this.#channel.drained(this.#to);
      if ((await Promise.race([room, "full"])) !== "full") return;
      await room;
      this.#wake();
    } catch {
      // The next pass repeats the chunk.
    } finally {
      this.#awaitsRoom = false;
    }
  }

  /** Whether this pass continues. */
  #goesOn(): boolean {
    return this.#ended === null && !this.#restart;
  }

  /** Waits until the rate limit allows these bytes, or the pass ends. */
  async #waitForRate(bytes: number): Promise<void> {
    const at = this.#options.rateLimit.reserve(bytes, this.#clock.now());
    while (this.#goesOn() && this.#clock.now() < at) await this.#isOver(at);
  }

  /** Resolves with false when the follower responds or the outbox has drained, or with true at the given time. */
  async #isOver(at: number): Promise<boolean> {
    let cancel: Cancel = () => {};
    const isTime = await new Promise<boolean>((resolve) => {
      this.#wake = () => resolve(false);
      cancel = this.#clock.wake(at, () => resolve(true));
    });
    cancel();
    return isTime;
  }

  /** Waits for an acknowledgement. Begins another pass if none arrives. */
  async #answer(): Promise<void> {
    const { links, retryMs, retriesMax } = this.#options;
    const now = this.#clock.now();
    if (!(await this.#isOver(now + retryMs + 2 * (links?.roundTripMs(this.#to, now) ?? 0)))) return;
    // A new pass repeats nothing that is on its way, because its empty chunk stays behind the data.
    this.#restart = true;
    if (++this.#retries <= retriesMax) return;
    const waitedMs = (this.#retries - retriesMax) * retryMs;
    if (links?.isOverdue("data", this.#to, waitedMs, retryMs, this.#clock.now()) === false) return;
    if (!this.#isAsking)
      this.#refusal =
        "it answers, but no data arrives there. Does a transport drop messages of that size? See recordBytesMax and outboxBytesMax";
    this.stop();
  }

  receive(ack: SnapshotAck): void {
    if (ack.transfer !== this.#transfer || this.#ended !== null) return;
    if (ack.done) this.#ended = true;
    else if (ack.refused) {
      this.#refusal = ack.isUnfit
        ? "that node has another history of the group, or its option witness does not match its role. See the warning there"
        : "the data was changed on the way, or no quorum has vouched for it, or the disk there is full";
      this.#ended = false;
    } else if (this.#options.isTooSlow?.(Math.max(ack.offset, this.#acknowledged))) this.#ended = false;
    else this.#onProgress(ack);
    this.#wake();
  }

  #onProgress({ offset, pass }: SnapshotAck): void {
    if (offset > this.#acknowledged) this.#retries = 0;
    // A response to an earlier pass does not show which chunks were lost.
    const isOfThisPass = pass === this.#pass;
    if (this.#isAsking && isOfThisPass) {
      this.#isAsking = false;
      this.#acknowledged = offset;
      return;
    }
    if (offset < this.#acknowledged && isOfThisPass) this.#restart = true;
    this.#acknowledged = Math.max(this.#acknowledged, offset);
  }

  stop(): void {
    this.#ended ??= false;
    this.#wake();
  }
}
