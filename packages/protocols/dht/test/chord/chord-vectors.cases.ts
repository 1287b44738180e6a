import { seededRandom } from "@coterie/host";
import test from "ava";
import { IdealRing } from "../support/ideal.ts";

const places = [1, 8, 14, 21, 32, 38, 42, 48, 51, 56];
const ring = new IdealRing(places, 6, 1);
const fingersOf = (id: number) => [...ring.members.get(id)!.fingers].map((finger) => finger.id);

test("fingers are the first nodes at or after a half, a quarter, an eighth, ... of the circle", (t) => {
  t.deepEqual(fingersOf(8), [14, 14, 14, 21, 32, 42]);
  t.deepEqual(fingersOf(42), [48, 48, 48, 51, 1, 14]);
});

test("a lookup continues at the highest finger before the key", (t) => {
  t.deepEqual(ring.lookup(54, 8), { path: [8, 42, 51], owner: 56 });
  t.deepEqual(ring.lookup(10, 51), { path: [51, 8], owner: 14 });
});

/** The mean number of forwards over all pairs of a member and a key. */
function forwards(ideal: IdealRing): { readonly mean: string; readonly worst: number } {
  const counts = places.flatMap((from) =>
    Array.from({ length: 64 }, (_, id) => ideal.lookup(id, from).path.length - 1),
  );
  return {
    mean: (counts.reduce((sum, one) => sum + one) / counts.length).toFixed(2),
    worst: Math.max(...counts),
  };
}

test("with fingers 1.50 forwards over all 640 pairs, with successors only 4.50", (t) => {
  t.deepEqual(forwards(ring), { mean: "1.50", worst: 3 });
  t.deepEqual(forwards(new IdealRing(places, 6, 1, false)), { mean: "4.50", worst: 9 });
});

for (const count of [10, 100, 1_000])
  test(`${count} nodes: half of log2 n forwards, and always the right owner`, (t) => {
    const random = seededRandom(count);
    const ideal = new IdealRing(
      Array.from({ length: count }, () => random.uint32()),
      32,
      1,
    );
    const ids = ideal.ring.members.map(({ id }) => id);
    const lookups = 2_000;
    let sum = 0;
    for (let i = 0; i < lookups; i++) {
      const key = random.uint32();
      const { path, owner } = ideal.lookup(key, ids[random.between(0, ids.length - 1)]!);
      t.is(owner, ids.find((id) => id >= key) ?? ids[0]!);
      sum += path.length - 1;
    }
    const expected = Math.log2(count) / 2;
    t.true(Math.abs(sum / lookups - expected) < 0.35, `${sum / lookups}, expected ${expected}`);
  });
