import { LaggingLog } from "@coterie/service-kit/test/lagging-log";
import { ManualClock } from "@coterie/test-support";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { storeFloor } from "../../src/node/floor.ts";
import { Group } from "../../src/node/group.ts";
import { Shards } from "../../src/node/shards/shards.ts";
import { StoreNode } from "../../src/node/store-node.ts";
import { ChangeFeed } from "../../src/node/watches/change-feed.ts";

/** A member of a log that has the floor already, so that the log gets only the test's commands. */
export function raised(member) {
  const status = member.status.bind(member);
  return Object.assign(member, { status: () => ({ ...status(), requiredVersion: storeFloor + 1 }) });
}

/**
 * Nodes of a store without a network. Each has a replica of every shard. Without `shards`, the store is not sharded. The first
 * shard starts with the commands `stored` applied.
 */
export function laggingStores({
  nodes = 1,
  shards,
  limits = {},
  commandBytesMax = 2 ** 20,
  stored = [],
} = {}) {
  const clock = new ManualClock();
  const logs = Array.from({ length: shards ?? 1 }, () => new LaggingLog());
  const hosts = Array.from({ length: nodes }, (_, i) => ({
    id: `n${i}`,
    clock,
    failed: new AbortController().signal,
  }));
  const calls = { serve() {}, call: async () => shards, [Symbol.dispose]() {} };
  const stores = hosts.map((host) => {
    const feed = new ChangeFeed(clock);
    const all = logs.map((log, i) => {
      const machine = new Machine({ ...stateLimits, ...limits }, shards && i);
      if (i === 0) for (const command of stored) machine.apply(command, { index: 0, time: 0 });
      const replica = { host, name: `${i}`, voters: [], timeoutMs: 10_000 };
      return { replica, opened: { machine, log: raised(log.open(host, machine)) } };
    });
    const base = shards
      ? new Shards(host, all, feed, { timeoutMs: 10_000, commandBytesMax, calls })
      : new Group(host, all[0].opened, () => feed.onChange());
    return new StoreNode(host, base, feed);
  });
  return { clock, logs, hosts, stores, store: stores[0], until: (call) => clock.until(call) };
}
