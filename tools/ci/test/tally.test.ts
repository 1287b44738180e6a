import test from "ava";
import { Tally } from "../runner/tally.ts";

function tallyOf(...lines) {
  const tally = new Tally();
  for (const line of lines) tally.read(line);
  return tally;
}

test("skipped tests are listed, and count neither as passed nor as failed", (t) => {
  const tally = tallyOf(
    "  ✔ a title may end with 7 tests passed",
    "  - [skip] quick › it needs a browser",
    "  \u001b[32m1 test passed\u001b[39m",
    "  1 test skipped",
  );
  t.like(tally, { passed: 1, failed: 0 });
  t.deepEqual(tally.skipped, ["quick › it needs a browser"]);
});

test("every kind of failure counts", (t) => {
  const kinds = [
    "tests failed",
    "tests remained pending after a timeout",
    "uncaught exceptions",
    "unhandled rejections",
  ];
  t.like(tallyOf(...kinds.map((kind) => `  2 ${kind}`)), { passed: 0, failed: 8 });
});
