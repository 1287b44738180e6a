import { readFileSync } from "node:fs";
import { simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../simulation/broker.suite.ts";
import { planted } from "../simulation/planted.ts";

// Serial, because another test counts the connections in memory.
test.serial(
  "under all faults no confirmed message is lost, and no acknowledged one is delivered again",
  async (t) => {
    for (let seed = 1; seed <= depth(2); seed++) {
      const report = await simulate({ ...suite, seed, twice: seed === 1 });
      t.true(report.ok, report.story);
    }
  },
);

// `npm run simulate -- broker --planted` checks that each bug is found.
test("the source contains the text of every planted bug once", (t) => {
  for (const { file, find, replace } of planted) {
    t.is(readFileSync(file, "utf8").split(find).length - 1, 1, `${file}: ${find}`);
    t.not(find, replace);
  }
});
