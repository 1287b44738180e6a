/** floor(2^32 * |sin(step + 1)|) for each step. */
const SINES: readonly number[] = [
  0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501, 0x698098d8,
  0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821, 0xf61e2562, 0xc040b340,
  0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8, 0x21e1cde6, 0xc33707d6, 0xf4d50d87,
  0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a, 0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c,
  0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70, 0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039,
  0xe6db99e5, 0x1fa27cf8, 0xc4ac5665, 0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92,
  0xffeff47d, 0x85845dd1, 0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb,
  0xeb86d391,
];
/** Each round repeats four rotations. */
const ROTATIONS: readonly number[] = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];

/** A digest as four little-endian words, each a signed integer. */
type Words = [number, number, number, number];

/** MD5 (RFC 1321), which browsers do not provide. Ketama needs it to spread keys. It is not secure. */
export function md5(bytes: Uint8Array): Words {
  const { length } = bytes;
  const state: Words = [0x67452301, 0xefcdab89 | 0, 0x98badcfe | 0, 0x10325476];
  const block = new Int32Array(16);
  // The padding is the byte 0x80, then zeros, then the number of bits in eight bytes.
  for (let start = 0; start < length + 9; start += 64) {
    block.fill(0);
    for (let at = 0; at < 64 && start + at <= length; at++)
      block[at >> 2]! |= (start + at < length ? bytes[start + at]! : 0x80) << (8 * (at & 3));
    if (start + 64 >= length + 9) {
      block[14] = length << 3;
      block[15] = length / 2 ** 29;
    }
    addBlock(state, block);
  }
  return state;
}

function addBlock(state: Words, block: Int32Array): void {
  let [a, b, c, d] = state;
  for (let step = 0; step < 64; step++) {
    let sum = a + (SINES[step]! | 0);
    if (step < 16) sum += ((b & c) | (~b & d)) + block[step]!;
    else if (step < 32) sum += ((b & d) | (c & ~d)) + block[(5 * step + 1) & 15]!;
    else if (step < 48) sum += (b ^ c ^ d) + block[(3 * step + 5) & 15]!;
    else sum += (c ^ (b | ~d)) + block[(7 * step) & 15]!;
    const rotation = ROTATIONS[4 * (step >> 4) + (step & 3)]!;
    a = d;
    d = c;
    c = b;
    b = (b + ((sum << rotation) | (sum >>> (32 - rotation)))) | 0;
  }
  state[0] = (state[0] + a) | 0;
  state[1] = (state[1] + b) | 0;
  state[2] = (state[2] + c) | 0;
  state[3] = (state[3] + d) | 0;
}
