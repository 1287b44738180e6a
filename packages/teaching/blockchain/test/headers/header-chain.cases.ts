import test from "ava";
import * as fc from "fast-check";
import { ancestorOf, changeBetween } from "../../src/core/headers/chain-header.ts";
import { targetOf } from "../../src/core/headers/target.ts";
import {
  bitcoin,
  type ChainHeader,
  type Header,
  HeaderChain,
  type HeaderRules,
  hashHeader,
  parseHeader,
  regtest,
  retarget,
  serializeHeader,
  testnet4,
} from "../../src/index.ts";
import { headerAfter } from "../support/mined.ts";

const now = Date.UTC(2025, 0);
const easiest = 0x207fffff;

/** Periods of four headers, so that tests include many periods. */
const quick: HeaderRules = { ...regtest, difficulty: retarget({ period: 4, seconds: 2_400, easiest }) };

function extend(chain: HeaderChain, from: ChainHeader, seconds: readonly number[]): ChainHeader {
  let tip = from;
  for (const step of seconds) {
    const time = tip.header.time + step;
    tip = chain.add(headerAfter(tip, { time, bits: chain.rules.difficulty.next(tip, time) }), now);
  }
  return tip;
}

test("a header has 80 bytes, and the hash of Bitcoin's genesis header is correct", (t) => {
  t.is(hashHeader(bitcoin.genesis), "000000000019d6689c085ae165831e934ff763ae46a2a6c172b3f1b60a8ce26f");
  t.is(hashHeader(regtest.genesis), "0f9188f13cb7b2c71f2a335e3a4fc328bf5beb436012afca590b1a11466e2206");
  const bytes = Buffer.from(serializeHeader(bitcoin.genesis));
  for (let times = 0; times < 2; times++) t.deepEqual(parseHeader(bytes), bitcoin.genesis);
  t.throws(() => parseHeader(new Uint8Array(79)), { code: "BLOCKCHAIN_REFUSED" });
});

test("rule 1: among branches with equal work the first one stays the best; fewer headers with more work win", (t) => {
  const chain = new HeaderChain(quick);
  const fork = extend(chain, chain.best, [600, 600, 600]);
  // Slow headers reduce the next period's difficulty, and fast ones increase it.
  const slow = extend(chain, fork, [600, 600, 600, 600, 600, 600]);
  t.is(chain.best, slow);
  const other = extend(chain, fork, [601, 600, 600, 600, 600]);
  t.is(chain.best, slow);
  const equal = extend(chain, other, [600]);
  t.is(equal.work, slow.work);
  t.is(chain.best, slow);
  const hard = extend(chain, chain.first, [1, 1, 1, 1, 1]);
  t.true(hard.height < slow.height);
  t.true(hard.work > slow.work);
  t.is(chain.best, hard);
  t.is(chain.at(hard.height + 1), undefined);
  t.false(chain.counts(slow));
});

test("rule 2: each branch that crosses a retarget has its own bits", (t) => {
  const chain = new HeaderChain(quick);
  const fork = extend(chain, chain.best, [600]);
  const slow = extend(chain, fork, [6_000, 600, 600]);
  const hard = extend(chain, fork, [1, 1, 1]);
  t.true(targetOf(slow.header.bits) > targetOf(hard.header.bits));
  const error = t.throws(() => chain.add(headerAfter(hard, { bits: slow.header.bits }), now));
  t.like(error, { reason: "difficulty", isForNow: false });
});

test("the duration of a period is that from its first to its last header", (t) => {
  const chain = new HeaderChain(quick);
  const tip = extend(chain, chain.best, [600, 600, 600, 9_000, 800, 800, 800]);
  t.is(quick.difficulty.next(tip, now / 1_000), tip.header.bits);
});

test("rule 3: a time equal to the median is rejected; one far ahead is accepted later", (t) => {
  const chain = new HeaderChain(regtest);
  const tip = extend(chain, chain.best, [10, 10, 10, 10, 10, 10, 10, 10, 10, 10, 10]);
  const median = tip.header.time - 50;
  t.throws(() => chain.add(headerAfter(tip, { time: median }), now), { message: /median/ });
  t.is(chain.add(headerAfter(tip, { time: median + 1 }), now).height, 12);
  const early = headerAfter(tip, { time: now / 1_000 + 7_201 });
  t.like(
    t.throws(() => chain.add(early, now)),
    { reason: "too-early", isForNow: true },
  );
  t.is(chain.add(early, now + 1_000).height, 12);
});

test("rule 4: a header without a parent can be added later; memory for forks with little work is limited", (t) => {
  const chain = new HeaderChain(regtest, { sidesMax: 100 });
  const twin = new HeaderChain(regtest);
  const parent = extend(twin, twin.best, [600]);
  const orphan = headerAfter(parent);
  t.like(
    t.throws(() => chain.add(orphan, now)),
    { reason: "unknown-parent", isForNow: true },
  );
  chain.add(parent.header, now);
  const honest = extend(chain, chain.add(orphan, now), Array(30).fill(600));
  const rival = extend(chain, chain.first, Array(20).fill(599));
  for (let i = 1; i <= 1_000; i++)
    chain.add(headerAfter(chain.first, { time: chain.first.header.time + i }), now);
  t.true(chain.size <= 1 + 32 + 100);
  t.is(chain.best, honest);
  t.is(chain.get(rival.hash), rival, "the cheapest go first");
});

