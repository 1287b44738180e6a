import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import type { Host } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { divertWarnings } from "@coterie/options";
import { type DiskModel, type NetworkModel, World } from "@coterie/simulation";
import test from "ava";
import {
  createRaftGroups,
  FirstMembersError,
  OptionError,
  type Raft,
  type RaftEvents,
  type RaftGroups,
  type RaftGroupsOptions,
  StoppedError,
} from "../../src/index.ts";

type Member = Raft<Command, boolean, string, number | null>;

/** A host with many groups, and the members that are open on it. */
class Room {
  readonly groups: RaftGroups;
  readonly voters: readonly string[];
  readonly members: Map<string, Member> = new Map();
  readonly unknown: string[];

  constructor(groups: RaftGroups, voters: readonly string[], unknown: string[]) {
    this.groups = groups;
    this.voters = voters;
    this.unknown = unknown;
  }

  async open(group: string, voters = this.voters): Promise<Member> {
    const member = await this.groups.open<Command, boolean, string, number | null>(group, {
      voters,
      stateMachine: new Registers(),
      snapshotEntries: 20,
      trailingEntries: 5,
    });
    this.members.set(group, member);
    return member;
  }
}

const names = Array.from({ length: 20 }, (_, i) => `g${i}`);

function start(
  seed: number,
  groups: readonly string[],
  options: RaftGroupsOptions = {},
  network: Partial<NetworkModel> = {},
  disk: Partial<DiskModel> = {},
): World<Room> {
  return new World<Room>({
    seed,
    nodes: 3,
    network,
    disk,
    async start(host: Host, voters) {
      const unknown: string[] = [];
      const timing = { electionTimeoutMs: 500, heartbeatIntervalMs: 50, quiesceAfterMs: 200 };
      const room = new Room(
        await createRaftGroups(host, {
          ...timing,
          ...smallJournal,
          commandBytesMax: 2_000,
          onUnknownGroup: (group) => void unknown.push(group),
          ...options,
        }),
        voters,
        unknown,
      );
      await Promise.all(groups.map((group) => room.open(group)));
      return room;
    },
  });
}

const rooms = (world: World<Room>): Room[] => world.ids.flatMap((id) => world.node(id) ?? []);
const quiet = (world: World<Room>): boolean =>
  rooms(world).every(({ groups }) => groups.status().quiet === groups.status().open);

const leading = (world: World<Room>): number[] => rooms(world).map(({ groups }) => groups.status().leading);

/** Asks a member as an event of its node, and waits for the answer. */
async function ask<T>(world: World<Room>, id: string, what: (room: Room) => Promise<T>): Promise<T> {
  let done: { value: T } | { error: unknown } | undefined;
  world.on(id, (room) => {
    what(room).then(
      (value) => {
        done = { value };
      },
      (error) => {
        done = { error };
      },
    );
  });
  await world.until(() => done !== undefined, 20_000);
  if (done === undefined) throw new Error(`${id} has not answered`);
  if ("error" in done) throw done.error;
  return done.value;
}

test("idle groups go quiet, and then hosts only exchange one small message per interval", async (t) => {
  const world = start(1, names);
  t.true(await world.until(() => rooms(world).length === 3 && quiet(world), 10_000));
  const before = rooms(world).map(({ groups }) => groups.metrics());
  await world.runFor(4_000);
  rooms(world).forEach(({ groups }, i) => {
    const now = groups.metrics();
    t.is(now.messages_sent_total, before[i]!.messages_sent_total);
    t.is(now.batches_sent_total! - before[i]!.batches_sent_total!, 2 * (4_000 / 50));
    t.is(now.journal_syncs_total, before[i]!.journal_syncs_total);
  });
  t.true(quiet(world));
});

