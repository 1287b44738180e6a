import { World } from "@coterie/simulation";
import { diskRoomOf } from "@coterie/storage";
import test from "ava";
import { createCoordinator, keyValues } from "../../src/index.ts";
import { CoordinatorLog } from "../../src/node/coordinator-log.ts";

const machines = { health: true };

test("the log of decisions waits for room on a full disk", async (t) => {
  const world = new World({ seed: 1, nodes: 1, machines, start: (host) => CoordinatorLog.open(host, 10) });
  await world.until(() => world.node("n1") !== undefined, 1_000);
  const platter = world.platter("n1");
  platter.sizeBytes = platter.usedBytes;
  let problems = "";
  world.at(world.now + 2_000, () => {
    problems = world.host("n1").health.problems.join();
    platter.sizeBytes = 2 ** 30;
  });
  const record = { kind: { $case: "ended", value: "x".repeat(1_000_000) } };
  await world.call("n1", (log) => log.append(Array(17).fill(record)));
  t.regex(problems, /is full/);
});

for (const termination of ["coordinator", "quorum"])
  test(`${termination}: a full disk aborts the transactions that need a record, and they keep no locks`, async (t) => {
    const stores = [keyValues({ name: "a" }), keyValues({ name: "b" })];
    const start = (host) => createCoordinator(host, { termination, participants: stores });
    const world = new World({ seed: 1, nodes: 1, machines, start });
    const run = (act) =>
      world.call("n1", (node) => node.transaction((tx) => Promise.all(stores.map((one) => act(tx.on(one))))));
    await run((store) => store.put("k", 1));
    const endLack = diskRoomOf(world.host("n1")).lack(new Error("full"));
    const refused = await run((store) => store.put("k", 2));
    t.like(refused, { status: "aborted", reason: "refused" });
    t.regex(refused.error.message, /disk of node n1 is full/);
    t.like(await run((store) => store.get("k")), { status: "committed", result: [1, 1] });
    endLack();
    t.like(await run((store) => store.put("k", 3)), { status: "committed" });
  });
