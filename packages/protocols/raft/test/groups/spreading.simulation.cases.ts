// Where the leaders of many groups go when hosts close and return.

import { filtered } from "@coterie/consensus-suites/test/add-voter";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createRaftGroups } from "../../src/index.ts";

const counting = stateMachine({ initial: { total: 0 }, apply: (state) => ++state.total });

/** Three hosts whose round trips differ a little. `elected` lists each new leader with its time. */
async function hosts(
  count,
  prioritiesOf = () => ({}),
  {
    wrap = (host) => host,
    farMs = 0,
    options = {},
    machineOf = () => counting,
    votersOf = (_, ids) => ids,
  } = {},
) {
  const [elected, lines, warnings] = [[], [], []];
  const world = new World({
    seed: 1,
    nodes: 3,
    network: (from, to) => ({
      delay: {
        minMs: (Number(from[1]) + Number(to[1])) / 4 + ([from, to].includes("n3") ? farMs : 0),
        meanMs: 0.05,
      },
    }),
    async start(host, ids) {
      const voters = votersOf(host.id, ids);
      host.warn = (text) => warnings.push(`${host.id}: ${text}`);
      host.info = (_, { event, peer }) =>
        event.startsWith("member-") && lines.push(`${host.id} ${event} ${peer}`);
      const groups = await createRaftGroups(wrap(host), options);
      const open = async (_, at) => {
        const priorities = voters.length > 0 ? prioritiesOf(at, host.id) : {};
        const member = await groups.open(`shard-${at}`, {
          voters,
          priorities,
          stateMachine: machineOf(host),
        });
        member.on("role", ({ role }) => role === "leader" && elected.push({ id: host.id, at: world.now }));
        return member;
      };
      return { groups, members: await Promise.all(Array.from({ length: count }, open)) };
    },
  });
  await world.runFor(6_000);
  const statusOf = (id) => world.node(id)?.groups.status();
  const leading = () => world.ids.map((id) => statusOf(id)?.leading ?? 0);
  const close = async (id) => {
    elected.length = 0;
    await world.call(id, ({ groups }) => groups.close());
    world.crash(id, "kill");
  };
  return { world, elected, lines, warnings, statusOf, leading, close };
}

const inThirds = (at) => ({ [`n${1 + (at % 3)}`]: 1 });

test.serial("a closing host spreads its groups at once, and gets none back", async (t) => {
  const { world, elected, leading, close } = await hosts(24, () => ({ n1: 1 }));
  t.deepEqual(leading(), [24, 0, 0]);
  await close("n1");
  await world.runFor(100);
  const [, second, third] = leading();
  t.true(second >= 8 && third >= 8 && second + third === 24, `${leading()}`);
  await world.runFor(5_000);
  t.is(elected.length, 24);
});

test.serial("a closing host tries another voter if its first choice has just died", async (t) => {
  const { world, leading, close } = await hosts(8, () => ({ n1: 2, n2: 1 }));
  // The dead voter's vote is missing, so the closing host must still give its own.
  world.crash("n2", "power");
  const began = world.now;
  await close("n1");
  t.true(world.now - began > 300 && world.now - began < 1_000);
  t.deepEqual(leading(), [0, 0, 8]);
});

test.serial("a returning host gets its idle groups back gradually, and they go quiet again", async (t) => {
  const { world, elected, lines, statusOf, leading, close } = await hosts(36, inThirds);
  await close("n1");
  await world.runFor(4_000);
  elected.length = 0;
  world.start("n1");
  await world.runFor(10_000);
  t.deepEqual([leading(), elected.length, statusOf("n2").quiet], [[12, 12, 12], 12, 36]);
  for (const { at } of elected) t.true(elected.filter((other) => Math.abs(other.at - at) < 20).length <= 2);
  t.deepEqual(
    lines.toSorted(),
    ["n2", "n3"].flatMap((id) => [`${id} member-answers n1`, `${id} member-silent n1`]),
  );
});

test.serial(
  "an idle leader repeats a failed transfer, and is quiet between the attempts [slow]",
  async (t) => {
    let dropped: number | undefined;
    const drop = (batch) => {
      const asks = ({ message }) => message?.body?.$case === "timeoutNow";
      if (dropped === undefined || !batch.messages?.some(asks)) return batch;
      dropped++;
    };
    const { world, statusOf, leading, close } = await hosts(1, inThirds, {
      wrap: (host) => filtered(host, drop),
    });
    await close("n1");
    dropped = 0;
    world.start("n1");
    let quietSeconds = 0;
    for (let second = 0; second < 25; second++) {
      await world.runFor(1_000);
      quietSeconds += statusOf("n2").quiet;
    }
    t.true(dropped > 0 && leading()[0] === 0 && quietSeconds >= 18, `${dropped}, ${quietSeconds}`);
    dropped = undefined;
    await world.runFor(12_000);
    t.deepEqual(leading(), [1, 0, 0]);
  },
);