test("a group that one host opens with other voters stops there, and all other groups continue", async (t) => {
  const world = start(3, ["right"]);
  await world.runFor(3_000);
  const told: RaftEvents["disagreement"][] = [];
  await ask(world, "n1", async (room) => {
    const member = await room.open("wrong", ["n1", "n2"]);
    member.on("disagreement", (event) => told.push(event));
  });
  for (const id of ["n2", "n3"]) await ask(world, id, (room) => room.open("wrong"));
  t.true(await world.until(() => told.some(({ stops }) => stops), 10_000));
  t.like(told.at(-1), { here: "n1, n2", there: "n1, n2, n3" });
  t.deepEqual(world.failures, []);
  const put = (group: string) => (room: Room) => room.members.get(group)!.propose({ key: "k", value: 1 });
  const error = await t.throwsAsync(ask(world, "n1", put("wrong")), { instanceOf: StoppedError });
  t.true(error!.cause instanceof FirstMembersError);
  await ask(world, "n1", put("right"));
  await ask(world, "n2", put("wrong"));

  // It can be opened like on the other hosts once its old data is deleted.
  await ask(world, "n1", ({ groups }) => groups.destroy("wrong"));
  await ask(world, "n1", (room) => room.open("wrong"));
  await ask(world, "n1", put("wrong"));
  t.is(await ask(world, "n1", (room) => room.members.get("wrong")!.read("k")), 1);
});

test("without quiescence the heartbeats of all groups travel together", async (t) => {
  const few = names.slice(0, 8);
  const world = start(2, few, { quiesceAfterMs: Number.POSITIVE_INFINITY });
  await world.runFor(2_000);
  const before = rooms(world).map(({ groups }) => groups.metrics());
  await world.runFor(4_000);
  let messages = 0;
  rooms(world).forEach(({ groups }, i) => {
    const now = groups.metrics();
    // For each peer, a heartbeat and its answer.
    const batches = now.batches_sent_total! - before[i]!.batches_sent_total!;
    t.true(batches <= 4 * (4_000 / 50) + 4, `${batches} batches`);
    messages += now.messages_sent_total! - before[i]!.messages_sent_total!;
  });
  t.true(messages >= 2 * 2 * few.length * (4_000 / 50 - 2), `${messages} heartbeats and answers`);
});

test("any member wakes a quiet group, to write and to read", async (t) => {
  const world = start(3, names);
  await world.until(() => rooms(world).length === 3 && quiet(world), 10_000);
  for (const [i, id] of world.ids.entries()) {
    t.true(await ask(world, id, (room) => room.members.get("g7")!.propose({ key: "x", value: i })));
    const other = world.ids[(i + 1) % 3]!;
    t.is(await ask(world, other, (room) => room.members.get("g7")!.read("x")), i);
    t.true(await world.until(() => quiet(world), 5_000));
  }
});

// Hosts that are busy with thousands of elections answer this late.
const busy = { delay: { minMs: 15, meanMs: 5 } };
const many = Array.from({ length: 60 }, (_, i) => `g${i}`);

test("leaders are spread from the first election on, and a failed host's groups elect others without waking the rest [slow]", async (t) => {
  const world = start(22, many, {}, busy);
  // One election timeout until the first member campaigns, and at most half a timeout for the election.
  t.true(await world.until(() => leading(world).reduce((sum, led) => sum + led, 0) === many.length, 750));
  for (const led of leading(world)) t.true(led > many.length / 6, `${leading(world)}`);
  t.true(await world.until(() => rooms(world).length === 3 && quiet(world), 10_000));
  const [, led] = leading(world) as [number, number, number];
  const before = rooms(world).map(({ groups }) => groups.metrics().messages_sent_total!);
  world.crash("n2", "process");
  t.true(await world.until(() => leading(world).reduce((sum, now) => sum + now, 0) === many.length, 1_000));
  const [one, three] = leading(world) as [number, number];
  t.true(Math.min(one, three) > many.length / 4, `${one} and ${three}`);
  t.true(await world.until(() => quiet(world), 5_000));
  const messages = rooms(world).map(
    ({ groups }, i) => groups.metrics().messages_sent_total! - before[i * 2]!,
  );
  // To both others: a pre-vote, a vote, the first entry and a heartbeat that asks for quiescence; the one that is up answers.
  t.true(messages[0]! + messages[1]! < 18 * led, `${messages} messages for ${led} groups`);
});

