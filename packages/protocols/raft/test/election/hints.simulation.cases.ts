// Failover after hints of the transport, and the first election of a group, in virtual time.
import { sleep } from "@coterie/host";
import { hastenFirstElection } from "@coterie/log-engine";
import { Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

const timing = { electionTimeoutMs: 1_500, heartbeatIntervalMs: 500 };
const options = (voters) => ({ voters, stateMachine: new Registers() });
const alone = (host, ids) => createRaft(host, { ...timing, ...options(ids), group: "g" });
const shared = async (host, ids) =>
  (await createRaftGroups(host, { ...timing, quiesceAfterMs: 100, announcesCommits: true })).open(
    "g",
    options(ids),
  );

/** A group whose leader has led for a while. */
async function settled(start, seed, more = {}) {
  const world = new World({ seed, nodes: 3, hints: {}, start, ...more });
  await world.runFor(10_000);
  const leader = world.node("n1").status().leader;
  const followers = world.ids.filter((id) => id !== leader);
  const term = world.node(leader).status().term;
  const termsSince = () => Math.max(...followers.map((id) => world.node(id).status().term)) - term;
  return { world, leader, followers, termsSince };
}

async function tookMs(world, id, act) {
  const began = world.now;
  await world.call(id, act);
  return world.now - began;
}

const write = (member) => member.propose({ key: "k", value: 1 }, { timeoutMs: 10_000 });
const leaseRead = (member) => member.read("k", { consistency: "lease", timeoutMs: 10_000 });

for (const [name, start] of Object.entries({ "a group": alone, "a quiet group": shared })) {
  test.serial(`${name} serves forwarded calls soon after the leader's process has ended`, async (t) => {
    for (let seed = 1; seed <= depth(12); seed++) {
      const { world, leader, followers, termsSince } = await settled(start, seed, {
        nodes: seed % 2 ? 3 : 5,
      });
      // The logs of the followers differ in some of the runs.
      const heal = world.cut([[leader, followers[seed % 2]]]);
      if (seed > 6) await world.call(leader, write);
      heal();
      world.crash(leader, "process");
      const both = (member) => Promise.all([write(member), member.read("k")]);
      const ms = await tookMs(world, followers[0], both);
      t.true(ms < 150, `seed ${seed}: ${ms} ms`);
      t.is(termsSince(), 1);
    }
  });

  test.serial(`${name} waits for the election timeout after a power failure`, async (t) => {
    const { world, leader, followers } = await settled(start, 1);
    world.crash(leader, "power");
    t.true((await tookMs(world, followers[0], write)) > 1_000);
  });

  test.serial(`${name} keeps a live leader in spite of false hints on all followers`, async (t) => {
    const { world, leader, followers, termsSince } = await settled(start, 1);
    for (let i = 0; i < 50; i++) {
      for (const id of followers) world.hint(id, leader);
      await world.runFor(130);
    }
    t.is(termsSince(), 0);
  });

  test.serial(`${name} keeps its leader while one follower's link flaps`, async (t) => {
    const { world, leader, followers, termsSince } = await settled(start, 1);
    const roles = new Set();
    world.node(followers[0]).on("role", ({ role }) => roles.add(role));
    for (let i = 0; i < 20; i++) {
      const heal = world.partition([leader], [followers[0]]);
      world.hint(followers[0], leader);
      await world.runFor(300);
      heal();
      await world.runFor(600);
    }
    t.true(roles.has("pre-candidate"));
    t.is(termsSince(), 0);
  });

  test.serial(`${name} elects no leader during a lease, and ends a lease that is not used`, async (t) => {
    for (const isUsed of [true, false]) {
      const { world, leader, followers, termsSince } = await settled(start, 1);
      await world.call(leader, leaseRead);
      t.is(await tookMs(world, leader, leaseRead), 0);
      if (!isUsed) await world.runFor(20_000);
      world.partition([leader], followers);
      for (const id of followers) world.hint(id, leader);
      await world.until(() => termsSince() > 0, 1_400);
      t.is(termsSince(), isUsed ? 0 : 1);
    }
  });
}

test.serial("followers far from each other do not split their votes after a hint", async (t) => {
  for (let seed = 1; seed <= depth(20); seed++) {
    const network = { delay: { minMs: 40, meanMs: 10 } };
    const { world, leader, followers, termsSince } = await settled(shared, seed, { network });
    world.crash(leader, "process");
    const ms = await tookMs(world, followers[0], write);
    t.true(ms < 1_200, `seed ${seed}: ${ms} ms`);
    t.is(termsSince(), 1);
  }
});

test.serial(
  "a new group begins soon after its last voter, which has dropped all earlier roll calls",
  async (t) => {
    const start = async (host, ids) => {
      await sleep(host.clock, 50 * ids.indexOf(host.id));
      const member = await shared(host, ids);
      hastenFirstElection(host, member);
      return member;
    };
    const ms = await tookMs(new World({ seed: 1, nodes: 3, start }), "n1", write);
    t.true(ms < 200, `${ms} ms`);
  },
);
