import { slowUnless } from "@coterie/test-support";
import { search } from "@coterie/test-support/search/search";
import test from "ava";
import { commitScope } from "./search/commit-scope.ts";
import { small } from "./search/scopes.ts";

for (const scope of small)
  test(slowUnless(scope === small[0], `no state in the scope ${scope.name} violates a property`), (t) => {
    const { violation, missed } = search(scope);
    t.is(violation, undefined);
    t.deepEqual(missed, []);
  });

test("the search finds that textbook three-phase commit decides both ways when messages are late [slow]", (t) => {
  const budgets = { "suspect b": 3 };
  const scope = commitScope({ termination: "skeen-synchronous", budgets, situations: [] });
  t.regex(search(scope).violation, /^Error: AC1/);
});
