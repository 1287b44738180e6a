import * as fc from "fast-check";
import { Reader, Writer } from "../../src/index.ts";

export type Mutation = readonly [at: number, value: number, what: string];

export const mutations: fc.Arbitrary<Mutation[]> = fc.array(
  fc.tuple(fc.nat(), fc.nat(255), fc.constantFrom("set", "cut", "insert", "swell")),
  { minLength: 1, maxLength: 4 },
);

/** Changes some bytes. */
export function altered(bytes: Uint8Array, changes: readonly Mutation[]): Uint8Array {
  let inside = [...bytes];
  for (const [n, value, what] of changes) {
    const at = n % Math.max(1, inside.length);
    if (what === "set") inside[at] = value;
    else if (what === "cut") inside.splice(at, 1 + (value % 5));
    else if (what === "insert") inside.splice(at, 0, value);
    else inside = [...inside.slice(0, at), 0xff, 0xff, 0xff, 0xff, 0x0f, ...inside.slice(at + 1)];
  }
  return Uint8Array.from(inside);
}

/** Changes some bytes and corrects the checksum, as a malicious peer would. */
export function resealed(bytes: Uint8Array, changes: readonly Mutation[]): Uint8Array {
  const writer = new Writer();
  const isOfDocument = bytes[0] === 0xc7 || bytes[0] === 0xc9;
  if (isOfDocument && bytes[1] === 6) {
    // A raw document of 1.2.0 is a file and its updates, each with a checksum of its own.
    const reader = Reader.sealed(bytes);
    writer.raw(reader.raw(3));
    const inner = [reader.block(), ...Array.from({ length: reader.count() }, () => reader.block())];
    for (const [number, one] of inner.entries()) {
      writer.block(
        resealed(
          one,
          changes.filter(([at]) => at % inner.length === number),
        ),
      );
      if (number === 0) writer.uint(inner.length - 1);
    }
  } else if (bytes[1] === 7) {
    // The format 7 of 1.2.0 contains other bytes with a checksum of their own.
    const reader = Reader.sealed(bytes);
    writer.raw(reader.raw(2));
    const inner = reader.block();
    const isInside = ([at]: Mutation): boolean => at % bytes.length < inner.length - 4;
    writer.block(resealed(inner, changes.filter(isInside)));
    writer.raw(
      altered(
        reader.raw(reader.left),
        changes.filter((one) => !isInside(one)),
      ),
    );
  } else writer.raw(altered(bytes.subarray(0, -4), changes));
  return writer.sealed();
}
