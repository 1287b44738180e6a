import { type Closable, closable, type Host, requireHost } from "@coterie/node-kit";
import { type AllowUndefined, chooseOptions, type OptionTable } from "@coterie/options";
import { isNodeId } from "@coterie/ports";
import type { Deadlocks } from "./locks.ts";
import { type KeyValues, Store } from "./store.ts";
import { StoreJournal } from "./store-journal.ts";

export interface KeyValuesOptions {
  /** The store's name on its node: 1 to 64 characters of `[A-Za-z0-9._-]`. */
  readonly name: string;
  /**
   * Maximum size of one transaction's changes in this store, in characters of keys and JSON values. Each change also takes about
   * 500 bytes of memory, which do not count. Default: 1 Mi.
   */
  readonly transactionBytesMax?: number;
  /**
   * How deadlocks are handled. Default: `wound-wait`.
   *
   * - `wound-wait`: an older transaction takes locks from younger transactions, so there are no deadlocks, even across nodes.
   * - `detect`: transactions wait for locks, and the youngest in a deadlock is aborted. Deadlocks across several
   * stores are not detected; they end when one of the transactions times out.
   */
  readonly deadlocks?: Deadlocks;
}

const table: OptionTable<KeyValuesOptions> = {
  name: { is: [isNodeId, "be 1 to 64 characters of [A-Za-z0-9._-]"] },
  transactionBytesMax: { default: 2 ** 20, whole: true, max: 2 ** 24 },
  deadlocks: { default: "wound-wait", oneOf: ["wound-wait", "detect"] },
};

/** What `keyValues` returns and `openKeyValues` resolves with. */
export type KeyValuesHandle = KeyValues & Closable;

/** Creates an in-memory store, whose data is lost when the process ends. Throws `OptionError`. */
export function keyValues(options: AllowUndefined<KeyValuesOptions>): KeyValuesHandle {
  const chosen = chooseOptions("keyValues", options, table);
  return closable(new Store(chosen, { data: new Map(), prepared: new Map() }));
}

/** Opens a store. Open it before the coordinator and close it afterwards. Throws `OptionError` and journal errors. */
export async function openKeyValues(
  host: Host,
  options: AllowUndefined<KeyValuesOptions>,
): Promise<KeyValuesHandle> {
  requireHost("openKeyValues", host);
  const chosen = chooseOptions("openKeyValues", options, table);
  const journal = await StoreJournal.open(host, chosen.name, chosen.transactionBytesMax);
  return closable(new Store(chosen, journal.state, journal));
}
