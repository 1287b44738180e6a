import test from "ava";
import { collectionSizes } from "../src/index.ts";

class Box {
  readonly #items: Set<unknown> = new Set();
  readonly empty = [];

  add(item: unknown): Box {
    this.#items.add(item);
    return this;
  }
}

test("collectionSizes counts entries behind private fields once, except in the given objects", (t) => {
  const skipped = new Box().add(1);
  const outer = new Box().add(new Box().add(1).add(2)).add(skipped);
  outer.add(outer);
  const root = { outer, names: new Map([["a", [1, 2]]]) };
  t.deepEqual(collectionSizes(root, [skipped]), { "Box.#items": 5, "root.names": 1, "root.names[]": 2 });
});

test("collectionSizes does not disturb an iterator that waits for further entries", (t) => {
  const set = new Set<number>();
  const next = set.values();
  collectionSizes({ set, next });
  set.add(1);
  t.is(next.next().value, 1);
});
