import test from "ava";
import { search } from "../../../../tools/ci/search/search.ts";
import { small } from "./search/scopes.ts";

for (const scope of small)
  test(`no state in the scope ${scope.name} violates a property`, (t) => {
    const { violation, missed } = search(scope);
    t.is(violation, undefined);
    t.deepEqual(missed, []);
  });
