// What the leader of a shard does by itself: it moves replicas, keys and the leadership.
import { deepEqual, equal, ok } from "node:assert/strict";
import { placeReplicas } from "@coterie/hashing";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { sleep } from "@coterie/simulation/test/waiting";
import { ManualClock } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { ReplicaPlacement } from "../../src/node/replicas/replica-placement.ts";
import { Balancer } from "../../src/node/shards/balancer.ts";
import { LeaderColocation } from "../../src/node/shards/leader-colocation.ts";
import { laggingStores } from "../support/lagging-stores.ts";

const ids = [..."abcde"];
const without = (all, id) => all.filter((other) => other !== id);

/** The members of one shard. Records each change that breaks a rule. */
class Members {
  learners = [];
  membersIndex = 1;
  changedAt = 0;
  tickedAt = 0;
  changes = [];
  faults = [];
  /** What each node was told of the plan. */
  planned = new Map();
  fails = () => false;
  #changing = new Set();

  constructor(clock, voters) {
    Object.assign(this, { clock, voters, leader: voters[0] });
  }

  #demand(isSo, rule) {
    if (!isSo) this.faults.push(rule);
  }

  /** The shard as one node sees it. */
  on(id) {
    const { clock } = this;
    const change =
      (name, act) =>
      async (...given) => {
        this.#demand(this.leader === id && !this.#changing.has(id), `${id} may not ${name} now`);
        const mayBeForwarded = ["remove", "replace", "transfer"].includes(name) && !given.at(-1).leaderOnly;
        this.#demand(!mayBeForwarded, `a later leader could get the ${name} of ${id}`);
        this.#changing.add(id);
        const fails = this.fails();
        if (!fails) act(...given);
        if (!fails) this.changes.push(name);
        if (!fails && name !== "transfer")
          [this.membersIndex, this.changedAt] = [this.membersIndex + 1, clock.now()];
        await sleep({ clock }, 300);
        this.#changing.delete(id);
        if (fails) throw new Error("There is no majority.");
      };
    const wanted = () => this.planned.get(id);
    const promote = (joining) => {
      this.#demand(this.learners.includes(joining), `${joining} votes without having been a learner`);
      [this.voters, this.learners] = [[...this.voters, joining], without(this.learners, joining)];
    };
    const remove = (leaving, joining) => {
      this.#demand(!wanted().includes(leaving), `${leaving} was removed although it is planned`);
      if (this.voters.includes(leaving)) {
        this.#demand(clock.now() - this.changedAt >= 2_000, `${leaving} had no time to finish its calls`);
        this.#demand(joining || this.voters.length > wanted().length, "too few voters are left");
        this.#demand(
          leaving !== id || !this.voters.some((one) => wanted().includes(one)),
          "the leader has not handed over",
        );
      }
      [this.voters, this.learners] = [without(this.voters, leaving), without(this.learners, leaving)];
      if (joining) promote(joining);
      if (leaving === this.leader) this.leader = this.voters[0];
    };
    const log = {
      status: () => this,
      inspect: () => ({ matchIndex: (one) => [3, 5, 1, 4, 2][ids.indexOf(one)] }),
      addLearner: change("add", (joining, address) => {
        this.#demand(address === `at ${joining}`, `${joining} has no address`);
        this.learners = [...this.learners, joining];
      }),
      promote: change("promote", promote),
      remove: change("remove", (leaving) => remove(leaving)),
      replace: change("replace", remove),
      transferLeadership: change("transfer", (to) => {
        const furthest = [..."bdaec"].find((one) => this.voters.includes(one) && wanted().includes(one));
        this.#demand(to === furthest, `${to} is not the best new leader`);
        this.leader = to;
      }),
    };
    const propose = async () => {
      // A node that is no member gets no result.
      this.#demand(this.voters.includes(id), `${id} proposes after its removal`);
      if (this.fails()) throw new Error("There is no majority.");
      this.tickedAt = this.membersIndex;
      this.changes.push("tick");
    };
    return { log, propose, update: (planned) => this.planned.set(id, planned) };
  }
}

