/**
 * Versions up to 0.3.0 wrote no kinds. A text or list still tells its type, and a lattice is tried with each built-in layout. A
 * field gets a kind only if exactly one fits all its parts.
 */
import { Reader } from "../bytes/reader.ts";
import { getOrCreate } from "../collections.ts";
import { Entry } from "../document/entries/entry.ts";
import { below, namesOf } from "../document/entries/key-lookup.ts";
import { storedPart } from "../document/formats/parts.ts";
import { addKinds, bareKinds, type Kinds } from "../document/schema/kinds.ts";
import { type Shape, shapeOf } from "../document/schema/shape.ts";
import { codecOf, isMap, isSameKind, partWith, signatureOf } from "../document/schema/signature.ts";
import { INFERRED, NUMBER } from "../document/schema/signature-bits.ts";
import { dotsFor } from "../document/schema/stored-codecs.ts";
import { CorruptBytesError } from "../errors.ts";
import { bytes as block, integer, json, number, text } from "../kernel/codec.ts";
import { readDot } from "../kernel/dots.ts";
import type { Keyed } from "./keyed.ts";
import type { Encoded } from "./keyed-lattices.ts";
import { placeWith } from "./places.ts";

/** Of the codecs with the same layout, the more general one comes first. */
const latticeKinds = (): number[] =>
  [
    ...["enableWinsFlag", "movableTree", "boundedCounter"].map((type) => signatureOf(type)),
    ...["lwwRegister", "mvRegister"].flatMap((type) =>
      [block, json, integer, number].map((codec) => signatureOf(type, codec)),
    ),
    ...["orSet", "removeWinsSet"].flatMap((type) =>
      [json, text, integer, number].map((codec) => signatureOf(type, codec)),
    ),
  ].map((signature) => signature + INFERRED);
/** The types of texts and lists, by their tag. */
const SEQUENCES = ["", "text", "list", "movableList", "richText"];
const TAG_AT = 2;

/** The kinds of the fields that the schema lacks or has in another kind; undefined if the length of a part cannot be inferred. */
export function inferKinds({ state, base, changes, parts }: Keyed, top: Entry): Kinds | undefined {
  return attempt(() => {
    const inference = new Inference(top);
    for (const one of [state, base?.state]) if (one?.bytes.length) inference.lattices(one, true);
    for (const change of changes.values()) inference.lattices(change, false);
    for (const [key, part] of parts) inference.sequence(key, part);
    return inference.kinds();
  });
}

class Inference {
  readonly #top: Entry;
  readonly #kinds: Kinds;
  readonly #latticeKinds = latticeKinds();
  readonly #shapes = new Map<number, Shape>();
  /** The signatures that fit so far, by map and field. */
  readonly #fitting = new Map<Kinds, Map<string, readonly number[]>>();

  constructor(top: Entry) {
    this.#top = top;
    this.#kinds = bareKinds(top.shape.signature);
  }

  /** Examines a state or a change. */
  lattices({ bytes, lengths: known }: Encoded, isState: boolean): void {
    const reader = new Reader(bytes);
    if (isState) reader.block();
    const count = reader.count(2);
    for (let at = 0; at < count; at++) {
      const key = reader.text();
      const path = namesOf(key);
      const given = known?.[at] ?? (at === count - 1 ? reader.left : undefined);
      const lengthAs = (shape: Shape): number | undefined =>
        attempt(() => {
          const trial = new Reader(bytes, reader.at);
          for (let left = isState ? 0 : trial.count(3); left > 0; left--) readDot(trial);
          dotsFor(shape, placeWith(this.#top, undefined).layout).read(trial);
          const length = trial.at - reader.at;
          const ends = given === undefined ? JSON.stringify(namesOf(trial.text())) > key : length === given;
          return ends ? length : undefined;
        });
      const own = this.#find(path);
      const length = (own && lengthAs(own.shape)) ?? this.#agreedLength(path, lengthAs) ?? given;
      if (length === undefined) throw new CorruptBytesError(`the length of ${key} is unknown`);
      reader.raw(length);
    }
  }

  #agreedLength(
    path: readonly (string | 0)[],
    lengthAs: (shape: Shape) => number | undefined,
  ): number | undefined {
    const lengths = new Set(
      this.#narrow(path, this.#latticeKinds, (shape) => lengthAs(shape) !== undefined).map((one) =>
        lengthAs(this.#shape(one)),
      ),
    );
    return lengths.size === 1 ? [...lengths][0] : undefined;
  }

  sequence(key: string, bytes: Uint8Array): void {
    const [path, type] = [namesOf(key), SEQUENCES[bytes[TAG_AT]!]];
    if (!type || this.#find(path)?.shape.schema.kind === type) return;
    const isText = type === "text" || type === "richText";
    const all = isText
      ? [signatureOf(type)]
      : [block, json, integer, number].map((codec) => signatureOf(type, codec) + INFERRED);
    const decodes = (shape: Shape): boolean =>
      attempt(() => storedPart(new Entry(this.#top, "", shape), bytes, shape.signature, {})) !== undefined;
    this.#narrow(path, all, (shape) => isText || decodes(shape));
  }

  /** Keys do not tell a map from a record, so only the fields of known maps get a kind. */
  #narrow(
    path: readonly (string | 0)[],
    all: readonly number[],
    fits: (shape: Shape) => boolean,
  ): readonly number[] {
    const [above, name] = [this.#find(path.slice(0, -1)), path.at(-1)];
    const isField = above && typeof name === "string" && !above.shape.values && isMap(above.shape.signature);
    const fields = isField
      ? getOrCreate(this.#fitting, addKinds(this.#kinds, above), () => new Map())
      : undefined;
    const left = (fields?.get(name as string) ?? all).filter((one: number) => fits(this.#shape(one)));
    fields?.set(name as string, left);
    return left;
  }

  kinds(): Kinds {
    for (const [{ fields }, found] of this.#fitting)
      for (const [name, all] of found) {
        // Seven letters of valid JSON also fit a floating-point number, but only one below 1e-269.
        const fitting = all.filter((one) => codecOf(one) !== NUMBER || !all.includes(one - NUMBER));
        if (fitting.length > 0 && fitting.every((one) => isSameKind(one, fitting[0]!)))
          fields.set(name, bareKinds(fitting[0]!));
      }
    return this.#kinds;
  }

  #find(path: readonly (string | 0)[]): Entry | undefined {
    return path.reduce<Entry | undefined>((at, name) => at && below(at, name), this.#top);
  }

  #shape(signature: number): Shape {
    return getOrCreate(this.#shapes, signature, () => shapeOf(partWith(signature)!));
  }
}

/** Undefined if the bytes cannot be read in this way. */
function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
