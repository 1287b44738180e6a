/**
 * -ln(u) for u above 0 and at most 1, and Infinity for 0. It is exponentially distributed when u is uniform.
 *
 * `Math.log` may differ in its last bit between engines and processors, and one bit can change which node owns a key.
 * This function uses only additions, multiplications and divisions, whose results IEEE 754 defines to the bit: u is
 * doubled into [2/3, 4/3), where ln m = 2 artanh((m - 1) / (m + 1)) converges fast.
 */
export function negativeLog(u: number): number {
  if (u <= 0) return Infinity;
  let mantissa = u;
  let doublings = 0;
  while (mantissa < 2 / 3) {
    mantissa *= 2;
    doublings += 1;
  }
  const s = (mantissa - 1) / (mantissa + 1);
  const q = s * s;
  const tail = ((((q * (1 / 21) + 1 / 19) * q + 1 / 17) * q + 1 / 15) * q + 1 / 13) * q + 1 / 11;
  const series = ((((tail * q + 1 / 9) * q + 1 / 7) * q + 1 / 5) * q + 1 / 3) * q + 1;
  return doublings * Math.LN2 - 2 * s * series;
}

/** Maps a 32-bit score to a number between 0 and 1, never 0 or 1. */
export function toUnitInterval(score: number): number {
  return ((score >>> 0) + 0.5) / 4_294_967_296;
}
