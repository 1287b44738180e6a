import { createMembership, type Membership } from "@coterie/gossip";
import type { Host } from "@coterie/host";
import { type Suite, simulatedAddress } from "@coterie/simulation";
import { changesNear } from "@coterie/test-support/calm/program";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { createDht, type Dht } from "../src/index.ts";
import { suite as withFaults } from "./dht.suite.ts";
import { type Call, judge } from "./registers.ts";

interface Node {
  readonly membership: Membership;
  readonly table: Dht<number>;
}

const keys = Array.from({ length: 30 }, (_, i) => `k${i}`);
/** How long after a change of the members a read may return an older value. */
const brieflyMs = 5_000;

/** The README's table grows, shrinks and restarts, without faults. */
export const suite: Suite<Node, Call> = calmSuite<Host, Node, Call>({
  name: "dht-calm",
  async open(host, { nodes, members, isStaggered }) {
    // The early nodes know only each other, so they begin a second table. It must merge with the first when the late node starts.
    const seeds = isStaggered && host.id !== nodes[0] ? nodes.slice(1) : members;
    const membership = createMembership(host, { seeds: seeds.map(simulatedAddress) });
    await membership.ready();
    const table = await createDht<number>(host, {
      members: () => membership.alive().map(({ id }) => id),
      keepDeletedMs: Number.POSITIVE_INFINITY,
    });
    return { membership, table };
  },
  remove: (world, id) =>
    world.call(id, async ({ table, membership }) => {
      await table.leave();
      await membership.leave();
    }),
  async close({ table, membership }) {
    await table[Symbol.asyncDispose]();
    await membership[Symbol.asyncDispose]();
  },
  workload: {
    draw(random, { index }) {
      if (random.between(0, 1) === 0) return { op: "get", key: keys[random.between(0, keys.length - 1)]! };
      // More and more keys get no further write, which would hide a loss.
      const key = keys[random.between(Math.min(Math.floor(index / 25), keys.length - 5), keys.length - 1)]!;
      return random.between(1, 6) === 1 ? { op: "delete", key } : { op: "put", key, value: index };
    },
    perform: ({ table }, call, wait) => withFaults.workload.perform(table, call, wait),
    final: { calls: keys.map((key) => ({ op: "get", key })) },
  },
  exceptions: { "old-read": "While nodes join or leave, a read may briefly return an older value." },
  judge(history, changes, except) {
    const writes = Map.groupBy(
      history.filter(({ input }) => input.op !== "get"),
      ({ input }) => input.key,
    );
    for (const read of history.filter(({ input }) => input.op === "get")) {
      const wrong = judge([
        ...(writes.get(read.input.key) ?? []).filter(({ invokedAt }) => invokedAt <= read.completedAt!),
        read,
      ]);
      if (wrong === undefined) continue;
      const isChanging = changesNear(changes, read, brieflyMs).some(({ kind }) => kind !== "restart");
      if (!isChanging || !wrong.includes("overwritten")) return wrong;
      except("old-read");
    }
    return undefined;
  },
});
