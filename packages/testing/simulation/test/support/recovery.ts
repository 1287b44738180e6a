// The course of a scenario for `failEveryCall` on a simulated node.
import { deepEqual } from "node:assert/strict";

/**
 * Lets `n1` do rounds of `work`, each followed by `restMs` for its background work. A port fails before the second round,
 * which must succeed or stop the node with an error. The node then starts again. An uncaught error is no such stop.
 */
export async function workAndRecover(world, ports, work, restMs) {
  const supervise = async () => {
    await world.until(() => world.node("n1") || !world.isUp("n1"), 60_000);
    world.start("n1");
    await world.call("n1", () => {});
  };
  await supervise();
  ports.started();
  let round = 0;
  for (let rounds = 2; round < rounds; round++) {
    let ending = null;
    world.on("n1", async (node) => {
      ending = await work(node, round).then(
        () => ({}),
        (error) => ({ error }),
      );
    });
    if (!(await world.until(() => ending || !world.isUp("n1"), 120_000))) throw new Error("The work hangs.");
    await world.runFor(restMs);
    if (round > 0 && world.isUp("n1") && ending.error) throw ending.error;
    if (round === 1 && !world.isUp("n1")) rounds++;
    ports.heal();
    await supervise();
  }
  ports.recovered();
  await world.call("n1", (node) => work(node, round));
  await world.runFor(restMs);
  const unexpected = world.failures.filter(({ how }, i) => i > 0 || how === "threw" || how === "rejected");
  deepEqual(
    unexpected.map(({ how, error }) => `${how}: ${error}`),
    [],
  );
  deepEqual(world.host("n1").health?.problems ?? [], []);
}
