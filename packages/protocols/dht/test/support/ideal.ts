import { Fingers } from "../../src/core/chord/fingers.ts";
import type { Pointers } from "../../src/core/chord/pointers.ts";
import { hopTowards, Lookup } from "../../src/core/chord/routing.ts";
import type { Identifier } from "../../src/core/identifiers.ts";
import { KnownRing } from "../../src/core/known-ring.ts";
import type { Contact } from "../../src/gen/dht.ts";

interface Member {
  readonly pointers: Pointers;
  readonly fingers: Fingers;
}

/** A ring whose pointers are all correct, with lookups that need no messages. */
export class IdealRing {
  readonly ring: KnownRing;
  readonly members: ReadonlyMap<Identifier, Member>;
  readonly #bits: number;

  constructor(places: readonly Identifier[], bits: number, successors: number, withFingers = true) {
    this.#bits = bits;
    this.ring = new KnownRing(places.map((id) => ({ id, node: String(id), address: "" })));
    this.members = new Map(
      this.ring.members.map((self) => {
        const pointers = {
          self,
          predecessor: this.ring.predecessor(self.id),
          successors: this.ring.successors((self.id + 1) % 2 ** bits, successors),
        };
        const fingers = new Fingers(self.id, bits);
        for (let i = 0; withFingers && i < bits; i++)
          fingers.set(i, this.ring.successors(fingers.start(i), 1)[0]!);
        return [self.id, { pointers, fingers }];
      }),
    );
  }

  /** The nodes asked, in order, and the owner. */
  lookup(id: Identifier, from: Identifier): { readonly path: Identifier[]; readonly owner: Identifier } {
    const lookup = new Lookup(id, this.#bits, []);
    let asked: Contact | undefined = this.members.get(from)!.pointers.self;
    while (lookup.owners === undefined && asked) {
      const { pointers, fingers } = this.members.get(asked.id)!;
      lookup.heard(asked, hopTowards(id, pointers, fingers, this.#bits));
      if (lookup.owners === undefined) asked = lookup.next();
    }
    return { path: lookup.path.map((one) => one.id), owner: lookup.owners![0]!.id };
  }
}
