import test from "ava";
import type { MembershipOptions } from "../../src/index.ts";
import { hinted } from "../support/crashes.ts";

/** Counts the reports about running members. One member is told that the paused one refuses it, and all that another does. */
async function falseFailures(options: MembershipOptions): Promise<number> {
  let count = 0;
  for (let seed = 1; seed <= 200; seed++) {
    const { world, failed } = await hinted(10, () => options, seed);
    world.network.remodel(world.ids, { loss: 0.05 });
    for (const paused of ["n2", "n3"]) {
      world.pause(paused);
      world.hint("n4", paused);
      for (const id of world.ids) if (id !== paused) world.hint(id, "n5");
      await world.runFor(3_000);
      world.resume(paused);
      await world.runFor(5_000);
    }
    count += failed.length;
  }
  return count;
}

test("crashGraceMs adds no false failures with pauses, loss and false hints", async (t) => {
  t.timeout(600_000);
  const usual = await falseFailures({});
  const quick = await falseFailures({ crashGraceMs: 0 });
  t.log({ usual, quick });
  t.true(quick <= usual);
});
