import { list } from "@coterie/consensus-suites/test/beginning";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaftGroups } from "../../src/index.ts";

const worldOf = (options) =>
  new World({
    seed: 1,
    nodes: 3,
    start: (host) => createRaftGroups(host, { ...smallJournal, ...options }),
  });
const open = (groups, voters = ["n1"], name = "g") => groups.open(name, { voters, stateMachine: list() });

async function withWipedFounder() {
  const world = worldOf({ electionTimeoutMs: 400 });
  for (const id of ["n2", "n3"]) await world.call(id, (groups) => open(groups, []));
  await world.call("n1", async (groups) => {
    const member = await open(groups);
    await member.propose("one");
    for (const id of ["n2", "n3"]) await member.addVoter(id);
  });
  world.crash("n1");
  world.wipe("n1");
  return world;
}

test("a wiped founder joins its idle group although its first answers were lost", async (t) => {
  const world = await withWipedFounder();
  await world.runFor(6_000);
  const heal = world.cut(["n2", "n3"].map((id) => ["n1", id]));
  world.start("n1");
  await world.runFor(6_000);
  t.is(world.node("n1").metrics().messages_received_total, 0);
  heal();
  await world.runFor(1_000);
  await world.call("n1", async (groups) => {
    const member = await open(groups);
    member.on("lost-disk", () => {});
    t.is(await member.read(null), "one");
  });
});

test("groups rest beside an empty host, and its founder still joins them later", async (t) => {
  const world = await withWipedFounder();
  world.start("n1");
  await world.runFor(10_000);
  t.is(world.node("n2").status().quiet, 1);
  await world.call("n1", async (groups) => {
    t.is(await (await open(groups, ["n1"], "new")).propose("x", { timeoutMs: 1_000 }), 1);
    const member = await open(groups);
    member.on("lost-disk", () => {});
    t.is(await member.read(null), "one");
  });
});

test("a handle destroys only its own group, and close without a name closes all", (t) =>
  worldOf().call("n1", async (groups) => {
    const old = await open(groups);
    await groups.destroy("g");
    const next = await open(groups);
    await old.destroy();
    await groups.close(undefined);
    t.is(await next.propose("x"), 1);
    await next.close();
    const reopened = await open(groups);
    await t.throwsAsync(next.destroy(), { name: "GroupStateError" });
    t.is(await reopened.propose("x"), 2);
    await reopened.close();
    await reopened.destroy();
    t.deepEqual(groups.stored, []);
    await groups.close();
    await t.throwsAsync(open(groups), { name: "StoppedError" });
  }));
