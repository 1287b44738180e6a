import { asRunningWork, type Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { publicMarkOf } from "@coterie/service-kit/internal/remote";
import { StoreOptionError } from "./errors.ts";
import { given } from "./options.ts";
import type { Store } from "./store.ts";

/** A store and the host that it runs on. The `Objects` of @coterie/objects have this shape. */
export interface HistorySource {
  readonly host: Host;
  readonly store: Store;
  /** The id is stored under this prefix, followed by `history`. Default: `$`. */
  readonly prefix?: string | undefined;
}

/**
 * Resolves with a random id that changes whenever the store may have lost acknowledged writes: after a restore, a recovery, or
 * a start with empty folders. Restarts, upgrades and membership changes keep the id. Save it next to a revision or a sequence
 * number, which is valid only while the id is the same. Throws the store's errors.
 */
export async function historyId(source: HistorySource, options?: Wait): Promise<string> {
  const wait = given("historyId", options);
  if (typeof source?.host?.clock?.now !== "function" || typeof source.store?.txn !== "function")
    throw new StoreOptionError("historyId needs a host and a store: pass { host, store }, or your objects.");
  const { host, store, prefix = "$" } = source;
  const key = `${prefix}history`;
  const entry = await store.get(key, wait);
  // The value is the id, followed by the founders of the cluster that drew it. A restore or a recovery replaces all founders.
  // The node knows its founders only now, after it has reached its cluster.
  const founders = (host.founderMarks?.() ?? []).map(publicMarkOf);
  if (entry !== null) {
    const [id, ...earlier] = entry.value.split("\n");
    if (founders.length === 0 || earlier.some((mark) => founders.includes(mark))) return id!;
  }
  const random = host.random.fork(`store/history/${host.clock.wall()}/${host.clock.now()}`);
  const drawn = `${random.uint32().toString(36)}-${random.uint32().toString(36)}`;
  // Readers need the id even if the store is full.
  const { succeeded, results } = await asRunningWork(
    () =>
      store.txn(
        {
          if: [[key, "revision", "=", entry?.revision ?? 0]],
          do: [{ put: key, value: [drawn, ...founders].join("\n") }],
          else: [{ get: key }],
        },
        wait,
      ),
    1,
  );
  if (succeeded) return drawn;
  // Another caller was faster.
  return results[0]?.value.split("\n")[0] ?? historyId(source, wait);
}
