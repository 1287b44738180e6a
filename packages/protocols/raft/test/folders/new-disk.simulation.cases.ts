import type { RegistersMember as Member } from "@coterie/consensus-suites";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

/** Three members without faults, in virtual time. */
class Group {
  needsAllFounders: boolean;
  readonly told: string[] = [];
  readonly world: World<Member>;

  /** With `first`, there are `more` other nodes, which wait to be added. */
  constructor(first?: readonly string[], more = 1, needsAllFounders = true) {
    this.needsAllFounders = needsAllFounders;
    this.world = new World<Member>({
      seed: 4,
      nodes: (first?.length ?? 2) + more,
      start: async (host, all) => {
        const voters = first === undefined ? all : first.includes(host.id) ? first : [];
        const options = {
          ...smallJournal,
          group: "registers",
          voters,
          stateMachine: new Registers(),
          needsAllFounders: this.needsAllFounders,
        };
        const member = await createRaft<Command, boolean, string, number | null>(host, options);
        member.on("lost-disk", ({ member: by }) => this.told.push(`${host.id}: ${by}`));
        return member;
      },
    });
  }

  status(id: string) {
    return this.world.node(id)?.status();
  }

  get leader(): string | undefined {
    return this.world.ids.find((id) => this.status(id)?.role === "leader");
  }

  /** Returns the result of a call, and lets time pass until it has one. */
  async ask<Answer>(call: Promise<Answer>): Promise<Answer> {
    let isDone = false;
    const done = (): void => {
      isDone = true;
    };
    call.then(done, done);
    await this.world.until(() => isDone, 30_000);
    return call;
  }

  async lead(): Promise<string> {
    await this.world.until(() => this.leader !== undefined, 10_000);
    return this.leader!;
  }

  put(id: string, key: string): Promise<boolean> {
    return this.ask(this.world.node(id)!.propose({ key, value: 1 }, { timeoutMs: 5_000 }));
  }
}

test("a voter that lost its disk neither votes nor counts until the others have a leader", async (t) => {
  const group = new Group();
  const { world } = group;
  const leader = await group.lead();
  await group.put(leader, "begin");
  const [lost, late] = world.ids.filter((id) => id !== leader) as [string, string];
  const heal = world.cut(
    world.ids.flatMap(
      (id) =>
        [
          [id, late],
          [late, id],
        ] as [string, string][],
    ),
  );
  await group.put(leader, "acknowledged");

  // Of the two members that had it, one is down and the other has lost its disk.
  world.crash(leader);
  world.crash(lost);
  world.wipe(lost);
  world.start(lost);
  heal();
  await world.runFor(20_000);
  t.is(group.leader, undefined, "the third one must not lead with the vote of who has forgotten");
  t.deepEqual(group.status(lost)!.lostDiskSeenBy, [late]);
  t.deepEqual(group.told, [`${lost}: ${late}`]);

  world.start(leader);
  const next = await group.lead();
  t.is(next, leader, "which alone holds it all");
  t.is(await group.ask(world.node(next)!.read("acknowledged")), 1);
  await world.runFor(1_000);
  t.is(group.status(lost)!.lostDiskSeenBy, undefined);
  t.true(group.status(next)!.voters.includes(lost));
  world.crash(next);
  await world.runFor(5_000);
  const last = await group.lead();
  t.is(await group.ask(world.node(last)!.read("acknowledged")), 1, "its vote counts again");
});

test("the first answer of an emptied voter shows that the next one may be emptied", async (t) => {
  const { world } = new Group();
  const calls = [
    (member) => member.propose({ key: "k", value: 1 }),
    (member) => member.read("k"),
    (member) => member.barrier(),
    (member) => member.openSession(),
  ];
  await world.call("n1", calls[0]);
  for (const call of calls)
    for (const id of world.ids) {
      world.crash(id);
      world.wipe(id);
      world.start(id);
      await world.call(id, call);
      t.is(world.node(id).status().lostDiskSeenBy, undefined);
    }
});

