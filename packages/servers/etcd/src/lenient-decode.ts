import { BinaryReader } from "@bufbuild/protobuf/wire";

/** The largest number of fields in one request that may be too large for a number. */
const clampedMax = 32;

/** Reads some 64-bit fields, which it knows by their position, as the nearest safe integer. */
class ClampingReader extends BinaryReader {
  readonly #clamped: ReadonlySet<number>;
  /** The position of the last 64-bit field, if that field was not a safe integer. */
  unsafeAt: number | undefined;

  constructor(bytes: Uint8Array, clamped: ReadonlySet<number>) {
    super(bytes);
    this.#clamped = clamped;
  }

  override int64(): bigint | string {
    const at = this.pos;
    const value = super.int64();
    if (this.#clamped.has(at)) return String(Math.sign(Number(value)) * Number.MAX_SAFE_INTEGER);
    this.unsafeAt = Number.isSafeInteger(Number(value)) ? undefined : at;
    return value;
  }
}

/**
 * Decodes a request in which a limit, a revision or a TTL may be beyond 2^53. Clients send the largest 64-bit integer to say
 * "no limit", but the generated code throws for it. Lease ids are strings, so they never throw and are never changed.
 */
export function decodeLeniently<T>(
  codec: { decode(input: Uint8Array | BinaryReader): T },
  bytes: Uint8Array,
): T {
  try {
    return codec.decode(bytes);
  } catch {
    const clamped = new Set<number>();
    for (;;) {
      const reader = new ClampingReader(bytes, clamped);
      try {
        return codec.decode(reader);
      } catch (error) {
        if (reader.unsafeAt === undefined || clamped.size === clampedMax) throw error;
        clamped.add(reader.unsafeAt);
      }
    }
  }
}
