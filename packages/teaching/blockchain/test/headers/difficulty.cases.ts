import test from "ava";
import { asertBits, nextBits } from "../../src/core/headers/difficulty.ts";

const bitcoins = { seconds: 1_209_600, easiest: 0x1d00ffff };

test("the duration of a period determines the next bits by Bitcoin's rule", (t) => {
  // First time, last time, bits, next bits. The first three rows are heights 32,256, 2,016 and 68,544.
  for (const [first, last, bits, next] of [
    [1_261_130_161, 1_262_152_739, 0x1d00ffff, 0x1d00d86a],
    [1_231_006_505, 1_233_061_996, 0x1d00ffff, 0x1d00ffff],
    [1_279_008_237, 1_279_297_671, 0x1c05a3f4, 0x1c0168fd],
    [1_279_297_671, 1_279_008_237, 0x1c05a3f4, 0x1c0168fd],
    [1_263_163_443, 1_269_211_443, 0x1c387f6f, 0x1d00e1fd],
    // A quarter, rounded by the compact form.
    [0, 0, 0x1c05a3f5, 0x1c0168fd],
  ] as const)
    t.is(nextBits(bits, last - first, bitcoins), next, `${first} to ${last}`);
});

const cash = { seconds: 600, halfLifeSeconds: 172_800, easiest: 0x1d00ffff };

test("ASERT returns the bits of Bitcoin Cash", (t) => {
  // Height and time of a header, and the bits of the next one.
  for (const [height, time, bits] of [
    [661_647, 1_605_449_609, 0x1804e0d0],
    [661_648, 1_605_449_817, 0x1804dedc],
    [700_000, 1_628_514_169, 0x1806071e],
    [800_000, 1_688_286_302, 0x18026aaa],
    [950_000, 1_778_161_041, 0x18017651],
  ] as const)
    t.is(asertBits(0x1804dafe, time - 1_605_447_844, height - 661_647, cash), bits, `after ${height}`);
});

test("ASERT halves the work per half-life behind schedule, and stays within the range of bits", (t) => {
  const bits = 0x1c0ffff0;
  t.is(asertBits(bits, 600, 0, cash), bits);
  t.is(asertBits(bits, 600 + 172_800, 0, cash), 0x1c1fffe0);
  t.is(asertBits(bits, 600 * 1_001 - 172_800, 1_000, cash), 0x1c07fff8);
  t.is(asertBits(bits, 2 ** 32, 0, cash), 0x1d00ffff);
  t.is(asertBits(bits, -(2 ** 32), 2 ** 32 - 1, cash), 0x01010000);
});
