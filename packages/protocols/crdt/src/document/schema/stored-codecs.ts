/**
 * A document stores each value of a custom codec with its length, so that a program without that codec can keep it. A custom codec
 * counts as equal to every other, so a writer may have stored the values of a field in another way than the reader does.
 */
import type { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { getOrCreate } from "../../collections.ts";
import { CorruptBytesError } from "../../errors.ts";
import { type Codec, readWith } from "../../kernel/codec.ts";
import type { DotStore } from "../../kernel/dot-store.ts";
import type { LeafSchema, ListSchema } from "./schema.ts";
import type { Shape } from "./shape.ts";
import { builtInCodec, codecOf, isBuiltIn, makers, unknownCodec } from "./signature.ts";
import { CUSTOM } from "./signature-bits.ts";

const stored = new WeakMap<Codec<unknown>, Codec<unknown>>();

/** The codec with which a document stores the values of a part. */
export function storedCodec<T>(codec: Codec<T>): Codec<T> {
  if (isBuiltIn(codec)) return codec;
  return getOrCreate(stored, codec, () => ({
    write(writer, value) {
      const inner = new Writer();
      const result = codec.write(inner, value as T);
      writer.uint(inner.length);
      writer.append(inner);
      return result;
    },
    read: (reader) => readAll(codec, reader.section()),
    isUnordered: true,
  })) as Codec<T>;
}

function readAll<T>(codec: Codec<T>, reader: Reader): T {
  const value = readWith(codec, reader);
  reader.finish();
  return value;
}

export function ownCodec({ leaf, sequence }: Shape): Codec<unknown> | undefined {
  return leaf ? leaf.codec : (sequence as ListSchema<unknown> | undefined)?.codec;
}

/** How a writer has stored values: with the built-in codec of this number, with lengths for CUSTOM, or as this codec reads them. */
export type Layout = number | Codec<unknown>;

/** A codec that reads a writer's values of a part, and writes them as this replica does. Undefined if the part's own one does. */
export function codecFor(shape: Shape, layout: Layout): Codec<unknown> | undefined {
  const own = ownCodec(shape);
  const hasLengths = typeof layout === "number" && codecOf(layout) === CUSTOM;
  if (own === undefined || hasLengths !== isBuiltIn(own)) return undefined;
  const written = typeof layout === "number" ? builtInCodec(layout) : layout;
  return getOrCreate(
    getOrCreate(foreign, own, () => new Map()),
    written,
    () => {
      const read = (reader: Reader): unknown => {
        if (hasLengths) return readAll(own, reader.section());
        if (own !== unknownCodec) return readWith(own, reader);
        const start = reader.fork();
        written!.read(reader);
        return own.read(start.take(reader.at - start.at));
      };
      const codec = { write: storedCodec(own).write, read, isUnordered: true };
      stored.set(codec, codec);
      return codec;
    },
  );
}

const foreign = new WeakMap<Codec<unknown>, Map<Codec<unknown> | undefined, Codec<unknown>>>();
const stores = new WeakMap<Codec<unknown>, Map<string, DotStore<unknown>>>();

/** What reads a writer's store of a lattice. Throws CorruptBytesError for a text or list. */
export function dotsFor(shape: Shape, layout: Layout): DotStore<unknown> {
  if (shape.dots === undefined) throw new CorruptBytesError("a text or list is encoded as a lattice");
  const codec = layout === shape.signature ? undefined : codecFor(shape, layout);
  if (codec === undefined) return shape.dots;
  const { kind } = shape.schema;
  const made = (): DotStore<unknown> =>
    (makers.get(kind)!(codec as never) as LeafSchema<string, unknown, unknown>).leaf.dots;
  return getOrCreate(
    getOrCreate(stores, codec, () => new Map()),
    kind,
    made,
  );
}
