const seed = 0x811c9dc5;

/**
 * Computes a 32-bit checksum of `bytes[from, to)`, four bytes per step. Each step is a bijection both in the running value and
 * in the word. Damage within one aligned word is therefore always detected, and other damage with probability 1 - 2^-32. It
 * does not detect attacks.
 */
export function check(bytes: Uint8Array, from: number, to: number, start: number = seed): number {
  let value = start | 0;
  let at = from;
  for (; at + 4 <= to; at += 4) {
    value = Math.imul(value ^ wordAt(bytes, at), 0x9e3779b1);
    // Multiplication spreads changes only to higher bits. Folding the high half down lets later steps spread them again.
    value ^= value >>> 15;
  }
  for (; at < to; at++) {
    value = Math.imul(value ^ bytes[at]!, 0x9e3779b1);
    value ^= value >>> 15;
  }
  return value >>> 0;
}

/** Reads four bytes as a signed little-endian number. */
export function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}
