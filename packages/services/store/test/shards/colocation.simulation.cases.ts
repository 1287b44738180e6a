import { createRaft, createRaftGroups, type Raft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import {
  createStore,
  type OpenLog,
  type Store,
  StoreOptionError,
  type StoreOptions,
} from "../../src/index.ts";
import { run } from "../support/run.ts";

const nodes = ["n1", "n2", "n3"];

/** A store with three shards. Each node leads one of them. */
async function spreadLeaders(options: Partial<StoreOptions> = {}) {
  const logs = new Map<string, Pick<Raft<never, never, never, never>, "status" | "transferLeadership">>();
  const world = new World<Store>({
    seed: 1,
    nodes: nodes.length,
    start: async (host, voters) => {
      const shared = await createRaftGroups(host);
      const log: OpenLog = async (_, { group, ...rest }) => {
        const member = await shared.open(group, rest);
        logs.set(`${host.id}/${group}`, member);
        return member;
      };
      return createStore(host, { log, voters, groups: 3, ...options });
    },
  });
  const groups = ["store", "store-1", "store-2"];
  const leaders = () => groups.map((group) => logs.get(`n1/${group}`)?.status().leader);
  await world.until(() => leaders().every(Boolean), 10_000);
  for (const [i, leader] of leaders().entries())
    if (leader !== nodes[i])
      await run(world, () => logs.get(`${leader}/${groups[i]}`)!.transferLeadership(nodes[i]), leader!);
  /** Changes this many keys ten times per second, for two seconds. */
  const write = async (count: number) => {
    const puts = Array.from({ length: count }, (_, i) => ({ put: `key/${i}`, value: "x" }));
    for (let i = 0; i < 20; i++) {
      await run(world, (store) => store.txn({ do: puts }));
      await world.runFor(100);
    }
  };
  return { world, leaders, write };
}

test("shards that share a journal move to one leader once they are busy", async (t) => {
  const { leaders, write } = await spreadLeaders();
  await write(2);
  t.deepEqual(leaders(), nodes);
  await write(20);
  t.deepEqual(leaders(), ["n1", "n1", "n1"]);
});

test("busy shards keep their leaders with colocatesLeaders: false", async (t) => {
  const { leaders, write } = await spreadLeaders({ colocatesLeaders: false });
  await write(20);
  t.deepEqual(leaders(), nodes);
});

test("colocatesLeaders must be true or false", async (t) => {
  const options = { log: createRaft, voters: nodes, colocatesLeaders: "no" as never };
  await t.throwsAsync(createStore(undefined as never, options), { instanceOf: StoreOptionError });
});
