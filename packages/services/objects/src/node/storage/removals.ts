import { asRunningWork } from "@coterie/node-kit";
import { Batcher } from "@coterie/service-kit/internal";
import type { Condition } from "@coterie/store";
import { isClient } from "../../core/addresses.ts";
import { highestSince } from "../../core/calls/sessions.ts";
import { type ObjectKeys, removedKey } from "../../core/keys.ts";
import type { ObjectRecord } from "../../core/storage/record.ts";
import {
  covers,
  decodeRemoved,
  encodeRemoved,
  merged,
  noneRemoved,
  type Removed,
  removedOf,
  sinceText,
} from "../../core/storage/removed-summary.ts";
import { shares } from "../../core/storage/reserve-shares.ts";
import type { Parts } from "../parts.ts";

interface Stored {
  readonly removed: Removed;
  readonly key: string;
  readonly revision: number;
}

interface Waiting {
  readonly type: string;
  readonly removed: Removed;
  readonly settle: (stored: Promise<void>) => void;
}

/** Reads and extends each type's summary of the records that were removed. */
export class Removals {
  readonly #parts: Parts;
  readonly #latest: Map<string, Stored> = new Map();
  /** The latest reading of each summary, and the store's revision when it began. */
  readonly #readings: Map<string, { readonly at: number; readonly stored: Promise<Stored> }> = new Map();
  readonly #batcher: Batcher<Waiting> = new Batcher({ send: (batch) => this.#send(batch) });

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Call it after a linearizable read of a record. The summary changes before a record is removed, so on a store with one shard,
   * this node's copy is then recent enough. Throws the store's errors.
   */
  async read(type: string): Promise<Removed> {
    return (await this.#read(type)).removed;
  }

  /** Returns a condition that holds while no removed record can have known a call with this `since`; undefined if one can. */
  async conditionFor(type: string, since: number): Promise<Condition | undefined> {
    const { key, removed, revision } = await this.#read(type);
    if (since <= removed.since) return undefined;
    return revision === 0 ? [key, "revision", "=", 0] : [key, "value", "<", sinceText(since)];
  }

  /** Many new objects share one reading, as long as this node's copy has not changed. A client cannot tell that. */
  #read(type: string): Promise<Stored> {
    const { store, isSharded, wiring } = this.#parts;
    const latest = this.#readings.get(type);
    if (latest?.at === store.revision && !isSharded && !isClient(wiring.address)) return latest.stored;
    const stored = this.#get(type);
    this.#readings.set(type, { at: store.revision, stored });
    stored.catch(() => this.#readings.delete(type));
    return stored;
  }

  async #get(type: string): Promise<Stored> {
    const { store, options, isSharded } = this.#parts;
    const key = removedKey(options.prefix, type);
    const entry = await store.get(key, isSharded ? {} : { consistency: "stale" });
    const revision = entry?.revision ?? 0;
    let stored = this.#latest.get(type);
    if (stored?.revision !== revision) {
      stored = { key, revision, removed: entry ? decodeRemoved(entry.value) : noneRemoved };
      this.#latest.set(type, stored);
    }
    return stored;
  }

  /** Adds a record to the summary. The record may then be removed. Throws the store's errors. */
  add({ type, name }: ObjectKeys, { sessions, b }: ObjectRecord): Promise<void> {
    // A new run with the same id is a different run, so its broadcasts may begin at 1 again.
    const removed = removedOf(name, highestSince(sessions), this.#parts.types.get(type)?.workflow ? 0 : b[2]);
    if (covers(noneRemoved, removed)) return Promise.resolve();
    return new Promise((settle) => this.#batcher.add({ type, removed, settle }));
  }

  async #send(batch: readonly Waiting[]): Promise<void> {
    for (const [type, waiting] of Map.groupBy(batch, ({ type }) => type)) {
      const stored = this.#store(type, merged(waiting.map(({ removed }) => removed)));
      for (const { settle } of waiting) settle(stored);
      await stored.catch(() => {});
    }
  }

  async #store(type: string, more: Removed): Promise<void> {
    const { store, stopped: signal } = this.#parts;
    for (;;) {
      const { key, removed, revision } = await this.#read(type);
      if (covers(removed, more)) return;
      const put = { put: key, value: encodeRemoved(merged([removed, more])) };
      const txn = { if: [[key, "revision", "=", revision] as const], do: [put] };
      if ((await asRunningWork(() => store.txn(txn, { signal }), shares.whole)).succeeded) return;
    }
  }
}
