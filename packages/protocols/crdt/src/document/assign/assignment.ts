import type { Entry } from "../entries/entry.ts";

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

/** Lets hidden fields follow a value from one `listOf` to another. */
export interface Moves {
  /** The removed values that may have hidden fields, by their summaries. */
  readonly removed: Map<string, Entry[]>;
  /** One for each new value. They run when everything is planned, and nothing is written. */
  readonly claims: (() => void)[];
}
