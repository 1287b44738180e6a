// Where the objects of a process get their store and their messages.

import { type Host, type NodeId, withHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { Gateway } from "@coterie/service-kit/internal/gateway";
import type { Link } from "@coterie/service-kit/internal/remote";
import { serveSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import { createStore, type Store } from "@coterie/store";
import { remoteStore, storeMethods } from "@coterie/store/internal/remote";
import type { KeyRange } from "../src/core/keys.ts";
import { createObjects, type Definitions, type Objects, type ObjectsOptions } from "../src/index.ts";
import { objectKeysOf, objectsMethods, reachClients, remoteObjects } from "../src/remote/index.ts";

export interface Place {
  readonly host: Host;
  readonly store: Store;
  open<Types extends Definitions>(definitions: Types, options: ObjectsOptions): Promise<Objects<Types>>;
}

/** More nodes than these have no vote. */
export const votersMax = 3;
/** Small, so that worlds take and install snapshots. */
const small = {
  electionTimeoutMs: 600,
  heartbeatIntervalMs: 200,
  snapshotEntries: 60,
  trailingEntries: 10,
};

export async function nodePlace(host: Host, nodes: readonly NodeId[], runs = true): Promise<Place> {
  const voters = nodes.slice(0, votersMax);
  const store = await createStore(host, {
    log: (on, options) => createRaft(on, { ...options, ...small }),
    voters,
    votes: voters.includes(host.id),
  });
  return { host, store, open: (types, options) => createObjects(host, store, types, { ...options, runs }) };
}

/** Three shards, each with three replicas among these nodes. */
export async function shardedPlace(host: Host, nodes: readonly NodeId[], runs = true): Promise<Place> {
  const store = await createStore(host, {
    log: (on, options) => createRaft(on, { ...options, ...small }),
    voters: nodes,
    groups: 3,
    replicas: Math.min(3, nodes.length),
  });
  return { host, store, open: (types, options) => createObjects(host, store, types, { ...options, runs }) };
}

interface Shards {
  readonly all: readonly { readonly owned: { has(keys: KeyRange): boolean } }[];
  migrate(from: number, keys: KeyRange, to: number): Promise<unknown>;
}

/** Starts a migration, as the store's balancer would. Does nothing unless one shard owns the keys. */
export async function migrate(store: Store, keys: KeyRange, to: number): Promise<void> {
  const shards = (store as Store & { readonly base: Shards }).base;
  const from = shards.all.findIndex(({ owned }) => owned.has(keys));
  if (from >= 0) await shards.migrate(from, keys, to);
}

export function openGateway(host: Host, store: Store): Gateway {
  return new Gateway(host, {
    services: {
      store: async (gateway) => storeMethods(gateway, store, { prefixes: objectKeysOf }),
      objects: async (gateway) => objectsMethods(gateway, store),
    },
  });
}

/** Serves clients on a node. Returns a function that kills the gateway, and starts a new one. */
export function serveClients(
  { host, store }: Pick<Place, "host" | "store">,
  servers: readonly NodeId[],
  accessOf?: Parameters<typeof serveSimulated>[1],
): () => void {
  reachClients(host, () => servers.filter((id) => id !== host.id));
  let gateway = openGateway(host, store);
  let stop = serveSimulated(gateway, accessOf);
  return () => {
    stop();
    gateway[Symbol.dispose]();
    gateway = openGateway(host, store);
    stop = serveSimulated(gateway, accessOf);
  };
}

export function clientPlace(
  own: Host,
  servers: readonly NodeId[],
  runs = true,
): Place & { link: Link; cut(): void } {
  const { link, cut } = simulatedLink(own, servers);
  const host = withHost(own, { transport: undefined as never });
  const store = remoteStore(host, link);
  return {
    host,
    store,
    link,
    cut,
    open: (types, options) => remoteObjects(host, link, store, types, { runs, ...options }),
  };
}
