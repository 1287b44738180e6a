import type { Raft } from "@coterie/raft";
import { calmRaft } from "@coterie/raft/test/calm-raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { Machine } from "../../src/core/machine.ts";
import { type StateLimits, stateLimits } from "../../src/core/state.ts";
import {
  CompactedError,
  createStore,
  FutureRevisionError,
  type Store,
  StoreLimitError,
  StoreOptionError,
} from "../../src/index.ts";
import { openStore } from "../../src/node/open.ts";
import type { Shards } from "../../src/node/shards/shards.ts";
import type { StoreNode } from "../../src/node/store-node.ts";
import { run } from "../support/run.ts";

/** So small that a hundred keys are spread. */
const limits: StateLimits = { ...stateLimits, givenKeysMax: 100, givenBytesMax: 10_000 };

async function stores(seed: number, groups: number, nodes = 3): Promise<World<Store>> {
  const world = new World<Store>({
    seed,
    nodes,
    start: (host, voters) =>
      openStore(host, calmRaft, { group: "store", groups, voters }, (group) => new Machine(limits, group)),
  });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  return world;
}

const names = Array.from({ length: 200 }, (_, i) => `key/${String(i).padStart(3, "0")}`);

async function fill(store: Store): Promise<void> {
  for (let i = 0; i < names.length; i += 50)
    await store.txn({ do: names.slice(i, i + 50).map((put) => ({ put, value: `value of ${put}` })) });
}

/** Reads and writes all keys in turn, for as long as the world is. Answers what tells how long one took at most, also the last. */
function useAll(world: World<Store>, id: string): () => number {
  const { clock } = world.host(id)!;
  let [began, longest]: [number | undefined, number] = [undefined, 0];
  const since = (): number => (began === undefined ? 0 : clock.now() - began);
  world.on(id, async (store) => {
    for (let i = 0; ; i++) {
      const name = names[(i * 37) % names.length]!;
      began = clock.now();
      await (i % 2 ? store.get(name) : store.put(name, `value of ${name}`));
      longest = Math.max(longest, since());
      began = undefined;
      await new Promise<void>((resolve) => clock.wake(clock.now() + 400, resolve));
    }
  });
  return () => Math.max(longest, since());
}

/** Bytes in each group. */
function sizes(world: World<Store>, id = "n1"): number[] {
  const metrics = world.node(id)!.metrics();
  return [metrics.store_bytes!, metrics.store_bytes_1!, metrics.store_bytes_2!];
}

/** Like `world.until`, but looks only ten times per second, because it takes long to count keys and bytes. */
async function eventually(world: World<Store>, isSo: () => boolean): Promise<void> {
  for (let looks = 0; looks < 600 && !isSo(); looks++) await world.runFor(100);
}

let spread: World<Store> | undefined;

/** A store whose keys are spread over three groups. The tests that use it run one after another, and change different keys. */
async function spreadStore(): Promise<World<Store>> {
  if (spread) return spread;
  const world = await stores(1, 3);
  await run(world, fill);
  await eventually(world, () => Math.min(...sizes(world)) > 5_000);
  spread = world;
  return world;
}

test.serial(
  "a sharded store balances its keys as it grows, and behaves like a single one [slow]",
  async (t) => {
    const world = await spreadStore();
    const listed = await run(
      world,
      async (store) => {
        const seen: string[] = [];
        for await (const { key } of store.entries({ prefix: "key/" }, { limit: 30 })) {
          // Others write and keys move meanwhile: the listing is as of one revision.
          if (seen.length % 50 === 7) await store.delete(names[150]!);
          seen.push(key);
        }
        return seen;
      },
      "n2",
    );
    t.deepEqual(listed, names);
    t.true(Math.max(...sizes(world)) < 25_000, String(sizes(world)));
    const { revision } = await run(world, async (store) => (await store.get(names[3]!))!);
    t.is(
      await run(world, async (store) => (await store.get(names[3]!, { revision }))!.value, "n3"),
      `value of ${names[3]}`,
    );
  },
);

