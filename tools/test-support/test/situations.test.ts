import test from "ava";
import * as fc from "fast-check";
import { Situations } from "../src/situations.ts";

test("a situation is missed until the test reaches it, and an unlisted one is an error", (t) => {
  const situations = new Situations("full", "expired");
  situations.reach("full");
  situations.reach("expired", false);
  situations.reach("expired", undefined);
  t.deepEqual(situations.missed, ["expired"]);
  t.throws(() => situations.reach("ful"), { message: /"ful" is not in the test's list/ });
});

test("drawn sequences reach their stated length", async (t) => {
  const lengths = (await fc.sample(fc.array(fc.nat(), { maxLength: 40 }), { numRuns: 200 })).map(
    ({ length }) => length,
  );
  t.true(Math.max(...lengths) > 35);
});
