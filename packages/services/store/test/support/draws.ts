import * as fc from "fast-check";
import type { Comparison, Operation } from "../../src/core/commands.ts";
import { allKeys, contains, type KeyRange, keysWithPrefix, oneKey } from "../../src/core/key-range.ts";

export const keys = ["a", "a\0", "ab", "b", "b\xff", "b\xff\xff", "c", "\xff"];
const key = fc.constantFrom(...keys);
export const range: fc.Arbitrary<KeyRange> = fc.oneof(
  key.map(oneKey),
  key.map(keysWithPrefix),
  fc.record({ from: key, to: fc.option(key) }),
  fc.constant(allKeys),
);
export const lease = fc.constantFrom(0, 0, 0, 1, 2, 3, 4, 5);
export const operation: fc.Arbitrary<Operation> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant("put" as const),
      key,
      value: fc.constantFrom("1", "2", "\xfe"),
      lease,
    }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constant("delete" as const), keys: range }) },
);
/** As the face lets them through: a key is put once, and what is deleted is not put. */
export const operations = fc.array(operation, { maxLength: 4 }).map((all) => {
  const deleted = all.flatMap((one) => (one.type === "delete" ? [one.keys] : []));
  const seen = new Set<string>();
  return all.filter((one) => {
    if (one.type !== "put") return true;
    if (seen.has(one.key) || deleted.some((gone) => contains(gone, one.key))) return false;
    seen.add(one.key);
    return true;
  });
});
const relation = fc.constantFrom("=" as const, "!=" as const, "<" as const, ">" as const);
export const comparison: fc.Arbitrary<Comparison> = fc.oneof(
  fc.record({
    keys: range,
    target: fc.constant("value" as const),
    relation,
    operand: fc.constantFrom("1", "2"),
  }),
  fc.record({
    keys: range,
    target: fc.constantFrom("version" as const, "created" as const, "revision" as const, "lease" as const),
    relation,
    operand: fc.nat({ max: 8 }),
  }),
);
