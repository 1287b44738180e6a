import { withHost, withTransport } from "@coterie/host";
import { simulatedAddress, World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { link } from "./placement-scene.ts";
import { smallJournal } from "./small-journal.ts";

const texts = () =>
  stateMachine({
    initial: { texts: [] },
    apply: (state, text) => state.texts.push(text),
    query: (state) => state.texts.length,
  });

/** A group that n1 has founded alone. All other starts have `voters: []`. */
export async function founded(create, { nodes = 3, options = {}, wrap = (host) => host, seed = 1 } = {}) {
  const warnings = [];
  let founder = "n1";
  const world = new World({
    seed,
    nodes,
    async start(host) {
      host.warn = (text) => warnings.push(text);
      const voters = host.id === founder ? [founder] : [];
      const given = { ...smallJournal, group: "g", voters, stateMachine: texts(), ...options };
      const member = await create(wrap(host), given);
      member.on("lost-disk", () => {});
      return member;
    },
  });
  const status = (id) => world.node(id)?.status();
  const leader = () => world.ids.find((id) => status(id)?.role === "leader");
  await world.until(() => leader() && world.ids.every(status), 10_000);
  founder = undefined;
  const begin = (id, act) => {
    const call = { ending: undefined };
    world.on(id, (member) =>
      act(member).then(
        () => (call.ending = "done"),
        (error) => (call.ending = error),
      ),
    );
    return call;
  };
  const end = async (call) => {
    await world.until(() => call.ending !== undefined, 200_000);
    return call.ending;
  };
  const run = (id, act) => end(begin(id, act));
  return {
    ...{ world, warnings, status, leader, begin, end, run },
    add: (on, ...args) => run(on, (member) => member.addVoter(...args)),
    grow: () => run("n1", (member) => Promise.all(world.ids.map((id) => member.addVoter(id)))),
    write: (count, bytes) =>
      run(leader(), (member) =>
        Promise.all(Array.from({ length: count }, () => member.propose("x".repeat(bytes)))),
      ),
    /** Writes 2 MB, and enough further entries for a snapshot of them. */
    async fill() {
      for (const [count, bytes] of [
        [400, 5_000],
        [20, 1],
      ]) {
        await this.write(count, bytes);
        await world.runFor(2_000);
      }
    },
    wipe(id) {
      world.crash(id);
      world.wipe(id);
      world.start(id);
    },
  };
}

/** A host that passes each incoming message through `change`, and drops it if the result is undefined. */
export const filtered = (host, change) =>
  withHost(host, {
    transport: withTransport(host.transport, {
      open(...args) {
        const channel = host.transport.open(...args);
        const receive = channel.receive.bind(channel);
        channel.receive = (receiver) =>
          receive((from, message) => {
            const changed = change(message, from);
            if (changed) receiver(from, changed);
          });
        return channel;
      },
    }),
  });

export const inGroups =
  (createGroups) =>
  async (host, { group, journalSegmentBytes, ...options }) =>
    (await createGroups(host, { journalSegmentBytes })).open(group, options);

export const slowSnapshots = { snapshotEntries: 10, trailingEntries: 0, snapshotBytesPerSecond: 65_536 };

/** The tests of `addVoter` that every protocol must pass. */
export function testAddVoter(name, create) {
  test.serial(`addVoter, ${name}: calls run at once on any member, and can be repeated [slow]`, async (t) => {
    const g = await founded(create, { nodes: 5 });
    t.is(await g.add("n1", "n2"), "done");
    await g.world.runFor(2_000);
    const calls = ["n1", "n2"].flatMap((on) =>
      g.world.ids.map((id) => g.begin(on, (member) => member.addVoter(id, simulatedAddress(id)))),
    );
    for (const call of calls) t.is(await g.end(call), "done");
    const { voters, membersIndex } = g.status("n2");
    t.deepEqual(voters, g.world.ids);
    t.is(await g.add("n5", "n3"), "done");
    t.is(g.status("n1").membersIndex, membersIndex);
    for (const { id, address } of g.world.node("n1").inspect().members.configuration.voters)
      t.is(address, simulatedAddress(id));
  });

  test.serial(`addVoter, ${name}: outlasts a long transfer and its leader [slow]`, async (t) => {
    const g = await founded(create, { nodes: 4, options: slowSnapshots });
    for (const id of ["n2", "n3"]) await g.add("n1", id);
    await g.fill();
    const call = g.begin("n2", (member) => member.addVoter("n4"));
    await g.world.runFor(12_000);
    t.is(call.ending, undefined);
    g.world.crash("n1");
    t.is(await g.end(call), "done");
    t.deepEqual(g.status("n4").voters, g.world.ids);
  });

  test.serial(`addVoter, ${name}: brings back voters that have just lost their disks [slow]`, async (t) => {
    const g = await founded(create);
    await g.grow();
    await g.write(3, 1);
    for (const [lost, on] of [
      ["n3", "n1"],
      ["n2", "n2"],
      ["n1", "n3"],
    ]) {
      await g.world.runFor(2_000);
      g.wipe(lost);
      await g.world.until(() => g.status(on), 1_000);
      // A quiet leader does not contact the node.
      if (on === lost) await g.write(1, 1);
      t.is(await g.add(on, lost), "done");
      t.false(g.world.node(g.leader()).inspect().isUncounted(lost));
      t.true(await g.world.until(() => !g.world.node(lost).inspect().isUnconfirmed, 500));
      t.deepEqual(g.status(lost).voters, g.world.ids);
    }
    g.world.crash("n2");
    t.is(await g.world.call("n1", (member) => member.read()), 4);
  });

  test.serial(
    `addVoter, ${name}: a wiped founder does not count while it replays its past [slow]`,
    async (t) => {
      // Only a log without commands reaches an empty member entry by entry.
      const g = await founded(create, { options: { messageBytesMax: 1, inFlightMessagesMax: 1 } });
      await g.run("n1", (member) => member.addLearner("n2"));
      await g.grow();
      await g.world.runFor(2_000);
      for (const id of ["n2", "n3"]) g.world.network.remodel([id, "n1"], link({ rttMs: 40 }));
      g.wipe("n1");
      t.true(await g.world.until(() => g.status("n1")?.commitIndex > 0, 10_000));
      t.deepEqual(g.status("n1").voters, ["n1"]);
      const heal = g.world.cut([
        ["n2", "n1"],
        ["n3", "n1"],
      ]);
      for (const restarts of [false, true]) {
        if (restarts) {
          g.world.crash("n1");
          g.world.start("n1");
        }
        await g.world.runFor(5_000);
        t.true(g.world.node("n1").inspect().isUnconfirmed);
        t.not(g.status("n1").role, "leader");
      }
      heal();
      t.is(await g.add("n2", "n1"), "done");
    },
  );

  test.serial(`addVoter, ${name}: a voter that knew the lost disk may fail [slow]`, async (t) => {
    const g = await founded(create, { nodes: 5 });
    await g.grow();
    await g.write(1, 1);
    await g.world.runFor(2_000);
    g.wipe("n5");
    await g.world.until(() => g.status("n5"), 1_000);
    g.begin(g.leader(), (member) => member.propose("x"));
    t.true(await g.world.until(() => g.status("n5")?.lostDiskSeenBy !== undefined, 10_000));
    g.world.crash("n1");
    t.is(await g.add("n2", "n5"), "done");
  });
}