for (const id of ["n1", "n3"])
  test(`a stale read on the emptied ${id} neither waits for its vote, nor ends the wait of other calls`, async (t) => {
    const group = await withLearners();
    const { world } = group;
    await group.ask(world.node("n1")!.changeMembers({ voters: world.ids }));
    await group.ask(world.node("n1")!.transferLeadership("n2"));
    await restartEmpty(group, id, 0);
    await world.until(() => group.status(id)?.leader === "n2", 5_000);
    const member = world.node(id)!;
    // n3 starts without `voters`, so nothing tells it that it was a member.
    const answer = await group.ask(member.read("k", { consistency: "stale" }).catch(({ name }) => name));
    t.is(answer, id === "n3" ? "StaleError" : null);
    t.is(member.status().commitIndex, 0);
    await group.ask(member.barrier());
    t.is(member.status().lostDiskSeenBy, undefined);
  });

test("a leader refuses a change whose majority needs a voter that has lost its disk", async (t) => {
  const group = new Group();
  const id = await group.lead();
  const leader = group.world.node(id)!;
  await group.put(id, "begin");
  const [lost, sound] = group.world.ids.filter((other) => other !== id) as [string, string];
  await restartEmpty(group, lost, 0);
  await group.world.until(() => leader.inspect().isUncounted(lost), 1_000);
  group.world.crash(lost);
  for (const change of [
    () => leader.remove(sound),
    () => leader.remove(id),
    () => leader.replace(sound, sound),
    () => leader.changeMembers({ voters: group.world.ids, commitQuorum: 3 }),
  ]) {
    const error = await t.throwsAsync(group.ask(change()), { message: new RegExp(`${lost} does not count`) });
    t.like(error, { detail: "unreachable", mayCommit: false });
  }
  await t.throwsAsync(group.ask(leader.remove(sound, { force: true })), { message: /does not count/ });
  group.world.start(lost);
  await group.ask(leader.remove(sound));
  t.true(await group.put(id, "end"));
});

test("a leader refuses to replace itself by itself, and stays a voter", async (t) => {
  const group = new Group();
  const leader = await group.lead();
  await group.put(leader, "begin");
  const refusal = (id: string) =>
    t.throwsAsync(group.ask(group.world.node(id)!.replace(id, id, "", { leaderOnly: true })));
  t.like(await refusal(leader), { reason: "is-voter", mayCommit: false });
  t.like(await refusal(group.world.ids.find((id) => id !== leader)!), { name: "NotLeaderError" });
  t.like(group.status(leader), { role: "leader", voters: group.world.ids });
});

for (const isShared of [false, true])
  test(`a voter that one process destroys in order to rejoin has lost its disk, shared journal: ${isShared}`, async (t) => {
    const start = async (host, voters) => {
      const groups = isShared ? await createRaftGroups(host, smallJournal) : undefined;
      const open = async () => {
        const options = { voters, stateMachine: new Registers() };
        node.member = await (groups?.open("g", options) ??
          createRaft(host, { ...smallJournal, ...options, group: "g" }));
        node.member.on("lost-disk", () => {});
      };
      const node = { member: undefined, open };
      await open();
      return node;
    };
    const world = new World({ seed: 4, nodes: 3, start });
    await world.runFor(3_000);
    await world.call("n3", ({ member, open }) => member.destroy({ rejoins: true }).then(open));
    const hasLostVote = () => world.node("n3").member.status().lostDiskSeenBy !== undefined;
    t.true(await world.until(hasLostVote, 1_000));
    t.true(await world.until(() => !hasLostVote(), 3_000));
  });

test("two of three first members wait for the third, and begin after a start with needsAllFounders: false", async (t) => {
  const group = new Group();
  group.world.crash("n3");
  await t.throwsAsync(
    group.world.call("n1", (member) => member.barrier()),
    { message: /no answer from n3.*needsAllFounders/ },
  );
  group.needsAllFounders = false;
  for (const id of ["n1", "n2"]) await restart(group.world, id);
  group.needsAllFounders = true;
  await group.world.runFor(4_000);
  t.not(group.leader, undefined);
  await group.put("n1", "k");
  group.world.start("n3");
  await group.world.runFor(2_000);
  group.world.crash(group.leader!);
  await group.world.runFor(5_000);
  await group.put(await group.lead(), "l");
});

