import { nextBits } from "../../src/core/headers/difficulty.ts";
import { medianTime } from "../../src/core/headers/rules.ts";
import { workOf } from "../../src/core/headers/target.ts";
import { bitcoin, type ChainHeader, HeaderChain, hashHeader, isMined } from "../../src/index.ts";
import { mainnetHeaders, withMainnet } from "../support/mainnet.ts";

const now = Date.UTC(2025, 0);
const period = bitcoin.difficulty.period;

// Total work up to a height, inclusive, as published by other sources.
const works = new Map([
  [0, 0x100010001n],
  [2_015, 0x7e007e007e0n],
  [2_016, 0x7e107e107e1n],
  [32_255, 0x7e007e007e00n],
  [32_256, 0x7e01acd42dd2n],
  [68_543, 0x67127f0749ce0n],
  [68_544, 0x671dd7c3f2badn],
  [411_264, 0x18ed4d8ace1e1d2a7c864an],
  [822_528, 0x624c5a3c876e3e6fffd9c800n],
  [830_592, 0x6a70fe70f2873330c7529db0n],
  [832_608, 0x6cba5548513889a0030bd7b4n],
]);

withMainnet("every real header is taken in where its place is, and the stale blocks lose [slow]", (t) => {
  const headers = mainnetHeaders();
  const early = new HeaderChain(bitcoin);
  const first = headers.find(({ height }) => height === 822_528)!;
  const late = new HeaderChain(bitcoin, { checkpoint: { ...first, work: 0x624c5a3c876e3e6fffd9c800n } });
  const stale: ChainHeader[] = [];
  const seen = new Map<number, ChainHeader[]>();
  for (const { height, header } of headers) {
    const chain = height <= 10_236 ? early : height >= 822_528 && height <= 830_592 ? late : undefined;
    if (!chain) continue;
    const entry = chain.add(header, now);
    t.is(entry.height, height);
    seen.set(height, [...(seen.get(height) ?? []), entry]);
  }
  for (const entries of seen.values())
    stale.push(...entries.filter((entry) => !early.counts(entry) && !late.counts(entry)));
  t.deepEqual(
    stale.map(({ height }) => height),
    [822_941, 823_226, 823_653, 823_672, 824_205, 824_221, 826_152, 826_263, 827_853],
  );
  t.is(early.best.height, 10_236);
  t.is(late.best.height, 830_592);
  for (const height of [0, 2_015, 2_016]) t.is(early.at(height)!.work, works.get(height)!);
  t.is(late.best.work, works.get(830_592)!);
  t.true(medianTime(late.best)! < late.best.header.time);
});

withMainnet("every retarget there ever was, and the work of each period", (t) => {
  const headers = mainnetHeaders();
  const at = new Map(headers.map(({ height, header }) => [height, header]));
  let retargets = 0;
  for (const { height, header } of headers) {
    t.true(isMined(hashHeader(header), header.bits) && header.bits <= 0x1d00ffff, `${height}`);
    if (height === 0 || height % period !== 0) continue;
    const last = at.get(height - 1)!;
    const took = last.time - at.get(height - period)!.time;
    t.is(header.bits, nextBits(last.bits, took, { seconds: 1_209_600, easiest: 0x1d00ffff }), `${height}`);
    retargets++;
  }
  t.is(retargets, 413);
  // All headers of a period have the same bits, so the first one is enough to calculate their work.
  let work = 0n;
  const seen = new Map<number, bigint>();
  for (let height = 0; height <= 832_608; height += period) {
    const each = workOf(at.get(height)!.bits);
    seen.set(height, work + each);
    work += BigInt(period) * each;
    seen.set(height + period - 1, work);
  }
  for (const [height, total] of works) t.is(seen.get(height), total, `${height}`);
});
