// Many changes and sweeps in one update or history leave no gaps on the way, and take work in proportion to their number.
import { mock } from "node:test";
import { mutableCausalContext } from "@coterie/clocks";
import test from "ava";
import { SharedContext } from "../../../src/document/lattices/shared-context.ts";
import { createDocument, decodeDocument, schema, text } from "../../../src/index.ts";

const { map, record, counter, orSet } = schema;
const board = map({ counts: record(counter()), sets: record(record(orSet(text))), tags: orSet(text) });
/** Every second of these events makes more gaps than a context has room for. */
const MANY = 33_000;
const history = true;

test("a transaction arrives that has added many keys and removed every second one [slow]", (t) => {
  const [ann, bob] = [createDocument(board), createDocument(board)];
  ann.transact(({ counts }) => {
    for (let at = 0; at < MANY; at++) {
      counts.at(`${at}`).add(1);
      if (at % 2) counts.delete(`${at}`);
    }
  });
  bob.apply(ann.takeUpdate()!);
  t.is(bob.root.counts.size, MANY / 2);
  t.true(Buffer.from(bob.encode()).equals(ann.encode()));
});

test("a history opens in which many removals are listed before their additions [slow]", (t) => {
  const [ann, bob] = [
    createDocument(board, { replica: "ann", history }),
    createDocument(board, { replica: "bob" }),
  ];
  bob.transact(({ tags }) => {
    for (let at = 0; at < MANY; at++) tags.add(`${at}`);
  });
  ann.apply(bob.takeUpdate()!);
  for (let at = 0; at < MANY; at += 2) ann.root.tags.delete(`${at}`);
  t.is(decodeDocument(board, ann.encode({ history }), { history }).root.tags.size, MANY / 2);
});

test.serial("a key that was removed many times is searched once", (t) => {
  const [ann, bob] = [createDocument(board), createDocument(board)];
  for (let at = 0; at < 100; at++) {
    ann.root.sets.at("page").at(`${at}`).add("x");
    ann.root.sets.delete("page");
  }
  const parts = mock.method(Map.prototype, "values");
  bob.apply(ann.takeUpdate()!);
  parts.mock.restore();
  t.true(parts.mock.callCount() < 2_000, `${parts.mock.callCount()} searches`);
  t.deepEqual(bob.encode(), ann.encode());
});

test.serial("the removal of a key joins each set with only its own writers", (t) => {
  const ann = createDocument(board);
  for (let at = 0; at < 20; at++) {
    const visitor = createDocument(board);
    visitor.root.sets.at("page").at(`${at}`).add("x");
    ann.apply(visitor.takeUpdate()!);
  }
  const bob = decodeDocument(board, ann.encode());
  ann.root.sets.delete("page");
  const shared = mock.method(SharedContext.prototype, "shared");
  t.teardown(() => shared.mock.restore());
  bob.apply(ann.takeUpdate()!);
  t.deepEqual(new Set(shared.mock.calls.map((call) => call.arguments[0].vector.size)), new Set([1]));
  t.deepEqual(bob.encode(), ann.encode());
});

test.serial("the sweeps of new writers join the context in batches", (t) => {
  const context = new SharedContext();
  const merge = mock.method(Object.getPrototypeOf(mutableCausalContext()), "merge");
  t.teardown(() => merge.mock.restore());
  for (let at = 0; at < 500; at++) {
    context.add(`${at}`, 1);
    context.addRange(`${at}`, 1, 3);
  }
  t.true(merge.mock.callCount() < 50, `${merge.mock.callCount()} merges`);
  t.is(context.size, 1_500);
});
