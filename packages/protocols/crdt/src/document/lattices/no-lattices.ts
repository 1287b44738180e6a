import type { MutableCausalContext } from "@coterie/clocks";
import { equalBytes } from "@coterie/ports";
import { Entry } from "../entries/entry.ts";
import { lacksType } from "../schema/hidden-fields.ts";
import type { Shape } from "../schema/shape.ts";
import type { AnyLattices, OutgoingState } from "./lattices.ts";

/** An empty causal context, encoded. */
const EMPTY = Uint8Array.of(18, 0, 160, 149, 71, 116);

/** Replaces the lattices in a program that includes none. */
export class NoLattices implements AnyLattices {
  readonly top: Entry;
  emptied = 0;

  constructor(shape: Shape) {
    this.top = new Entry(undefined, "", shape, { isEmpty: true } as MutableCausalContext);
  }

  apply(): void {}

  merge(): Entry[] {
    return [];
  }

  encodedContext(): Uint8Array {
    return EMPTY;
  }

  readContext(bytes: Uint8Array): undefined {
    if (!equalBytes(bytes, EMPTY)) throw lacksType(undefined);
  }

  entries(): Entry[] {
    return [];
  }

  state(): OutgoingState {
    return { events: new Map(), stores: [] };
  }

  clear(): void {}

  forget(): void {}
}
