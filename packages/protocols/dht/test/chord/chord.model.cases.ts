import test from "ava";
import { hasBase, hasSuccessors, isOneRing, search } from "../support/ring-model.ts";

const size = { identifiers: 5, successors: 2 };

test("the ring survives in every reachable state, if r + 1 members remain that no list skips [slow]", (t) => {
  const { states, broken } = search({
    ...size,
    assumes: (state, r) => hasSuccessors(state) && hasBase(state, r),
    holds: (state, r) => hasSuccessors(state) && hasBase(state, r) && isOneRing(state),
  });
  t.is(broken, undefined);
  t.true(states > 10_000, `${states} states`);
});

test("without that assumption the same rules break the ring, and the search detects it", (t) => {
  const { broken } = search({ ...size, assumes: hasSuccessors, holds: isOneRing });
  t.not(broken, undefined);
});
