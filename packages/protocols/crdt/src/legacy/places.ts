/** Finds the parts that the formats 3 to 8 name. */
import type { Entry } from "../document/entries/entry.ts";
import { below, namesOf, UnknownPartError } from "../document/entries/key-lookup.ts";
import type { AnyLattices } from "../document/lattices/lattices.ts";
import { checkRoot, fieldFor } from "../document/schema/hidden-fields.ts";
import type { Kinds } from "../document/schema/kinds.ts";
import { isCustom, unknownCodec } from "../document/schema/signature.ts";
import { type Layout, ownCodec } from "../document/schema/stored-codecs.ts";
import { InvalidUpdateError } from "../errors.ts";
import type { Codec } from "../kernel/codec.ts";

/** A guess for the values of a custom codec that the program lacks: most write a length and that many bytes. */
const asBlock: Codec<unknown> = {
  write() {},
  read(reader) {
    try {
      return reader.block();
    } catch (cause) {
      throw new UnknownPartError("a field with a custom codec", { cause });
    }
  },
};

/** A part, and how its writer has stored the values. */
export interface Place {
  readonly entry: Entry;
  readonly layout: Layout;
}

export function placeWith(entry: Entry, signature: number | undefined): Place {
  return { entry, layout: signature === undefined || isCustom(signature) ? asBlock : signature };
}

/** Finds the parts for a writer's keys, and adds the hidden fields. */
export class Places {
  readonly #lattices: AnyLattices;
  readonly #kinds: Kinds | undefined;
  /** The last part whose codec the program lacks. */
  guessed: Entry | undefined;

  constructor(lattices: AnyLattices, kinds: Kinds | undefined) {
    this.#lattices = lattices;
    this.#kinds = kinds;
    if (kinds) checkRoot(lattices, kinds.signature);
  }

  at(key: string): Place {
    let [at, kinds]: [Entry | undefined, Kinds | undefined] = [this.#lattices.top, this.#kinds];
    for (const name of namesOf(key)) {
      const isField: boolean = name !== 0 && at.shape.values === undefined;
      if (isField) kinds = kinds?.fields.get(name as string);
      at = isField && kinds ? fieldFor(this.#lattices, at, name as string, kinds.signature) : below(at, name);
      if (at === undefined) throw new UnknownPartError(key);
    }
    if (!at.shape.isPart) throw new InvalidUpdateError(`this document's schema has no part at ${key}`);
    if (ownCodec(at.shape) === unknownCodec) this.guessed = at;
    return placeWith(at, kinds?.signature);
  }
}
