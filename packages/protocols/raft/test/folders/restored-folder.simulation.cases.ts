import type { RegistersMember as Member } from "@coterie/consensus-suites";
import { testOldCopies } from "@coterie/consensus-suites/test/old-copies";
import { link } from "@coterie/consensus-suites/test/placement-scene";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { type Host, withHost } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { NodeHealth } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaft, createRaftGroups, recoverQuorum } from "../../src/index.ts";

/** Members without faults, in virtual time. */
class Group {
  readonly world: World<Member>;

  constructor(nodes = 3, wrap = (host: Host) => host, options = {}) {
    this.world = new World<Member>({
      seed: 4,
      nodes,
      start: (host, voters) =>
        createRaft<Command, boolean, string, number | null>(wrap(host), {
          ...smallJournal,
          group: "registers",
          voters,
          stateMachine: new Registers(),
          ...options,
        }),
    });
  }

  get leader(): string | undefined {
    return this.world.ids.find((id) => this.world.node(id)?.status().role === "leader");
  }

  async lead(): Promise<string> {
    await this.world.until(() => this.leader !== undefined, 10_000);
    return this.leader!;
  }

  /** Waits for a call, and lets time pass until it has ended. */
  async ask<Answer>(call: Promise<Answer>): Promise<Answer> {
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    call.then(done, done);
    await this.world.until(() => isDone, 30_000);
    return call;
  }

  put(id: string, key: string, value = 1): Promise<boolean> {
    return this.ask(this.world.node(id)!.propose({ key, value }, { timeoutMs: 5_000 }));
  }

  get(id: string, key: string): Promise<number | null> {
    return this.ask(this.world.node(id)!.read(key, { timeoutMs: 5_000 }));
  }

  adoptAll(): void {
    for (const id of this.world.ids) if (this.world.isUp(id)) this.world.crash(id);
    for (const id of this.world.ids) this.world.adopt(id);
    for (const id of this.world.ids) this.world.start(id);
  }

  /** The nodes other than these. */
  beside(...ids: readonly string[]): string[] {
    return this.world.ids.filter((id) => !ids.includes(id));
  }
}

test("a member with a restored folder does not elect a leader without a write that only a failed member has", async (t) => {
  const group = new Group();
  const { world } = group;
  const leader = await group.lead();
  await group.put(leader, "begin");
  const [restored, late] = group.beside(leader) as [string, string];
  const backup = world.backUp(restored);
  world.crash(late);
  await group.put(leader, "acknowledged");
  world.crash(leader);
  world.crash(restored);
  world.restore(restored, backup);
  world.start(restored);
  world.start(late);
  await world.runFor(20_000);
  t.is(group.leader, undefined, "the write is on the third disk only");

  world.start(leader);
  t.is(await group.get(await group.lead(), "acknowledged"), 1);
  // It has caught up, so its vote counts again.
  await world.runFor(2_000);
  world.crash(late);
  await group.put(await group.lead(), "later");
  world.crash(group.leader!);
  world.start(late);
  t.is(await group.get(await group.lead(), "later"), 1);
});

test("a restored member counts again as soon as a leader confirms it, and also after its next restart", async (t) => {
  const group = new Group();
  const { world } = group;
  const leader = await group.lead();
  const [restored, other] = group.beside(leader) as [string, string];
  const backup = world.backUp(restored);
  await group.put(leader, "k");
  world.crash(restored);
  world.restore(restored, backup);
  world.start(restored);
  await world.runFor(1_000);
  world.crash(restored);
  world.start(restored);
  world.crash(other);
  await world.runFor(100);
  t.true(await group.put(await group.lead(), "l"));
  t.is(await group.get(restored, "k"), 1);
});

test("one of two members with a restored folder gets its vote back, and loses no write", async (t) => {
  const group = new Group(2);
  const { world } = group;
  const leader = await group.lead();
  const [restored] = group.beside(leader) as [string];
  const backup = world.backUp(restored);
  await group.put(leader, "k");
  world.crash(restored);
  world.restore(restored, backup);
  world.start(restored);
  await world.call(restored, (member) => member.barrier());
  t.true(await group.put(await group.lead(), "l"));
  t.is(await group.get(restored, "k"), 1);
  world.crash(leader);
  world.start(leader);
  await world.runFor(3_000);
  t.is(await group.get(await group.lead(), "l"), 1);
});

test("a group whose folders were all restored and adopted continues with the latest of them", async (t) => {
  for (const nodes of [1, 3]) {
    const group = new Group(nodes);
    const { world } = group;
    await group.put(await group.lead(), "early");
    const backups = new Map<string, ReturnType<typeof world.backUp>>();
    for (const id of world.ids) {
      backups.set(id, world.backUp(id));
      await group.put(await group.lead(), `after ${id}`);
    }
    for (const id of world.ids) world.crash(id);
    for (const id of world.ids) world.restore(id, backups.get(id)!);
    for (const id of world.ids) {
      world.adopt(id);
      world.start(id);
      await world.runFor(700);
    }
    const leader = await group.lead();
    t.is(await group.get(leader, "early"), 1);
    if (nodes > 1) t.is(await group.get(leader, "after n1"), 1);
    t.true(await group.put(leader, "new"));
    await world.runFor(2_000);
    for (const id of world.ids.slice(0, (nodes - 1) / 2)) world.crash(id);
    t.is(await group.get(await group.lead(), "new"), 1, "all of them count again");
  }
});

test("an adoption does not warn of two histories", async (t) => {
  const group = new Group(5);
  await group.put(await group.lead(), "early");
  for (const far of group.world.ids) {
    group.world.network.remodel([far, group.beside(far)[0]!], link({ mbit: 100, rttMs: 300 }));
    group.adoptAll();
    t.true(await group.put(await group.lead(), "later"));
    await group.world.runFor(1_000);
  }
  t.notRegex(JSON.stringify(group.world.warnings), /different histories/);
});

