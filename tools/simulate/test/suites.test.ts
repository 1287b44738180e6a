import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { simulate } from "@coterie/simulation";
import { isShort } from "@coterie/test-support";
import test from "ava";
import { loadSuite, soundSuites } from "../src/suites.ts";

// One world of each suite that the tests of its package do not run. For more, use `npm run simulate -- all`.
for (const [name, file] of soundSuites()) {
  const tests = globSync(join(file, "../../test/**/*.ts").replaceAll("\\", "/"));
  if (tests.some((one) => readFileSync(one, "utf8").includes(`/${name}.suite.ts"`))) continue;
  test.serial(`a world of ${name} has no violation`, async (t) => {
    const suite = await loadSuite(file);
    const { durationMs = 20_000, calls = 200 } = suite;
    const shorter = isShort && { durationMs: durationMs / 4, calls: Math.ceil(calls / 4) };
    const report = await simulate({ ...suite, ...shorter, seed: Number(process.env.FC_SEED ?? 1) });
    t.true(report.ok, report.story);
  });
}