test.serial("a watch over several groups returns every change once, in the order of revisions", async (t) => {
  const world = await spreadStore();
  const [first, , last] = [names[0]!, "", names[199]!];
  const told = await run(world, async (store) => {
    const watch = store.watch({ prefix: "key/" });
    for (let i = 0; i < 20; i++) await store.put(i % 2 ? first : last, `${i}`);
    const seen = [];
    for await (const { revision, entry } of watch) if (seen.push([revision, entry!.value]) === 20) break;
    return seen as [number, string][];
  });
  t.deepEqual(
    told.map(([, value]) => value),
    Array.from({ length: 20 }, (_, i) => `${i}`),
  );
  t.deepEqual(
    told.map(([revision]) => revision),
    told.map(([revision]) => revision).sort((a, b) => a - b),
  );
  // From the beginning: through all moves.
  const again = await run(world, async (store) => {
    const seen: string[] = [];
    for await (const { key } of store.watch({}, { from: 2 })) if (seen.push(key) === 220) break;
    return seen;
  });
  t.deepEqual(again.slice(0, 200), names);
});

test.serial("the end of a lease deletes its keys in all groups", async (t) => {
  const world = await spreadStore();
  const held = [names[0]!, names[100]!, names[199]!];
  const left = await run(world, async (store) => {
    const lease = await store.lease({ ttlMs: 5_000 });
    for (const name of held) await store.put(name, "held", { lease });
    const before = await store.range({ prefix: "key/" });
    await lease[Symbol.asyncDispose]();
    const after = await store.range({ prefix: "key/" });
    return [before.entries.length, after.entries.length];
  });
  t.is(left[0]! - left[1]!, 3);
});

test.serial("the history of all groups can be read until it is compacted", async (t) => {
  const world = await spreadStore();
  const { revision } = await run(world, (store) => store.range({ prefix: "key/" }));
  await run(world, (store) => store.put(names[1]!, "later"));
  const past = await run(world, (store) => store.range({ prefix: "key/" }, { revision }), "n2");
  t.is(past.entries[0]!.value, `value of ${names[1]}`);
  await run(world, async (store) => store.compact(await store.put("x", "")));
  await t.throwsAsync(
    run(world, (store) => store.range({ prefix: "key/" }, { revision })),
    { instanceOf: CompactedError },
  );
  await t.throwsAsync(
    run(world, (store) => store.get("x", { revision: 10 ** 9 })),
    { instanceOf: FutureRevisionError },
  );
});

test.serial("a transaction over several groups migrates its keys to one", async (t) => {
  const world = await spreadStore();
  const [a, b, c] = [names[2]!, names[101]!, names[198]!];
  const done = await run(world, (store) =>
    store.txn({
      if: [
        [a, "version", "=", 1],
        [b, "version", "=", 1],
      ],
      do: [{ put: a, value: "A" }, { put: b, value: "B" }, { get: c }],
    }),
  );
  t.true(done.succeeded);
  const entries = await run(world, async (store) => [await store.get(a), await store.get(b)], "n2");
  t.deepEqual(
    entries.map((entry) => [entry?.value, entry?.revision, entry?.version]),
    [
      ["A", done.revision, 2],
      ["B", done.revision, 2],
    ],
  );
  await t.throwsAsync(
    run(world, (store) => store.txn({ do: [{ delete: {} }] })),
    { instanceOf: StoreLimitError },
  );
});

