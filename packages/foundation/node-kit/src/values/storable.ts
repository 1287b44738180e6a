// The compiler's check of values that jobs, workflows and objects store. It refuses a type only if the type has no useful value
// that can be stored. Everything else, including `any`, `unknown` and type parameters, is checked at run time.

type Primitive = string | number | boolean | bigint | null | undefined;
/** The check looks six levels deep. A fixed depth keeps it fast for recursive types. */
type Levels = [0, 0, 0, 0, 0, 0];
// biome-ignore lint/suspicious/noExplicitAny: the samples must fit every type of content.
type Any = any;
/** A type with methods is fine if one of these values fits it, as in `Iterable<string>` or a read-only `Date`. */
type Sample = string | number | Date | Uint8Array | Any[] | Map<Any, Any> | Set<Any>;

/** The reasons why a type cannot be stored; `never` if there is none. A union needs one member that can be stored. */
type Faults<Value, Left> = unknown extends Value
  ? never
  : Left extends [0, ...infer Rest]
    ? UnlessFine<MemberFaults<Value, Rest>>
    : never;
type UnlessFine<Found> = true extends Found ? never : Found;
type OrFine<Found> = [Found] extends [never] ? true : Found;

/** For each member of a union: its faults, or `true`. `null` and `undefined` do not count. */
// biome-ignore lint/suspicious/noConfusingVoidType: the result of a function may be `void`.
type MemberFaults<Value, Left> = Value extends null | void
  ? never
  : Value extends Primitive | Date | Uint8Array
    ? true
    : Value extends symbol
      ? "a symbol"
      : OrFine<ObjectFaults<Value, Left>>;

type ObjectFaults<Value, Left> = Value extends readonly (infer Member)[]
  ? Faults<Member, Left>
  : Value extends ReadonlyMap<infer Key, infer Member>
    ? Faults<Key, Left> | Faults<Member, Left>
    : Value extends ReadonlySet<infer Member>
      ? Faults<Member, Left>
      : // biome-ignore lint/complexity/noBannedTypes: classes and functions of all signatures.
        Value extends Function
        ? "a function"
        : [Extract<Sample, Exclude<Value, WeakMap<Any, Any> | WeakSet<Any>>>] extends [never]
          ? PropertyFaults<Value, keyof Value, Left>
          : never;

/** An optional property may always be missing, and a brand such as `__brand` exists only in the type. */
type PropertyFaults<Value, Key extends keyof Value, Left> = Key extends symbol | `__${string}`
  ? never
  : undefined extends Value[Key]
    ? never
    : Named<Key, Faults<Value[Key], Left>>;

type Named<Key, Fault> = Fault extends "a function" | "a symbol"
  ? `${string extends Key ? "a property" : Key & (string | number)} is ${Fault}`
  : Fault;

/** The default of the second parameter of `Storable`. */
export interface NoFaults {
  readonly found: { readonly fault?: never };
}

/** The compiler shows this type, with the reasons, for a value that cannot be stored. */
export interface CannotBeStored<Reason> {
  readonly "Only plain objects, arrays, Map, Set, Date, Uint8Array and primitive values can be stored": Reason;
}

/**
 * `Then` if `Value` may be storable, and otherwise `CannotBeStored`. Use it in the type of a parameter:
 * `add<Input, Check = NoFaults>(input: Storable<Input, Check>)`.
 *
 * A plain conditional type would stay undecided in a generic caller, and refuse every argument. A mapped type with undecided
 * keys has no properties, so the compiler decides this test in favor of the caller. `Check` delays the test until the call.
 */
export type Storable<Value, Check, Then = Value> = {
  readonly found: { [Key in FaultKey<Faults<Value, Levels>>]: true };
} extends Check
  ? Then
  : CannotBeStored<NoInfer<Faults<Value, Levels>>>;
type FaultKey<Found> = Found extends string ? "fault" : never;
