import type { Store } from "@coterie/store";
import { type Due, duePrefix, parseDue } from "../core/keys.ts";
import { hooksOf } from "../core/runtime.ts";
import type { Definitions, Objects } from "../definition.ts";
import type { ObjectsNode } from "../node/objects-node.ts";

/** For the test kit of `@coterie/cluster`: whether a method runs, and the time of the next alarm. */
export function inspectObjects(objects: Objects): {
  isBusy(): boolean;
  nextDue(): Promise<number | undefined>;
} {
  const node = objects as ObjectsNode<Definitions>;
  return {
    isBusy: () => node.activations.isBusy,
    nextDue: async () => (await firstDue(node.store, node.prefix, node.definitions))?.at,
  };
}

/** The earliest alarm that these definitions can run. */
export async function firstDue(
  store: Store,
  prefix: string,
  definitions: Definitions,
): Promise<Due | undefined> {
  let first: Due | undefined;
  for (const [type, definition] of Object.entries(definitions))
    for await (const entry of store.entries({ prefix: duePrefix(prefix, type) }, { limit: 8 })) {
      const due = parseDue(prefix, entry);
      if (due.version > (definition.version ?? 1) && !hooksOf(definition)) continue;
      if (first === undefined || due.at < first.at) first = due;
      break;
    }
  return first;
}
