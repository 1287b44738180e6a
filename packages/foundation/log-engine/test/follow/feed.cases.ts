import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { Feed } from "../../src/follow/feed.ts";
import type { ReplicatedLog } from "../../src/replicated-log.ts";

/** A member whose log a test changes directly. Entries without a command are no-ops. */
function member() {
  const inner = stateMachine({
    initial: { sum: 0 },
    apply: (state, add: number) => (state.sum += add),
    query: (state, _: null) => state.sum,
  });
  const feed = new Feed(inner);
  let appliedIndex = 0;
  feed.open({ status: () => ({ appliedIndex }) } as unknown as ReplicatedLog<number, number, null, number>);
  const apply = (add?: number) => {
    appliedIndex++;
    if (add !== undefined) feed.machine.apply(add, { index: appliedIndex, time: 0 });
  };
  const installed = (index: number) => {
    appliedIndex = index;
  };
  return { feed, apply, installed };
}

const indexes = (news?: { commands: readonly { index: number }[] }) =>
  news?.commands.map(({ index }) => index);

test("a follower receives a copy of the state and each command after it", (t) => {
  const { feed, apply } = member();
  apply(1);
  apply();
  t.like(feed.after(0), { forgotten: true }, "nothing was kept before the first call");
  t.is(feed.copy()!.index, 2);
  t.is(feed.after(2), undefined);
  for (const add of [10, undefined, 20, undefined]) apply(add);
  t.deepEqual(indexes(feed.after(2)), [3, 5]);
  t.deepEqual(indexes(feed.after(3)), [5]);
  t.like(feed.after(2), { upTo: 6, forgotten: false });
});

test("a follower that was away for too long needs another copy", (t) => {
  const { feed, apply } = member();
  feed.copy();
  for (let i = 0; i < 40_000; i++) apply(i);
  t.like(feed.after(0), { forgotten: true, commands: [] });
  const late = feed.after(39_000)!;
  t.false(late.forgotten);
  t.is(late.commands[0]!.index, 39_001);
  t.is(late.commands.length, 1_000);
});

test("the commands since a large copy began are kept for its receiver, but not for ever", (t) => {
  const { feed, apply } = member();
  feed.copy();
  feed.copied(400_000);
  for (let i = 0; i < 20_000; i++) apply(i);
  t.false(feed.after(0)!.forgotten);
  for (let i = 0; i < 20_000; i++) apply(i);
  t.true(feed.after(20_000)!.forgotten);
});

test("while a snapshot replaces the state, followers receive nothing", async (t) => {
  const { feed, apply, installed } = member();
  apply(1);
  const pieces = [...(feed.copy()!.chunks as Iterable<Uint8Array>)];
  apply(2);
  await feed.machine.restore(
    (async function* () {
      yield* pieces;
    })(),
  );
  t.is(feed.copy(), undefined);
  t.is(feed.after(1), undefined);
  installed(9);
  t.is(feed.copy()!.index, 9);
  t.like(feed.after(2), { forgotten: true });
});

test("a follower that lacks several pages of commands receives all of them, also one that is larger than a page", (t) => {
  const machine = stateMachine({
    initial: { count: 0 },
    apply: (state, _: Uint8Array) => void state.count++,
  });
  const feed = new Feed(machine);
  let appliedIndex = 0;
  feed.open({ status: () => ({ appliedIndex }) } as never);
  feed.copy();
  const lengths = [600_000, 10, 300_000, 300_000, 10, 600_000];
  for (const length of lengths)
    feed.machine.apply(new Uint8Array(length), { index: ++appliedIndex, time: 0 });
  const pages: (readonly number[])[] = [];
  for (let after = 0; after < appliedIndex;) {
    const news = feed.after(after)!;
    pages.push(indexes(news)!);
    t.is(news.upTo, news.commands.at(-1)!.index);
    after = news.upTo;
  }
  t.deepEqual(pages, [[1], [2, 3], [4, 5], [6]]);
});

test("a feed that exceeds its commands or bytes drops the older half, and knows exactly what it still has", (t) => {
  for (const [length, kept] of [
    [1, 16_384],
    [2 ** 20, 8],
  ]) {
    const bytes = new Uint8Array(length);
    const feed = new Feed({ commands: { encode: () => bytes }, apply() {}, snapshot: () => [] });
    let [appliedIndex, from] = [0, 0];
    feed.open({ status: () => ({ appliedIndex }) });
    feed.copy();
    const apply = () => feed.machine.apply(null, { index: ++appliedIndex, time: 0 });
    for (let round = 0; round < 3; round++) {
      while (appliedIndex < from + kept) apply();
      t.is(indexes(feed.after(from))[0], from + 1);
      apply();
      from += kept / 2 + 1;
      t.deepEqual([feed.after(from - 1).forgotten, indexes(feed.after(from))[0]], [true, from + 1]);
    }
  }
});

test("a state on disk is copied only while all its commands are stored, and not once it is given up", async (t) => {
  for (const [end, expected] of [
    [(machine) => machine.store(new Map()), { index: 1, chunks: ["stored"] }],
    [(machine) => machine.suspend(), undefined],
    [(machine) => machine.restore([], new Map()), undefined],
    [(machine) => machine.close(), undefined],
  ]) {
    let state = "empty";
    const feed = new Feed({
      ...{ isOnDisk: true, snapshot: () => [state], restore() {}, close() {} },
      apply: () => (state = "applied"),
      store: async () => (state = await "stored"),
    });
    feed.open({ status: () => ({ appliedIndex: 1 }) });
    feed.machine.apply(null, { index: 1, time: 0 });
    const copy = feed.storedCopy();
    await end(feed.machine);
    t.deepEqual(await copy, expected);
  }
});

test("followers get a command as it was, although the state machine has changed its bytes since", (t) => {
  const kept: Uint8Array[] = [];
  const same = { encode: (bytes) => bytes, decode: (bytes) => bytes };
  const apply = (command) => void kept.push(command);
  const feed = new Feed({ commands: same, results: same, apply, snapshot: () => [] });
  feed.open({ status: () => ({ appliedIndex: 1 + kept.length }) });
  feed.copy();
  feed.machine.apply(Uint8Array.of(1), { index: 2, time: 0 });
  kept[0][0] = 11;
  t.deepEqual([...feed.after(1).commands[0].command], [1]);
});
