import type { ReadOptions } from "@coterie/log-engine";
import { Deadline } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { Batcher } from "@coterie/service-kit/internal";
import type { Bytes } from "../core/key-range.ts";
import type { KeyValue } from "../core/keyspace/versions.ts";
import { type BatchedCall, inBatches } from "../node/writes/batched-calls.ts";
import type { Found } from "./messages.ts";

export interface GetBatcherParts {
  readonly clock: Clock;
  /** The default time limit. */
  readonly timeoutMs: number;
  readonly countMax: () => number;
  readonly readOne: (key: Bytes, options: ReadOptions) => Promise<KeyValue | undefined>;
  readonly readMany: (keys: readonly Bytes[], options: ReadOptions) => Promise<readonly Found[]>;
}

interface GetCall extends BatchedCall<KeyValue | undefined> {
  readonly key: Bytes;
}

/** Lets a client's gets of one turn share a call. */
export class GetBatcher {
  readonly #parts: GetBatcherParts;
  readonly #batcher: Batcher<GetCall> = new Batcher({
    send: async (calls) => {
      for (const batch of inBatches(calls, this.#parts.countMax())) void this.#send(batch);
    },
  });

  constructor(parts: GetBatcherParts) {
    this.#parts = parts;
  }

  get(key: Bytes, options: ReadOptions): Promise<KeyValue | undefined> {
    if (this.#parts.countMax() === 0 || options.timeoutMs === 0) return this.#parts.readOne(key, options);
    const size = { bytes: key.length, entries: 0 };
    return new Promise((resolve, reject) => this.#batcher.add({ key, options, size, resolve, reject }));
  }

  async #send(calls: readonly GetCall[]): Promise<void> {
    const { clock, timeoutMs, readOne, readMany } = this.#parts;
    const { options } = calls[0]!;
    try {
      const deadline = new Deadline(clock, options, timeoutMs);
      const all = await readMany(
        calls.map(({ key }) => key),
        options,
      );
      for (const [i, { key, resolve }] of calls.entries()) {
        const found = all[i];
        if (found === undefined) resolve(readOne(key, { ...options, ...deadline.rest() }));
        else resolve(found === null ? undefined : entryOf(key, found));
      }
    } catch (error) {
      for (const { reject } of calls) reject(error);
    }
  }
}

function entryOf(key: Bytes, [value, created, revision, version, lease]: NonNullable<Found>): KeyValue {
  return { key, value, created, revision, version, lease };
}