test("a store of one group can be opened with several, and keeps all keys and revisions", async (t) => {
  let groups = 1;
  const world = new World<Store>({
    seed: 6,
    nodes: 1,
    start: (host, voters) =>
      openStore(host, calmRaft, { group: "store", groups, voters }, (group) => new Machine(limits, group)),
  });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  await run(world, fill);
  const before = await run(world, (store) => store.range({}));
  groups = 3;
  world.crash("n1");
  world.start("n1");
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  await eventually(world, () => Math.min(...sizes(world)) > 5_000);
  const after = await run(world, (store) => store.range({}));
  t.deepEqual(
    after.entries.map(({ key, revision, created, version }) => [key, revision, created, version]),
    before.entries.map(({ key, revision, created, version }) => [key, revision, created, version]),
  );
  t.true((await run(world, (store) => store.put(names[0]!, ""))) > before.revision);
  for (const fewer of [2, 1]) {
    groups = fewer;
    world.crash("n1");
    world.start("n1");
    await world.until(() => world.node("n1")?.status().leader != null, 10_000);
    await t.throwsAsync(
      run(world, (store) => store.get(names[0]!)),
      { instanceOf: StoreOptionError },
    );
  }
});

test("members can be restarted with more groups one after another, while the store is used", async (t) => {
  const groups: Record<string, number> = { n1: 1, n2: 1, n3: 1 };
  const world = new World<Store>({
    seed: 10,
    nodes: 3,
    start: (host, voters) => createStore(host, { log: calmRaft, voters, groups: groups[host.id]! }),
  });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  for (const id of ["n1", "n2", "n3"]) {
    world.crash(id);
    groups[id] = 3;
    world.start(id);
    await world.until(() => world.node(id)?.status().leader != null, 10_000);
    const told = await run(
      world,
      async (store) => {
        // This node has just begun: a watch would tell what it has not applied yet.
        await store.get("by");
        const watch = store.watch({});
        await store.put("by", id);
        return (await watch.next()).value?.entry?.value;
      },
      id,
    );
    t.is(told, id);
  }
});

test("groups have replicas on some of the voters, and every node can read all keys", async (t) => {
  const votesOf: Record<string, string[]> = {};
  const world = new World<Store>({
    seed: 7,
    nodes: 4,
    start: (host, voters) =>
      createStore(host, {
        log: (on, options) => {
          votesOf[options.group] = [...options.voters].sort();
          return calmRaft(on, options);
        },
        voters,
        groups: 3,
        replicas: 3,
      }),
  });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  t.deepEqual(votesOf, {
    store: ["n1", "n2", "n3", "n4"],
    "store-1": ["n2", "n3", "n4"],
    "store-2": ["n1", "n3", "n4"],
  });
  const lease = await run(world, (store) => store.lease({ ttlMs: 10_000 }));
  await run(world, (store) => store.put("a", "1", { lease }), "n2");
  t.is(await run(world, async (store) => (await store.get("a"))?.value, "n4"), "1");
});

