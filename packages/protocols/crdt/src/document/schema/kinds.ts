import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { getOrCreate } from "../../collections.ts";
import { CorruptBytesError } from "../../errors.ts";
import type { Entry } from "../entries/entry.ts";
import { isMap } from "./signature.ts";

export const DEPTH_MAX = 256;

/** The part of the writer's schema that some bytes use: a signature, and the fields if it ends in a map. */
export interface Kinds {
  readonly signature: number;
  readonly fields: Map<string, Kinds>;
}

export function bareKinds(signature: number): Kinds {
  return { signature, fields: new Map() };
}

/** Adds the fields on the path to an entry; returns the kinds of the last one. */
export function addKinds(root: Kinds, { above, name, shape }: Entry): Kinds {
  if (above === undefined) return root;
  const outer = addKinds(root, above);
  if (name === 0 || above.shape.values !== undefined) return outer;
  return getOrCreate(outer.fields, name, () => bareKinds(shape.signature));
}

/** Layout: the signature; for a map, the number of fields, and each field's name and kinds, sorted by name. */
export function encodeKinds(root: Kinds): Uint8Array {
  const writer = new Writer();
  const write = ({ signature, fields }: Kinds): void => {
    writer.uint(signature);
    if (isMap(signature)) writer.uint(fields.size);
    for (const name of [...fields.keys()].sort()) {
      writer.text(name);
      write(fields.get(name)!);
    }
  };
  write(root);
  return writer.bytes();
}

/** Throws CorruptBytesError. */
export function decodeKinds(bytes: Uint8Array): Kinds {
  const reader = new Reader(bytes);
  const read = (depth: number): Kinds => {
    if (depth > DEPTH_MAX) throw new CorruptBytesError("fields are nested too deeply");
    const kinds = bareKinds(reader.uint());
    for (let left = isMap(kinds.signature) ? reader.count(2) : 0; left > 0; left--)
      kinds.fields.set(reader.text(), read(depth + 1));
    return kinds;
  };
  const root = read(0);
  reader.finish();
  return root;
}
