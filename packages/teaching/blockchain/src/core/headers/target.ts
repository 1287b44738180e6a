import type { Hash } from "./hash.ts";

const beyond: bigint = 2n ** 256n;

/**
 * Decodes a target, the maximum value of a hash. Bits are a floating-point number with base 256: one byte of exponent, one
 * sign bit, and 23 bits of mantissa. Some values encode invalid targets, below 1 or above 2^256.
 */
export function targetOf(bits: number): bigint {
  const size = bits >>> 24;
  const word = bits & 0x7fffff;
  const target = size <= 3 ? BigInt(word >>> (8 * (3 - size))) : BigInt(word) << BigInt(8 * (size - 3));
  return bits & 0x800000 ? -target : target;
}

/** Encodes a target in compact form, which keeps its first two or three bytes. */
export function bitsOf(target: bigint): number {
  const amount = target < 0n ? -target : target;
  let size = Math.ceil(amount.toString(16).length / 2);
  if (amount === 0n) return 0;
  let word = Number(size <= 3 ? amount << BigInt(8 * (3 - size)) : amount >> BigInt(8 * (size - 3)));
  // The highest bit of the mantissa is the sign.
  if (word & 0x800000) {
    word >>>= 8;
    size++;
  }
  return ((size << 24) | word | (target < 0n && word !== 0 ? 0x800000 : 0)) >>> 0;
}

/** Returns the average number of hashes needed to meet a target. The sum over a chain is its total work. */
export function workOf(bits: number): bigint {
  const target = targetOf(bits);
  return target > 0n && target < beyond ? beyond / (target + 1n) : 0n;
}

/** Whether a hash meets the target. */
export function isMined(hash: Hash, bits: number): boolean {
  const target = targetOf(bits);
  return target > 0n && target < beyond && BigInt(`0x${hash}`) <= target;
}