const candidates = (some) => some.map((id) => ({ id, address: `at ${id}` }));

test("replicas reach their planned nodes from any members, one safe change at a time [slow]", async (t) => {
  const situations = new Situations("add", "promote", "remove", "replace", "transfer", "tick");
  await forEachSeed(16, async ({ between, isLikely }) => {
    const clock = new ManualClock();
    const some = (count) =>
      ids
        .map((id) => [between(0, 99), id])
        .sort()
        .slice(0, count)
        .map(([, id]) => id);
    const [names, replicas] = [["store", "store-1"], between(1, 3)];
    const shards = names.map(() => new Members(clock, some(between(1, 4))));
    for (const shard of shards) {
      shard.learners = ids.filter((id) => !shard.voters.includes(id) && isLikely(0.3));
      shard.fails = () => isLikely(0.15);
    }
    const nodes = some(between(replicas, 5));
    // The order of the nodes is no change.
    const plan = { replicas, members: () => candidates(nodes.reverse()) };
    const all = ids.map(
      (id) =>
        new ReplicaPlacement(
          { id, clock },
          shards.map((shard) => shard.on(id)),
          names,
          plan,
        ),
    );
    await clock.pass(4_999);
    deepEqual(
      shards.flatMap(({ changes }) => changes),
      [],
    );
    await clock.pass(25_000);
    for (const [i, shard] of shards.entries()) {
      const { faults, voters, learners, tickedAt, membersIndex, changes } = shard;
      const wanted = placeReplicas(names, candidates(nodes), replicas)[i];
      deepEqual([faults, voters.toSorted(), learners, tickedAt], [[], wanted.toSorted(), [], membersIndex]);
      for (const change of changes.splice(0)) situations.reach(change);
    }
    await clock.pass(1_000);
    for (const placement of all) placement.close();
    deepEqual([shards.flatMap(({ changes }) => changes), clock.alarms.size], [[], 0]);
  });
  t.deepEqual(situations.missed, []);
});

test("replicas stay while the nodes keep changing, and while there are too few", async (t) => {
  for (const nodesAt of [(ms) => (ms % 8_000 < 4_000 ? "cd" : "de"), () => "c"]) {
    const [clock, warned] = [new ManualClock(), []];
    const shard = new Members(clock, ["a", "b"]);
    const plan = { replicas: 2, members: () => candidates([...nodesAt(clock.now())]) };
    new ReplicaPlacement(
      { id: "a", clock, warn: (text) => warned.push(text) },
      [shard.on("a")],
      ["store"],
      plan,
    );
    await clock.pass(12_000);
    t.deepEqual([shard.changes, shard.planned.get("a"), warned.length], [[], undefined, 0]);
  }
});

test("a member that is added again gets the same time to finish its calls", async (t) => {
  const clock = new ManualClock();
  const shard = new Members(clock, ["a"]);
  const plan = { replicas: 1, members: () => candidates(["a"]) };
  new ReplicaPlacement({ id: "a", clock }, [shard.on("a")], ["store"], plan);
  for (const membersIndex of [5, 9]) {
    Object.assign(shard, { voters: ["a", "b"], membersIndex, changedAt: clock.now() });
    await clock.pass(8_000);
    t.deepEqual([shard.faults, shard.voters], [[], ["a"]]);
  }
});

test("a closed node begins no change of its next shard", async (t) => {
  const clock = new ManualClock();
  const shards = [0, 1].map(() => new Members(clock, ["a"]));
  const plan = { replicas: 1, members: () => candidates(["b"]) };
  const placement = new ReplicaPlacement(
    { id: "a", clock },
    shards.map((shard) => shard.on("a")),
    ["x", "y"],
    plan,
  );
  await clock.pass(5_100);
  placement.close();
  await clock.pass(1_000);
  t.deepEqual(
    shards.map(({ learners }) => learners),
    [["b"], []],
  );
});

