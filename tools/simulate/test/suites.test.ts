import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { simulate } from "@coterie/simulation";
import test from "ava";
import { loadSuite, soundSuites } from "../src/suites.ts";

// One world of each suite that the tests of its package do not run. For more, use `npm run simulate -- all`.
for (const [name, file] of soundSuites()) {
  const tests = globSync(join(file, "../../test/**/*.ts").replaceAll("\\", "/"));
  if (tests.some((one) => readFileSync(one, "utf8").includes(`/${name}.suite.ts"`))) continue;
  test.serial(`a world of ${name} has no violation`, async (t) => {
    const report = await simulate({ ...(await loadSuite(file)), seed: Number(process.env.FC_SEED ?? 1) });
    t.true(report.ok, report.story);
  });
}
