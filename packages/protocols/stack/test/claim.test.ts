import { simulatedAddress, World } from "@coterie/simulation";
import { createRpc } from "@coterie/transport";
import test from "ava";
import { createStack, NotBegunError } from "../src/index.ts";

const founders = ["n1", "n2", "n3"];

/** Four machines, which are off. Each start has `founds: true`, unless it says otherwise. */
function machines() {
  const settings = new Map();
  const world = new World({
    seed: 1,
    nodes: 4,
    async start(host) {
      if (!settings.has(host.id)) return {};
      const { listed = founders, founds = true } = settings.get(host.id);
      return createStack(host, {
        name: "app",
        rpc: createRpc(host),
        addresses: Object.fromEntries(listed.map((id) => [id, simulatedAddress(id)])),
        founds,
        parts: { fixed: (part) => part.founders("fixed") },
      });
    },
  });
  for (const id of world.ids) world.crash(id);
  async function start(ids, { isEmptied = false, ...own } = {}) {
    for (const id of ids) {
      settings.set(id, own);
      world.crash(id, "power");
      if (isEmptied) world.wipe(id);
      world.start(id);
    }
    await world.runFor(5_000);
  }
  const join = (id) => world.call(id, (stack) => stack.join({ timeoutMs: 5_000 }));
  /** Joins, and returns those that are founders. */
  async function foundersAmong(ids) {
    for (const id of ids) await join(id);
    return ids.filter((id) => world.node(id).parts.fixed.isFounder);
  }
  return { world, start, join, foundersAmong };
}

test("founders start one after another, also twice, and name those that are missing", async (t) => {
  const { world, start, join, foundersAmong } = machines();
  for (const id of ["n1", "n2", "n1"]) await start([id]);
  await t.throwsAsync(join("n1"), { message: /n1 has a new folder, and waits for n3\. Start these nodes/ });
  t.like(
    t.throws(() => world.node("n2").parts.fixed, { instanceOf: NotBegunError }),
    { missing: ["n3"] },
  );
  await start(["n3"]);
  t.deepEqual(await foundersAmong(founders), founders);
});

test("emptied folders wait for the node with the data, and then join without a restart", async (t) => {
  const { world, start, join, foundersAmong } = machines();
  await start(founders);
  world.crash("n1");
  await start(["n2", "n3"], { isEmptied: true });
  await t.throwsAsync(join("n2"), { message: /waits for n1\./ });
  await start(["n1"]);
  t.deepEqual(await foundersAmong(founders), ["n1"]);
});

test("no second folder of an id is a founder, even once all founders are replaced", async (t) => {
  const { start, foundersAmong } = machines();
  await start(founders);
  for (const id of [...founders, ...founders]) {
    await start([id], { isEmptied: true });
    t.deepEqual(await foundersAmong([id]), []);
  }
});

test("a folder that is lost during the first start leaves the others their claims", async (t) => {
  const { start, foundersAmong } = machines();
  await start(["n1", "n2"]);
  await start(["n2"], { isEmptied: true });
  await start(["n3"]);
  t.deepEqual(await foundersAmong(founders), ["n1", "n3"]);
});

test("if each folder is lost during the first start, the nodes say how to begin again", async (t) => {
  const { world, start, join, foundersAmong } = machines();
  await start(["n1", "n2"]);
  for (const id of ["n1", "n2"]) await start([id], { isEmptied: true });
  await start(["n3"]);
  await start(["n3"], { isEmptied: true });
  await t.throwsAsync(join("n1"), { message: /stop all nodes, and start them with empty folders/ });
  world.crash("n3");
  await t.throwsAsync(join("n1"), { message: "No node with the data answers." });
  world.crash("n2");
  await start(founders, { isEmptied: true });
  t.deepEqual(await foundersAmong(founders), founders);
});

test("one founder is enough, if the others join it", async (t) => {
  const { start, foundersAmong } = machines();
  await start(["n1"]);
  await start(["n2", "n3"], { founds: false });
  t.deepEqual(await foundersAmong(founders), ["n1"]);
});

test("an added node joins, and needs a restart if it has opened its parts before any member answered", async (t) => {
  for (const isCutOff of [false, true]) {
    const { world, start, foundersAmong } = machines();
    await start(founders);
    const heal = isCutOff ? world.partition(["n4"], founders) : undefined;
    await start(["n4"], { listed: world.ids });
    heal?.();
    await world.runFor(10_000);
    t.is(/has now met its cluster.*Restart this node/.test(String(world.failures[0]?.error)), isCutOff);
    if (isCutOff) await start(["n4"], { listed: world.ids });
    t.deepEqual(await foundersAmong(world.ids), founders);
    t.deepEqual(world.node("n4").roster.founders, founders);
  }
});

test("a removed founder stays removed with an empty folder", async (t) => {
  const { world, start, join } = machines();
  await start(founders);
  await world.call("n1", (stack) => stack.remove("n3"));
  await start(["n3"], { isEmptied: true });
  t.like(await t.throwsAsync(join("n3")), { isFinal: true });
});
