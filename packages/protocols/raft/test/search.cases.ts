import { slowUnless } from "@coterie/test-support";
import { search } from "@coterie/test-support/search/search";
import test from "ava";
import { small } from "./search/scopes.ts";

for (const scope of small)
  test(slowUnless(scope === small[0], `no state in the scope ${scope.name} violates a property`), (t) => {
    const { violation, missed } = search(scope);
    t.is(violation, undefined);
    t.deepEqual(missed, []);
  });
