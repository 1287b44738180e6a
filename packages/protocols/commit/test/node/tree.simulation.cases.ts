import { World } from "@coterie/simulation";
import test from "ava";
import { type Member, type MemberOptions, startMember, storeAt } from "../../simulation/member.ts";
import { LostError, type Outcome, type Transaction, via } from "../../src/index.ts";
import { at, unlockedDatabases } from "../support/unlocked-databases.ts";

const nodes = ["root", "west", "east", "leaf1", "leaf2"];

/** root coordinates. west is the subordinate for leaf1 and its own store, and east for leaf2, reached through leaf1. */
const targets = [
  via("west", storeAt("leaf1")),
  via("west", storeAt("west")),
  via("east", via("leaf1", storeAt("leaf2"))),
];

const stores = ["leaf1", "west", "leaf2"];

async function cluster(seed: number, refuses?: string, options: MemberOptions = {}): Promise<World<Member>> {
  const world = new World<Member>({
    seed,
    nodes,
    start: (host) => startMember(host, { ...options, refuses: host.id === refuses }),
  });
  await world.runFor(100);
  return world;
}

function begin(
  world: World<Member>,
  work: (tx: Transaction) => Promise<unknown> | unknown,
): { outcome?: Outcome<unknown> } {
  const running: { outcome?: Outcome<unknown> } = {};
  world.on("root", ({ coordinator }) => {
    void coordinator.transaction(work, { timeoutMs: 3_000 }).then((outcome) => {
      running.outcome = outcome;
    });
  });
  return running;
}

const write = (tx: Transaction) => Promise.all(targets.map((target) => tx.on(target).put("x", 1)));
const valuesOf = (world: World<Member>) => stores.map((id) => world.node(id)?.store.peek("x"));

test("participants behind subordinate coordinators commit with the others", async (t) => {
  const world = await cluster(1);
  const written = begin(world, write);
  await world.until(() => written.outcome !== undefined, 10_000);
  t.like(written.outcome, { status: "committed", unfinished: [] });
  t.deepEqual(valuesOf(world), [1, 1, 1]);
  const read = begin(world, (tx) => Promise.all(targets.map((target) => tx.on(target).get("x"))));
  await world.until(() => read.outcome !== undefined, 10_000);
  t.like(read.outcome, { status: "committed", result: [1, 1, 1] });
  await world.runFor(3_000);
  for (const id of nodes) t.is(world.node(id)!.coordinator.metrics().open, 0, id);
  t.deepEqual(world.failures, []);
});

test("a refusal anywhere in the tree aborts the transaction", async (t) => {
  const world = await cluster(2, "leaf2");
  const refused = begin(world, write);
  await world.until(() => refused.outcome !== undefined, 10_000);
  t.like(refused.outcome, { status: "aborted", reason: "refused" });
  t.regex(String((refused.outcome as { error: unknown }).error), /disk is full/);
  await world.runFor(3_000);
  t.deepEqual(valuesOf(world), [undefined, undefined, undefined]);
  for (const id of nodes) t.is(world.node(id)!.coordinator.metrics().in_doubt, 0, id);
});

test("with Paxos Commit, participants in a tree do not wait for the root coordinator", async (t) => {
  const world = await cluster(4, undefined, { termination: "paxos", acceptors: ["west", "east", "leaf2"] });
  world.crashAt("root", "commit:hear-attempted", 2);
  begin(world, write);
  await world.until(() => !world.isUp("root"), 5_000);
  t.true(await world.until(() => valuesOf(world).every((value) => value === 1), 10_000));
  t.deepEqual(world.failures, []);
});

test("a crash of any coordinator of a tree at any step leads to the same outcome everywhere [slow]", async (t) => {
  const points = [
    ["root", "commit:after-persist", 1],
    ["west", "commit:hear-prepare", 1],
    ["west", "commit:before-persist", 1],
    ["west", "commit:after-persist", 1],
    ["west", "commit:sent-yes", 1],
    ["west", "commit:hear-decision", 1],
    ["west", "commit:after-persist", 2],
    ["west", "commit:send-done", 1],
    ["leaf1", "commit:sent-yes", 2],
  ] as const;
  // Every fourth step; `EVERY_PLACE=1` tries all.
  const tried = points.filter((_, index) => process.env.EVERY_PLACE || index % 4 === 0);
  for (const [node, point, nth] of tried) {
    const world = await cluster(3);
    world.points.trap(node, point, nth, () => {
      world.crash(node, "power");
      world.at(world.now + 1_000, () => world.start(node));
    });
    begin(world, write);
    await world.until(() => !world.isUp(node), 5_000);
    t.false(world.isUp(node), `${node} did not reach ${point}`);
    await world.runFor(15_000);
    const values = valuesOf(world);
    t.log(`${node}, ${point} ${nth}: ${values[0] === 1 ? "committed" : "aborted"}`);
    t.is(new Set(values).size, 1, `${node}, ${point}, ${nth}`);
    for (const id of nodes) t.is(world.node(id)!.coordinator.metrics().in_doubt, 0, `${id} after ${point}`);
    t.deepEqual(world.failures, []);
  }
});

test("the outcome lists a gateway behind which a participant has lost its changes", async (t) => {
  using cluster = await unlockedDatabases();
  const { world, run, before } = cluster;
  before["n3/a commit"] = () => Promise.reject(new LostError("it", "a"));
  const outcome = await run((tx) => tx.on(via("n2", via("n3", at("n3"))))(1));
  t.like(outcome, { status: "committed", unfinished: [], heuristic: [{ node: "n2", name: "~" }] });
  t.deepEqual(
    ["n1", "n2", "n3"].map((id) => world.node(id).coordinator.metrics().damage_total),
    [0, 0, 1],
  );
});
