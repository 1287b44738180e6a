// No second group begins in silence, after `beginFrom` or on a host with many groups.
import { World } from "@coterie/simulation";
import test from "ava";
import { all, list } from "./beginning.ts";
import { smallJournal } from "./small-journal.ts";

export function testSecondGroup(name, create, createGroups, beginFrom) {
  function hosts() {
    const warnings = [];
    const world = new World({
      seed: 1,
      nodes: 3,
      async start(host) {
        host.warn = (text) => warnings.push(text);
        return { host, groups: await createGroups(host, smallJournal) };
      },
    });
    const open = (id, voters, group = "g") =>
      world.call(id, async (node) => {
        node.member = await node.groups.open(group, { voters, stateMachine: list() });
        node.member.on("lost-disk", () => {});
      });
    return { world, warnings, open };
  }

  for (const [
    when,
    { downMs = 5_000, lateMs = 0, restarts = false, others = ["n2", "n3"], leader },
  ] of Object.entries({
    "after a long time": {},
    "at once, as the leader": { downMs: 0 },
    "at once, as a follower": { downMs: 0, leader: "n2" },
    "with a lower epoch": { restarts: true },
    "and opens the group late": { lateMs: 10_000 },
    "to a group without a majority": { others: ["n2"], downMs: 20_000 },
  }))
    test(`${name}: a founder of a quiet group begins no second one if it returns ${when}`, async (t) => {
      const { world, warnings, open } = hosts();
      await open("n1", ["n1"]);
      if (restarts) {
        world.crash("n1");
        world.start("n1");
        await open("n1", ["n1"]);
      }
      for (const id of others) {
        await open(id, []);
        await world.call("n1", ({ member }) => member.addVoter(id));
      }
      if (leader) await world.call("n1", ({ member }) => member.transferLeadership(leader));
      await world.runFor(2_000);
      t.is(world.node("n2").groups.status().quiet, 1);
      world.crash("n1");
      world.wipe("n1");
      await world.runFor(downMs);
      world.start("n1");
      await world.runFor(lateMs);
      await open("n1", ["n1"]);
      await world.runFor(5_000);
      const { voters, lostDiskSeenBy, leader: found } = world.node("n1").member.status();
      // One of two voters cannot get its vote back.
      if (others.length === 1) t.is(found, null);
      else t.deepEqual([voters, lostDiskSeenBy, warnings], [all, undefined, []]);
      t.deepEqual(world.failures, []);
    });

  test(`${name}: a group that was destroyed without being opened begins again at once`, async (t) => {
    const { world, open } = hosts();
    for (const id of all) await open(id, all);
    await world.call("n1", ({ member }) => member.propose("one"));
    world.crash("n1");
    world.start("n1");
    await world.runFor(4_000);
    for (const id of all) await world.call(id, ({ groups }) => groups.destroy("g"));
    // A last heartbeat of the old group may still be on its way.
    await world.runFor(10);
    await open("n1", ["n1"]);
    t.is(await world.call("n1", ({ member }) => member.propose("new", { timeoutMs: 300 })), 1);
  });

  test(`${name}: a first opening that does not fit the copy is refused, and can be corrected`, async (t) => {
    const { world, open } = hosts();
    await open("n1", ["n1"]);
    await world.call("n1", async ({ host, groups, member }) => {
      await member.propose("one");
      const bytes = await Array.fromAsync(member.exportSnapshot());
      const alone = (group, voters) => create(host, { ...smallJournal, group, voters, stateMachine: list() });
      const shared = (group, voters) => groups.open(group, { voters, stateMachine: list() });
      for (const [group, begin, right, wrong] of [
        ["a", () => beginFrom(host, "a", bytes), alone, shared],
        ["b", () => groups.beginFrom("b", bytes), shared, alone],
      ]) {
        await begin();
        await t.throwsAsync(wrong(group, ["n1"]), { name: "GroupStateError", message: /without the copy/ });
        for (const voters of [all, []]) {
          await begin();
          await t.throwsAsync(right(group, voters), { name: "GroupStateError", message: /one host only/ });
        }
        for (const voters of [["n1"], []]) {
          await using restored = await right(group, voters);
          t.is(await restored.read(null), "one");
        }
      }
    });
  });
}
