import { followLog, LogClient, openFollowed } from "@coterie/log-engine";
import { ElectionsWarning } from "@coterie/replication/test/internals";
import { calmNetwork, World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

const link = (mbit: number, roundTripMs = 20) => ({
  ...calmNetwork,
  delay: { minMs: roundTripMs / 2, meanMs: 0.2 },
  bytesPerMs: 125 * mbit,
});
const texts = () =>
  stateMachine({
    initial: { texts: [] as string[] },
    apply: (state, text: string) => state.texts.push(text),
    query: (state) => state.texts.length,
  });
const options = (voters) => ({ voters, priorities: { n1: 1 }, stateMachine: texts(), timeoutMs: 120_000 });
const single =
  (more = {}) =>
  async (host, voters) => ({ g: await createRaft(host, { group: "g", ...options(voters), ...more }) });
const shared = async (host, voters) => {
  const groups = await createRaftGroups(host);
  return { g: await groups.open("g", options(voters)), h: await groups.open("h", options(voters)) };
};

/** Nodes whose group g has committed a command. */
async function scene(start, network, more = {}) {
  const world = new World({ seed: 1, nodes: 3, start, network, ...more });
  const begin = (id, bytes, group = "g") => {
    const call = { at: world.now, ms: 0 };
    world.on(id, async (node) => {
      await node[group].propose("x".repeat(bytes));
      call.ms = world.now - call.at;
    });
    return call;
  };
  /** Returns how long the write has taken. */
  const write = async (id, bytes, group = "g") => {
    const call = begin(id, bytes, group);
    await world.until(() => call.ms > 0, 110_000);
    return call.ms || Number.POSITIVE_INFINITY;
  };
  await world.until(() => world.ids.every((id) => world.node(id)), 60_000);
  await write("n1", 1);
  await world.runFor(2_000);
  const terms = () => Object.values(world.node("n2")).map((member) => member.status().term);
  const received = (id, from) => world.host(id).transport.link(from).receivedBytes;
  return { world, begin, write, terms, received };
}

for (const [name, start] of [
  ["single", single()],
  ["shared", shared],
]) {
  test(`a large command crosses each slow link once, and the leader stays: ${name}`, async (t) => {
    const { write, terms, received } = await scene(start, link(0.5));
    const before = terms();
    const ms = await write("n2", 200_000);
    t.true(ms > 6_400 && ms < 20_000, `${ms} ms`);
    await write("n2", 1);
    t.deepEqual(terms(), before);
    t.true(Math.max(received("n1", "n2"), received("n3", "n1")) < 230_000);
  });

  test(`members elect and keep a leader at a round trip of two seconds: ${name}`, async (t) => {
    const { world, write, terms } = await scene(start, { ...link(0, 2_000), openingRoundTrips: 5 });
    const before = terms();
    await world.runFor(8_000);
    t.true((await write("n3", 1)) < 20_000);
    t.deepEqual(terms(), before);
  });
}

test("a small command does not wait for the data of another group", async (t) => {
  const { world, begin, write } = await scene(shared, link(1));
  const large = [begin("n1", 300_000), begin("n2", 300_000)];
  await world.runFor(1_000);
  const ms = await write("n2", 100, "h");
  t.true(ms < 700, `${ms} ms`);
  t.true(large.every((call) => call.ms === 0));
});

test("a leader stays if its links become slow while they are full", async (t) => {
  const { world, begin, write, terms } = await scene(shared, link(100, 50));
  const before = terms();
  for (let i = 0; i < 3; i++) await write("n1", 500_000);
  world.network.remodel(world.ids, link(1, 50));
  begin("n1", 500_000);
  await world.runFor(100);
  const ms = await write("n1", 1, "h");
  t.true(ms > 2_000, `the heartbeats were behind the data for ${ms} ms`);
  await write("n1", 1);
  t.deepEqual(terms(), before);
});

test("members with disks that are slower than the election timeout elect a leader", async (t) => {
  const { write } = await scene(single(), link(0), { disk: { sync: { minMs: 2_000, meanMs: 0 } } });
  t.true((await write("n1", 1)) < 10_000);
});

test("a snapshot arrives once, although newer ones replace it and its link fails for a while [slow]", async (t) => {
  const network = (...ends) => link(ends.includes("n3") ? 0.5 : 0);
  const start = single({ snapshotEntries: 4, trailingEntries: 0 });
  const { world, write, received } = await scene(start, network);
  const writeFor = async (seconds) => {
    for (let i = 0; i < 2 * seconds; i++) await world.runFor(500 - (await write("n1", 1)));
  };
  world.crash("n3");
  await world.runFor(2_000);
  await write("n1", 600_000);
  await writeFor(12);
  world.start("n3");
  await writeFor(5);
  world.network.remodel(["n1", "n3"], { ...link(0.5), loss: 1 });
  await writeFor(3);
  world.network.remodel(["n1", "n3"], link(0.5));
  t.is(world.node("n3").g.metrics().restored_total, 0);
  await writeFor(10);
  t.like(world.node("n3").g.metrics(), {
    restored_total: 1,
    applied_index: world.node("n1").g.status().commitIndex,
  });
  t.true(received("n3", "n1") < 900_000);
});

for (const network of [link(0.5), { ...link(10, 1_500), openingRoundTrips: 5 }])
  test(`a node without a vote follows and writes at ${network.bytesPerMs} bytes/ms`, async (t) => {
    const start = async (host) => ({
      g:
        host.id === "n1"
          ? (await openFollowed(host, createRaft, { group: "g", ...options(["n1"]) })).log
          : followLog(host, { group: "g", members: ["n1"], stateMachine: texts(), timeoutMs: 100_000 }),
    });
    const { world, write, received } = await scene(start, network, { nodes: 2 });
    t.true((await write("n2", 1)) < 40_000);
    t.true((await write("n2", 400_000)) < 20_000);
    t.like(world.node("n2").g.metrics(), {
      restored_total: 1,
      applied_index: world.node("n1").g.status().commitIndex,
    });
    t.true(received("n2", "n1") < 440_000);
  });

test("a listening client gets a large answer once, and still leaves a silent member soon", async (t) => {
  const [waits, heard] = [[], []];
  const start = async (host) => {
    if (host.id === "n2") return new LogClient(host, "g", ["n1"]);
    const ask = async ([isPoll], _, { timeoutMs }) => {
      if (!isPoll) return new Uint8Array(1);
      waits.push(timeoutMs);
      await new Promise((resolve) => host.clock.wake(host.clock.now() + timeoutMs / 3, resolve));
      return new Uint8Array(heard.length === 0 ? 2e6 : 1);
    };
    return openFollowed(host, createRaft, { group: "g", ...options(["n1"]) }, () => ({ ask, order: ask }));
  };
  const world = new World({ seed: 1, nodes: 2, start, network: link(0.5) });
  await world.runFor(2_000);
  const next = () => Uint8Array.of(1);
  world.on("n2", (client) => void client.listen(next, ({ length }) => heard.push(length)));
  await world.runFor(100);
  // The answer to this later question overtakes the large one.
  await world.call("n2", (client) => client.ask(Uint8Array.of(0), { timeoutMs: 1_000 }));
  await world.until(() => heard.length > 0, 36_000);
  t.deepEqual([heard, world.node("n2").moves], [[2e6], 0]);
  await world.runFor(500);
  t.true(Math.max(...waits) < 1_000, `${waits}`);
  world.crash("n1");
  await world.runFor(1_000);
  t.is(world.node("n2").moves, 1);
});

test("an import through a follower fills its link in both directions [slow]", async (t) => {
  const { world, begin, terms } = await scene(shared, link(2));
  const before = terms();
  const calls = Array.from({ length: 40 }, () => begin("n2", 100_000));
  await world.runFor(15_000);
  const share = (calls.filter(({ ms }) => ms > 0).length * 100_000) / (250 * 15_000);
  t.true(share > 0.85, `${share} of the link`);
  t.deepEqual(terms(), before);
});

test("a host warns once when several terms in a row end without a commit", (t) => {
  const said = [];
  const host = { clock: { now: () => 0 }, warn: (text) => said.push(text) };
  const warnings = ["g", "h"].map((group) => new ElectionsWarning(host, group));
  for (let term = 1; term < 20; term++) {
    for (const warning of warnings) warning.entered(term, Math.min(term, 10));
    t.is(said.length, term < 14 ? 0 : 1);
  }
});