test("a leader hands over a busy shard only to a steady leader that will keep it, and not again at once", async (t) => {
  for (const [change, wanted] of [
    [{}, [500, 10_500]],
    [{ writes: 49 }, []],
    [{ voters: ["b", "a", "d"], writes: 500 }, []],
    [{ own: "c" }, []],
    [{ first: () => "a" }, []],
    [{ first: () => null }, []],
    [{ first: (ms) => (ms % 1_000 ? "b" : "c") }, []],
    [{ planned: ["a", "c"] }, []],
    [{ priority: (id) => (id === "a" ? 2 : 1) }, []],
    [{ isPoorLeader: () => true }, []],
    [{ metrics: () => ({ disk_syncs_total: 0 }) }, []],
  ]) {
    const [clock, transfers] = [new ManualClock(), []];
    const { writes = 50, voters = ["c", "b", "a"], own = "a", first = () => "b", planned } = change;
    const { priority = () => 1, metrics = () => ({}), isPoorLeader } = change;
    const shardOf = (status, perLook) => ({
      planned,
      get state() {
        return { written: 1e6 + (perLook * clock.now()) / 500, limits: { hotWrites: 1_000 } };
      },
      log: {
        status,
        metrics,
        inspect: () => ({ members: { priority }, isPoorLeader }),
        transferLeadership: async () => Promise.reject(transfers.push(clock.now())),
      },
    });
    const colocation = new LeaderColocation({ id: "a", clock }, [
      {},
      shardOf(() => ({ leader: first(clock.now()), voters: ["a", "b", "c"] }), 20),
      shardOf(() => ({ leader: own, voters }), writes - 20),
    ]);
    await clock.pass(11_000);
    colocation.close();
    t.deepEqual([transfers, clock.alarms.size], [wanted, 0], Object.keys(change).join());
  }
});

test("only a shard's leader balances it, continues after failures, and stops when it is closed", async (t) => {
  const limits = { givenKeysMax: 16, givenBytesMax: 2_400 };
  const { stores, logs, clock, until } = laggingStores({ nodes: 2, shards: 2, limits });
  await until(stores[0].txn({ do: [..."abcdefghijklmnopqrst"].map((put) => ({ put, value: "" })) }));
  logs[0].fails = ({ type }) => type === "give" && clock.now() < 1_500;
  await clock.pass(2_900);
  const givers = logs[0].entries
    .filter(({ command }) => command.type === "give")
    .map(({ from }) => from.host.id);
  t.deepEqual([new Set(givers), givers.length > 3], [new Set(["n0"]), true]);
  t.true(stores[1].metrics().store_keys_1 >= 6);

  const own = new ManualClock();
  const gate = Promise.withResolvers();
  const { machine } = laggingStores({ shards: 2, limits }).logs[0].members.get("n0");
  machine.state.apply(logs[0].entries[0].command, { index: 1, time: 0 });
  const { state } = machine;
  const shard = { state, summary: state, status: () => ({ leader: "a" }), propose: () => gate.promise };
  const balancer = new Balancer(
    { id: "a", clock: own },
    [shard, { summary: { bytes: 0, owned: { now: [] } } }],
    1_000,
    { prepare: async () => true },
  );
  await own.pass(1_000);
  equal(own.alarms.size, 0, "the balancer is not waiting for its proposal");
  balancer.close();
  gate.resolve({});
  await own.pass(0);
  t.is(own.alarms.size, 0);
});

test("a shard counts as hot by its recent changes, and not by those since its start", async (t) => {
  const { store, clock, until, logs } = laggingStores({ shards: 3, limits: { hotWrites: 10 } });
  const write = async (count) => {
    for (let i = 0; i < count; i++)
      await until(store.txn({ do: [..."abcd"].map((put) => ({ put, value: "" })) }));
  };
  const gives = () => logs[0].entries.filter(({ command }) => command.type === "give").length;
  await write(30);
  await clock.pass(10_500);
  await write(24);
  await clock.pass(10_000);
  t.is(gives(), 0);
  await write(25);
  await clock.pass(10_000);
  ok(store.base.all[1].state.keyspace.size > 0);
  t.is(gives(), 1);
});
