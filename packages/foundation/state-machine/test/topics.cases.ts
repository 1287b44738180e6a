import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { sortedPage, Topics } from "../src/index.ts";

/** The rule itself: `*` matches one word, `#` any number of words. */
function matches([first, ...rest], words) {
  if (first === undefined) return words.length === 0;
  if (first === "#")
    return matches(rest, words) || (words.length > 0 && matches([first, ...rest], words.slice(1)));
  return words.length > 0 && (first === "*" || first === words[0]) && matches(rest, words.slice(1));
}
const wordsOf = (key) => (key === "" ? [] : key.split("."));

test("a topic finds the targets of all patterns that match it, while patterns are added and removed", async (t) => {
  const pattern = fc
    .array(fc.constantFrom("a", "b", "", "*", "#"), { maxLength: 4 })
    .map((words) => words.join("."));
  const key = fc.array(fc.constantFrom("a", "b", "c", ""), { maxLength: 5 }).map((words) => words.join("."));
  // Few patterns and keys in each run, so that patterns are removed again, and cached answers become outdated.
  const few = (item) => fc.array(item, { minLength: 1, maxLength: 6 });
  const change = fc.tuple(fc.nat(), fc.nat(1), fc.nat());
  const situations = new Situations(
    "a pattern is removed",
    "the answer for a key changes",
    "two patterns have one target",
  );
  await fc.assert(
    fc.property(few(pattern), few(key), fc.array(change, { maxLength: 25 }), (patterns, keys, changes) => {
      const answers = new Map();
      const topics = new Topics();
      const bound = new Map();
      for (const [p, target, k] of changes) {
        const [pattern, key] = [patterns[p % patterns.length], keys[k % keys.length]];
        const name = `${pattern} ${target}`;
        situations.reach("a pattern is removed", bound.has(name));
        if (bound.delete(name)) topics.delete(pattern, target);
        else {
          bound.set(name, { pattern, target });
          topics.add(pattern, target);
        }
        const found = [...bound.values()].filter((one) => matches(wordsOf(one.pattern), wordsOf(key)));
        const expected = [...new Set(found.map((one) => one.target))].sort();
        for (const _ of ["computed", "cached"]) t.deepEqual([...topics.match(key)].sort(), expected);
        situations.reach("two patterns have one target", found.length > expected.length);
        situations.reach(
          "the answer for a key changes",
          answers.has(key) && answers.get(key) !== expected.join(),
        );
        answers.set(key, expected.join());
      }
    }),
    { numRuns: 300 },
  );
  t.deepEqual(situations.missed, []);
});

test("a page has the lowest wanted keys, and says whether more follow", async (t) => {
  const keys = fc.uniqueArray(fc.nat(99), { maxLength: 40 });
  await fc.assert(
    fc.property(keys, fc.integer({ min: 1, max: 9 }), fc.nat(99), (all, limit, after) => {
      const wanted = all.filter((key) => key >= after).sort((a, b) => a - b);
      t.deepEqual(
        sortedPage(all, limit, (key) => key >= after),
        {
          keys: wanted.slice(0, limit),
          next: wanted.length > limit ? wanted[limit - 1] : undefined,
        },
      );
    }),
    { numRuns: 300 },
  );
});

test("more topics than are cached still find their targets", (t) => {
  const topics = new Topics();
  topics.add("*.even", "even");
  const keys = Array.from({ length: 10_002 }, (_, i) => `${i}.${i % 2 ? "odd" : "even"}`);
  t.true(
    [...keys, ...keys.slice(-4), ...keys.slice(0, 4)].every(
      (key, i) => topics.match(key).length === 1 - (i % 2),
    ),
  );
});

test("deleting a pattern that is not registered changes nothing", (t) => {
  const topics = new Topics();
  for (const pattern of ["orders", "orders.*"]) topics.add(pattern, "ann");
  for (const pattern of ["orders.*", "orders.*", "users.#"]) topics.delete(pattern, "ann");
  t.deepEqual([topics.match("orders"), topics.match("orders.7")], [["ann"], []]);
});