test("replicas move to the available nodes, and no node keeps keys of other groups [slow]", async (t) => {
  let members = ["n1", "n2", "n3"];
  const world = new World<Store>({
    seed: 11,
    nodes: 5,
    start: (host) =>
      openStore(
        host,
        calmRaft,
        {
          group: "store",
          groups: 4,
          voters: ["n1", "n2", "n3"],
          members: () => members.map((id) => ({ id })),
        },
        (group) => new Machine(limits, group),
      ),
  });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  await run(world, fill);
  const groupsOf = (id: string): number => world.node(id)!.metrics().store_groups_held!;
  const keysOf = (id: string): number => world.node(id)!.metrics().store_keys_held!;
  const all = ["n1", "n2", "n3", "n4", "n5"];
  const sum = (of: (id: string) => number): number => all.reduce((total, id) => total + of(id), 0);
  await eventually(world, () => sum(groupsOf) === 12);
  t.deepEqual(all.map(groupsOf), [4, 4, 4, 0, 0]);
  // A failed call must not keep a node from leaving.
  await t.throwsAsync(run(world, (store) => store.put("large", "x".repeat(2 ** 21))));
  const waits = ["n1", "n2", "n5"].map((id) => useAll(world, id));

  members = all;
  await eventually(world, () => groupsOf("n5") > 1 && sum(groupsOf) === 12);
  t.true(
    all.every((id) => groupsOf(id) <= 3),
    String(all.map(groupsOf)),
  );
  t.is(sum(keysOf), 3 * names.length);
  for (const id of ["n1", "n5"]) {
    const { entries } = await run(world, (store) => store.range({}), id);
    t.deepEqual(
      entries.map(({ key }) => key),
      names,
    );
    t.is(await run(world, async (store) => (await store.get(names[7]!))?.value, id), `value of ${names[7]}`);
  }
  const told = await run(
    world,
    async (store) => {
      const watch = store.watch({ prefix: "key/" });
      for (const name of [names[0]!, names[100]!, names[199]!]) await store.put(name, "new");
      const seen: string[] = [];
      for await (const { key, entry } of watch) if (entry?.value === "new" && seen.push(key) === 3) break;
      return seen;
    },
    "n5",
  );
  t.deepEqual(told, [names[0], names[100], names[199]]);

  members = ["n2", "n3", "n4", "n5"];
  await eventually(world, () => groupsOf("n1") === 0 && sum(groupsOf) === 12);
  t.is(keysOf("n1"), 0);
  // Clients do not wait for nodes that join or leave.
  for (const longest of waits) t.true(longest() < 50, String(longest()));
  const { disk } = world.host("n1")!;
  const filesOf = (group: string): Promise<readonly string[]> =>
    run(world, () => disk.list(`raft/${group}/journal`), "n1");
  // Its replicas are not needed any more, and are deleted.
  for (const group of ["store", "store-1", "store-2", "store-3"])
    for (let tries = 0; (await filesOf(group)).length > 0; tries++) t.true(tries < 10_000, group);
  world.crash("n1");
  t.is(await run(world, async (store) => (await store.range({})).entries.length, "n2"), names.length);
});

test("a node without a replica reads all acknowledged writes, whichever member it asks", async (t) => {
  const members = ["n1", "n2", "n3"];
  const world = new World<Store>({
    seed: 12,
    nodes: 4,
    start: (host) =>
      createStore(host, { log: calmRaft, voters: members, members: () => members.map((id) => ({ id })) }),
  });
  await world.until(() => world.node("n4")?.status().leader != null, 10_000);
  for (const cut of members) {
    const others = members.filter((id) => id !== cut);
    const heal = world.partition([cut], others);
    await run(world, (store) => store.put("last", cut, { timeoutMs: 20_000 }), others[0]);
    t.is(await run(world, async (store) => (await store.get("last"))?.value, "n4"), cut);
    heal();
  }
});

test("with members, a replica that has lost its disk gets its vote back", async (t) => {
  const members = ["n1", "n2", "n3"];
  const world = new World<Store>({
    seed: 13,
    nodes: 3,
    start: (host) =>
      createStore(host, { log: calmRaft, voters: members, members: () => members.map((id) => ({ id })) }),
  });
  const put = (id: string) => run(world, (store) => store.put("last", id, { timeoutMs: 20_000 }), id);
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  await put("n1");
  world.crash("n3");
  world.wipe("n3");
  world.start("n3");
  await world.runFor(30_000);
  world.crash("n1");
  await t.notThrowsAsync(put("n2"));
});

test("a first voter with an empty folder does not begin a shard again that has moved to other nodes", async (t) => {
  const [first, later] = [
    ["n1", "n2", "n3"],
    ["n4", "n5", "n6"],
  ];
  let members = first;
  const world = new World<Store>({
    seed: 13,
    nodes: 6,
    // The nodes know each other only through `members`.
    machines: { peers: () => [] },
    start: (host) =>
      createStore(host, { log: calmRaft, voters: first, members: () => members.map((id) => ({ id })) }),
  });
  const call = (id: string, act) => run(world, act, id);
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  await call("n1", (store) => store.put("key", "value"));
  members = later;
  t.true(
    await world.until(() => first.every((id) => world.platter(id).list("").includes("left-shards")), 60_000),
  );
  await world.runFor(500);
  for (const id of world.ids) world.crash(id);
  world.wipe("n1");
  for (const id of first) world.start(id);
  await world.runFor(10_000);
  t.is(world.node("n1")!.status().leader, null);
  for (const id of later) world.start(id);
  await world.runFor(2_000);
  t.is((await call("n1", (store) => store.get("key")))?.value, "value");
});

