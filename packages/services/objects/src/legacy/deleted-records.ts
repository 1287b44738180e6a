// Release 0.1.0 kept the record of a deleted object for ever if the object had sent a broadcast. Every run sends one.
import { isClient } from "../core/addresses.ts";
import { dataPrefix, keysOf, sweptKey } from "../core/keys.ts";
import { decodeRecord, dueAt, hasState } from "../core/storage/record.ts";
import type { Parts } from "../node/parts.ts";
import type { Registry } from "../node/placement/registry.ts";
import type { Removals } from "../node/storage/removals.ts";

const pageSize = 200;

/**
 * Removes those records, once for each store. The first listed node does it. Returns whether the
 * store is clean. Throws the store's errors.
 */
export async function sweepDeleted(parts: Parts, registry: Registry, removals: Removals): Promise<boolean> {
  const { host, store, options, stopped: signal } = parts;
  const { prefix } = options;
  if (await store.get(sweptKey(prefix), { signal, consistency: "stale" })) return true;
  const members = [...registry.placement.members.values()].filter(({ id }) => !isClient(id));
  if (!registry.isListed || members.some(({ id }) => id < host.id)) return false;
  let failure: { readonly error: unknown } | undefined;
  for (let from: string | undefined = dataPrefix(prefix); from !== undefined;) {
    const { entries, rest } = await store.range(
      { prefix: dataPrefix(prefix), from },
      { limit: pageSize, signal },
    );
    const remains = entries.flatMap(({ key, value, revision }) => {
      const record = key.endsWith("\0") && !hasState(value) ? decodeRecord(value) : undefined;
      return record && dueAt(record) === null ? [{ keys: keysOf(prefix, key), record, revision }] : [];
    });
    const remove = async ({ keys, record, revision }: (typeof remains)[number]): Promise<void> => {
      await removals.add(keys, record);
      await store.txn(
        { if: [[keys.record, "revision", "=", revision]], do: [{ delete: keys.record }] },
        { signal },
      );
    };
    // In a full store, a summary may not fit until other records have gone.
    await Promise.all(remains.map((each) => remove(each).catch((error) => (failure = { error }))));
    from = rest === null ? undefined : keysOf(prefix, entries.at(-1)!.key).end;
  }
  if (failure) throw failure.error;
  await store.put(sweptKey(prefix), "", { signal });
  return true;
}
