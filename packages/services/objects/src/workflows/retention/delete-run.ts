// Deletes a finished run without waking it. The commit is conditional like any other, so it is safe next to the run's node.
import { StoreLimitError } from "@coterie/store";
import { lists } from "../../core/keys.ts";
import type { Draft } from "../../core/storage/draft.ts";
import { dueAt, encodeRecord, purged } from "../../core/storage/record.ts";
import { shares } from "../../core/storage/reserve-shares.ts";
import type { Parts } from "../../node/parts.ts";
import type { Committer } from "../../node/storage/committer.ts";

export type DeletionParts = Parts & { readonly committer: Committer };

/** So many entries of any size can migrate between shards for one transaction. */
const fewSweeps = 8;

/** Returns false if the run has changed in the meantime. Throws the store's errors. */
export async function deleteRun(
  parts: DeletionParts,
  draft: Draft,
  indexKeys: readonly string[],
  takenUntil: number | null,
): Promise<boolean> {
  const { host, committer, isSharded } = parts;
  const { version, i, r, sessions } = draft.record;
  const outer = new Map(indexKeys.map((key) => [key, null]));
  const nothing = { state: null, alarm: null, isAlarmNew: true, items: [], broadcasts: [] };
  draft.apply({ ...nothing, version, firstItem: i[2] + 1, outer }, 0);
  // The sessions stay only if they must recognize a repeated call.
  const mayPurge = r[2] === 0 && !sessions.open.some(({ hadRetry }) => hadRetry);
  if (mayPurge) draft.record = purged(draft.record);
  if (takenUntil !== null) draft.record = { ...draft.record, takenUntil };
  const commit = async (sweeps?: number): Promise<boolean> => {
    const { txn } = draft.commit(Math.floor(host.clock.wall()), true, sweeps);
    return (await committer.commit(txn, shares.whole)) !== undefined;
  };
  return (isSharded && mayPurge ? deleteInPlace(parts, draft) : commit()).catch((error: unknown) => {
    if (error instanceof StoreLimitError) return commit(fewSweeps);
    throw error;
  });
}

/**
 * One transaction would first migrate the run to the shard of the indexes. So the run becomes an empty record that fits its entry in
 * the index of alarms, and its other entries go one by one.
 */
async function deleteInPlace({ store, stopped: signal }: DeletionParts, draft: Draft): Promise<boolean> {
  const { keys, stored, revision, outer } = draft;
  const empty = { ...draft.record, purgeAt: dueAt(stored) };
  for (const list of lists) empty[list] = [empty[list][1], empty[list][1], empty[list][2]];
  const emptied = await store.txn(
    {
      if: [[keys.record, "revision", "=", revision]],
      do: [
        { put: keys.record, value: encodeRecord(empty) },
        { delete: { from: `${keys.record}\0`, to: keys.end } },
      ],
    },
    { signal },
  );
  if (!emptied.succeeded) return false;
  await Promise.all(Array.from(outer.keys(), (key) => store.delete(key, { signal })));
  return true;
}