test("when a host fails, each of its groups soon has another leader, without any calls", async (t) => {
  const world = start(4, names);
  await world.until(() => rooms(world).length === 3 && quiet(world), 10_000);
  const led = (room: Room, id: string): number =>
    [...room.members.values()].filter((member) => member.status().leader === id).length;
  for (const dead of world.ids) {
    world.crash(dead);
    const others = rooms(world);
    const done = await world.until(
      () =>
        others.every(
          (room) =>
            led(room, dead) === 0 &&
            led(room, world.ids.find((id) => id !== dead)!) +
              led(room, world.ids.findLast((id) => id !== dead)!) ===
              names.length,
        ),
      3 * 500 + 200,
    );
    t.true(done, `${dead}: ${others.map((room) => led(room, dead))} groups still follow it`);
    t.true(await world.until(() => quiet(world), 3_000), "they rest without it");
    world.start(dead);
    t.true(await world.until(() => rooms(world).length === 3 && quiet(world), 5_000), "and with it");
  }
});

test("a start reads the journal once for all groups, and keeps the records of groups that are not opened", async (t) => {
  const world = start(5, ["a", "b"]);
  await world.until(() => rooms(world).length === 3, 5_000);
  for (const id of world.ids) await ask(world, id, (room) => room.open("later"));
  for (const group of ["a", "b", "later"])
    for (let i = 0; i < 25; i++)
      await ask(world, "n1", (room) => room.members.get(group)!.propose({ key: group, value: i }));
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  await world.until(() => rooms(world).length === 3, 5_000);
  t.deepEqual([...rooms(world)[0]!.groups.stored].sort(), ["a", "b", "later"]);
  t.is(await ask(world, "n2", (room) => room.members.get("a")!.read("a")), 24);
  for (const id of world.ids) await ask(world, id, (room) => room.open("later"));
  t.is(await ask(world, "n3", (room) => room.members.get("later")!.read("later")), 24);
});

test("a group that is closed and reopened in the same process continues where it was", async (t) => {
  const world = start(6, names.slice(0, 3));
  await world.until(() => rooms(world).length === 3, 5_000);
  for (let i = 0; i < 30; i++)
    await ask(world, "n1", (room) => room.members.get("g1")!.propose({ key: "x", value: i }));
  await ask(world, "n2", async (room) => {
    await room.members.get("g1")![Symbol.asyncDispose]();
    t.false(room.groups.isOpen("g1"));
    await t.throwsAsync(room.members.get("g1")!.propose({ key: "x", value: -1 }), {
      instanceOf: StoppedError,
    });
    await room.open("g1");
  });
  t.is(await ask(world, "n2", (room) => room.members.get("g1")!.read("x")), 29);
  t.true(await ask(world, "n2", (room) => room.members.get("g1")!.propose({ key: "x", value: 30 })));
  t.true(await world.until(() => quiet(world), 5_000));
});

test("groups whose old records were moved in the journal restart with all their data", async (t) => {
  const still = names.slice(0, 10);
  const world = start(11, [...still, "busy"], { journalSegmentBytes: 16_384, journalBytesMax: 60_000 });
  await world.until(() => rooms(world).length === 3, 5_000);
  for (const [value, group] of still.entries())
    await ask(world, "n1", (room) => room.members.get(group)!.propose({ key: group, value }));
  const moved = (): number[] => rooms(world).map(({ groups }) => groups.metrics().journal_moved_total!);
  for (let i = 0; i < 400 && !moved().every((count) => count >= 2 * still.length); i++) {
    const commands = Array.from({ length: 20 }, (_, n) => ({ key: "x".repeat(100), value: 20 * i + n }));
    await ask(world, "n2", (room) =>
      Promise.all(commands.map((command) => room.members.get("busy")!.propose(command))),
    );
  }
  t.true(
    moved().every((count) => count >= 2 * still.length),
    `${moved()} records were moved`,
  );
  for (const id of world.ids) world.crash(id);
  for (const id of world.ids) world.start(id);
  await world.until(() => rooms(world).length === 3, 5_000);
  for (const [value, group] of still.entries()) {
    t.is(await ask(world, "n3", (room) => room.members.get(group)!.read(group)), value);
    t.true(
      await ask(world, "n3", (room) =>
        room.members.get(group)!.propose({ key: group, value: value + 1, from: value }),
      ),
    );
  }
});

