import { objectKeysOf, objectsMethods } from "@coterie/objects/internal/remote";
import { createStore, type Store } from "@coterie/store";
import { storeMachines } from "@coterie/store/internal";
import { storeFloor } from "@coterie/store/internal/face";
import { storeMethods } from "@coterie/store/internal/remote";
import { floorVersion } from "../core/release.ts";
import type { ServiceDescription, ServiceMachine } from "./description.ts";
import { storeOnClients } from "./on-clients.ts";
import { withFolder } from "./options.ts";

/** After a jump, or with shards, each write uses up to 64 revisions. This factor allows an average of 25,000 writes a second. */
const jumpFactor = 16;

const storeMetrics: ReadonlySet<string> = new Set([
  "store_bytes",
  "store_bytes_max",
  "store_keys",
  "store_leases",
  "store_revision",
  "store_compacted_revision",
]);

/** The store, and the objects and workflows that are built on it. */
export const storeService: ServiceDescription<Store> = {
  ...storeOnClients,
  readsFiles: true,
  replication: {
    machines(host, { store, stateFolder }, counts) {
      const { folder } = withFolder("store", store, stateFolder);
      const layout = counts
        ? { groups: counts.shards, members: () => [] }
        : { servesCopies: store?.folder === undefined };
      return storeMachines(host, "store", { folder, ...layout }) as Map<string, ServiceMachine>;
    },
    // Odd versions mean shards.
    versions: (hasShards) => ({ [floorVersion]: storeFloor + Number(hasShards) }),
    upgrade: (version) => ({ type: "tick", version }),
    jump: (to) => ({ type: "advance", revision: jumpFactor * to, isAfterLoss: true }),
  },
  async open({ boundedHost, options, log, voters, shards, quotas }) {
    const {
      shards: _,
      replicas: __,
      historyMs: ___,
      ...own
    } = withFolder("store", options.store, options.stateFolder);
    const { sharding } = shards;
    const layout = sharding
      ? { groups: sharding.shards, replicas: sharding.replicas, members: () => shards.sharding!.nodes }
      : { servesCopies: options.store?.folder === undefined };
    const store = await createStore(boundedHost, { ...own, ...layout, log, voters });
    shards.start(store);
    quotas.addStore(store, shards);
    return store;
  },
  catchUp: ({ shards }, wait) => shards.sharding && shards.catchUp(wait),
  methods: {
    store: (gateway, store) => storeMethods(gateway, store, { prefixes: objectKeysOf }),
    objects: (gateway, store) => objectsMethods(gateway, store),
  },
  metrics(store, { shards, quotas }) {
    const all = store.metrics();
    const own = Object.fromEntries(Object.entries(all).filter(([name]) => storeMetrics.has(name)));
    if (shards.shards.length === 0) return own;
    // The store's own names stand for the first shard.
    const { usedBytes, bytesMax } = quotas.status().find(({ service }) => service === "store")!;
    const sizes = { store_bytes: usedBytes, store_bytes_max: bytesMax, store_keys: all.store_keys_held! };
    return { ...own, ...sizes, store_revision: store.revision };
  },
};
