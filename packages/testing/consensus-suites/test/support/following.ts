import { prometheusMetrics } from "@coterie/host";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { founded, slowSnapshots } from "./add-voter.ts";

/** The tests of what a member tells its program, which every protocol must pass. */
export function testFollowing(name, create) {
  /** `eventsOf(id)` lists the events of one kind since the group has grown. */
  async function grown(event, settings = {}) {
    const lines = [];
    const wrap = (host) => Object.assign(host, { info: (_, fields) => lines.push(fields) });
    const g = await founded(create, { wrap, ...settings });
    await g.grow();
    await g.world.runFor(2_000);
    const events = Object.fromEntries(g.world.ids.map((id) => [id, []]));
    for (const id of g.world.ids) g.world.node(id).on(event, (one) => events[id].push(one));
    const scraped = (series) => prometheusMetrics(g.world.host("n1")).split(`\ncoterie_${series} `)[1]?.[0];
    return { ...g, events, lines, scraped };
  }

  test.serial(`${name}: a leader that fails reports once that it no longer leads`, async (t) => {
    const apply = () => {
      throw new Error("disk I/O error");
    };
    for (const fails of ["state machine", "host"]) {
      const g = await grown("role", { options: { stateMachine: stateMachine({ initial: {}, apply }) } });
      const member = g.world.node("n1");
      const { term } = member.status();
      for (const id of g.world.ids) g.world.node(id).on("failed", () => {});
      if (fails === "host") g.world.on("n1", () => g.world.host("n1").fail(new Error("disk I/O error")));
      else await g.write(1, 1);
      await g.world.runFor(100);
      t.deepEqual(g.events.n1, [{ role: "follower", term, leader: null }], fails);
      t.like(member.status(), { role: "follower", leader: null, answering: undefined });
      t.is(member.metrics().is_leader, 0);
      await t.throwsAsync(member.verifyLeader(), { name: "StoppedError" });
    }
  });

  test.serial(
    `${name}: a leader that closes without a successor reports that it no longer leads`,
    async (t) => {
      const g = await founded(create, { nodes: 1 });
      const roles = [];
      g.world.node("n1").on("role", (event) => roles.push(event));
      await g.run("n1", (member) => member.close());
      const { role, term } = g.status("n1");
      t.deepEqual([roles, role], [[{ role: "follower", term, leader: null }], "follower"]);
    },
  );

  test.serial(`${name}: the leader reports a member that falls silent, and its return`, async (t) => {
    const g = await grown("contact");
    const shown = () => [
      g.status("n1").answering,
      g.scraped('group_member_answers{group="g",peer="n3"}'),
      g.status("n2").answering,
    ];
    t.deepEqual(shown(), [{ n2: true, n3: true }, "1", undefined]);
    g.world.crash("n3");
    await g.world.runFor(5_000);
    // A write wakes a quiet group, whose leader must not take that for an answer.
    await g.write(1, 1);
    await g.world.runFor(1_000);
    t.deepEqual(shown(), [{ n2: true, n3: false }, "0", undefined]);
    g.world.start("n3");
    await g.world.runFor(2_000);
    t.deepEqual(shown(), [{ n2: true, n3: true }, "1", undefined]);
    t.deepEqual(g.events, {
      n1: [false, true].map((answers) => ({ member: "n3", answers })),
      n2: [],
      n3: [],
    });
    const lines = g.lines.filter(({ event }) => event.startsWith("member-"));
    t.deepEqual(
      lines.map(({ event, peer }) => `${event} ${peer}`),
      ["member-silent n3", "member-answers n3"],
    );
  });

  test.serial(`${name}: a leader's status has the lag, contact and vote of each other member`, async (t) => {
    const g = await grown("contact");
    const followers = () => g.status("n1").followers;
    const well = { lag: 0, answers: true, votes: true };
    const first = followers();
    t.deepEqual([first, g.status("n2").followers], [{ n2: well, n3: well }, undefined]);
    t.is(followers(), first);
    g.world.crash("n3");
    await g.write(7, 1);
    await g.world.runFor(3_000);
    t.deepEqual(followers(), { n2: well, n3: { lag: 7, answers: false, votes: true } });
    t.deepEqual(first.n3, well);

    g.world.wipe("n3");
    g.world.start("n3");
    t.true(await g.world.until(() => !followers().n3.votes, 5_000));
    await g.world.runFor(3_000);
    t.deepEqual(followers(), { n2: well, n3: well });
    await g.run("n1", (member) => member.remove("n3"));
    t.deepEqual(Object.keys(followers()), ["n2"]);
    await g.run("n1", (member) => member.addLearner("n3"));
    await g.world.runFor(1_000);
    t.deepEqual(followers(), { n2: well, n3: { ...well, votes: false } });
  });

  test.serial(`${name}: a new leader reports once who answers, including itself`, async (t) => {
    const g = await grown("contact", { nodes: 4 });
    g.world.crash("n4");
    await g.world.runFor(3_000);
    await g.run("n1", (member) => member.transferLeadership("n2"));
    await g.world.runFor(3_000);
    const reports = g.events.n2.map(({ member, answers }) => `${member} ${answers}`);
    t.deepEqual(reports.sort(), ["n1 true", "n2 true", "n3 true", "n4 false"]);
  });

  test.serial(`${name}: applied tells of commands, and a stale read in its listener sees them`, async (t) => {
    const g = await grown("applied");
    const seen = [];
    const follower = g.world.node("n2");
    follower.on("applied", async () => seen.push(await follower.read(null, { consistency: "stale" })));
    await g.run("n1", (member) => member.transferLeadership("n3"));
    await g.world.runFor(500);
    t.deepEqual(g.events.n2, [], "an election applies no command");
    await g.write(100, 1);
    await g.world.runFor(500);
    t.true(seen.length < 10 && seen.at(-1) === 100, `${seen}`);
    t.deepEqual(g.events.n2.at(-1), { index: g.status("n2").appliedIndex });
  });

  test.serial(`${name}: applied tells of a snapshot, and its listener may propose [slow]`, async (t) => {
    const g = await founded(create, { nodes: 2, options: { ...slowSnapshots, snapshotEntries: 1 } });
    await g.write(5, 1);
    await g.world.runFor(1_000);
    const [learner, seen] = [g.world.node("n2"), []];
    const restored = [];
    learner.on("restored", ({ index }) => restored.push(index));
    learner.on("applied", async ({ index }) => {
      if (seen.push(index) === 1) await learner.propose("x");
    });
    await g.run("n1", (member) => member.addLearner("n2"));
    await g.world.runFor(5_000);
    t.deepEqual([seen[0], seen.at(-1)], [restored[0], g.status("n1").appliedIndex]);
    t.is(await g.world.call("n2", (member) => member.read(null)), 6);
  });
}
