// Single changes, results, parts of the state and files have the same effect, in any order and through any relay.
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { ExchangeWorld, scripts } from "../../support/exchange-world.ts";

for (const [name, styles] of [
  ["replicas", ["built-in"]],
  ["programs with other codecs and fields", ["built-in", "custom", "missing", "mixed"]],
] as const)
  test(`${name} equal a replica that got every single update [slow]`, async (t) => {
    await fc.assert(
      fc.property(scripts(styles, 50), (script) => new ExchangeWorld(script).run()),
      { numRuns: depth(50) },
    );
    t.pass();
  });
