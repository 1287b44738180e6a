import { World } from "@coterie/simulation";
import { stateMachine as machine } from "@coterie/state-machine";
import test from "ava";
import { founded, slowSnapshots } from "./add-voter.ts";

/** The tests of `removeVoter` that every protocol must pass. */
export function testRemoveVoter(name, create) {
  async function grown(settings) {
    const g = await founded(create, settings);
    await g.grow();
    await g.world.runFor(2_000);
    return { ...g, remove: (on, ...args) => g.run(on, (member) => member.removeVoter(...args)) };
  }

  test.serial(
    `removeVoter, ${name}: removes a dead node, a follower and a leader, but not the last voter`,
    async (t) => {
      const g = await grown({ nodes: 4 });
      g.world.crash("n4");
      for (const [on, id, left] of [
        ["n2", "n4", "n1,n2,n3"],
        ["n3", "n3", "n1,n2"],
        ["n1", "n1", "n2"],
      ]) {
        t.is(g.leader(), "n1");
        t.is(await g.remove(on, id), "done");
        await g.world.runFor(5_000);
        t.is(g.status("n2").voters.join(), left);
        const { membersIndex } = g.status("n2");
        t.is(await g.remove(on, id), "done");
        t.is(g.status("n2").membersIndex, membersIndex);
      }
      t.true(g.status("n3").isRemoved);
      t.regex(g.warnings.join(), /Nothing was removed from group "g": "n4"/);
      t.like(await g.remove("n2", "n2"), { name: "MembersChangeError", reason: "no-such-configuration" });
      t.regex((await g.remove("n3", "n2")).message, /n3 is not a member/);
      t.is(await g.write(1, 1), "done");
    },
  );

  test.serial(`removeVoter, ${name}: if all voters leave at once, one stays [slow]`, async (t) => {
    const g = await grown({ nodes: 5 });
    const calls = g.world.ids.map((id) => g.begin(id, (member) => member.removeVoter(id)));
    const endings = [];
    for (const call of calls) endings.push(await g.end(call));
    const stays = g.world.ids.filter((_, i) => endings[i] !== "done");
    t.deepEqual(g.status(g.leader()).voters, stays);
    t.like(
      endings.filter((ending) => ending !== "done"),
      [{ reason: "no-such-configuration" }],
    );
  });

  test.serial(
    `removeVoter, ${name}: keeps a reachable majority, and outlasts its leader [slow]`,
    async (t) => {
      const g = await grown({ nodes: 3 });
      // The leader has not noticed this failure yet.
      g.world.crash("n3");
      t.regex((await g.remove("n2", "n2")).message, /group "g".*without a reachable majority/);
      g.world.crash("n1");
      const call = g.begin("n2", (member) => member.removeVoter("n1"));
      g.world.start("n3");
      t.is(await g.end(call), "done");
      t.deepEqual(g.status("n2").voters, ["n2", "n3"]);
    },
  );

  const withWitness = (host, options) =>
    create(host, { ...options, ...(host.id === "n4" && { witness: "n4" }) });

  /** n3 downloads a snapshot for about half a minute. */
  async function withLateVoter() {
    const g = await grown({ options: { ...slowSnapshots, catchUpBytesMax: 1 } });
    g.world.crash("n3");
    await g.world.runFor(3_000);
    await g.fill();
    g.world.start("n3");
    await g.world.runFor(2_000);
    return g;
  }

  test.serial(
    `removeVoter, ${name}: waits while a voter that the quorum needs catches up [slow]`,
    async (t) => {
      const g = await withLateVoter();
      t.regex((await g.remove("n2", "n2", { timeoutMs: 1_000 })).message, /n3 has not caught up/);
      const [began, call] = [g.world.now, g.begin("n2", (member) => member.removeVoter("n2"))];
      await g.world.runFor(1_000);
      t.is(await g.run("n1", (member) => member.propose("x", { timeoutMs: 500 })), "done");
      t.is(await g.end(call), "done");
      t.true(g.world.now - began > 15_000, "longer than the default timeout");
      t.deepEqual([g.status("n1").voters, g.warnings], [["n1", "n3"], []]);
    },
  );

  test.serial(
    `removeVoter, ${name}: removes a late voter at once, and force does not wait [slow]`,
    async (t) => {
      const [one, other] = [await withLateVoter(), await withLateVoter()];
      t.is(await one.remove("n2", "n3", { timeoutMs: 1_000 }), "done");
      await other.remove("n1", "n2", { timeoutMs: 1_000, force: true });
      t.deepEqual(other.status("n1").voters, ["n1", "n3"]);
    },
  );

  test.serial(`removeVoter, ${name}: in a busy group, waits while the gap shrinks [slow]`, async (t) => {
    for (const [bytesPerMs, ending] of [
      [100, /^done/],
      [50, /no progress.*n3 has not caught up/],
    ]) {
      const g = await grown();
      const write = async () => {
        t.is(await g.run("n1", (member) => member.propose("x".repeat(14_000), { timeoutMs: 2_000 })), "done");
        await g.world.runFor(200);
      };
      for (const id of ["n1", "n2"]) g.world.network.remodel([id, "n3"], { bytesPerMs });
      g.world.crash("n3");
      for (let i = 0; i < 50; i++) await write();
      g.world.start("n3");
      for (let i = 0; i < 10; i++) await write();
      const call = g.begin("n1", (member) => member.removeVoter("n2"));
      for (let i = 0; i < 300 && call.ending === undefined; i++) await write();
      t.regex(String(call.ending), ending);
    }
  });

  test.serial(`remove, ${name}: warns if the remaining voters stop the writes [slow]`, async (t) => {
    const g = await withLateVoter();
    t.is(await g.run("n1", (member) => member.remove("n2", { timeoutMs: 100_000 })), "done");
    t.is(g.warnings.filter((text) => /"g" takes no writes.* n3 has not caught up/.test(text)).length, 1);
  });

  test.serial(`removeVoter, ${name}: a learner, a witness and a leader learn of their removal`, async (t) => {
    for (const [id, missesNotice] of [
      ["n1", false],
      ["n3", false],
      ["n3", true],
      ["n4", false],
      ["n4", true],
    ]) {
      const g = await founded(withWitness, { nodes: 4 });
      await g.add("n1", "n2");
      await g.run("n1", (member) => member.addLearner("n3").then(() => member.addWitness("n4")));
      await g.world.runFor(1_000);
      const heal = missesNotice && g.world.partition([id], ["n1", "n2"]);
      t.is(await g.run("n2", (member) => member.removeVoter(id)), "done");
      await g.world.runFor(missesNotice ? 3_000 : 100);
      t.is(g.status(id).isRemoved, missesNotice ? undefined : true, id);
      if (heal) heal();
      t.true(await g.world.until(() => g.status(id).isRemoved, 10_000), id);
      await g.run(g.leader(), (member) => (id === "n4" ? member.addWitness(id) : member.addLearner(id)));
      await g.world.runFor(500);
      t.is(g.status(id).isRemoved, undefined, id);
    }
  });

  test.serial(`removeVoter, ${name}: an emptied voter removes itself [slow]`, async (t) => {
    // The members reach this voter only with a slow snapshot.
    const g = await grown({ options: { ...slowSnapshots, catchUpBytesMax: 1 } });
    g.world.crash("n3");
    await g.fill();
    g.wipe("n3");
    await g.world.until(() => g.status("n3")?.leader, 5_000);
    t.deepEqual(g.status("n3").voters, []);
    t.is(await g.remove("n3", "n3", { timeoutMs: 2_000 }), "done");
  });

  test.serial(`removeVoter, ${name}: a leader that is cut off reports no removal [slow]`, async (t) => {
    const g = await grown();
    g.world.partition(["n1"], ["n2", "n3"]);
    t.is((await g.remove("n1", "n4", { timeoutMs: 500 })).name, "TimeoutError");
  });

  /** n1 leads n2 and n3. n4 runs, and is no member. */
  async function withSpare() {
    const g = await founded(create, { nodes: 4 });
    for (const id of ["n2", "n3"]) await g.add("n1", id);
    await g.world.runFor(2_000);
    return g;
  }

  test.serial(`${name}: a follower removes and replaces members, also itself and the leader`, async (t) => {
    const g = await withSpare();
    const replace = (on, ...ids) => g.run(on, (member) => member.replace(...ids));
    const voters = () => g.status("n2").voters.toSorted().join();
    t.like(await replace("n2", "n3", "n1"), { name: "MembersChangeError", reason: "is-voter" });
    const unknown = await replace("n2", "n9", "n4");
    t.deepEqual([unknown.reason, unknown.message.includes("n9")], ["no-voter", true]);
    t.is(await replace("n2", "n3", "n3"), "done");
    t.is(voters(), "n1,n2,n3");
    for (const _ of ["once", "again"]) t.is(await replace("n3", "n3", "n4"), "done");
    t.is(voters(), "n1,n2,n4");
    t.is(await replace("n2", "n1", "n3"), "done");
    t.is(voters(), "n2,n3,n4");
    await g.world.runFor(3_000);
    const follower = g.leader() === "n2" ? "n3" : "n2";
    t.is(await g.run(follower, (member) => member.remove("n4")), "done");
    t.like(g.status(follower), { voters: { length: 2 }, learners: { length: 0 } });
    t.is(await g.write(1, 1), "done");
  });

  test.serial(`${name}: a follower replaces a leader that has just died`, async (t) => {
    const g = await withSpare();
    g.world.crash("n1");
    t.is(await g.run("n2", (member) => member.replace("n1", "n4")), "done");
    t.deepEqual(g.status("n2").voters, ["n2", "n3", "n4"]);
  });

  test.serial(
    `${name}: a follower has the leadership transferred, or gets the leader's refusal`,
    async (t) => {
      const g = await withSpare();
      const transfer = (on, to) => g.run(on, (member) => member.transferLeadership(to));
      t.like(await transfer("n2", "n1"), { name: "TransferFailedError", reason: "leads" });
      t.like(await transfer("n2", "n4"), { name: "MembersChangeError", reason: "no-voter" });
      for (const to of ["n3", "n2"]) {
        t.is(await transfer("n2", to), "done");
        t.is(g.status("n2").leader, to);
      }
      await g.world.runFor(1_000);
      const { term } = g.status("n2");
      t.is(await transfer("n3"), "done");
      const { leader, term: next } = g.status("n3");
      await g.world.runFor(2_000);
      t.true(leader !== "n2" && next > term);
      t.like(g.status(leader), { role: "leader", term: next });
      g.world.crash("n2");
      const follower = leader === "n1" ? "n3" : "n1";
      t.like(await transfer(follower, "n2"), { name: "TransferFailedError", reason: "unreachable" });
    },
  );

  test.serial(`${name}: leaderOnly and changeMembers never ask the leader`, async (t) => {
    const g = await withSpare();
    const here = { leaderOnly: true };
    for (const call of [
      (member) => member.remove("n3", here),
      (member) => member.replace("n3", "n4", "", here),
      (member) => member.transferLeadership("n3", here),
      (member) => member.changeMembers({ voters: ["n1", "n2"] }),
    ])
      t.like(await g.run("n2", call), { name: "NotLeaderError", leader: "n1" });
    t.like(await g.run("n2", (member) => member.removeVoter("n3", here)), { name: "OptionError" });
  });

  test.serial(`${name}: a stale read fails only on a node that has never been a member`, async (t) => {
    const g = await withSpare();
    const read = (on, options) =>
      g.run(on, (member) => member.read(null, { consistency: "stale", ...options }));
    for (const options of [{}, { maxStalenessMs: Infinity }])
      t.like(await read("n4", options), { name: "StaleError", mayCommit: false });
    t.is(await g.add("n2", "n4"), "done");
    t.is(await read("n4"), "done");
    t.is(await g.run("n1", (member) => member.removeVoter("n4")), "done");
    await g.world.runFor(2_000);
    t.is(await read("n4"), "done");
  });

  test.serial(`${name}: a founder answers stale reads before its group has begun`, async (t) => {
    const stateMachine = () => machine({ initial: { count: 7 }, apply() {}, query: ({ count }) => count });
    const start = (host) => create(host, { group: "g", voters: ["n1", "n2"], stateMachine: stateMachine() });
    const world = new World({ seed: 1, nodes: 1, start });
    await world.runFor(1_000);
    t.is(await world.call("n1", (member) => member.read(null, { consistency: "stale" })), 7);
  });
}
