/** A value in ASN.1's encoding DER. */
export interface Der {
  readonly tag: number;
  readonly content: Buffer;
  /** The tag, the length and the content. */
  readonly encoded: Buffer;
}

/** Reads the first value of `bytes`. Throws `RangeError` if it is incomplete. */
export function readDer(bytes: Buffer): Der {
  const first = bytes.readUInt8(1);
  const lengthBytes = first < 0x80 ? 0 : first - 0x80;
  const start = 2 + lengthBytes;
  const end = start + (first < 0x80 ? first : bytes.readUIntBE(2, lengthBytes));
  if (end > bytes.length) throw new RangeError("the data ends too early");
  return { tag: bytes[0]!, content: bytes.subarray(start, end), encoded: bytes.subarray(0, end) };
}

/** The values in a sequence, a set or an explicit tag. */
export function partsOf(value: Der | undefined): Der[] {
  if (value === undefined) throw new RangeError("a value is missing");
  const parts: Der[] = [];
  for (let rest = value.content; rest.length > 0; rest = rest.subarray(parts.at(-1)!.encoded.length))
    parts.push(readDer(rest));
  return parts;
}

/** An object identifier, such as `2.5.4.3`. */
export function oidOf(value: Der | undefined): string {
  const numbers: bigint[] = [];
  let number = 0n;
  for (const byte of value?.content ?? []) {
    number = (number << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0n;
  }
  const [both = 0n, ...others] = numbers;
  const first = both < 80n ? both / 40n : 2n;
  return [first, both - 40n * first, ...others].join(".");
}
