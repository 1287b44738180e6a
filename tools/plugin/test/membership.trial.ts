// Grows and shrinks generated apps in the simulator, which reaches the rare orders of events that real processes do not.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { temporaryFolder } from "@coterie/test-support";
import ava, { type ExecutionContext } from "ava";
import { simulatedAddress, World } from "../../../packages/testing/simulation/src/index.ts";
import { allProtocols, generateApp } from "./support/deployment.ts";

const test = ava.serial;
const founders = ["n1", "n2", "n3"];
const ids = [...founders, "n4", "n5"];

/** Founds a cluster of n1, n2 and n3. The other machines are off. */
async function found(t: ExecutionContext, protocols: string[], network = {}) {
  const app = await generateApp(temporaryFolder(t), protocols);
  const { openStack } = await import(pathToFileURL(join(app, "src/stack.ts")).href);
  const settings = new Map(founders.map((id) => [id, { listed: founders, founds: true }]));
  /** The nodes that have found that they were removed. */
  const removed = new Set<string>();
  const world = new World({
    seed: Number(process.env.SEED ?? 1),
    nodes: ids,
    network,
    async start(host) {
      if (!settings.has(host.id)) return {};
      const { listed, founds } = settings.get(host.id);
      const addresses = Object.fromEntries(listed.map((id) => [id, simulatedAddress(id)]));
      return openStack(host, { cluster: "test", addresses, founds, onRemoved: () => removed.add(host.id) });
    },
  });
  const cluster = {
    world,
    removed,
    has: (protocol: string) => protocols.includes(protocol),
    restart(id: string, listed = ids, founds = false) {
      settings.set(id, { listed, founds });
      removed.delete(id);
      if (world.isUp(id)) world.crash(id);
      world.start(id);
    },
    /** Tries several times, as a node does. */
    join: (id: string) =>
      world.call(
        id,
        (stack) =>
          stack
            .join({})
            .catch(() => stack.join({}))
            .catch(() => stack.join({})),
        120_000,
      ),
    /** As the process does, a node stops once it knows. */
    async stopRemoved(id: string) {
      t.true(await world.until(() => removed.has(id), 10_000), id);
      await world.call(id, (stack) => stack[Symbol.asyncDispose]());
      world.crash(id);
    },
    /** Checks what each running one of these nodes takes for the cluster. */
    async consistsOf(expected: string[]) {
      await world.runFor(15_000);
      const running = expected.filter((id) => world.isUp(id));
      for (const id of running) {
        const { roster, groups, members, ring } = world.node(id);
        t.deepEqual(roster.members(), expected);
        for (const group of groups?.all ?? []) {
          t.deepEqual(group.status().voters.toSorted(), expected);
          t.deepEqual(group.status().learners, []);
        }
        await world.call(id, () => groups?.checkReady({}));
        const listed = members
          ?.members()
          .filter(({ id, state }) => state !== "left" && !expected.includes(id));
        t.deepEqual(listed ?? [], []);
        if (!ring) continue;
        const owners = new Set(Array.from({ length: 200 }, (_, key) => ring.owner(`key ${key}`)));
        t.deepEqual([...owners].sort(), members ? running : expected);
      }
      t.deepEqual(world.failures, []);
    },
  };
  for (const id of ["n4", "n5"]) world.crash(id);
  await world.runFor(3_000);
  for (const id of founders) await cluster.join(id);
  return cluster;
}

