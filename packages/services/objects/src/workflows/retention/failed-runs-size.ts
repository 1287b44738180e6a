import { ObjectKeys } from "../../core/keys.ts";
import { byteLength } from "../../core/values/json.ts";
import type { Parts } from "../../node/parts.ts";
import { infoOf } from "../limits.ts";
import { type IndexedRun, oldestRuns } from "../search/oldest-runs.ts";
import { entriesOf, readRun } from "../search/run-index.ts";
import { idFreeAt } from "./retention.ts";

/** What the store counts for each key, in addition to its text. */
const overheadBytes = 150;
/** A vain measurement holds for a time that grows with its cost. */
const [bytesPerMs, pauseMsMax] = [100, 600_000];

const sizeOf = (key: string, value = ""): number => byteLength(key) + byteLength(value) + overheadBytes;

/** Measures how much room the deletion of failed runs would make. */
export class FailedRunsSize {
  readonly #parts: Parts;
  /** How much of the store could not be freed at the last vain measurement. */
  #rest: { readonly bytes: number; readonly freed: number; readonly until: number } | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether those of these types free more than `neededBytes` of the store. Throws the store's errors. */
  async exceeds(types: Iterable<string>, neededBytes: number, storeBytes: number): Promise<boolean> {
    const { host, store, options, stopped: signal } = this.#parts;
    const rest = this.#rest;
    if (rest && host.clock.now() < rest.until && Math.max(rest.freed, storeBytes - rest.bytes) <= neededBytes)
      return false;
    let freed = 0;
    for (const type of types)
      try {
        for await (const run of oldestRuns({ store, prefix: options.prefix }, [type], ["failed"], {
          signal,
        })) {
          freed += await this.#freedBy(run);
          if (freed > neededBytes) return true;
        }
      } catch (error) {
        if (infoOf(error).code !== "COTERIE_ACCESS_DENIED") throw error;
      }
    const until = host.clock.now() + Math.min(pauseMsMax, freed / bytesPerMs);
    this.#rest = { bytes: storeBytes - freed, freed, until };
    return false;
  }

  async #freedBy({ type, id }: IndexedRun): Promise<number> {
    const { host, store, options, types, stopped: signal } = this.#parts;
    const { prefix } = options;
    const found = await readRun({ store, prefix }, type, id, { signal });
    if (found?.run.status !== "failed" || found.run.outbox.length > 0 || found.run.hook) return 0;
    const { run, record } = found;
    const keys = new ObjectKeys(prefix, type, id);
    // An empty record stays while the id is taken.
    const isTaken = !run.parent && idFreeAt(run, types.get(type)?.workflow?.keepMs) > host.clock.wall();
    let bytes = isTaken ? byteLength(record.state!) : sizeOf(keys.record, record.state!);
    for (const key of entriesOf(prefix, type, id, run)) bytes += sizeOf(key);
    for (let from = `${keys.record}\0`; ;) {
      const { entries, rest } = await store.range({ from, to: keys.end }, { signal, limit: 200 });
      for (const { key, value } of entries) bytes += sizeOf(key, value);
      if (rest === null) return bytes;
      from = `${entries.at(-1)!.key}\0`;
    }
  }
}
