import { simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/commit.suite.ts";

/** Shorter worlds than those of `npm run simulate`. */
const short = { durationMs: 10_000, calls: 100 };

test("without faults every transaction is committed", async (t) => {
  const report = await simulate({ ...suite, seed: 1, faults: "nothing", durationMs: 6_000, calls: 60 });
  t.true(report.ok, report.story);
  t.deepEqual(
    report.history.filter(({ outcome }) => outcome !== "ok"),
    [],
  );
});

test("simulated worlds with faults", async (t) => {
  for (let seed = 1; seed <= depth(2); seed++) {
    const report = await simulate({ ...suite, ...short, seed, twice: seed === 1 });
    t.true(report.ok, report.story);
  }
});
