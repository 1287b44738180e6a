import { atOnce, checkCallbacks } from "../callbacks.ts";
import type { DigestRequest, DigestSteps } from "../digest.ts";
import { OptionError } from "../errors.ts";
import { asResultFailure, isThenable } from "../results.ts";
import { otherKind, serviceMark } from "../service/mark.ts";
import type { ByteCodec, LogPosition, QueriedState, StateMachine, Urgency } from "../state-machine.ts";
import { piecesOf, values } from "../values/values.ts";
import {
  addNewFields,
  type Fields,
  fieldsOf,
  foreignFields,
  isPlain,
  missingFields,
  noFields,
  unionOf,
} from "./fields.ts";
import { LazySnapshot } from "./lazy-snapshot.ts";
import { noteOf, readState, stateFrom, writeState } from "./simple-snapshot.ts";
import { digestOf } from "./state-digest.ts";
import { sampleAfter, textHash } from "./state-hash.ts";

/** Adds a copy of the event to the change feed. */
export type Emit<Event> = (event: Event) => void;

/** The result of `stateMachine`. */
export interface DefinedStateMachine<Command, Result, Query, Answer, Event>
  extends StateMachine<Command, Result, Query, Answer> {
  /** Never set. It only carries the type of the events. */
  readonly eventType?: Event;
}

/** The options of `stateMachine`. */
export interface SimpleStateMachine<State extends object, Command, Result, Query, Answer, Event = never> {
  /**
   * The state before the first command: an object that `apply` changes, such as a `Map`, or a function that returns such an
   * object. The state may contain the values that `values` supports. A field that a later release adds gets its initial value.
   */
  readonly initial: State | (() => State);
  /**
   * Changes the state and returns the result. Must be deterministic: no clock (use `at.time`), no randomness,
   * no outside data. Return expected failures as results, because an error that `apply` throws stops the group. `emit` adds an
   * event to the change feed, if the group is a service.
   */
  readonly apply: (state: State, command: Command, at: LogPosition, emit: Emit<Event>) => Result;
  /**
   * Only for a service: returns the reason to refuse a command, or undefined. Must be deterministic, and must not change the state.
   * `prepared` are the commands of undecided transactions. They may be applied later without another check, so refuse a command
   * that conflicts with them. It then waits until they have ended.
   */
  readonly check?: (
    state: State,
    command: Command,
    prepared: readonly Command[],
    at: LogPosition,
  ) => string | undefined;
  /** Reads the state without changing it. */
  readonly query?: (state: State, query: Query) => Answer;
  /** As in a `StateMachine`. */
  readonly version?: number;
  /** As in a `StateMachine`. */
  readonly versionOf?: (command: Command) => number;
  /** Marks renewals and acknowledgements, which an overloaded member does not refuse. */
  readonly urgencyOf?: (command: Command) => Urgency | undefined;
  /** As in a `StateMachine`. Default: a hash of the state. */
  readonly digest?: (state: State) => string | number;
  /** Encodes commands. Default: `values()`. */
  readonly commands?: ByteCodec<Command>;
  /** Encodes results. Default: `values()`. */
  readonly results?: ByteCodec<Result>;
}

/** The options of `stateMachine`, whose functions may be asynchronous. */
export interface Parts<State extends object, Command, Result, Query, Answer, Event = never>
  extends Omit<SimpleStateMachine<State, Command, Result, Query, Answer>, "apply" | "query"> {
  /**
   * Changes the state and returns the result, or a promise of it. Must be deterministic: no clock (use `at.time`), no randomness,
   * no outside data. Return expected failures as plain data, because an error that `apply` throws stops the group. `emit` adds an
   * event to the change feed, if the group is a service.
   */
  readonly apply: (
    state: State,
    command: Command,
    at: LogPosition,
    emit: Emit<Event>,
  ) => Result | PromiseLike<Result>;
  /** Reads the state without changing it. */
  readonly query?: (state: State, query: Query) => Answer | PromiseLike<Answer>;
}

