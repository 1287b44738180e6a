/** 2^32, the number of different hashes. */
export const HASHES = 4_294_967_296;

/**
 * MurmurHash3's 32-bit finalizer: a bijection of the 32-bit integers in which every input bit flips every output bit
 * with a probability close to one half. Returns a signed integer; `>>> 0` makes it a hash.
 */
export function mix(value: number): number {
  let h = value;
  h ^= h >>> 16;
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return h ^ (h >>> 16);
}

/**
 * Maps a hash (signed or not) evenly to 0 .. count - 1 by its high bits. Cheaper than a remainder, exact in a double for
 * every count up to 2^20, and monotonic: each result corresponds to one range of hashes.
 */
export function scale(hash: number, count: number): number {
  // `| 0` truncates in one instruction. Math.floor takes two and a check.
  return (((hash >>> 0) * count) / HASHES) | 0;
}

/** The smallest hash that `scale` maps to `cell`; for `cell === count`, 2^32. */
export function cellStart(cell: number, count: number): number {
  return Math.ceil((cell * HASHES) / count);
}
