import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createCoordination, type Holding } from "../../src/index.ts";
import { Group } from "../support/group.ts";

test("a node without a vote can lock, write, read and watch like any other", async (t) => {
  const group = await Group.open("without a vote");
  const seen: string[] = [];
  group.start("n4", async (node) => {
    for await (const { type, path } of node.files.watch("/x", { from: 0 })) seen.push(`${type} ${path}`);
  });
  t.truthy(await group.ask("n4", (node) => node.files.write("/x", "by n4")));
  t.like(await group.ask("n4", (node) => node.files.read("/x", { consistency: "stale" })), {
    content: "by n4",
  });
  await group.ask("n1", (node) => node.files.write("/x", "by n1"));
  t.like(await group.ask("n4", (node) => node.files.read("/x")), { content: "by n1" });
  const tokens = ["n4", "n2", "n4"].map((id) =>
    group.start(id, (node) => node.withLock("lock", ({ token }) => token)),
  );
  await group.world.until(() => tokens.every((one) => "settled" in one), 20_000);
  t.is(new Set(tokens.map(({ settled }) => settled as number)).size, 3);
  await group.world.until(() => seen.length === 2, 5_000);
  t.deepEqual(seen, ["created /x", "written /x"]);
});

test("it continues when a member dies, when the leader changes, and after it was cut off", async (t) => {
  const group = await Group.open("goes on");
  await group.world.until(() => group.leader !== null, 20_000);
  const holdings: Holding[] = [];
  const work = group.start("n4", (node) =>
    node.withLock("lock", (holding) => {
      holdings.push(holding);
      return new Promise<string>((resolve) =>
        holding.signal.addEventListener("abort", () => resolve("told")),
      );
    }),
  );
  await group.world.until(() => holdings.length === 1, 20_000);
  for (const id of ["n1", "n2", "n3"]) {
    group.world.crash(id, "process");
    await group.world.runFor(4_000);
    t.false(holdings[0]!.signal.aborted, `${id} has died`);
    group.world.start(id);
    await group.world.runFor(4_000);
  }
  for (let i = 0; i < 30; i++)
    await group.ask("n2", (node) => node.files.write(`/many/${i}`, "x".repeat(1_000)));
  const heal = group.world.partition(["n4"], ["n1", "n2", "n3"]);
  await group.world.until(() => "settled" in work, 20_000);
  t.true(holdings[0]!.signal.aborted);
  await group.ask("n3", (node) => node.files.write("/meanwhile", ""));
  heal();
  t.truthy(await group.ask("n4", (node) => node.files.read("/meanwhile")));
});

for (const rights of [false, true])
  test(`it finds the group after all first voters were replaced, also after its own restart (rights: ${rights})`, async (t) => {
    const world = new World({
      seed: "replaced",
      nodes: 4,
      start: (host) =>
        createCoordination(host, {
          log: createRaft,
          voters: host.id === "n1" || host.id === "n4" ? ["n1"] : [],
          votes: host.id !== "n4",
          rights: rights && new Set(["n1", "n2", "n3"]),
        }),
    });
    const ask = async (id, act) => {
      let outcome: unknown;
      await world.until(() => world.node(id) !== undefined, 5_000);
      world.on(
        id,
        (node) =>
          void act(node).then(
            (value) => (outcome = value ?? "done"),
            (error) => (outcome = error),
          ),
      );
      await world.until(() => outcome !== undefined, 30_000);
      return outcome;
    };
    const read = async () => (await ask("n4", (node) => node.files.read("/x"))).content;
    if (rights) await ask("n1", (node) => node.files.write("/acl/readers", "n4"));
    await ask("n1", (node) => node.files.write("/x", "kept"));
    if (rights) await ask("n1", (node) => node.rights.set("/x", { read: "readers" }));
    t.is(await read(), "kept");
    for (const [leaving, joining] of [
      ["n1", "n2"],
      ["n2", "n3"],
    ]) {
      t.is(await ask(leaving, ({ log }) => log.addLearner(joining)), "done");
      t.is(await ask(leaving, ({ log }) => log.promote(joining)), "done");
      await world.runFor(1_000);
      t.is(await ask(leaving, ({ log }) => log.remove(leaving)), "done");
      world.crash(leaving);
      await world.runFor(3_000);
      t.is(await read(), "kept");
    }
    world.crash("n4");
    world.start("n4");
    t.is(await read(), "kept");
    t.deepEqual(world.failures, []);
  });