const partNames: Readonly<Record<keyof SimpleStateMachine<object, never, never, never, never>, true>> = {
  initial: true,
  apply: true,
  check: true,
  query: true,
  version: true,
  versionOf: true,
  urgencyOf: true,
  digest: true,
  commands: true,
  results: true,
};

/** Up to this many commands, a small state is sometimes checked for values that a snapshot could not store. */
const checksMax = 1_024;

/**
 * Creates a state machine from an initial state and a function that changes it. Snapshots are written and restored
 * automatically, whatever their size. Several members may share the returned object, and each member still has its own state.
 * Throws `OptionError`, and `NotKeptError` if the initial state contains a value that a snapshot could not store.
 */
export function stateMachine<
  State extends object,
  Command,
  Result,
  Query = null,
  Answer = undefined,
  Event = never,
>(
  parts: Parts<State, Command, Result, Query, Answer, Event>,
): DefinedStateMachine<Command, Result, Query, Answer, Event> {
  checkCallbacks(parts);
  checkKeys(Object(parts));
  return new Simple(parts);
}

/** How a service stores its own records next to the user's state. */
export interface Wrapping<State, Query> {
  /** The field that holds the user's state. */
  readonly userField: keyof State & string;
  /** What the default digest covers. The names of the other fields describe them in messages. */
  readonly hashed: (state: State) => object;
  /** Whether a query calls the user's `query`. */
  readonly reachesUser: (query: Query) => boolean;
}

/** Like `stateMachine`, for a state that contains the user's. */
export function wrappingMachine<State extends object, Command, Result, Query, Answer>(
  parts: Parts<State, Command, Result, Query, Answer>,
  wrapping: Wrapping<State, Query>,
): StateMachine<Command, Result, Query, Answer> {
  return new Simple(parts, wrapping);
}

/** A group that is no service has no change feed. */
const discard: Emit<unknown> = () => {};

const snapshotAdvice =
  "Its snapshots hold only the state that apply gets, so all other data would be lost at a restart. Keep the data there.";

