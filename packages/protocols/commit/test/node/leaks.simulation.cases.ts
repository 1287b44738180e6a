import { queryObjects } from "node:v8";
import { World } from "@coterie/simulation";
import test from "ava";
import { startMember, storeAt } from "../../simulation/member.ts";

/** The number of maps in this process that have at least this many entries. */
const mapsOf = (least) =>
  queryObjects(Map, { format: "summary" }).filter(
    (summary) => Number(/\((\d+)\)/.exec(summary)?.[1]) >= least,
  ).length;

test.serial(
  "after transactions that read, write or abort, nodes keep only recent outcomes and responses [slow]",
  async (t) => {
    const world = new World({ seed: 1, nodes: 3, start: (host) => startMember(host) });
    await world.runFor(500);
    const count = 30;
    const before = mapsOf(count);
    let ended = 0;
    world.on("n1", async ({ coordinator }) => {
      for (; ended < 3 * count; ended++)
        await coordinator
          .transaction(async (tx) => {
            for (const id of ["n2", "n3"]) {
              await tx.on(storeAt(id)).get(`${ended}`);
              if (ended % 3 > 0) await tx.on(storeAt(id)).put("x", ended);
            }
            if (ended % 3 === 2) throw new Error("aborted");
          })
          .catch(() => {});
    });
    await world.until(() => ended === 3 * count, 60_000);
    await world.runFor(5_000);
    // Each of the two participants remembers recent outcomes and responses, to answer repeated requests. The coordinator
    // remembers its latest commits.
    t.true(mapsOf(count) - before <= 5);
    t.is(world.node("n2").store.peek("x"), 3 * count - 2);
  },
);