const choices = [
  allProtocols,
  ["transport"],
  ["hashing"],
  ["gossip", "hashing"],
  ["crdt"],
  ["raft"],
  ["commit"],
  ["paxos"],
];
for (const protocols of choices) {
  const title = protocols === allProtocols ? "all protocols" : protocols.join();

  test(`${title}: two nodes join while a founder is down, and no list of peers changes the accounts`, async (t) => {
    const cluster = await found(t, protocols);
    const { world, has } = cluster;
    await world.call("n1", ({ tags, bank, choice }) =>
      Promise.all([tags?.add("early"), bank?.transfer("n2", 30), choice?.propose("first")]),
    );
    await world.runFor(1_000);
    world.crash("n1");
    cluster.restart("n4", ["n5", "n4", "n2"]);
    cluster.restart("n5", ["n1", "n3", "n5"]);
    await world.until(() => world.node("n5") !== undefined, 10_000);
    world.on("n5", (stack) => void stack.join({}).catch(() => {}));
    for (const id of ["n4", "n5"]) {
      await cluster.join(id);
      if (has("crdt")) t.deepEqual(await world.call(id, ({ tags }) => tags.values()), ["early"]);
      if (has("paxos")) t.like(world.node(id).choice, { chosen: "first", isFounder: false });
    }
    await cluster.consistsOf(ids);

    cluster.restart("n1", founders, true);
    cluster.restart("n2", ["n5", "n3", "n2", "a0"], true);
    cluster.restart("n4", ["n4", "n1"], true);
    for (const id of ids) await cluster.join(id);
    await cluster.consistsOf(ids);
    if (has("paxos"))
      t.deepEqual(
        ids.filter((id) => world.node(id).choice.isFounder),
        founders,
      );
    if (!has("commit")) return;
    await world.call("n2", ({ bank }) => bank.transfer("n3", 5));
    await t.throwsAsync(
      world.call("n4", ({ bank }) => bank.transfer("n3", 5)),
      { message: /n4 has no account/ },
    );
    for (const id of ids) t.deepEqual(await world.call(id, ({ bank }) => bank.balances()), [70, 125, 105]);
  });

  test(`${title}: a node that was removed while it was dead never returns, and the cluster shrinks to one node`, async (t) => {
    const cluster = await found(t, protocols);
    const { world } = cluster;
    // No value is chosen yet, and the node need not wait for one.
    cluster.restart("n4");
    await cluster.join("n4");
    world.crash("n3");
    const old = world.backUp("n3");
    for (const on of ["n1", "n4"]) await world.call(on, (stack) => stack.remove("n3"));
    for (const id of ["n1", "n2", "n4"]) cluster.restart(id);
    await cluster.consistsOf(["n1", "n2", "n4"]);
    const joins = [];
    world.node("n1").members?.on("joined", ({ id }) => joins.push(id));
    for (const [founds, isEmpty] of [true, false].flatMap((one) => [
      [one, false],
      [one, true],
    ])) {
      if (isEmpty) world.wipe("n3");
      else world.restore("n3", old);
      cluster.restart("n3", founders, founds);
      await t.throwsAsync(cluster.join("n3"), { message: "n3 was removed." });
      t.true(cluster.removed.has("n3"));
      await cluster.consistsOf(["n1", "n2", "n4"]);
      world.crash("n3");
    }
    t.deepEqual(joins, []);

    for (const id of ["n1", "n2"]) {
      await world.call(id, ({ tags }) => tags?.add(id));
      await world.call("n4", (stack) => stack.remove(id));
      await cluster.stopRemoved(id);
    }
    await t.throwsAsync(world.call("n4", (stack) => stack.remove("n4")));
    cluster.restart("n4");
    await cluster.join("n4");
    await cluster.consistsOf(["n4"]);
    if (cluster.has("crdt")) t.deepEqual(await world.call("n4", ({ tags }) => tags.values()), ["n1", "n2"]);
  });

  test(`${title}: a removal without a majority of the rest, or of an unknown id, changes nothing`, async (t) => {
    const cluster = await found(t, protocols);
    const { world } = cluster;
    await t.throwsAsync(
      world.call("n1", (stack) => stack.remove("n9")),
      { message: /no such node/ },
    );
    world.crash("n2");
    await t.throwsAsync(
      world.call("n1", (stack) => stack.remove("n3")),
      { message: /Most of the members n1, n2 must/ },
    );
    await cluster.consistsOf(founders);
  });

  test(`${title}: a new node with founds: true joins`, async (t) => {
    const cluster = await found(t, protocols);
    cluster.restart("n4", [...founders, "n4"], true);
    await cluster.join("n4");
    await cluster.consistsOf([...founders, "n4"]);
  });
}

test("a new node has the documents on its disk as soon as it has joined", async (t) => {
  // The document takes seconds to arrive.
  const cluster = await found(t, ["crdt"], { bytesPerMs: 50 });
  const { world } = cluster;
  const tag = Array.from({ length: 20_000 }, () => world.random.uint32()).join();
  await world.call("n1", ({ tags }) => tags.add(tag));
  cluster.restart("n4");
  await cluster.join("n4");
  for (const id of founders) world.crash(id);
  cluster.restart("n4");
  t.true((await world.call("n4", ({ tags }) => tags.values())).includes(tag));
});

test("a removal that is interrupted at any moment lets no node back in, and another member finishes it", async (t) => {
  let partial = 0;
  for (const left of [5, 4, 3, 2, 1, 0]) {
    const cluster = await found(t, ["commit", "raft", "crdt"]);
    const { world } = cluster;
    world.on("n1", (stack) => void stack.remove("n3").catch(() => {}));
    const votesAt = (id: string) =>
      world.node(id).groups.all.filter((group) => group.status().voters.includes("n3")).length;
    t.true(
      await world.until(
        () => world.node("n2").roster.stateOf("n3") !== "member" && votesAt("n2") <= left,
        10_000,
      ),
    );
    for (const id of founders) cluster.restart(id, founders, true);
    await world.runFor(5_000);
    const votes = votesAt("n2");
    if (world.node("n2").roster.stateOf("n3") === "leaving" && votes < 5) partial++;
    if (votes < 5) await t.throwsAsync(cluster.join("n3"), { message: /removed/ });
    await world.call("n2", (stack) => stack.remove("n3"));
    await cluster.stopRemoved("n3");
    await cluster.consistsOf(["n1", "n2"]);
  }
  t.true(partial > 0);
});

test("a node that dies while it joins can be removed, and counts toward no majority of the roster", async (t) => {
  const cluster = await found(t, ["raft", "hashing"]);
  const { world } = cluster;
  for (const id of ["n4", "n5"]) {
    cluster.restart(id);
    await world.until(() => world.node("n2").roster.stateOf(id) === "joining", 10_000);
    world.crash(id);
  }
  world.crash("n1");
  for (const id of ["n4", "n5"]) await world.call("n2", (stack) => stack.remove(id));
  await cluster.consistsOf(founders);
});
