import { seededRandom } from "@coterie/host";
import test from "ava";
import * as policies from "../../src/assignment/policies.ts";

/** Workers a, b, c, ... with these loads. */
const workersOf = (...loads) =>
  loads.map((load, i) => ({ name: "abcdef"[i], weight: 1, concurrency: 1, load }));

/** The names of the workers that get the next tasks. The loads do not change. */
function choices(policy, workers, count = 200) {
  const random = seededRandom(1);
  return Array.from({ length: count }, () => policy.choose(workers, random)?.name ?? "-").join("");
}

const used = (text) => [...new Set(text)].sort().join("");

test("round robin gives each worker a turn, and faster ones more with weights", (t) => {
  t.is(choices(policies.roundRobin(), workersOf(9, 0, 0), 7), "abcabca");
  const workers = workersOf(0, 0, 0).map((worker, i) => ({ ...worker, weight: [5, 1, 1][i] }));
  // The sequence in the documentation of nginx.
  t.is(choices(policies.weightedRoundRobin(), workers, 14), "aabacaaaabacaa");
  t.is(choices(policies.weightedRoundRobin(), [], 1), "-");
});

test("policies compare loads with what a worker does at a time", (t) => {
  const large = { ...workersOf(3)[0], name: "x", concurrency: 4 };
  const small = { ...workersOf(1)[0], name: "y" };
  t.is(used(choices(policies.leastLoaded(), [small, large])), "x");
  t.is(used(choices(policies.twoChoices(), [small, large])), "x");
  t.is(used(choices(policies.joinIdleQueue(), [small, large])), "x");
  t.is(used(choices(policies.leastLoaded(), workersOf(2, 1, 3, 1))), "bd");
  t.is(used(choices(policies.joinIdleQueue(), workersOf(1, 0, 2, 0))), "bd");
  t.is(used(choices(policies.joinIdleQueue(), workersOf(1, 5, 2))), "abc", "none is idle");
});

test("of two random workers the less loaded one gets the task, so the most loaded one gets none", (t) => {
  const chosen = choices(policies.twoChoices(), workersOf(0, 1, 2, 3), 3_000);
  const counts = [..."abcd"].map((name) => chosen.split(name).length - 1);
  // Of the six pairs, three contain the first worker, and two of the others the second one.
  for (const [i, share] of [3 / 6, 2 / 6, 1 / 6, 0].entries())
    t.true(Math.abs(counts[i] / 3_000 - share) < 0.04, `${counts}`);
  t.is(used(choices(policies.twoChoices(), workersOf(7))), "a");
  t.is(used(choices(policies.twoChoices(), [])), "-");
});

test("random policies use all workers, and only work stealing lets idle ones steal", (t) => {
  for (const policy of [policies.anyWorker(), policies.workStealing()])
    t.is(used(choices(policy, workersOf(0, 9, 9, 0))), "abcd");
  t.true(policies.workStealing().steals);
  t.falsy(policies.anyWorker().steals);
});

test("a common queue gives free workers a turn, up to the prefetch", (t) => {
  t.is(choices(policies.oneQueue(), workersOf(0, 1, 0), 4), "acac");
  t.is(choices(policies.oneQueue(), workersOf(1, 1), 2), "--");
  t.is(choices(policies.oneQueue({ prefetch: 2 }), workersOf(1, 2), 2), "aa");
  const busy = workersOf(2).map((worker) => ({ ...worker, concurrency: 3 }));
  t.is(choices(policies.oneQueue(), busy, 1), "a");
  for (const prefetch of [0, 1.5, "2"])
    t.throws(() => policies.oneQueue({ prefetch }), { name: "OptionError" });
});
