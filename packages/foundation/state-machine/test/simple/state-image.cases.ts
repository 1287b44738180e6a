import test from "ava";
import { values } from "../../src/index.ts";
import { StateImage } from "../../src/internal.ts";

function stateOf() {
  const shared = { n: 1 };
  const state = {
    list: [3, 1, shared, 2],
    holes: Object.assign(new Array(3), { 1: "x" }),
    map: new Map([
      ["a", shared],
      ["b", { deep: [2, 1] }],
    ]),
    set: new Set(["x", "y"]),
    bytes: Uint8Array.of(3, 1, 2),
    date: new Date(5),
    plain: JSON.parse('{ "one": 1, "__proto__": 2, "two": 2 }'),
  };
  shared.state = state;
  return state;
}
const imageOf = (state, request) =>
  new StateImage(state, { budget: 1_000, guarded: new Map(), keys: [], ...request });

test("an image undoes each kind of change, and names its field", (t) => {
  for (const [field, change] of [
    ["list", (state) => state.list.sort()],
    ["list", (state) => state.list.pop()],
    ["list", (state) => state.map.get("a").n++],
    ["holes", (state) => state.holes.fill(0)],
    ["map", (state) => state.map.get("b").deep.reverse()],
    ["map", ({ map }) => map.delete("a") && map.set("a", 1)],
    ["set", ({ set }) => set.delete("x") && set.add("x")],
    ["bytes", (state) => state.bytes.sort()],
    ["date", (state) => state.date.setTime(6)],
    ["plain", (state) => delete state.plain.one],
    [undefined, (state) => (state.cache = () => {})],
  ]) {
    const state = stateOf();
    const image = imageOf(state);
    t.deepEqual([image.isComplete, image.hasChanged], [true, false]);
    change(state);
    t.like(image.undo(), [{ field, isUndone: true }]);
    t.deepEqual(values().encode(state), values().encode(stateOf()));
  }
});

test("an image of a large state stays small, and covers the named keys and the guarded fields", (t) => {
  const numbers = () => Array.from({ length: 1_000 }, (_, i) => i);
  const state = { users: new Map(numbers().map((id) => [id, [1, 2]])), scores: numbers() };
  const small = imageOf(state, { budget: 64, keys: [7] });
  t.true(small.size < 64 && !small.isComplete);
  state.users.get(7).reverse();
  state.scores.reverse();
  t.like(small.undo(), [
    { field: "scores", depth: 1, isUndone: false },
    { field: "users", depth: 2, isUndone: true },
  ]);
  const guarded = imageOf(state, { budget: 0, guarded: new Map([["users", 2]]) });
  state.users.get(999).reverse();
  t.deepEqual([guarded.undo().length, state.users.get(999)], [1, [1, 2]]);
});
