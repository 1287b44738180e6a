// Objects move before their lease has ended if their node refuses connections and does not object.
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { createStore } from "@coterie/store";
import test from "ava";
import { createObjects } from "../../src/index.ts";

/** The first three nodes vote. Only the nodes of `runners` run objects. */
async function cluster({ nodes = 3, runners = ["n1", "n2", "n3"] } = {}) {
  const aborted = [];
  const start = async (host, ids) => {
    const voters = ids.slice(0, 3);
    const store = await createStore(host, { log: createRaft, voters, votes: voters.includes(host.id) });
    const methods = {
      add: (object) => ({ node: host.id, count: ++object.state.count }),
      work: (object) =>
        object.background(
          (signal) => new Promise(() => signal.addEventListener("abort", () => aborted.push(host.id))),
        ),
      crash: () => new Promise(() => world.crash(host.id, "process")),
    };
    const runs = runners.includes(host.id);
    return {
      store,
      objects: await createObjects(host, store, { box: { initial: { count: 0 }, methods } }, { runs }),
    };
  };
  const world = new World({ seed: 1, nodes, hints: {}, start });
  await world.runFor(10_000);
  const call = (id, name, method) => world.call(id, ({ objects }) => objects.get("box", name)[method]());
  /** The name of an object that runs on this node. */
  const nameOn = async (id) => {
    for (let i = 0; ; i++) if ((await call("n1", `o${i}`, "add")).node === id) return `o${i}`;
  };
  return { world, call, nameOn, aborted };
}

test.serial(
  "the objects of a process that has crashed move within a second, whether it led or not [slow]",
  async (t) => {
    for (const [victim, caller] of [
      ["n1", "n2"],
      ["n2", "n3"],
      ["n3", "n1"],
    ]) {
      const { world, call, nameOn } = await cluster();
      const name = await nameOn(victim);
      world.crash(victim, "process");
      const began = world.now;
      t.is((await call(caller, name, "add")).count, 2);
      t.true(world.now - began < 700, `${victim}: ${world.now - began} ms`);
    }
  },
);

test.serial("a live node objects to false hints, and keeps its objects and their work [slow]", async (t) => {
  const { world, call, nameOn, aborted } = await cluster();
  const name = await nameOn("n3");
  await call("n1", name, "work");
  const entry = () => world.call("n1", ({ store }) => store.get("$objects/nodes/n3"));
  const before = await entry();
  for (let i = 0; i < 20; i++) {
    for (const id of ["n1", "n2"]) world.hint(id, "n3");
    await world.runFor(250);
  }
  const after = await entry();
  t.true(after.version >= before.version + 10, "the node was doubted, and has objected");
  t.is(after.created, before.created);
  t.deepEqual(aborted, []);
});

test.serial("a call that crashes its process is given up after three nodes [slow]", async (t) => {
  const runners = ["n4", "n5", "n6", "n7", "n8"];
  const { world, call } = await cluster({ nodes: 8, runners });
  await t.throwsAsync(call("n1", "poison", "crash"), { name: "OutcomeUnknownError" });
  t.is(runners.filter((id) => world.isUp(id)).length, 2);
});

for (const fault of ["crash", "pause"])
  test(`calls on a node without a vote do not wait for a commit at a member after its ${fault}`, async (t) => {
    const { world, call } = await cluster({ nodes: 4, runners: ["n4"] });
    await call("n4", "a", "add");
    const counts = [];
    for (const id of ["n1", "n2", "n3"]) {
      world[fault](id);
      world.on("n4", async ({ objects }) => void counts.push((await objects.get("box", "a").add()).count));
      const before = counts.length;
      t.true(await world.until(() => counts.length > before, 6_000), id);
      world[fault === "crash" ? "start" : "resume"](id);
      await world.runFor(2_000);
    }
    t.deepEqual(counts, [2, 3, 4]);
  });
