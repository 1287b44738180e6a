import { hasLeft } from "@coterie/log-engine/internal";
import test from "ava";
import type { Command, Operation } from "../../src/core/commands.ts";
import { allKeys, oneKey } from "../../src/core/key-range.ts";
import { moveOffHotShard, nextMove, withNeighbours } from "../../src/core/shards/balance.ts";
import { OwnedRanges } from "../../src/core/shards/owned-ranges.ts";
import { State, stateLimits } from "../../src/core/state.ts";

const limits = { ...stateLimits, givenKeysMax: 80, givenBytesMax: 80_000, rangesMax: 100 };
const pieceBytes = 5_000;
const name = (n: number): string => String(n).padStart(4, "0");

/** The first of three groups with so many keys, which has them all. */
function states(sizes: readonly number[]): State[] {
  return [0, 1, 2].map((group) => {
    const state = new State(limits, group);
    const puts = sizes.map(
      (size, i): Operation => ({ type: "put", key: name(i), value: "x".repeat(size), lease: 0 }),
    );
    const command: Command = { type: "transaction", if: [], do: puts, else: [] };
    if (group === 0) state.apply(command, { index: 1, time: 0 });
    return state;
  });
}

test("the beginning of a large shard migrates to another one, and the next part to the same", (t) => {
  const all = states(Array.from({ length: 300 }, () => 100));
  const first = nextMove(all, all[0]!, pieceBytes);
  t.deepEqual(first, { keys: { from: "", to: name(10) }, to: 1 });
  all[0]!.owned = new OwnedRanges([{ from: name(10), to: null, since: 9, until: null }]);
  all[1]!.owned = new OwnedRanges([{ from: "", to: name(10), since: 9, until: null }]);
  t.deepEqual(nextMove(all, all[0]!, pieceBytes), { keys: { from: name(10), to: name(20) }, to: 1 });
  t.is(nextMove(all, all[1]!, pieceBytes), undefined);
});

test("small differences cause no migration, and large entries do not migrate", (t) => {
  const few = states([100, 100]);
  t.is(nextMove(few, few[0]!, pieceBytes), undefined);
  const all = states([100, ...Array.from({ length: 9 }, () => 10_000)]);
  const { keys } = nextMove(all, all[0]!, pieceBytes)!;
  t.deepEqual(keys, { from: "", to: name(1) });
  all[0]!.owned = new OwnedRanges([{ from: name(1), to: null, since: 9, until: null }]);
  t.is(nextMove(all, all[0]!, pieceBytes), undefined);
});

test("if there are many ranges, small ones return to the owners of their neighbours", (t) => {
  const all = states([100, 100, 100]);
  const [own, others] = [0, 1].map((odd) =>
    Array.from({ length: 10 }, (_, i) => i * 2 + odd).map((n) => ({
      from: n === 0 ? "" : name(n),
      to: n === 19 ? null : name(n + 1),
      since: 0,
      until: null,
    })),
  );
  all[0]!.owned = new OwnedRanges(own!);
  all[1]!.owned = new OwnedRanges(others!);
  t.deepEqual(nextMove(all, all[0]!, pieceBytes), { keys: { from: name(2), to: name(3) }, to: 1 });
});

test("a single key migrates with some of its neighbours", (t) => {
  const [state] = states(Array.from({ length: 50 }, () => 1)) as [State];
  t.deepEqual(withNeighbours(state, oneKey(name(5)), allKeys, pieceBytes), { from: name(5), to: name(8) });
  t.deepEqual(withNeighbours(state, oneKey(name(5)), { from: "", to: name(6) }, pieceBytes).to, name(6));
  t.deepEqual(withNeighbours(state, { from: "a", to: "b" }, allKeys, pieceBytes), { from: "a", to: "b" });
});

test("half of the hot keys leave a hot shard, and a single hot key stays", (t) => {
  const all = states(Array.from({ length: 50 }, () => 1));
  const [state] = all as [State];
  const put = (key: string): void => {
    const operation: Operation = { type: "put", key, value: "", lease: 0 };
    state.apply({ type: "transaction", if: [], do: [operation], else: [] }, { index: 2, time: 0 });
  };
  for (let i = 0; i < 1_000; i++) put(name(20 + (i % 4)));
  t.is(moveOffHotShard([900, 0, 0], state, pieceBytes), undefined, "that is little");
  t.is(moveOffHotShard([999, 0, 0], state, pieceBytes), undefined);
  t.truthy(moveOffHotShard([1_000, 0, 0], state, pieceBytes));
  t.is(moveOffHotShard([5_000, 4_000, 3_000], state, pieceBytes), undefined, "others have as much");
  t.deepEqual(moveOffHotShard([5_000, 10, 0], state, pieceBytes), {
    keys: { from: name(20), to: name(22) },
    to: 2,
  });
  for (let i = 0; i < 1_000; i++) put(name(30));
  t.is(moveOffHotShard([5_000, 10, 0], state, pieceBytes), undefined);
});

test("a member has left once the others have committed its removal, after all changes that it knows", (t) => {
  const [others, all] = [
    ["a", "b", "c"],
    ["a", "b", "d"],
  ];
  t.true(hasLeft("d", 7, { voters: others, settled: 9 }));
  t.true(hasLeft("d", 9, { voters: others, settled: 9 }));
  // Under way, or not certain yet: who has promised something to a majority may still be needed for one.
  t.false(hasLeft("d", 7, { voters: others, settled: null }));
  // Told by one that does not know that this member has come back.
  t.false(hasLeft("d", 12, { voters: others, settled: 9 }));
  t.false(hasLeft("d", 7, { voters: all, settled: 9 }));
  t.false(hasLeft("d", 9, { voters: others, learners: ["d"], settled: 9 }));
  t.false(hasLeft("d", 0, { voters: [], settled: undefined }));
});
