// A node that joins and leaves a shard, and asks its members in the meantime.

import { LaggingLog } from "@coterie/service-kit/test/lagging-log";
import { World } from "@coterie/simulation";
import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import { allKeys } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { createStore } from "../../src/index.ts";
import { ShardReplica } from "../../src/node/replicas/shard-replica.ts";
import { raised } from "../support/lagging-stores.ts";
import { change } from "../support/varied.ts";

const put = change({ type: "put", key: "a", value: "", lease: 0 });

/** One shard, whose members the test sets. `n1` is always a member. `events` says what happens to the replica of `n2`. */
async function shard(voters, { reportsCommits = true } = {}) {
  const [log, events] = [new LaggingLog(), []];
  const scene = { log, events, voters, membersIndex: 1, committed: 1 };
  const start = async (host) => {
    const note = (event) => host.id === "n2" && events.push(event);
    const open = async () => {
      const machine = new Machine(stateLimits, 0);
      const member = raised(log.open(host, machine));
      const status = member.status.bind(member);
      const inspect = () => ({
        members: { changedAt: scene.membersIndex, all: scene.voters, voters: scene.voters, learners: [] },
        commitIndex: scene.committed,
      });
      note("open");
      Object.assign(member, reportsCommits && { inspect }, {
        isHeld: host.id === "n2" && scene.isBehind,
        status: () => ({ ...status(), voters: scene.voters, learners: [], membersIndex: scene.membersIndex }),
        replace() {},
        transferLeadership() {},
        destroy: async () => note("destroy"),
        [Symbol.asyncDispose]: async () => note("close"),
      });
      return { machine, log: member };
    };
    const parts = { host, name: "store", voters: ["n1"], timeoutMs: 5_000, open };
    return new ShardReplica(parts, await open(), () => {});
  };
  const world = new World({ seed: "replicas", nodes: 2, start });
  /** Lets both nodes follow a plan for a while. Returns whether `n2` uses its own replica. */
  const plan = async (planned) => {
    for (let i = 0; i < 3; i++) {
      for (const id of world.ids) await world.call(id, (replica) => replica.update(planned));
      await world.runFor(100);
    }
    return world.node("n2").state !== undefined;
  };
  const write = () => world.call("n1", (replica) => replica.propose(put));
  const setVoters = (ids) => Object.assign(scene, { voters: ids, membersIndex: scene.membersIndex + 1 });
  await plan(voters);
  return Object.assign(scene, { world, plan, write, setVoters });
}

test("a node that joins uses its replica once that has caught up, and its calls to members still end", async (t) => {
  const scene = await shard(["n1"]);
  const { world, log, plan, write, events } = scene;
  t.deepEqual(events.splice(0), ["open", "destroy"]);
  await write();
  // The new replica counts as behind only once its node has heard of the write.
  await world.runFor(100);
  const answer = Promise.withResolvers();
  log.after = () => answer.promise;
  let result = null;
  world.on("n2", async (replica) => (result = await replica.propose(put).catch(String)));
  scene.isBehind = true;
  scene.setVoters(["n1", "n2"]).committed++;
  t.deepEqual([await plan(["n1", "n2"]), world.node("n2").revision, events], [false, 3, ["open"]]);
  await world.call("n2", ({ local }) => Object.assign(local.log, { isHeld: false }).learn());
  t.true(await plan(["n1", "n2"]));
  world.on("n1", answer.resolve);
  await world.runFor(100);
  t.like(result, { revision: 3 });
});

test("a node that leaves keeps its replica until its calls have ended and its removal is committed", async (t) => {
  for (const last of ["call", "commit"]) {
    const scene = await shard(["n1", "n2"]);
    const { world, log, plan, write, events } = scene;
    const answer = Promise.withResolvers();
    log.after = (_, member) => member.host.id === "n2" && answer.promise;
    // Of two calls, one ends at once.
    world.on("n2", (replica) =>
      Promise.all([
        replica.propose(put),
        replica.extent(allKeys, allKeys, 9),
        replica.read({ revision: 0, ...change() }),
      ]),
    );
    await world.runFor(10);
    t.deepEqual([await plan(["n1"]), world.node("n2").held?.revision], [false, 2]);
    scene.setVoters(["n1"]);
    const steps = { call: () => world.on("n2", answer.resolve), commit: () => scene.committed++ };
    for (const step of [last === "call" ? "commit" : "call", last]) {
      t.deepEqual(events, ["open"], last);
      t.is(world.node("n2").held !== undefined, scene.committed === 1);
      steps[step]();
      await write();
      await plan(["n1"]);
    }
    t.deepEqual([events, world.node("n2").revision], [["open", "destroy"], 4]);
  }
});

