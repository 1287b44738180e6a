import { runInNewContext } from "node:vm";
import { anyCharacter } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { KeyHash } from "../src/hash/key.ts";
import { negativeLog, toUnitInterval } from "../src/hash/logarithm.ts";
import { cellStart, mix, scale } from "../src/hash/mix.ts";
import { murmur3 } from "../src/index.ts";

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);

// Published values of MurmurHash3_x86_32.
const known: readonly (readonly [string, number, number])[] = [
  ["", 0, 0],
  ["", 1, 0x514e28b7],
  ["", 0xffffffff, 0x81f16f39],
  ["test", 0, 0xba6bd213],
  ["test", 0x9747b28c, 0x704b81dc],
  ["Hello, world!", 0, 0xc0363e43],
  ["Hello, world!", 0x9747b28c, 0x24884cba],
  ["The quick brown fox jumps over the lazy dog", 0, 0x2e4ff723],
  ["The quick brown fox jumps over the lazy dog", 0x9747b28c, 0x2fa826cd],
  ["aaa", 0x9747b28c, 0x283e0130],
  ["ππππππππ", 0x9747b28c, 0xd58063c1],
];

test("murmur3 returns the published values", (t) => {
  for (const [text, seed, hash] of known) {
    t.is(murmur3.bytes(bytesOf(text), seed), hash, text);
    t.is(murmur3.string!(text, seed), hash, text);
  }
  t.is(murmur3.bytes(Uint8Array.of(0x21, 0x43, 0x65, 0x87), 0), 0xf55b516b);
  t.is(murmur3.bytes(Uint8Array.of(0xff, 0xff, 0xff, 0xff), 0), 0x76293b50);
});

test("a string has the hash of its UTF-8 bytes", async (t) => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.string({ unit: anyCharacter })), fc.nat(), (text, seed) => {
      t.is(murmur3.string!(text, seed), murmur3.bytes(bytesOf(text), seed));
    }),
  );
});

test("a string with one non-ASCII character at any position has the hash of its UTF-8 bytes", (t) => {
  for (let before = 0; before < 9; before++) {
    for (let after = 0; after < 9; after++) {
      const text = `${"x".repeat(before)}é${"y".repeat(after)}`;
      t.is(murmur3.string!(text, 0), murmur3.bytes(bytesOf(text), 0));
    }
  }
});

test("an integer has the hash of its int64 bytes", async (t) => {
  await fc.assert(
    fc.property(fc.maxSafeInteger(), fc.nat(), (value, seed) => {
      const bytes = new Uint8Array(8);
      new DataView(bytes.buffer).setBigInt64(0, BigInt(value), true);
      t.is(murmur3.integer!(value, seed), murmur3.bytes(bytes, seed));
    }),
  );
  t.is(murmur3.integer!(-0, 0), murmur3.integer!(0, 0));
});

test("one bit of the input flips each bit of the hash about half the time", (t) => {
  const flips = new Array<number>(32).fill(0);
  const trials = 20_000;
  for (let i = 0; i < trials; i++) {
    const difference = murmur3.integer!(i, 0) ^ murmur3.integer!(i ^ (1 << (i % 20)), 0);
    for (let bit = 0; bit < 32; bit++) flips[bit] = flips[bit]! + ((difference >>> bit) & 1);
  }
  for (const count of flips) t.true(Math.abs(count / trials - 0.5) < 0.02);
});

test("mix has no collisions among 100,000 values", (t) => {
  const seen = new Set<number>();
  for (let i = 0; i < 100_000; i++) seen.add(mix(i * 42_949));
  t.is(seen.size, 100_000);
});

test("cellStart returns the first hash that scale maps to the cell", async (t) => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 1_048_576 }), fc.nat(), (count, pick) => {
      const cell = pick % count;
      const start = cellStart(cell, count);
      t.is(scale(start, count), cell);
      if (start > 0) t.is(scale(start - 1, count), cell - 1);
      t.is(scale(0xffffffff, count), count - 1);
      t.is(cellStart(count, count), 2 ** 32);
    }),
  );
});

test("negativeLog is accurate to a few bits, and falls as scores rise", async (t) => {
  const edges = fc.constantFrom(0, 1, 2, 0x7fffffff, 0x80000000, 0xffffffff);
  await fc.assert(
    fc.property(fc.oneof(fc.integer({ min: 0, max: 0xffffffff }), edges), (score) => {
      const truth = -Math.log((score + 0.5) / 2 ** 32);
      t.true(Math.abs(negativeLog(toUnitInterval(score)) - truth) <= 1e-15 * truth + 1e-25);
      if (score > 0) t.true(negativeLog(toUnitInterval(score)) < negativeLog(toUnitInterval(score - 1)));
    }),
    { numRuns: 500 },
  );
  t.is(negativeLog(1), 0);
  t.is(negativeLog(0), Infinity);
  t.true(Math.abs(negativeLog(1e-300) + Math.log(1e-300)) < 1e-12);
});

test("bytes of another realm are a key", (t) => {
  const hash = new KeyHash({});
  t.is(hash.of(runInNewContext("Uint8Array.of(1, 2)")), hash.of(Uint8Array.of(1, 2)));
});
