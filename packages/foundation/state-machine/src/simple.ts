import type { ByteCodec, LogPosition, StateMachine, Urgency } from "./state-machine.ts";
import { joined, piecesOf, values } from "./values.ts";

/** The options of `stateMachine`. */
export interface SimpleStateMachine<State extends object, Command, Result, Query, Answer> {
  /**
   * The state before the first command: an object that `apply` changes, such as a `Map`, or a function that returns such an
   * object. The state may contain the values that `values` supports.
   */
  readonly initial: State | (() => State);
  /**
   * Changes the state and returns the result. Must be synchronous and deterministic: no clock (use `at.time`), no randomness,
   * no input or output. Return expected failures as results, because an error that `apply` throws stops the group.
   */
  readonly apply: (state: State, command: Command, at: LogPosition) => Result;
  /** Reads the state without changing it. */
  readonly query?: (state: State, query: Query) => Answer;
  /** As in a `StateMachine`. */
  readonly version?: number;
  /** As in a `StateMachine`. */
  readonly versionOf?: (command: Command) => number;
  /** Marks renewals and acknowledgements, which an overloaded member does not refuse. */
  readonly urgencyOf?: (command: Command) => Urgency | undefined;
  /** As in a `StateMachine`. */
  readonly digest?: (state: State) => string | number;
  /** Encodes commands. Default: `values()`. */
  readonly commands?: ByteCodec<Command>;
  /** Encodes results. Default: `values()`. */
  readonly results?: ByteCodec<Result>;
}

/** A state up to this size is sometimes checked for values that a snapshot could not store. */
const checkedBytesMax = 262_144;
const checksMax = 1_024;

/**
 * Creates a state machine from an initial state and a function that changes it. Snapshots are written and restored
 * automatically, whatever their size. Several members may share the returned object, and each member still has its own state.
 * Throws `NotKeptError` if the initial state contains a value that a snapshot could not store.
 */
export function stateMachine<State extends object, Command, Result, Query = null, Answer = undefined>(
  parts: SimpleStateMachine<State, Command, Result, Query, Answer>,
): StateMachine<Command, Result, Query, Answer> {
  return new Simple(parts);
}

class Simple<State extends object, Command, Result, Query, Answer>
  implements StateMachine<Command, Result, Query, Answer>
{
  readonly commands: ByteCodec<Command>;
  readonly results: ByteCodec<Result>;
  readonly version: number;
  readonly versionOf?: (command: Command) => number;
  readonly urgencyOf?: (command: Command) => Urgency | undefined;
  readonly digest?: () => string | number;
  readonly #parts: SimpleStateMachine<State, Command, Result, Query, Answer>;
  #state: State;
  /** The number of applied commands; Infinity when the state is no longer checked. */
  #applied = 0;

  constructor(parts: SimpleStateMachine<State, Command, Result, Query, Answer>) {
    this.#parts = parts;
    const { version = 0, versionOf, urgencyOf, digest } = parts;
    this.version = version;
    if (versionOf) this.versionOf = versionOf;
    if (urgencyOf) this.urgencyOf = urgencyOf;
    if (digest) this.digest = () => digest(this.#state);
    this.commands = parts.commands ?? values();
    this.results = parts.results ?? values();
    const { initial } = parts;
    const state = typeof initial === "function" ? (initial as () => State)() : initial;
    if (typeof state !== "object" || state === null)
      throw new TypeError(
        `initial must be an object that apply can change, such as { total: 0 }, not ${String(state)}.`,
      );
    this.#state = copy(state);
  }

  fresh(): StateMachine<Command, Result, Query, Answer> {
    return new Simple(this.#parts);
  }

  apply(command: Command, at: LogPosition): Result {
    const result = copy(this.#parts.apply(this.#state, command, at));
    if (this.#applied < checksMax) this.#check();
    return result;
  }

  /** Checks the state after the first, second, fourth, eighth command and so on, so that mistakes are found early. */
  #check(): void {
    this.#applied++;
    if ((this.#applied & (this.#applied - 1)) !== 0) return;
    const bytes = piecesOf(this.#state).reduce((sum, { length }) => sum + length, 0);
    if (bytes > checkedBytesMax) this.#applied = Number.POSITIVE_INFINITY;
  }

  query(query: Query): Answer {
    const { query: ask } = this.#parts;
    if (ask === undefined)
      throw new TypeError("This state machine cannot be queried: pass query to stateMachine.");
    return copy(ask(this.#state, query));
  }

  snapshot(): Uint8Array[] {
    return piecesOf(this.#state);
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const pieces: Uint8Array[] = [];
    for await (const chunk of chunks) pieces.push(new Uint8Array(chunk));
    this.#state = values<State>().decode(joined(pieces));
    this.#applied = Number.POSITIVE_INFINITY;
  }
}

/** Copies a value, so that changes by the caller do not affect the state, and changes to the state do not affect the caller. */
function copy<Value>(value: Value): Value {
  if (typeof value !== "object" || value === null) {
    if (typeof value === "function" || typeof value === "symbol") piecesOf(value);
    return value;
  }
  if (isFlat(value)) return { ...value };
  const codec = values<Value>();
  return codec.decode(codec.encode(value));
}

/** Whether the value is a plain object with only primitive values. Most results are such objects. */
function isFlat(value: object): boolean {
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const key in value) {
    const inner = (value as Record<string, unknown>)[key];
    if (inner !== null && ["object", "function", "symbol"].includes(typeof inner)) return false;
  }
  return Object.getOwnPropertySymbols(value).length === 0;
}