test("a node that leaves switches to no member that is behind it, and deletes nothing if commits are not reported", async (t) => {
  const scene = await shard(["n1", "n2"], { reportsCommits: false });
  const { world, log, plan, write, events } = scene;
  const member = log.members.get("n1");
  member.isHeld = true;
  await world.call("n2", (replica) => replica.propose(put));
  t.deepEqual([await plan(["n1"]), world.node("n2").revision], [true, 2]);
  member.isHeld = false;
  scene.setVoters(["n1"]);
  await write();
  t.deepEqual([await plan(["n1"]), events], [false, ["open", "close"]]);
});

test("a member that is not planned serves until it is the next to leave, and a removed one serves no other node", async (t) => {
  const { plan } = await shard(["n1", "n2"]);
  t.true(await plan(["n1", "n3"]), "its replacement is no learner yet");
  const scene = await shard(["n1"]);
  scene.setVoters(["n3"]);
  const asked = scene.world.call("n2", (replica) => replica.propose(put, { timeoutMs: 500 }));
  await t.throwsAsync(asked);
  t.deepEqual(scene.log.entries, []);
});

/** Two shards on `n1`. `n2` has no vote and no copy. */
async function remote() {
  const logs = { store: new LaggingLog(), "store-1": new LaggingLog() };
  const start = async (host) => {
    const log = async (_, { group, stateMachine }) => raised(logs[group].open(host, stateMachine));
    const role = host.id === "n2" && { votes: false, folder: "unused" };
    return Object.assign(await createStore(host, { log, voters: ["n1"], groups: 2, ...role }), { host });
  };
  const world = new World({ seed: "replicas", nodes: 2, start });
  await world.call("n2", (store) => store.put("a", "1"));
  return { world, logs };
}

test("a node without replicas gathers the keys of a transaction, and follows a member that has restored a snapshot", async (t) => {
  const { world, logs } = await remote();
  await world.call("n1", (store) => store.base.migrate(0, { from: "m", to: null }, 1));
  await world.runFor(100);
  const { revision } = await world.call("n2", (store) =>
    store.txn({ do: ["a", "x"].map((put) => ({ put, value: "2" })) }),
  );
  t.like(await world.call("n1", (store) => store.get("x")), { value: "2", revision });
  const { machine } = logs.store.members.get("n1");
  const ahead = new Machine(stateLimits, 0);
  await ahead.restore(machine.snapshot());
  ahead.apply({ type: "advance", revision: 5_000 }, { index: 99, time: 0 });
  await world.call("n1", () => machine.restore(ahead.snapshot()));
  logs.store.members.get("n1").applied = logs.store.entries.push({});
  await world.runFor(1_000);
  t.is(world.node("n2").revision, 5_000);
});

test("a read from a member is repeated while it has no answer, until its timeout or its signal", async (t) => {
  const { world } = await remote();
  const heal = world.partition(["n1"], ["n2"]);
  const endings = await world.call("n2", (store) => {
    const [{ host }, stop] = [store, new AbortController()];
    const since = host.clock.now();
    void sleep(host, 1_000).then(() => stop.abort());
    void sleep(host, 5_000).then(heal);
    const read = (wait) =>
      store.get("a", wait).then(
        ({ value }) => value,
        ({ name }) => `${name} ${Math.round(host.clock.now() - since)}`,
      );
    return Promise.all([{ signal: stop.signal }, { timeoutMs: 4_500 }, {}].map(read));
  });
  t.deepEqual(endings, ["AbortError 1000", "TimeoutError 4500", "1"]);
});

test("if one shard cannot be opened, the others are closed, and the store can be opened again", async (t) => {
  const world = new World({ seed: "replicas", nodes: 1, start: async (host) => host });
  const members = [];
  const open = (failing) => (host) => {
    const log = async (_, { group, stateMachine }) => {
      if (group === failing) throw new RangeError("The disk is full.");
      await sleep(host, 5);
      return members[members.push(raised(new LaggingLog().open(host, stateMachine))) - 1];
    };
    return createStore(host, { log, voters: ["n1"], groups: 3 });
  };
  await t.throwsAsync(world.call("n1", open("store-1")), { name: "RangeError" });
  for (const _ of [1, 2])
    await world.call("n1", (host) => open()(host).then((store) => store[Symbol.asyncDispose]()));
  t.deepEqual(
    members.map(({ isClosed }) => isClosed),
    Array(8).fill(true),
  );
});
