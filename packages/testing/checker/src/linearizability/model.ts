/** Returned by a model if an operation is impossible in a state. */
export const illegal: unique symbol = Symbol("illegal");

/** The output of an operation whose result is unknown. */
export const unseen: unique symbol = Symbol("unseen");

/** An output, or `unseen`. */
export type Seen<Output> = Output | typeof unseen;

/** A sequential specification: the behavior of the system if it ran one operation at a time. */
export interface Model<State, Input, Output> {
  /** Used in reports. */
  readonly name: string;
  /** Whether the model supports an input. Other inputs cause a `HistoryError` that names the operation. */
  accepts?(input: unknown): boolean;
  /** Lists the supported inputs, for the message of that error. */
  readonly usage?: string;
  /**
   * Whether an output could have been wrong, for `judged.answers`. Default: whether `step` rejects the output `{}` for this kind
   * of operation in the initial state.
   */
  verifies?(input: Input, output: Output): boolean;
  /** Returns the initial state. `part` is the result of `partition`, if any. */
  initial(part: PartKey | undefined): State;
  /**
   * Returns the state after `input` has returned `output` in `state`, or `illegal` if that is impossible. If `output` is `unseen`, any
   * output is possible. Must not change `state`.
   */
  step(state: State, input: Input, output: Seen<Output>): State | typeof illegal;
  /**
   * Returns the independent part of the system that an operation uses, such as the key of a map. A history is linearizable if
   * each part is, and checking parts is much faster. Returns undefined for an operation on the whole system. One such operation
   * prevents partitioning.
   */
  partition?(input: Input): PartKey | undefined;
  /**
   * Whether an operation with this output never changes any state. Optional: it does not affect verdicts, but avoids most of the search
   * in histories with many reads.
   */
  readOnly?(input: Input, output: Seen<Output>): boolean;
  /**
   * Returns the state that an operation requires and the state that it produces, if these describe the operation completely
   * (see `Access`); otherwise undefined. Optional, but makes histories with many busy clients feasible: the search detects dead
   * ends early, and reads and writes of distinct values are checked in O(n log n).
   */
  access?(input: Input, output: Seen<Output>): Access<State> | undefined;
  /** Returns a primitive that is equal for equal states. Default: states are compared by content. */
  key?(state: State): string | number;
  /** Describes an operation for reports. */
  describe?(input: Input, output: Seen<Output>): string;
}

/**
 * An operation's effect. An operation with `finds` is only possible in that state. An operation with `leaves` changes the state
 * to that state (or, if its output is unseen, possibly not at all). An operation without `leaves` never changes the state, and
 * needs no `readOnly`.
 *
 * A read has `finds`, a write has `leaves`, and a successful compare-and-set has both. A failed compare-and-set and a read with
 * an unseen output have neither.
 */
export interface Access<State> {
  readonly finds?: State;
  readonly leaves?: State;
}

/** The key of an independent part of a system. */
export type PartKey = string | number;

/**
 * A nondeterministic specification: `step` returns all possible next states, or none if the operation is impossible. Convert it to a
 * model with `nondeterministic`.
 */
export interface NondeterministicModel<State, Input, Output>
  extends Omit<Model<State, Input, Output>, "initial" | "step" | "key" | "access"> {
  /** Returns all possible initial states. */
  initial(part: PartKey | undefined): Iterable<State>;
  /** Returns all possible next states. */
  step(state: State, input: Input, output: Seen<Output>): Iterable<State>;
  /** See `Model`. */
  key?(state: State): string | number;
}
