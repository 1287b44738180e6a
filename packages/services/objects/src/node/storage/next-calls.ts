import type { Request } from "../../core/calls/messages.ts";
import { calleesMax, RecentIds } from "../../core/calls/recent-ids.ts";
import { isNamed } from "../../core/error-names.ts";
import { ObjectKeys } from "../../core/keys.ts";
import type { Parts } from "../parts.ts";

/** How many callees are read at a time. The object takes no other call until all are read. */
const readsMax = 16;

/**
 * An inner call that returns its first result does not reach its callees again, although a later call may have undone its effect
 * there. Returns the keys of those later calls. It reads the store, because a callee's method may be waiting for the caller.
 */
export async function readNextCalls(
  store: Parts["store"],
  prefix: string,
  own: RecentIds,
  { origin, via }: Request,
): Promise<string[]> {
  const call = via!.at(-1)!;
  const objects = new Set(own.traceOf(call).callees);
  const next = new Set<string>();
  for (let read = 0; read < Math.min(objects.size, calleesMax);) {
    const some = [...objects].slice(read, Math.min(read + readsMax, calleesMax));
    read += some.length;
    for (const ids of await Promise.all(some.map((object) => readIds(store, prefix, object)))) {
      const { firstId, callees } = ids.traceOf(call);
      for (const key of firstId === undefined ? [] : ids.nextOf(firstId, origin!)) next.add(key);
      for (const callee of callees) objects.add(callee);
    }
  }
  return [...next];
}

async function readIds(store: Parts["store"], prefix: string, object: string): Promise<RecentIds> {
  const slash = object.indexOf("/");
  const keys = new ObjectKeys(prefix, object.slice(0, slash), object.slice(slash + 1));
  const ids = new RecentIds(false);
  try {
    for await (const { value } of store.entries(keys.entries("r", 1, Number.MAX_SAFE_INTEGER - 1)))
      ids.readEntry(value);
  } catch (error) {
    // A worker's token need not cover the callees of its callees, and its calls must still survive a failover.
    if (!isNamed(error, "AccessDeniedError")) throw error;
  }
  return ids;
}
