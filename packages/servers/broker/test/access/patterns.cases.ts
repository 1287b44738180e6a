import test from "ava";
import { Pattern } from "../../src/core/access/pattern.ts";
import { PatternError, quoted } from "../../src/core/access/pattern-syntax.ts";

test("random patterns match the same names as JavaScript's regular expressions", (t) => {
  let seed = 1;
  const pick = (items) => {
    seed = (seed * 48_271) % 2_147_483_647;
    return items[seed % items.length];
  };
  const repeated = (atom) => atom + pick(["", "", "", "*", "+", "?", "{2}", "{1,2}", "{2,}", "*?"]);
  const part = (depth) =>
    pick([
      () => repeated(pick(["a", "b", "\\.", ".", "[ab]", "[^a]", "[0-9a]", "\\w", "\\D"])),
      () => repeated(pick(["a", "b"])),
      () => pick(["^", "$", "\\b", "\\B"]),
      () => (depth === 0 ? "a" : repeated(`(${pick(["", "?:"])}${choice(depth - 1)})`)),
      () => (depth === 0 ? "b" : `(${pick(["?=", "?!", "?<=", "?<!"])}${choice(depth - 1)})`),
    ])();
  const some = (make, counts) => Array.from({ length: pick(counts) }, make);
  const choice = (depth) => some(() => some(() => part(depth), [1, 2, 3]).join(""), [1, 1, 2]).join("|");
  const wrong = [];
  const outcomes = { true: 0, false: 0 };
  for (let i = 0; i < 500; i++) {
    const source = choice(2);
    const [ours, theirs] = [new Pattern(source), new RegExp(source)];
    for (const name of some(() => some(() => pick([..."aab.1"]), [0, 1, 2, 4, 6]).join(""), [10])) {
      outcomes[ours.test(name)]++;
      if (ours.test(name) !== theirs.test(name)) wrong.push([source, name]);
    }
  }
  t.deepEqual(wrong, []);
  t.true(outcomes.true > 1_000 && outcomes.false > 1_000);
});

test("patterns may use PCRE's own syntax, and work on bytes", (t) => {
  for (const [source, yes, no] of [
    ["\\Aa\\z", "a", "a\n"],
    ["^a$", "a\n", "a\nb"],
    ["(?i)^[a-c]X$", "Bx", "dx"],
    ["^(?i:a)b", "Ab", "AB"],
    ["^[[:digit:]_-]+$", "1_-", "1a"],
    ["^[]x]$", "]", "y"],
    ["^(?P<name>\\x41)", "A", "a"],
    ["^é.{2}$", "éü", "éu"],
    ["^a{b}$", "a{b}", "a"],
    [`^${quoted(".*[\\d]{1}|_")}$`, ".*[\\d]{1}|_", "a1"],
  ])
    t.deepEqual([source, new Pattern(source).test(yes), new Pattern(source).test(no)], [source, true, false]);
});

test("patterns that would backtrack for years are answered", (t) => {
  for (const source of ["^(a+)+$", "^(a|a?)*$", "(.*){30}x", "^((?=(a*)*b)a|(?!(a*)*c)a)*$"])
    t.false(new Pattern(source).test(`${"a".repeat(254)}!`));
});

test("invalid, unsupported and huge patterns are refused", (t) => {
  const invalid = ["*", "(", ")", "[a", "a\\", "a**", "[b-a]", "a{2,1}"];
  const unsupported = ["(a)\\1", "a++", "(?>a)", "(?R)", "\\p{L}"];
  const huge = ["(a{999}){999}", "(){999999999999}", "(".repeat(4_000), "a".repeat(2_048)];
  for (const source of [...invalid, ...unsupported, ...huge])
    t.throws(() => new Pattern(source), { instanceOf: PatternError }, source.slice(0, 20));
  t.is(new Pattern("a".repeat(2_047)).states, 2_048);
});
