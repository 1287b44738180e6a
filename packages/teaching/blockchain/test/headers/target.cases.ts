import test from "ava";
import * as fc from "fast-check";
import { bitsOf, targetOf, workOf } from "../../src/core/headers/target.ts";
import { isMined } from "../../src/index.ts";

const beyond = 2n ** 256n;

// Bits, their target, and the bits that encode that target.
const vectors: readonly (readonly [number, bigint, number])[] = [
  [0, 0n, 0],
  [0x00123456, 0n, 0],
  [0x01003456, 0n, 0],
  [0x04800000, 0n, 0],
  [0x01123456, 0x12n, 0x01120000],
  [0x01fedcba, -0x7en, 0x01fe0000],
  [0x02123456, 0x1234n, 0x02123400],
  [0x04123456, 0x12345600n, 0x04123456],
  [0x04923456, -0x12345600n, 0x04923456],
  [0x05009234, 0x92340000n, 0x05009234],
  [0x22000001, 2n ** 248n, 0x20010000],
];

test("bits are decoded and encoded as in Bitcoin", (t) => {
  for (const [bits, target, back] of vectors) {
    t.is(targetOf(bits), target, bits.toString(16));
    t.is(bitsOf(target), back, bits.toString(16));
  }
  t.is(bitsOf(0x80n), 0x02008000);
});

test("no hash meets an invalid target", (t) => {
  for (const bits of [0xff123456, 0x21010000, 0x22000100, 0x23000001]) t.true(targetOf(bits) >= beyond);
  for (const bits of [0xff123456, 0x21010000, 0x04923456, 0]) {
    t.false(isMined("0".repeat(64), bits));
    t.is(workOf(bits), 0n);
  }
  t.is(workOf(0x1d00ffff), 0x100010001n);
  t.is(workOf(0x207fffff), 2n);
});

test("a hash may equal its target, but not exceed it", (t) => {
  const target = targetOf(0x1c05a3f4);
  const hash = (number: bigint): string => number.toString(16).padStart(64, "0");
  t.true(isMined(hash(target), 0x1c05a3f4));
  t.false(isMined(hash(target + 1n), 0x1c05a3f4));
});

test("the compact form never increases a target, and keeps at least two of its bytes", async (t) => {
  await fc.assert(
    fc.property(fc.bigInt({ min: 1n, max: beyond - 1n }), (target) => {
      const back = targetOf(bitsOf(target));
      t.true(back <= target && back > target - (target >> 14n) - 1n);
      t.is(bitsOf(back), bitsOf(target));
    }),
  );
});