test("commands of a member with a new disk are not taken for duplicates after three earlier starts", async (t) => {
  const group = new Group();
  const { world } = group;
  const leader = await group.lead();
  const lost = world.ids.find((id) => id !== leader)!;
  for (let life = 1; life <= 3; life++) {
    if (life > 1) {
      world.crash(lost);
      world.start(lost);
      await world.runFor(1_000);
    }
    for (const key of ["a", "b", "c"]) await group.put(lost, `${key}${life}`);
  }
  world.crash(lost);
  world.wipe(lost);
  world.start(lost);
  await world.runFor(1_000);
  t.is(group.leader, leader);
  await group.ask(world.node(leader)!.replace(lost, lost));
  for (const key of ["x", "y", "z"]) t.true(await group.put(lost, key));
  for (const key of ["x", "y", "z"]) t.is(await group.ask(world.node(leader)!.read(key)), 1, key);
});

test("a node that proposed before it became a member can propose afterwards, to the same leader", async (t) => {
  const group = new Group(["n1", "n2", "n3"]);
  const { world } = group;
  const leader = await group.lead();
  const early = world.node("n4")!.propose({ key: "early", value: 1 }, { timeoutMs: 60_000 });
  await group.ask(world.node(leader)!.changeMembers({ voters: world.ids }));
  await group.ask(early);
  t.true(await group.put("n4", "later"));
  t.is(group.leader, leader);
});

/** A group that one node has begun, with two learners. */
async function withLearners(): Promise<Group> {
  const group = new Group(["n1"], 2);
  await group.put(await group.lead(), "first");
  for (const id of ["n2", "n3"]) {
    await group.ask(group.world.node("n1")!.addLearner(id));
    await group.world.runFor(1_000);
  }
  await group.put("n1", "begin");
  return group;
}

async function restart(world: World<Member>, id: string): Promise<void> {
  world.crash(id);
  world.start(id);
  await world.until(() => world.node(id) !== undefined, 1_000);
}

async function restartEmpty({ world }: Group, id: string, forMs: number): Promise<void> {
  world.crash(id);
  world.wipe(id);
  world.start(id);
  await world.runFor(forMs);
}

test("a learner that loses its disk again and again catches up, and its vote counts after a promotion", async (t) => {
  const group = await withLearners();
  const { world } = group;
  await group.ask(world.node("n1")!.promote("n2"));
  world.crash("n3");
  const heal = world.partition(["n2"], ["n3"]);
  for (let i = 0; i < 3; i++) {
    await restartEmpty(group, "n3", 1_000);
    t.is(group.status("n3")!.appliedIndex, group.status("n1")!.commitIndex);
  }
  heal();
  await world.runFor(1_000);
  await restartEmpty(group, "n3", 5_000);
  t.deepEqual(group.told, []);
  await group.ask(world.node("n1")!.promote("n3"));
  world.crash("n2");
  await t.notThrowsAsync(group.put("n1", "with two of three"));
});

test("only with needsAllFounders: false, a majority with new disks begins a group of its own", async (t) => {
  for (const needsAllFounders of [false, true]) {
    const group = new Group(["n1", "n2", "n3"], 0, needsAllFounders);
    const { world } = group;
    await group.put(await group.lead(), "acknowledged");
    for (const id of world.ids) world.crash(id);
    for (const id of ["n1", "n2"]) {
      world.wipe(id);
      world.start(id);
    }
    await world.runFor(20_000);
    t.is(group.leader === undefined, needsAllFounders);
  }
});

test("founders that were removed begin no group, and a node joins while a voter is down", async (t) => {
  const group = new Group(["n1", "n2", "n3"], 2, true);
  const { world } = group;
  const change = async (wanted) => group.ask(world.node(await group.lead()).changeMembers(wanted));
  await group.put(await group.lead(), "acknowledged");
  world.crash(world.ids.find((id) => id !== group.leader));
  await change({ voters: ["n1", "n2", "n3"], learners: ["n4"] });
  t.true(await world.until(() => world.node("n4").status().lastIndex > 0, 20_000));
  for (const id of world.ids) if (!world.isUp(id)) world.start(id);
  await world.runFor(3_000);
  await change({ voters: ["n3", "n4", "n5"] });
  await world.runFor(5_000);
  for (const id of ["n1", "n2"]) {
    world.crash(id);
    world.wipe(id);
    world.start(id);
  }
  await world.runFor(20_000);
  t.deepEqual([group.status("n1").leader, group.status("n2").leader], [null, null]);
  t.is(await group.ask(world.node("n4").read("acknowledged")), 1);
});
