import test from "ava";
import { BlockFetcher } from "../../src/core/block-fetcher.ts";
import { HeaderChain, regtest } from "../../src/index.ts";
import { headerAfter } from "../support/mined.ts";

const chain = new HeaderChain(regtest);
const now = Date.UTC(2025, 0);
for (let i = 0; i < 60; i++) chain.add(headerAfter(chain.best), now);
const hashAt = (height) => chain.at(height).hash;
const none = new Uint8Array();

/** A fetcher of the branch, with the heights that it requests. */
function fetcherOf() {
  const stored = new Set([hashAt(0)]);
  const fetcher = new BlockFetcher((hash) => stored.has(hash), 1_000);
  const heightsOf = (hashes) => hashes.map((hash) => chain.get(hash).height);
  return {
    fetcher,
    stored,
    next: (at = 0) => heightsOf(fetcher.next(at)),
    overdue: (at, triesMax = 2) => heightsOf(fetcher.overdue(at, triesMax)).sort((a, b) => a - b),
    receive(height) {
      const ready = heightsOf(
        fetcher.receive(hashAt(height), hashAt(height - 1), none, 0).map(({ hash }) => hash),
      );
      for (const each of ready) stored.add(hashAt(each));
      return ready;
    },
  };
}

const heights = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => from + i);

test("16 blocks are requested at a time, and more once half of them have arrived", (t) => {
  const { fetcher, next, receive } = fetcherOf();
  t.deepEqual(next(), []);
  fetcher.setGoal(chain.best);
  t.deepEqual(next(), heights(1, 16));
  t.is(fetcher.size, 16);
  for (const height of heights(1, 7)) t.deepEqual(receive(height), [height]);
  t.deepEqual(next(), []);
  receive(8);
  t.deepEqual(next(), heights(17, 24));
  for (let height = 9; height <= 60; height++) {
    receive(height);
    next();
  }
  t.is(fetcher.goal, undefined);
  t.is(fetcher.size, 0);
  t.is(fetcher.deadline, Number.POSITIVE_INFINITY);
});

test("blocks that arrive before their parent wait for it, and are not requested again", (t) => {
  const { fetcher, next, receive, overdue } = fetcherOf();
  fetcher.setGoal(chain.best);
  next();
  for (const height of [3, 2, 5, ...heights(7, 16)]) t.deepEqual(receive(height), []);
  t.deepEqual(receive(3), [], "a repeated block");
  t.deepEqual(receive(20), [], "a block that was not requested");
  t.deepEqual(next(), []);
  t.deepEqual(receive(1), [1, 2, 3]);
  t.deepEqual(next(), heights(17, 19));
  t.deepEqual(overdue(1_000), [4, 6, 17, 18, 19]);
  t.deepEqual(receive(4), [4, 5]);
  t.deepEqual(receive(6), heights(6, 16));
});

test("overdue blocks are requested again, and given up after the last attempt", (t) => {
  const { fetcher, next, overdue } = fetcherOf();
  fetcher.setGoal(chain.at(3));
  next(5);
  t.is(fetcher.deadline, 1_005);
  fetcher.receive(hashAt(2), hashAt(1), none, 105);
  t.deepEqual(overdue(1_104), [], "the other blocks may be behind the one that has arrived");
  t.deepEqual(overdue(1_105), [1, 3]);
  t.is(fetcher.deadline, 2_105);
  t.is(fetcher.goal, chain.at(3));
  t.deepEqual(overdue(2_105), []);
  t.is(fetcher.goal, undefined);
  t.is(fetcher.size, 0);
  // Nothing is left of the branch that was given up.
  fetcher.setGoal(chain.at(3));
  t.deepEqual(next(3_000), [1, 2, 3]);
  t.is(fetcher.deadline, 5_000, "the next attempt has more time");
});

test("an invalid copy is requested again at once, and after several invalid copies the branch is given up", (t) => {
  const { fetcher, next, overdue, receive, stored } = fetcherOf();
  fetcher.setGoal(chain.at(1));
  next();
  for (const attempt of [1, 2]) {
    receive(1);
    stored.delete(hashAt(1));
    fetcher.retry(hashAt(1), 10);
    t.is(fetcher.deadline, 10);
    t.deepEqual(overdue(10, 2), attempt === 1 ? [1] : []);
  }
  t.is(fetcher.goal, undefined);
});

test("only a branch with more work replaces the one that is being fetched", (t) => {
  const { fetcher, stored } = fetcherOf();
  fetcher.setGoal(chain.at(5));
  fetcher.setGoal(chain.at(4));
  t.is(fetcher.goal, chain.at(5));
  fetcher.setGoal(chain.at(6));
  t.is(fetcher.goal, chain.at(6));
  for (const height of heights(1, 4)) stored.add(hashAt(height));
  t.is(fetcher.missing, chain.at(5));
});
