import test from "ava";
import { drawChain } from "../../src/core/draw-chain.ts";
import { asert, asertBits, retarget } from "../../src/core/headers/difficulty.ts";
import { isHash } from "../../src/core/headers/hash.ts";
import { HeaderChain } from "../../src/core/headers/header-chain.ts";
import { bitcoin, medianTime, regtest, testnet4 } from "../../src/core/headers/rules.ts";
import { networkRules } from "../../src/core/ledger/network.ts";
import { merkleProof, rootOf } from "../../src/core/merkle.ts";
import { now } from "../support/chains.ts";
import { headerAfter } from "../support/mined.ts";

function branch(chain, from, length, about = () => ({})) {
  let last = from;
  for (let i = 0; i < length; i++) last = chain.add(headerAfter(last, about(last)), now);
  return last;
}

const variant = (digit) => () => ({ merkleRoot: digit.repeat(64) });

test("the median time needs eleven headers, unless the chain has fewer", (t) => {
  const medians = (chain) =>
    [0, 3, 10, 11].map(
      (length) => (medianTime(branch(chain, chain.first, length)) - regtest.genesis.time) / 600,
    );
  t.deepEqual(medians(new HeaderChain(regtest)), [0, 2, 5, 6]);
  const checkpoint = { height: 100, header: regtest.genesis, work: 1n };
  t.deepEqual(medians(new HeaderChain(regtest, { checkpoint })), [Number.NaN, Number.NaN, 5, 6]);
});

test("each public network demands its header versions from the right height on", (t) => {
  const accepts = (rules, height, version) => {
    const chain = new HeaderChain(
      { ...regtest, versions: rules.versions },
      { checkpoint: { height: height - 1, header: regtest.genesis, work: 1n } },
    );
    try {
      return Boolean(branch(chain, chain.first, 1, () => ({ version })));
    } catch {
      return false;
    }
  };
  for (const [height, version] of [
    [227_931, 2],
    [363_725, 3],
    [388_381, 4],
  ])
    t.deepEqual(
      [
        accepts(bitcoin, height - 1, version - 1),
        accepts(bitcoin, height, version - 1),
        accepts(bitcoin, height, version),
      ],
      [true, false, true],
    );
  t.deepEqual([accepts(testnet4, 1, 3), accepts(testnet4, 1, 4)], [false, true]);
});

test("a private chain gets harder if blocks are early, and easier if they are late", (t) => {
  const rules = networkRules({ name: "n", blockSeconds: 60, firstTries: 16, reward: 1, blockBytesMax: 999 });
  const workAfter = (seconds) => {
    const chain = new HeaderChain(rules);
    const timed = (parent) => ({
      time: parent.height === 0 ? 1_000_000 : parent.header.time + seconds,
      bits: rules.difficulty.next(parent, 0),
    });
    const last = branch(chain, chain.first, 18, timed);
    return Number(last.work - last.parent.work);
  };
  t.deepEqual([1, 60, 180].map(workAfter), [22, 16, 8]);
});

test("ASERT counts from its anchor, and Bitcoin's rule keeps the bits within a period", (t) => {
  const options = { seconds: 600, halfLifeSeconds: 6_000, easiest: 0x1d00ffff };
  const rule = asert({ ...options, anchor: { height: 10, bits: 0x1c00ffff, parentTime: 5_000 } });
  t.is(rule.next({ height: 12, header: { time: 12_800 } }), asertBits(0x1c00ffff, 7_800, 2, options));
  t.is(rule.next({ height: 12, header: { time: 12_800 } }), 0x1c01fffe);
  t.is(
    retarget({ period: 4, seconds: 9, easiest: 1 }).next({ height: 5, header: { bits: 7, time: 0 } }, 9_999),
    7,
  );
});

test("when there are too many side branches, those with the least work go first", (t) => {
  const chain = new HeaderChain(regtest, { sidesMax: 10 });
  const best = branch(chain, chain.first, 8);
  const sides = [5, 1, 4].map((length, i) => branch(chain, chain.first, length, variant(`${i}`)));
  t.is(chain.size, 19);
  const last = branch(chain, chain.at(6), 1, variant("f"));
  t.deepEqual(
    [best, ...sides, last].map(({ hash }) => chain.get(hash) !== undefined),
    [true, true, false, true, true],
  );
  t.is([...chain.tips].length, 4);
});

test("a hash has exactly 64 digits, and a proof a position within its tree", (t) => {
  const hashes = ["a", "b"].map((digit) => digit.repeat(64));
  t.deepEqual([hashes[0], `${hashes[0]}a`, `x${hashes[0]}`, [hashes[0]]].map(isHash), [
    true,
    false,
    false,
    false,
  ]);
  for (const pos of [2, -2])
    t.throws(() => rootOf(hashes[0], { ...merkleProof(hashes, 0), pos }), { message: /Position/ });
});

test("a drawing keeps the characters of its title, and reuses a row for forks that are far apart", (t) => {
  const chain = new HeaderChain(regtest);
  branch(chain, chain.first, 7);
  for (const [i, height] of [0, 1, 4].entries()) branch(chain, chain.at(height), 1, variant(`${i}`));
  const svg = drawChain(chain, { title: '<&">' });
  t.true(svg.includes("<title>&lt;&amp;&quot;&gt;</title>"));
  const rows = [...svg.matchAll(/<rect class="lost" x="\d+" y="(\d+)"/g)].map(([, y]) => (y - 20) / 74);
  t.deepEqual(rows, [1, 2, 1]);
  const width = Number(/width="(\d+)"/.exec(svg)[1]);
  t.true([...svg.matchAll(/class="work" x="(\d+)"/g)].every(([, x]) => Number(x) + 100 < width));
});

test("after an invalid block, the remaining branch with the most work is the best", (t) => {
  const chain = new HeaderChain(regtest);
  const tips = [1, 4, 3, 2].map((length, i) => branch(chain, chain.first, length, variant(`${i}`)));
  chain.condemn(chain.at(1).hash);
  t.is(chain.best, tips[2]);
});