test("a group that is destroyed on all hosts leaves no data, not even snapshots", async (t) => {
  const world = start(7, ["a", "b"]);
  await world.until(() => rooms(world).length === 3, 5_000);
  for (let i = 0; i < 60; i++)
    await ask(world, "n1", (room) => room.members.get("a")!.propose({ key: "x", value: i }));
  await world.until(
    () => rooms(world).every((room) => room.members.get("a")!.status().snapshotIndex > 0),
    5_000,
  );
  for (const id of world.ids) await ask(world, id, (room) => room.groups.destroy("a"));
  for (const id of world.ids) {
    await ask(world, id, async (room) => {
      t.deepEqual(room.groups.stored, ["b"]);
      await room.open("a");
      t.is(room.members.get("a")!.status().snapshotIndex, 0);
    });
  }
  t.is(await ask(world, "n2", (room) => room.members.get("a")!.read("x")), null);
});

test("the closing members of a destroyed group cause no call of onUnknownGroup, but a new group does", async (t) => {
  const world = start(7, ["a"]);
  await world.until(() => rooms(world).length === 3, 5_000);
  await ask(world, "n1", (room) => room.members.get("a")!.propose({ key: "x", value: 1 }));
  const heard = () => world.node("n3")!.groups.metrics().unknown_group_total;
  const [before, { unknown }] = [heard(), world.node("n3")!];
  unknown.length = 0;
  await ask(world, "n3", (room) => room.groups.destroy("a"));
  await ask(world, "n1", (room) => room.members.get("a")!.propose({ key: "x", value: 2 }));
  for (const id of ["n1", "n2"]) await ask(world, id, (room) => room.groups.destroy("a"));
  t.true(heard() > before);
  t.deepEqual(unknown, []);
  await ask(world, "n1", (room) => room.open("a"));
  t.true(await world.until(() => unknown.length > 0, 1_000));
});

test("with a long election timeout, a host hears of a destroyed group again before addVoter would time out", async (t) => {
  const world = start(7, ["a"], { electionTimeoutMs: 2_000 });
  await world.until(() => rooms(world).length === 3, 10_000);
  await world.runFor(8_000);
  const leader = world.node("n1")!.members.get("a")!.status().leader!;
  const other = world.ids.find((id) => id !== leader)!;
  await ask(world, leader, (room) => room.members.get("a")!.remove(other));
  await world.runFor(8_000);
  const { unknown } = world.node(other)!;
  unknown.length = 0;
  await ask(world, other, (room) => room.groups.destroy("a"));
  world.on(leader, (room) =>
    room.members
      .get("a")!
      .addVoter(other)
      .catch(() => {}),
  );
  t.true(await world.until(() => unknown.length > 0, 9_000));
});

test("an interrupted deletion of a group is completed at the next start", async (t) => {
  const world = start(8, ["a"]);
  await world.until(() => rooms(world).length === 3, 5_000);
  for (let i = 0; i < 60; i++)
    await ask(world, "n1", (room) => room.members.get("a")!.propose({ key: "x", value: i }));
  world.crashAt("n2", "raft-groups:after-destroy", 1);
  world.on("n2", (room) => void room.groups.destroy("a"));
  t.true(await world.until(() => world.node("n2") === undefined, 5_000));
  world.start("n2");
  await world.until(() => rooms(world).length === 3, 5_000);
  // The restart has created the group again, without its old data.
  t.is(world.node("n2")!.members.get("a")!.status().snapshotIndex, 0);
});

test("a host gets messages while its start completes an interrupted deletion", async (t) => {
  const slow = { minMs: 100, meanMs: 100 };
  const world = start(8, ["a", "b"], { quiesceAfterMs: 60_000 }, {}, { read: slow, write: slow });
  await world.until(() => rooms(world).length === 3, 60_000);
  await world.runFor(3_000);
  world.crashAt("n2", "raft-groups:after-destroy", 1);
  world.on("n2", (room) => void room.groups.destroy("a"));
  t.true(await world.until(() => world.node("n2") === undefined, 5_000));
  world.start("n2");
  t.true(await world.until(() => rooms(world).length === 3, 60_000));
  t.true(world.node("n2")!.unknown.length > 0);
});

