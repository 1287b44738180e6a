import type { Entry } from "../entries/entry.ts";
import type { Shape } from "../schema/shape.ts";

/** Field names, record keys and list indexes that lead to a value. */
export type ValuePath = readonly (string | number)[];

/** Writes a difference that was validated before. Undefined if there is no difference. */
export type Write<View = never> = ((view: View) => void) | undefined;

/** A place in a document, and the value that it must get. */
export interface Assignment {
  readonly entry: Entry;
  readonly path: ValuePath;
  /** The rest of the path to `value`. Everything beside this path stays as it is. */
  readonly rest: ValuePath;
  readonly value: unknown;
  /** Set by `restore`: flags, counters, registers, sets and trees that cannot take their value stay as they are. */
  readonly skipsRefused?: boolean;
  readonly moves?: Moves;
}

/** Lets hidden fields follow an item to another key or list. */
export interface Moves {
  /** The outermost removed items that may have hidden fields. */
  readonly removed: Entry[];
  /** All new items. Each is followed by those inside it. */
  readonly added: NewItem[];
}

export interface NewItem {
  readonly path: ValuePath;
  readonly shape: Shape;
  readonly value: unknown;
  /** The number of new items inside it. */
  inside: number;
  /** Writes the hidden fields of its original. */
  copy?: (to: Entry) => void;
}
