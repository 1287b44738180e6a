// When a gateway answers a client's poll for outcomes.
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { NewsListeners } from "../../src/node/history/outcomes.ts";
import { OutcomeFeed } from "../../src/remote/gateway/outcome-feed.ts";

const range = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => from + i);

/** A poll that waits for the messages 1 to `count`, which were put `ageMs` ago. `answer` returns the ids in its answer. */
async function polling(count, ageMs) {
  const [clock, listeners, { signal }] = [new ManualClock(), new NewsListeners(), new AbortController()];
  const watchers = { listeners, newsOf: (id) => ({ id, queue: "q" }) };
  const feed = new OutcomeFeed(watchers, { allows: () => true }, { id: "c", closed: signal }, clock);
  for (const id of range(1, count)) feed.follow(id);
  await feed.poll({ signal });
  await clock.pass(ageMs);
  let ids: number[] | undefined;
  void feed.poll({ signal }).then(({ news }) => (ids = news.map(({ id }) => id)));
  const answer = () => idle().then(() => ids);
  const end = (ended, result = "") => {
    for (const id of ended) listeners.tell({ id, queue: "q", outcome: { result } });
    return answer();
  };
  return { clock, feed, answer, end };
}

test("the outcomes of a batch that three workers share reach the client together", async (t) => {
  const { end } = await polling(12, 8);
  t.is(await end([2, 5, 8, 11]), undefined);
  t.is(await end([1, 4, 7, 10]), undefined);
  t.deepEqual(await end([3, 6, 9, 12]), [2, 5, 8, 11, 1, 4, 7, 10, 3, 6, 9, 12]);
});

for (const [ageMs, holdMs] of [
  [4, 4],
  [60_000, 20],
])
  test(`outcomes that took ${ageMs} ms wait ${holdMs} ms for slower messages`, async (t) => {
    const { clock, answer, end } = await polling(12, ageMs);
    await end(range(1, 4));
    await clock.pass(holdMs - 1);
    t.is(await end(range(5, 8)), undefined);
    await clock.pass(1);
    t.deepEqual(await answer(), range(1, 8));
  });

for (const [title, [count, ids, result]] of Object.entries({
  "they are few": [12, range(1, 3)],
  "they are a small share": [100, range(1, 8)],
  "they are many": [300, range(1, 256)],
  "they are large": [12, range(1, 4), "x".repeat(262_144)],
  "only earlier messages are left": [12, range(5, 12)],
}))
  test(`outcomes leave at once if ${title}`, async (t) => {
    t.deepEqual(await (await polling(count, 8)).end(ids, result), ids);
  });

test("outcomes stop waiting if further messages end a few at a time", async (t) => {
  const { end } = await polling(12, 8);
  await end(range(1, 4));
  t.deepEqual(await end([5]), range(1, 5));
});

test("outcomes that wait still leave when the queues close", async (t) => {
  const { feed, answer, end } = await polling(12, 8);
  await end(range(1, 4));
  feed.onError(new Error("closed"));
  t.deepEqual(await answer(), range(1, 4));
});