test("a listener learns of messages for groups that are not open, and may open them", async (t) => {
  const world = start(9, ["a"]);
  await world.runFor(3_000);
  for (const id of ["n1", "n2"]) await ask(world, id, (room) => room.open("b"));
  await ask(world, "n1", (room) => room.members.get("b")!.propose({ key: "x", value: 1 }));
  const n3 = world.node("n3")!;
  t.true(await world.until(() => n3.unknown.includes("b"), 2_000));
  t.true(n3.groups.metrics().unknown_group_total! > 0);
  await ask(world, "n3", (room) => room.open("b"));
  t.true(await world.until(() => n3.members.get("b")!.status().appliedIndex >= 2, 3_000));
});

test("a host can join one group of another host without sharing any other", async (t) => {
  const world = new World<Room>({
    seed: 10,
    nodes: 4,
    async start(host, ids) {
      const voters = host.id === "n4" ? [] : ids.slice(0, 3);
      const groups = await createRaftGroups(host, {
        electionTimeoutMs: 500,
        heartbeatIntervalMs: 50,
        quiesceAfterMs: 100,
      });
      const room = new Room(groups, voters, []);
      for (const group of host.id === "n4" ? ["b"] : ["a", "b"]) await room.open(group);
      return room;
    },
  });
  await world.until(() => rooms(world).length === 4 && quiet(world), 10_000);
  const leader = world.node("n1")!.members.get("b")!.status().leader!;
  await ask(world, leader, async (room) => {
    await room.members.get("b")!.addLearner("n4");
    await room.members.get("b")!.promote("n4");
  });
  t.true(await world.until(() => quiet(world), 5_000), "the new one rests too");
  t.deepEqual(world.node("n4")!.members.get("b")!.status().voters, ["n1", "n2", "n3", "n4"]);
  t.deepEqual(
    world
      .node("n4")!
      .groups.status()
      .peers.map(({ id, groups }) => `${id} ${groups}`),
    ["n1 1", "n2 1", "n3 1"],
  );
});

test("invalid options are rejected and leave nothing open", async (t) => {
  const world = start(11, ["a"]);
  await world.until(() => rooms(world).length === 3, 5_000);
  await ask(world, "n1", async ({ groups, voters }) => {
    const open = (group: string, given: readonly string[] = voters): Promise<unknown> =>
      groups.open(group, { voters: given, stateMachine: new Registers() });
    await t.throwsAsync(open("a"), { instanceOf: OptionError, message: /open already/ });
    await t.throwsAsync(open("no/such"), { instanceOf: OptionError });
    await t.throwsAsync(open("b", ["n2"]), { instanceOf: OptionError });
    t.false(groups.isOpen("b"));
    await open("b");
    await groups.close("b");
    await groups.close("b");
    await groups[Symbol.asyncDispose]();
    await t.throwsAsync(open("c"), { instanceOf: StoppedError });
  });
  const host = world.host("n2")!;
  await t.throwsAsync(createRaftGroups(host), { code: "ERR_CHANNEL_IN_USE" });
  for (const options of [{ electionTimeoutMs: 100 }, { journalBytesMax: 0 }, { commandBytesMax: Number.NaN }])
    await t.throwsAsync(createRaftGroups(host, options), { instanceOf: OptionError });
});

test.serial("the rejection of an async onUnknownGroup becomes a warning", async (t) => {
  const warnings: string[] = [];
  t.teardown(divertWarnings((text) => warnings.push(text)));
  const world = start(9, [], { onUnknownGroup: () => Promise.reject(new Error("not here")) });
  await world.until(() => rooms(world).length === 3, 5_000);
  await ask(world, "n1", (room) => room.open("b"));
  t.true(await world.until(() => /onUnknownGroup threw.*not here/.test(warnings.join()), 2_000));
});
