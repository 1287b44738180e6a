import { type Clock, sleep } from "@coterie/host";
import type { Store } from "@coterie/store";
import { apiOf, stateLimits } from "@coterie/store/face";

const retryMs = 200;

/**
 * Compacts a store whose history would fill a small heap. Each revision counts, because a timer could come too late. Ends when
 * the store is closed or the signal is aborted.
 */
export async function boundHistory(
  store: Store,
  heapBytes: number,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  const bytesMax = heapBytes / 8;
  if (bytesMax >= stateLimits.history.bytesMax) return;
  const api = apiOf(store);
  while (!signal.aborted) {
    api.changes.check();
    if (store.metrics().store_history_bytes! <= bytesMax || api.compacted === api.revision)
      await api.changes.next([signal]);
    else {
      const middle = Math.ceil((api.compacted + api.revision) / 2);
      // The group may have no leader, or another node may have compacted first.
      await store.compact(middle, { signal }).catch(() => sleep(clock, retryMs, signal));
    }
  }
}
