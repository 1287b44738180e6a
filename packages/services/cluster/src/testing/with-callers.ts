import { decorated } from "@coterie/node-kit/internal";
import { createObjects, type Definitions } from "@coterie/objects";
import type { Wait } from "@coterie/ports";
import type { ClusterHandle } from "../cluster.ts";
import { ClusterObjects, haveSameTypes } from "../cluster-objects.ts";

/**
 * In a test, the processes of an application share one node. Those that open objects with `runs: false` get their own, so they
 * can have other definitions than the worker, and can start and stop without it.
 */
export function withCallers(node: ClusterHandle): ClusterHandle {
  const callers: { readonly definitions: Definitions; readonly objects: ClusterObjects }[] = [];
  const members: Pick<ClusterHandle, "objects" | "close" | typeof Symbol.asyncDispose> = {
    async objects(definitions, options) {
      if (options?.runs !== false) return node.objects(definitions, options);
      const store = await node.store({ signal: options.signal, timeoutMs: options.timeoutMs });
      let caller = callers.find((one) => haveSameTypes(one.definitions, definitions));
      if (caller === undefined) {
        caller = { definitions, objects: new ClusterObjects((...args) => createObjects(node.host, ...args)) };
        callers.push(caller);
      }
      return caller.objects.open(store, definitions, options);
    },
    async close(wait?: Wait) {
      // Jobs may make calls until they have ended.
      await node.close(wait);
      await Promise.all(callers.splice(0).map(({ objects }) => objects[Symbol.asyncDispose]()));
    },
    [Symbol.asyncDispose]: () => members.close(),
  };
  return decorated(node, members);
}