test.serial("a closing host gives no group to a distant voter [slow]", async (t) => {
  const { world, leading, close } = await hosts(8, () => ({ n1: 1 }), { farMs: 10 });
  await close("n1");
  await world.runFor(100);
  t.deepEqual(leading(), [0, 8, 0]);
});

test.serial("idle groups stay away from a drained host during its cooldown [slow]", async (t) => {
  const { world, leading } = await hosts(4, () => ({ n1: 1 }));
  await world.call("n1", ({ members }) => Promise.all(members.map((member) => member.transferLeadership())));
  await world.runFor(30_000);
  t.is(leading()[0], 0);
  await world.runFor(60_000);
  t.is(leading()[0], 4);
});

test.serial("a group that is in use does not wait behind idle ones [slow]", async (t) => {
  const { world, leading, close } = await hosts(60, () => ({ n1: 1 }), {
    options: { heartbeatIntervalMs: 400 },
  });
  await close("n1");
  await world.runFor(6_000);
  world.start("n1");
  await world.runFor(3_000);
  const waiting = world.node("n1").members.findLastIndex((member) => member.status().role !== "leader");
  for (let write = 0; write < 20; write++) {
    await world.call("n2", ({ members }) => members[waiting].propose(null));
    await world.runFor(100);
  }
  t.is(world.node("n1").members[waiting].status().role, "leader");
  t.true(leading()[0] > 5 && leading()[0] < 50, `${leading()}`);
});

for (const event of ["stays", "closes", "crashes", "transfers"])
  test.serial(`a priority waits for a host that applies its log, while the leader ${event}`, async (t) => {
    let replay = Promise.withResolvers();
    replay.resolve();
    const machineOf = ({ id }) =>
      stateMachine({ initial: {}, apply: () => (id === "n1" ? replay.promise.then(() => 0) : 0) });
    const votersOf = (_, ids) => (isFirst ? ids : []);
    let isFirst = true;
    const { world, warnings, statusOf, leading, close } = await hosts(1, () => ({ n1: 2, n2: 1 }), {
      machineOf,
      votersOf,
    });
    await world.call("n1", ({ members }) => members[0].propose(null));
    await world.runFor(2_000);
    await close("n1");
    [isFirst, replay] = [false, Promise.withResolvers()];
    world.start("n1");
    await world.runFor(8_000);
    t.deepEqual(leading(), [0, 1, 0]);
    if (event === "closes") await close("n2");
    if (event === "crashes") world.crash("n2", "kill");
    if (event === "transfers") await world.call("n2", ({ members }) => members[0].transferLeadership("n1"));
    await world.runFor(4_000);
    t.is(leading().indexOf(1), { stays: 1, closes: 2, crashes: 2, transfers: 0 }[event]);
    world.on("n1", () => replay.resolve());
    await world.runFor(4_000);
    t.deepEqual([leading(), statusOf("n1").quiet], [[1, 0, 0], 1]);
    t.notRegex(warnings.join(), /priorities/);
  });

test.serial("each host warns once of unequal priorities, and changeMembers ends the moves", async (t) => {
  const next = { n1: "n2", n2: "n3", n3: "n1" };
  const { world, elected, warnings } = await hosts(2, (_, id) => ({ [next[id]]: 2, [id]: 1 }));
  await world.runFor(40_000);
  t.deepEqual(warnings.map((text) => /^(n.).*priorities.*changeMembers/.exec(text)?.[1]).sort(), world.ids);
  for (const at of [0, 1]) {
    const leader = () => world.ids.find((id) => world.node(id).members[at].status().role === "leader");
    await world.until(leader, 1_000);
    const priorities = { n1: 0, n2: 0, n3: 0, [leader()]: 1, [next[leader()]]: 2 };
    await world.call(leader(), ({ members }) => members[at].changeMembers({ voters: world.ids, priorities }));
  }
  await world.runFor(15_000);
  elected.length = 0;
  await world.runFor(15_000);
  t.deepEqual(elected, []);
});

test.serial("a first voter that is opened with no voters gets its votes without a call", async (t) => {
  const votersOf = (id, ids) => (id === "n3" ? [] : ids);
  const { world, warnings } = await hosts(3, () => ({ n1: 1 }), { votersOf });
  await world.runFor(30_000);
  t.deepEqual([warnings, world.node("n3").members[0].status().voters], [[], ["n1", "n2", "n3"]]);
  t.false(world.node("n3").members[0].inspect().isUnconfirmed);
});