test("rule 5: an invalid block removes all blocks that follow it, and no others", (t) => {
  const chain = new HeaderChain(regtest);
  const good = extend(chain, chain.best, [600, 600]);
  const bad = extend(chain, good, [600]);
  const above = extend(chain, bad, [600, 600]);
  const side = extend(chain, good, [601, 600]);
  chain.condemn(bad.hash);
  t.is(chain.best, side);
  t.is(chain.get(good.hash), good);
  for (const { header } of [bad, above])
    t.like(
      t.throws(() => chain.add(header, now)),
      { reason: "condemned" },
    );
  t.like(
    t.throws(() => chain.add(headerAfter(above), now)),
    { reason: "condemned" },
  );
  chain.condemn(side.parent!.hash);
  t.is(chain.best, good);
  t.is(extend(chain, good, [602]), chain.best);
});

test("a period that starts long before the end of the last one is rejected if the rules require it", (t) => {
  const rules = { ...quick, backSecondsMax: 600 };
  const chain = new HeaderChain(rules);
  const tip = extend(chain, chain.best, [600, 600, 100_000]);
  const back = (seconds: number): Header =>
    headerAfter(tip, { time: tip.header.time - seconds, bits: rules.difficulty.next(tip, 0) });
  t.like(
    t.throws(() => chain.add(back(601), now)),
    { reason: "time" },
  );
  t.is(chain.add(back(600), now).height, 4);
});

test("on a test network, a late header has the lowest difficulty, and the next one that of its period", (t) => {
  t.is(hashHeader(testnet4.genesis), "00000000da84f2bafbbc53dee25a72ae507ff4914b867c565be350b0da8bf043");
  const difficulty = retarget({ period: 4, seconds: 2_400, easiest, easyAfterSeconds: 1_200 });
  const chain = new HeaderChain({ ...quick, difficulty });
  const hard = extend(chain, chain.best, [1, 1, 1, 600]);
  t.not(hard.header.bits, easiest);
  t.is(extend(chain, hard, [1_200]).header.bits, hard.header.bits);
  const late = extend(chain, hard, [1_201]);
  t.is(late.header.bits, easiest);
  t.is(extend(chain, late, [600]).header.bits, hard.header.bits);
  // The next period's difficulty depends on the first header of this one, not on the easy last one.
  const easyEnd = extend(chain, hard, [100, 100, 1_201]);
  t.is(easyEnd.header.bits, easiest);
  const next = extend(chain, easyEnd, [5_000]);
  t.true(targetOf(next.header.bits) < targetOf(hard.header.bits));
});

test("minimum versions depend on the height, and proof of work is required", (t) => {
  const chain = new HeaderChain({
    ...regtest,
    versions: [
      [2, 2],
      [3, 4],
    ],
  });
  const first = chain.add(headerAfter(chain.best, { version: 1 }), now);
  t.like(
    t.throws(() => chain.add(headerAfter(first, { version: 1 }), now)),
    { reason: "version" },
  );
  const second = chain.add(headerAfter(first, { version: 2 }), now);
  t.like(
    t.throws(() => chain.add(headerAfter(second, { version: 3 }), now)),
    { reason: "version" },
  );
  let lazy = headerAfter(second);
  while (BigInt(`0x${hashHeader(lazy)}`) <= targetOf(easiest)) lazy = { ...lazy, nonce: lazy.nonce + 1 };
  t.like(
    t.throws(() => chain.add(lazy, now)),
    { reason: "work" },
  );
});

test("a checkpoint must be at the start of a period", (t) => {
  const header = regtest.genesis;
  t.throws(() => new HeaderChain(bitcoin, { checkpoint: { height: 2_017, header } }), {
    code: "COTERIE_OPTION",
  });
  const chain = new HeaderChain(bitcoin, { checkpoint: { height: 2_016, header } });
  t.is(chain.at(2_016), chain.best);
  t.is(chain.at(0), undefined);
});

test("for any order of branches, the one with the most work is the best, and every ancestor is found", async (t) => {
  await fc.assert(
    fc.property(fc.array(fc.nat(), { minLength: 1, maxLength: 60 }), (parents) => {
      const chain = new HeaderChain(regtest);
      const entries = [chain.first];
      parents.forEach((draw, i) => {
        const parent = entries[draw % entries.length]!;
        entries.push(chain.add(headerAfter(parent, { time: parent.header.time + 1 + i }), now));
      });
      for (const entry of entries) t.true(entry.work <= chain.best.work);
      for (let at: ChainHeader | undefined = chain.best; at; at = at.parent) {
        t.is(ancestorOf(chain.best, at.height), at);
        t.true(chain.counts(at));
      }
      const from = entries.at(-1)!;
      const { undone, done } = changeBetween(from, chain.best);
      t.is(done.at(-1) ?? undone.at(-1)?.parent ?? from, chain.best);
    }),
    { numRuns: 30 },
  );
});

test("adding a header requires the current time", (t) => {
  const chain = new HeaderChain(quick);
  const header = headerAfter(chain.best, { time: chain.best.header.time + 600 });
  for (const wall of [undefined, Number.NaN, "now"])
    t.throws(() => chain.add(header, wall as number), { code: "COTERIE_OPTION", message: /Date\.now/ });
  t.is(chain.add(header, now).height, 1);
});
