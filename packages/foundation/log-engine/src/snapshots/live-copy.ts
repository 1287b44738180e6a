import { BusyError } from "@coterie/node-kit";
import { release } from "@coterie/node-kit/wire";
import type { Clock } from "@coterie/ports";
import type { SnapshotMeta, SnapshotSum } from "../gen/log.ts";
import type { ReadableSnapshot } from "./sender.ts";
import { RunningSum } from "./sum.ts";

/** A link is slow if it has taken neither this many bytes nor this share of the copy after this time. */
const slow = { ms: 3_000, bytes: 8 * 2 ** 20, share: 0.1 } as const;

/**
 * The files of a state, which are sent while they are read. They can be read only once, so no later transfer can continue where
 * this one has failed. On a slow link that would cost much, so the transfer ends early, and a stored copy takes its place.
 */
export class LiveCopy implements ReadableSnapshot {
  readonly meta: SnapshotMeta;
  readonly finalSum: RunningSum = new RunningSum();
  readonly release: (chunk: Uint8Array) => void = release;
  readonly #clock: Clock;
  readonly #beganAt: number;
  readonly #announced: SnapshotSum;
  #chunks: AsyncIterable<Uint8Array> | undefined;

  /** `id` takes the place of the checksum, so that a receiver does not continue one copy with another. */
  constructor(
    clock: Clock,
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    bytes: number,
    id: number,
  ) {
    this.meta = meta;
    this.#clock = clock;
    this.#beganAt = clock.now();
    this.#chunks = chunks;
    this.#announced = { bytes, crc32: id >>> 0 };
  }

  async sum(): Promise<SnapshotSum> {
    return this.#announced;
  }

  isTooSlow(sentBytes: number): boolean {
    const expected = Math.min(slow.bytes, slow.share * this.#announced.bytes);
    return sentBytes > 0 && sentBytes < expected && this.#clock.now() - this.#beganAt > slow.ms;
  }

  async *read(): AsyncIterable<Uint8Array> {
    const chunks = this.#chunks;
    this.#chunks = undefined;
    if (!chunks) throw new BusyError("The receiver has lost a part of the copy. Start the copy again.");
    for await (const chunk of chunks) {
      this.finalSum.add(chunk);
      yield chunk;
    }
  }
}