function checkKeys(parts: Readonly<Record<string, unknown>>): void {
  const inherited = ["snapshot", "restore"].filter((key) => key in parts);
  const keys = [...new Set([...Object.keys(parts), ...inherited])];
  const unknown = keys.filter((key) => !Object.hasOwn(partNames, key) && parts[key] !== undefined);
  const advice =
    inherited.length > 0 ? snapshotAdvice : `Its options are ${Object.keys(partNames).join(", ")}.`;
  if (unknown.length > 0)
    throw new OptionError(`stateMachine has no option ${unknown.join(", ")}. ${advice}`);
  if (typeof parts.apply !== "function")
    throw new OptionError("stateMachine needs a function apply(state, command).");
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
  readonly #parts: Parts<State, Command, Result, Query, Answer, unknown>;
  readonly #wrapping: Wrapping<State, Query> | undefined;
  readonly defaultDigest?: (request: DigestRequest) => DigestSteps;
  readonly restoresInPieces = true;
  readonly #initial: readonly Uint8Array[];
  readonly #fields: Fields;
  /** The fields of `initial` in all releases that this state has passed through, and those of them that this release lacks. */
  #known: Fields;
  #foreign: Fields = noFields;
  #added: Fields = noFields;
  #wasJson = false;
  #restoresWithoutFields = 0;
  /** The snapshot after a class's JSON is taken at once, and must not prevent a rollback to that class. */
  #prefersJson = false;
  #hashes: { readonly initialFields: number; readonly knownFields: number };
  #onFields: ((paths: readonly string[], areAdded: boolean) => void) | undefined;
  /** Undefined during a restore, and after one has failed. */
  #current: State | undefined;
  /** Snapshots that may still have to encode a part of the state. */
  #unfinished: LazySnapshot[] = [];
  /** The initial state, if a restore has added fields. */
  #addedFrom: State | undefined;
  #queried: QueriedState | undefined;
  #lastCommand: Command | undefined;
  #lastIndex: number | undefined;
  /** The number of applied commands; Infinity when the state is no longer checked. */
  #applied = 0;

  constructor(
    parts: Parts<State, Command, Result, Query, Answer, unknown>,
    wrapping?: Wrapping<State, Query>,
  ) {
    this.#parts = parts;
    this.#wrapping = wrapping;
    const { version = 0, versionOf, urgencyOf, digest } = parts;
    this.version = version;
    if (versionOf) this.versionOf = versionOf;
    if (urgencyOf) this.urgencyOf = urgencyOf;
    if (digest) this.digest = () => digest(this.#state);
    this.commands = parts.commands ?? values();
    this.results = parts.results ?? values();
    const { initial } = parts;
    const state = atOnce("initial", typeof initial === "function" ? (initial as () => State)() : initial);
    if (typeof state !== "object" || state === null)
      throw new TypeError(
        `initial must be an object that apply can change, such as { total: 0 }, not ${String(state)}.`,
      );
    this.#initial = [...new LazySnapshot(writeState(state))];
    this.#current = stateFrom(this.#initial) as State;
    this.#fields = fieldsOf(this.#state);
    this.#known = this.#fields;
    const initialFields = textHash(noteOf(this.#fields));
    this.#hashes = { initialFields, knownFields: initialFields };
    if (digest) return;
    const own = wrapping ? fieldsOf(wrapping.hashed(this.#state)) : this.#fields;
    this.defaultDigest = (request) => this.#hash(`${version} ${initialFields}`, own, request);
  }

  /** A service builds its own state machine from these options. */
  get definition(): object {
    return this.#parts;
  }

  fresh(): StateMachine<Command, Result, Query, Answer> {
    if (this.#parts.check)
      throw new OptionError(
        "Only a service calls check. Open this state machine with serveGroup or part.shards, or return its refusals from apply.",
      );
    // The new state machine would not have them.
    const added = ["snapshot", "restore"].filter((key) => Object.hasOwn(this, key));
    if (added.length > 0)
      throw new OptionError(
        `The result of stateMachine has got its own ${added.join(" and ")}. ${snapshotAdvice}`,
      );
    return new Simple(this.#parts, this.#wrapping);
  }

  twin(): StateMachine<unknown, unknown, unknown, unknown> {
    return new Simple(this.#parts, this.#wrapping);
  }

  get #state(): State {
    if (this.#current) return this.#current;
    throw new TypeError("This state machine has no state until its restore has succeeded.");
  }

  /** A command waits until all snapshots have encoded the state. It does not wait for their readers. */
  prepareApply(): boolean {
    if (this.#unfinished.length === 0) return true;
    this.#unfinished[0]!.step();
    this.#unfinished = this.#unfinished.filter(({ isDetached }) => !isDetached);
    return this.#unfinished.length === 0;
  }

  apply(command: Command, at: LogPosition): Result | Promise<Result> {
    while (!this.prepareApply());
    this.#queried = undefined;
    this.#lastCommand = command;
    // Unit tests in JavaScript often pass no position.
    this.#lastIndex = at?.index;
    const result = this.#parts.apply(this.#state, command, at, discard);
    return isThenable(result) ? Promise.resolve(result).then(this.#finish) : this.#finish(result);
  }

  readonly #finish = (result: Result): Result => {
    if (this.#applied < checksMax) this.#check();
    try {
      return copy(result);
    } catch (error) {
      throw asResultFailure(error);
    }
  };

  *#hash(release: string, own: Fields, { sampleAt, like }: DigestRequest): DigestSteps {
    if (sampleAt !== undefined && sampleAt !== this.#lastIndex) return undefined;
    const sample = sampleAt === undefined ? undefined : sampleAfter(sampleAt, this.#lastCommand);
    const value = this.#wrapping?.hashed(this.#state) ?? this.#state;
    const fields = { own, foreign: this.#foreign, added: this.#added };
    const { userField } = this.#wrapping ?? {};
    return yield* digestOf({ value, initial: this.#addedFrom, ...fields, release, userField }, sample, like);
  }

  /** Checks the state after the first, second, fourth, eighth command and so on, so that mistakes are found early. */
  #check(): void {
    this.#applied++;
    if ((this.#applied & (this.#applied - 1)) !== 0) return;
    if (!writeState(this.#state).next().done) this.#applied = Number.POSITIVE_INFINITY;
  }

  query(query: Query): Answer | Promise<Answer> {
    const { query: ask } = this.#parts;
    if (ask === undefined)
      throw new TypeError("This state machine cannot be queried: pass query to stateMachine.");
    const answer = ask(this.#state, query);
    return isThenable(answer) ? Promise.resolve(answer).then(copy) : copy(answer);
  }

  queriedState(query: Query): QueriedState | undefined {
    const wrapping = this.#wrapping;
    if (wrapping?.reachesUser(query) === false) return undefined;
    this.#queried ??= {
      state: wrapping ? (this.#state[wrapping.userField] as object) : this.#state,
      finishSnapshots: () => {
        while (!this.prepareApply());
      },
      abandonSnapshots: (error) => {
        for (const snapshot of this.#unfinished.splice(0)) snapshot.abandon(error);
      },
    };
    return this.#queried;
  }

  hasAddedFields(): boolean {
    return this.#added.size > 0;
  }

  allowsEarlySnapshot(): boolean {
    return !this.#wasJson;
  }

  restoresWithoutFields(): number {
    return this.#restoresWithoutFields;
  }

  fieldHashes(): { readonly initialFields: number; readonly knownFields: number } {
    return this.#hashes;
  }

  watchFields(listener: (paths: readonly string[], areAdded: boolean) => void): void {
    this.#onFields = listener;
  }

  snapshot(): Uint8Array[] {
    return [...this.lazySnapshot()];
  }

  lazySnapshot(): Iterable<Uint8Array> {
    const snapshot = new LazySnapshot(writeState(this.#state, noteOf(this.#known), this.#prefersJson));
    this.#prefersJson = false;
    this.#unfinished = [...this.#unfinished, snapshot].filter(({ isDetached }) => !isDetached);
    return snapshot;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    // There may be no room for two states. The old one no longer changes, so its snapshots can take their time.
    this.#current = undefined;
    this.#queried = undefined;
    this.#unfinished = [];
    const { state, noted, isJson } = await readState(chunks);
    const initial = stateFrom(this.#initial);
    if (serviceMark in state !== serviceMark in initial) throw otherKind(serviceMark in state);
    // A state without keys is stored as JSON, which has no objects without a prototype.
    if (noted && Object.getPrototypeOf(initial) === null) Object.setPrototypeOf(state, null);
    // Without a note, a missing field may be new or deleted, and deleted data must not return.
    const paths = noted
      ? addNewFields(state, initial, this.#fields, noted)
      : missingFields(state, this.#fields);
    this.#added = noted ? foreignFields(this.#fields, noted) : noFields;
    // The state shares the added values with `initial`.
    this.#addedFrom = this.#added.size > 0 ? (stateFrom(this.#initial) as State) : undefined;
    this.#wasJson = isJson && Object.keys(state).length > 0;
    if (!noted && isPlain(state)) this.#restoresWithoutFields++;
    this.#prefersJson = !noted && isJson;
    this.#current = state as State;
    this.#known = unionOf(this.#fields, noted);
    this.#foreign = foreignFields(this.#known, this.#fields);
    this.#lastIndex = undefined;
    this.#applied = Number.POSITIVE_INFINITY;
    this.#hashes = { ...this.#hashes, knownFields: textHash(noteOf(this.#known)) };
    if (paths.length > 0) this.#onFields?.(paths, noted !== undefined);
  }
}

/** Copies a value, so that changes by the caller do not affect the state, and changes to the state do not affect the caller. */
export function copy<Value>(value: Value): Value {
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