test("members can be replaced group by group while the store is used [slow]", async (t) => {
  const members: Record<string, Raft<never, never, never, never>[]> = {};
  const world = new World<Store>({
    seed: 8,
    nodes: 4,
    start: (host) => {
      const own: Raft<never, never, never, never>[] = [];
      members[host.id] = own;
      return createStore(host, {
        log: async (on, options) => {
          const member = await calmRaft(on, options);
          own.push(member as never);
          return member;
        },
        // A node that is to be added begins with none.
        voters: host.id === "n4" ? [] : ["n1", "n2", "n3"],
        groups: 2,
      });
    },
  });
  const areLed = (): boolean =>
    members.n1?.length === 2 && members.n1.every((one) => one.status().commitIndex > 0);
  await world.until(areLed, 10_000);
  let puts = 0;
  world.on("n2", async (store) => {
    for (;;) await store.put("counter", `${++puts}`);
  });
  let replaced = 0;
  for (const id of ["n1", "n2", "n3"])
    world.on(id, () => {
      for (const member of members[id]!)
        if (member.status().leader === id) void member.replace("n1", "n4").then(() => replaced++);
    });
  await world.until(() => replaced === 2, 30_000);
  t.is(replaced, 2);
  world.crash("n1");
  world.crash("n2");
  // Two of the three members that there are now: the first majority of them without an old one.
  world.start("n2");
  const before = puts;
  await run(world, (store) => store.put("late", "yes"), "n4");
  t.is(await run(world, async (store) => (await store.get("late"))?.value, "n3"), "yes");
  t.true(before > 10);
});

test("refuses invalid numbers of groups", async (t) => {
  const wrong = [0, 65, 1.5, "3" as never].flatMap((count) => [{ groups: count }, { replicas: count }]);
  for (const numbers of wrong)
    await t.throwsAsync(createStore({} as never, { log: calmRaft, voters: ["a"], ...numbers }), {
      instanceOf: StoreOptionError,
    });
});

test("no keys migrate while a member has been opened with one group", async (t) => {
  const groups: Record<string, number> = { n1: 3, n2: 3, n3: 1 };
  const world = new World<Store>({
    seed: 6,
    nodes: 3,
    start: (host, voters) => createStore(host, { log: calmRaft, voters, groups: groups[host.id]! }),
  });
  await world.until(() => world.node("n1")?.status().leader != null, 10_000);
  const migrate = (store: Store) =>
    ((store as StoreNode).base as Shards).migrate(0, { from: "a", to: "b" }, 1, { timeoutMs: 3_000 });
  await t.throwsAsync(run(world, migrate), { name: "MembersBehindError" });
  groups.n3 = 3;
  world.crash("n3");
  world.start("n3");
  await world.until(() => world.node("n3")?.status().leader != null, 10_000);
  t.is((await run(world, migrate)).refused, undefined);
});

test.serial("a watch over several shards needs few writes for many changes in one shard", async (t) => {
  const world = await spreadStore();
  const proposals = await run(world, async (store) => {
    const count = (): number =>
      ["", "_1", "_2"].reduce((sum, shard) => sum + store.metrics()[`proposals_total${shard}`]!, 0);
    const from = await store.put("watched", "0");
    for (let i = 1; i < 20; i++) await store.put("watched", String(i));
    const before = count();
    for await (const { entry } of store.watch({}, { from })) if (entry?.value === "19") break;
    return count() - before;
  });
  t.true(proposals <= 4, `${proposals} writes`);
});
