import { type Closable, closable, type Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Store } from "@coterie/store";
import type { Definitions, Objects } from "../definition.ts";
import type { ObjectsOptions } from "../options.ts";
import { Relay } from "./calls/relay.ts";
import { ObjectsNode } from "./objects-node.ts";
import { StoredRoster } from "./placement/stored-roster.ts";
import { isSharded, readDue, type Wiring } from "./wiring.ts";

const pageSize = 64;

/**
 * Starts the objects of this node. Resolves once the node is registered in the store, so a majority must be up: `signal` and
 * `timeoutMs` limit that wait. Throws `ObjectOptionError`, `ObjectValueError` and the store's errors.
 */
export async function createObjects<Types extends Definitions>(
  host: Host,
  store: Store,
  definitions: Types,
  options: ObjectsOptions & Pick<Wait, "signal"> = {},
): Promise<Objects<Types> & Closable> {
  return closable(await ObjectsNode.start(host, store, definitions, options, { wire: nodeWiring }));
}

/** Starts, reads and signals the runs of any workflow by its name, on a node that has no definitions. */
export function namedWorkflows(host: Host, store: Store, { signal }: Wait = {}): Promise<Objects> {
  return ObjectsNode.start(
    host,
    store,
    {},
    { signal, runs: false },
    { wire: nodeWiring, isForAnyWorkflow: true },
  );
}

export function nodeWiring(host: Host, store: Store, prefix: string): Wiring {
  return {
    address: host.id,
    isSharded: isSharded(store),
    revision: 0,
    roster: new StoredRoster(store, prefix),
    openPort: (endpoint) => Relay.of(host, prefix).attach(endpoint),
    readDue: (_, range) => readDue(store, prefix, range, pageSize),
    hold: () => () => {},
    demand() {},
  };
}
