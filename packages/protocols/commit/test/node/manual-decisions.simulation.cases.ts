// What an operator sees before and after a manual decision, and when a participant keeps failing.
import { World } from "@coterie/simulation";
import test from "ava";
import { createCoordinator, LostError } from "../../src/index.ts";
import { node, sent } from "../support/core.ts";

/** A database that outlives its node. It fails while it has an `error`, and takes `delayMs` to finish a transaction. */
function database(name) {
  const self = {
    name,
    recoversAgain: true,
    prepared: new Set(),
    delayMs: 0,
    session: (perform) => perform,
    perform: async () => {},
    prepare: async (id) => self.prepared.add(id) && "yes",
    commit: end,
    abort: end,
    async recover({ clock }) {
      self.clock = clock;
      if (self.searchError) throw self.searchError;
      return [...self.prepared].map((transaction) => ({ transaction }));
    },
  };
  async function end(id) {
    if (self.error) throw self.error;
    await new Promise((resolve) => self.clock.wake(self.clock.now() + self.delayMs, resolve));
    self.prepared.delete(id);
  }
  return self;
}

/** n1 coordinates and has west. n2 has east. */
async function bank() {
  const [west, east] = [database("west"), database("east")];
  const warnings = [];
  const world = new World({
    seed: 1,
    nodes: 2,
    async start(host) {
      host.warn = (text) => warnings.push(text);
      return createCoordinator(host, { participants: [host.id === "n1" ? west : east] });
    },
  });
  await world.runFor(100);
  const work = (tx) =>
    Promise.all([tx.on(west)(1), tx.on({ node: "n2", name: "east", session: east.session })(1)]);
  const begin = async () => {
    world.on("n1", (node) => void node.transaction(work).catch(() => {}));
    await world.runFor(500);
  };
  /** n1 crashes after its decision to commit is durable. */
  const leaveInDoubt = async () => {
    world.crashAt("n1", "commit:send-decision");
    await begin();
  };
  const restart = async (id, isWiped = false) => {
    if (world.isUp(id)) world.crash(id);
    if (isWiped) world.wipe(id);
    world.start(id);
    await world.runFor(2_000);
  };
  const decide = (id, decision) => world.call(id, (node) => node.decide(node.inDoubt()[0], decision));
  return { world, west, east, warnings, begin, leaveInDoubt, restart, decide };
}

test("manual decisions end the incident on all nodes, also after restarts", async (t) => {
  const { world, warnings, leaveInDoubt, restart, decide } = await bank();
  await leaveInDoubt();
  await restart("n1", true);
  t.regex(warnings.join(), /holds its locks/);
  for (const id of world.ids) await decide(id, "abort");
  await world.runFor(100);
  warnings.length = 0;
  for (const id of world.ids) await restart(id);
  await world.runFor(12_000);
  for (const id of world.ids) {
    t.is(world.node(id).metrics().in_doubt, 0);
    t.like(world.node(id).inDoubt(), [{ forcedTo: "abort" }]);
    await decide(id, "abort");
    await t.throwsAsync(decide(id, "commit"), { code: "COTERIE_OPTION" });
    await world.call(id, (node) => node[Symbol.asyncDispose]());
  }
  t.deepEqual(warnings, []);
});

test("decide waits for the locks, but not for a participant that fails or hangs", async (t) => {
  for (const [fault, left] of [
    [{ delayMs: 3_000 }, 0],
    [{ delayMs: 11_000 }, 1],
    [{ error: new Error("down") }, 1],
  ]) {
    const { world, east, leaveInDoubt, decide } = await bank();
    await leaveInDoubt();
    Object.assign(east, fault);
    await decide("n2", "abort");
    t.deepEqual([east.prepared.size, world.node("n2").metrics().in_doubt], [left, left]);
  }
});

test("a manual decision is carried out again if a failover takes it back", async (t) => {
  const { world, east, leaveInDoubt, decide } = await bank();
  await leaveInDoubt();
  const [id] = east.prepared;
  await decide("n2", "abort");
  await world.runFor(500);
  east.prepared.add(id);
  await world.runFor(2_000);
  t.is(east.prepared.size, 0);
});

test("decide accepts an item that has received the same decision in the meantime", async (t) => {
  const { world, leaveInDoubt, restart } = await bank();
  await leaveInDoubt();
  const [doubt] = world.node("n2").inDoubt();
  await restart("n1");
  await world.call("n2", (node) => node.decide(doubt, "commit"));
  await t.throwsAsync(
    world.call("n2", (node) => node.decide(doubt, "abort")),
    { code: "COTERIE_OPTION" },
  );
});

test("each kind of damage warns once, and is counted", async (t) => {
  const { world, east, warnings, begin, leaveInDoubt, restart, decide } = await bank();
  await leaveInDoubt();
  const [id] = east.prepared;
  await decide("n2", "abort");
  await restart("n1");
  t.deepEqual(warnings.splice(0), [
    `Transaction ${id} was committed, but a manual decision has aborted it at east. Repair the data of east.`,
  ]);
  east.commit = async (id) => {
    east.prepared.delete(id);
    throw new LostError(id, "east");
  };
  await begin();
  t.regex(warnings.join("\n"), /^east has lost its part.*$/);
  t.is(world.node("n2").metrics().damage_total, 2);
});

test("trouble warns once it has lasted for 10 seconds", async (t) => {
  for (const [fault, message] of [
    ["error", /^east has failed to commit n1:.*Cause: .*down$/],
    ["searchError", /^east has failed to list .*down$/],
  ]) {
    const { world, east, warnings, begin } = await bank();
    for (const ms of [7_000, 7_000, 30_000]) {
      t.deepEqual(warnings, []);
      east[fault] = new Error("down");
      await begin();
      await world.runFor(ms);
      east[fault] = undefined;
      await world.runFor(5_000);
    }
    t.regex(warnings.join("\n"), message);
  }
});

test("after a restart, a manually decided participant gives the acceptors no vote that omits the others", (t) => {
  const transaction = "a:log.acceptors:1:1";
  const heuristics = [{ transaction, participant: "store", commit: false }];
  const core = node("b", { termination: "paxos", acceptors: ["a", "b", "c"], heuristics });
  core.participants.followed("store", transaction, 0);
  const effects = core.drain();
  t.true(effects.length > 0);
  t.false(sent(effects).some(({ kind }) => kind.$case === "vote"));
});
