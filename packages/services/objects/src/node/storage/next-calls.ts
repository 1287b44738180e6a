/// <reference lib="esnext.iterator" />

import type { Request } from "../../core/calls/messages.ts";
import { calleesMax, RecentIds } from "../../core/calls/recent-ids.ts";
import { isNamed } from "../../core/error-names.ts";
import { ObjectKeys } from "../../core/keys.ts";
import type { Parts } from "../parts.ts";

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
  // The loop also visits the objects that it adds.
  for (const object of objects.values().take(calleesMax)) {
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
    const { firstId, callees } = ids.traceOf(call);
    for (const key of firstId === undefined ? [] : ids.nextOf(firstId, origin!)) next.add(key);
    for (const callee of callees) objects.add(callee);
  }
  return [...next];
}