test("if a majority of the folders was restored, the group waits for the operator", async (t) => {
  const group = new Group();
  const { world } = group;
  const leader = await group.lead();
  const [one, other] = group.beside(leader) as [string, string];
  const backups = [one, other].map((id) => [id, world.backUp(id)] as const);
  world.crash(leader);
  await group.put(await group.lead(), "acknowledged");
  for (const [id, backup] of backups) {
    world.crash(id);
    world.restore(id, backup);
    world.start(id);
  }
  world.start(leader);
  await world.runFor(20_000);
  t.is(group.leader, undefined, "the write may be missing on all disks");
});

/** A group whose nodes cannot tell that their disks were restored, as after a snapshot of a virtual machine. */
async function revertedFollower() {
  const said: string[] = [];
  const healths = new Map<string, NodeHealth>();
  const group = new Group(3, (host) => {
    const health = new NodeHealth({ clock: host.clock, warn: (text) => said.push(text) });
    healths.set(host.id, health);
    return withHost(host, { restoredAt: 0, health });
  });
  const { world } = group;
  const leader = await group.lead();
  await group.put(leader, "begin");
  const [reverted, other] = group.beside(leader) as [string, string];
  const first = world.backUp(reverted);
  const revert = (snapshot = first) => {
    world.crash(reverted);
    world.restore(reverted, snapshot);
    world.start(reverted);
  };
  return { group, world, leader, reverted, other, revert, said, healths };
}

test("a follower whose disk has gone back says so, catches up and counts again, each time", async (t) => {
  const { group, world, leader, reverted, other, revert, said, healths } = await revertedFollower();
  for (const key of ["first", "second"]) {
    const snapshot = world.backUp(reverted);
    await group.put(reverted, key);
    revert(snapshot);
    await world.runFor(2_000);
    t.regex(said.splice(0).join("\n"), /has lost entries.*\n.*has caught up/);
    t.like(healths.get(reverted)!.metrics(), { problems: 0, damageFound: 1, repairs: 1 });
    t.is(await group.get(reverted, key), 1);
  }
  world.crash(other);
  t.true(await group.put(leader, "with the reverted follower"));
});

test("a follower that knows that its disk has gone back does not vote after a restart either", async (t) => {
  const { group, world, leader, reverted, other, revert, healths } = await revertedFollower();
  world.crash(other);
  await group.put(leader, "acknowledged");
  revert();
  await world.until(() => world.node(reverted)?.status().isRestoring === true, 1_000);
  world.crash(leader);
  t.is(healths.get(reverted)!.problems.length, 1);
  await world.runFor(500);
  t.true(world.node(reverted)!.status().lastIndex < 3);
  world.crash(reverted);
  world.start(reverted);
  world.start(other);
  await world.runFor(20_000);
  t.is(group.leader, undefined, "the write is on the third disk only");
  world.start(leader);
  t.is(await group.get(await group.lead(), "acknowledged"), 1);
  await world.until(() => world.node(reverted)!.status().isRestoring === undefined, 5_000);
});

test("a leader hands over when its node gets a problem", async (t) => {
  const { group, world, leader, healths } = await revertedFollower();
  healths.get(leader)!.impair("The disk hangs.");
  await world.runFor(500);
  t.true(group.beside(leader).includes(group.leader!));
});

test("a member that has a snapshot but has lost its journal does not vote", async (t) => {
  const group = new Group(3, (host) => withHost(host, { restoredAt: 0 }), { snapshotEntries: 2 });
  const { world } = group;
  const leader = await group.lead();
  for (const key of ["a", "b", "c"]) await group.put(leader, key);
  await world.runFor(1_000);
  const [lost, late] = group.beside(leader) as [string, string];
  const copy = world.backUp(lost);
  world.crash(late);
  await group.put(leader, "acknowledged");
  world.crash(leader);
  world.crash(lost);
  const files = new Map([...copy.files].filter(([path]) => path.endsWith(".snapshot")));
  t.true(files.size > 0);
  world.restore(lost, { ...copy, files });
  world.start(lost);
  world.start(late);
  world.node(lost)?.on("lost-disk", () => {});
  await world.runFor(20_000);
  t.is(group.leader, undefined, "the write is on the third disk only");
  world.start(leader);
  t.is(await group.get(await group.lead(), "acknowledged"), 1);
});

test("a recovery works on a copy, but a later copy of that folder waits", async (t) => {
  let recovers = false;
  const world = new World({
    seed: 1,
    nodes: 3,
    async start(host, voters) {
      const recovery = { group: "g", id: host.id, voters: ["n1", "n2"], acceptLoss: true };
      if (recovers && host.id === "n1") await recoverQuorum(host.disk, recovery);
      return createRaft(host, { ...smallJournal, group: "g", voters, stateMachine: new Registers() });
    },
  });
  const put = () => world.call("n1", (member) => member.propose({ key: "k", value: 1 }));
  await put();
  for (const id of world.ids) world.crash(id);
  world.restore("n1", world.backUp("n1"));
  recovers = true;
  world.start("n1");
  await world.runFor(3_000);
  recovers = false;
  const beforeAnyElection = world.backUp("n1");
  world.start("n2");
  t.true(await put());
  for (const id of ["n1", "n2"]) world.crash(id);
  world.restore("n1", beforeAnyElection);
  world.wipe("n2");
  for (const id of ["n1", "n2"]) world.start(id);
  await t.throwsAsync(put(), { message: /adoptFolder/ });
});

testOldCopies("Raft", createRaft, createRaftGroups);
