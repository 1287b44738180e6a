import test from "ava";
import fc from "fast-check";
import { Topics } from "../src/index.ts";

/** The rule itself: `*` matches one word, `#` any number of words. */
function matches([first, ...rest], words) {
  if (first === undefined) return words.length === 0;
  if (first === "#")
    return matches(rest, words) || (words.length > 0 && matches([first, ...rest], words.slice(1)));
  return words.length > 0 && (first === "*" || first === words[0]) && matches(rest, words.slice(1));
}
const wordsOf = (key) => (key === "" ? [] : key.split("."));

test("a topic finds the targets of all patterns that match it, while patterns are added and removed", (t) => {
  const pattern = fc
    .array(fc.constantFrom("a", "b", "", "*", "#"), { maxLength: 4 })
    .map((words) => words.join("."));
  const key = fc.array(fc.constantFrom("a", "b", "c", ""), { maxLength: 5 }).map((words) => words.join("."));
  const change = fc.record({ pattern, target: fc.nat(3), key });
  fc.assert(
    fc.property(fc.array(change, { maxLength: 25 }), (changes) => {
      const topics = new Topics();
      const bound = new Map();
      for (const { pattern, target, key } of changes) {
        const name = `${pattern} ${target}`;
        if (bound.delete(name)) topics.delete(pattern, target);
        else {
          bound.set(name, { pattern, target });
          topics.add(pattern, target);
        }
        const found = [...bound.values()].filter((one) => matches(wordsOf(one.pattern), wordsOf(key)));
        const expected = [...new Set(found.map((one) => one.target))].sort();
        for (const _ of ["computed", "cached"]) t.deepEqual([...topics.match(key)].sort(), expected);
      }
    }),
    { numRuns: 300 },
  );
});

test("more topics than are cached still find their targets", (t) => {
  const topics = new Topics();
  topics.add("*.even", "even");
  for (const _ of ["first", "again"])
    for (let i = 0; i <= 10_001; i++)
      t.is(topics.match(`${i}.${i % 2 ? "odd" : "even"}`).length, i % 2 ? 0 : 1);
});
