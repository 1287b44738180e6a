import type { Dot } from "@coterie/clocks";
import type { Codec } from "../../kernel/codec.ts";
import type { DotFun } from "../../kernel/dot-fun.ts";
import type { DotSet } from "../../kernel/dot-set.ts";
import type { Causal, DotStore } from "../../kernel/dot-store.ts";
import type { Lattice } from "../../kernel/lattice.ts";

/** Gives a view access to its state in the document. */
export interface Cell<State> {
  readonly replica: string;
  readonly state: State;
  /** The document's wall clock in milliseconds; 0 if the document has no clock. */
  readonly time: number;
  /** The number of document operations seen before this transaction. */
  readonly operations: number;
  /** Whether changes are recorded for undo. */
  readonly isUndone: boolean;
  /** Whether a listener of the document is running. */
  readonly isNotifying?: boolean;
  /** Whether a write would create a record key. */
  readonly lacksKey?: boolean;
  /** Changes the state with a mutator that returns the delta. To undo the change, `inverse` is called. */
  change(mutate: (state: State) => State, inverse?: () => void): void;
}

/** Describes the removal of a key to the lattices below it. */
export interface Remover extends Pick<Cell<unknown>, "replica" | "operations"> {
  /** Whether to remove what an event has written. A redo removes only what its undo has restored. */
  isChosen(event: Dot): boolean;
  /** Whether to store what the removal has seen, so that a concurrent write does not bring it back. */
  readonly leavesNotes: boolean;
}

/** A lattice type as a part of documents: how it is changed, read, and restored after a reset. */
export interface Leaf<View, Value> {
  readonly type: Lattice<Causal<unknown>>;
  readonly dots: DotStore<unknown>;
  /** The codec of a register's values or of a set's elements. */
  readonly codec?: Codec<unknown>;
  view(cell: Cell<Causal<unknown>>): View;
  value(state: unknown): Value;
  /** Whether a state with content appears empty to readers. If this method is missing, all content is visible. */
  isEmpty?(state: unknown): boolean;
  /** The value to keep for `restore`, if that needs more than readers see. */
  saved?(state: unknown): Value;
  /** Whether it shows content by other replicas, if its dots do not tell. */
  hasOthers?(state: unknown, replica: string): boolean;
  /** Resets a state, if removing its dots is not enough. Returns the delta, and the value to keep for `restore`. */
  remove?(state: unknown, remover: Remover): readonly [Causal<unknown>, unknown];
  /** Restores a value that a reset removed, without overwriting later writes by other replicas. */
  restore(view: View, value: Value, cell?: Cell<Causal<unknown>>, wasHidden?: boolean): void;
  /** Discards data that is no longer needed once the writers of all later changes have seen `operations` operations. */
  forget?(state: unknown, operations: number): void;
  /** Discards history although concurrent changes may still arrive; returns the delta, if there is anything to discard. */
  compact?(state: unknown, replica: string): Causal<unknown> | undefined;
}

/**
 * The lattices into which an undo has put content of other replicas back, as events of this replica. A set or flag is listed as
 * soon as an undoable change replaces such content.
 */
export const restoredForOthers: WeakSet<object> = /* @__PURE__ */ new WeakSet();

/** Whether all events were created by this replica. Changes by other replicas must not be undone. */
export function isOwn(dots: DotSet | DotFun<unknown>, replica: string): boolean {
  return dots.every(({ id }) => id === replica);
}
