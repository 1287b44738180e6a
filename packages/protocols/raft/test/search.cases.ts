import { setImmediate } from "node:timers/promises";
import { rareSituations } from "@coterie/consensus-suites/test/search/member-walks";
import { depth, isShort, slowUnless } from "@coterie/test-support";
import { search } from "@coterie/test-support/search/search";
import { walk } from "@coterie/test-support/search/walk";
import test from "ava";
import { cores, small, walks } from "./search/scopes.ts";

// A search blocks the event loop, so no other test runs beside it, and the loop turns before each.
for (const [name, core] of Object.entries(cores)) {
  for (const scope of core.scopes)
    test.serial(
      slowUnless(scope === small[0], `no state in the scope ${scope.name} violates a property`),
      async (t) => {
        await setImmediate();
        const { violation, missed } = isShort ? search(scope) : core.search(scope);
        t.is(violation, undefined);
        t.deepEqual(missed, []);
      },
    );

  test.serial(`each input of ${name} has a scope with a stall or a change of leader [slow]`, (t) => {
    t.deepEqual(core.missing(), []);
  });
}

test.serial("no step of random walks violates a property", async (t) => {
  await setImmediate();
  const { violation, missed } = walk(walks[0], 1, (count) => count < depth(40));
  t.is(violation, undefined);
  t.deepEqual(isShort ? [] : missed.filter((situation) => !rareSituations.includes(situation)), []);
});
