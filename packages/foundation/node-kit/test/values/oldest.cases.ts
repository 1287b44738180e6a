import test from "ava";
import { deleteOldest, oldestKey, seededRandom } from "../../src/index.ts";

class Counted extends Set {
  iterators = 0;
  keys() {
    this.iterators++;
    return super.keys();
  }
}

test("deleteOldest follows the order of a set whose keys move, across its sizes", (t) => {
  const [set, random] = [new Set(), seededRandom("oldest")];
  const [wrong, sizes] = [[], new Set()];
  for (let step = 0; step < 20_000; step++) {
    const key = random.between(0, 2_000);
    set.delete(key);
    if (random.float() < 0.9) set.add(key);
    if (step % 6_007 === 0) set.clear();
    while (set.size > (step % 2_000 < 1_000 ? 500 : 100)) {
      const [first] = set;
      sizes.add(set.size);
      if (deleteOldest(set) !== first || set.has(first)) wrong.push(step);
    }
  }
  t.deepEqual([wrong, sizes.has(101), sizes.has(501)], [[], true, true]);
  t.is(deleteOldest(new Map()), undefined);
});

test("oldestKey follows a queue that loses entries anywhere", (t) => {
  const [set, random] = [new Set(), seededRandom("queue")];
  const wrong = [];
  for (let step = 0; step < 20_000; step++) {
    if (step % 4_000 < 2_500) set.add(step);
    const [first] = set;
    if (oldestKey(set) !== first) wrong.push(step);
    if (random.float() < 0.7) set.delete(random.float() < 0.7 ? first : step - random.between(0, 300));
  }
  t.deepEqual(wrong, []);
});

test("a large collection needs one iterator", (t) => {
  for (const take of [deleteOldest, (set) => set.delete(oldestKey(set))]) {
    const set = new Counted();
    for (let key = 0; key < 5_000; key++) if (set.add(key).size > 1_000) take(set);
    t.deepEqual([set.iterators, [...set][0]], [1, 4_000]);
  }
});

test("oldestKey forgets its position while a collection is small", (t) => {
  const set = new Set(Array.from({ length: 257 }, (_, i) => i));
  set.delete(oldestKey(set));
  t.is(oldestKey(set), 1);
  t.is(oldestKey(set.add(0)), 1);
});
