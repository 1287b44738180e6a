// The public types. They are in one file because definitions, methods and `Objects` refer to each other.
import type { Host, NoFaults, Storable } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Store } from "@coterie/store";

// biome-ignore lint/suspicious/noExplicitAny: definitions differ in their types, which are inferred where they are used.
type Any = any;

/** The part of the Standard Schema interface that this package uses. Zod, Valibot and ArkType implement it. */
export interface StandardSchema<Output = unknown> {
  readonly "~standard": {
    readonly version: 1;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
  };
}

export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string;
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
      }[];
    };

export interface Item<Value = unknown> {
  /** The first item of an object has the number 1. */
  readonly number: number;
  readonly value: Value;
}

export interface ItemPageOptions {
  /** Only items with a higher number. */
  readonly after?: number | undefined;
  /** Only items with a lower number. */
  readonly before?: number | undefined;
  /** At most 1,000. Default: 100. */
  readonly limit?: number | undefined;
  /** Returns the last items of the range, the newest first. Default: false. */
  readonly newestFirst?: boolean | undefined;
}

/** An ordered list next to the state, for data that grows. Reads include the changes of the current call. */
export interface Items<Value = unknown> {
  /** The number of the latest item that was added; 0 before the first. */
  readonly last: number;
  /** Appends an item, and returns its number. */
  add(value: Value): number;
  /** Resolves with undefined if there is no such item. */
  get(number: number): Promise<Value | undefined>;
  page(options?: ItemPageOptions): Promise<Item<Value>[]>;
  /** Deletes the items with a lower number. */
  delete(range: { readonly before: number }): void;
}

export interface CallOptions extends Wait {
  /** A call with the id of an earlier call that has changed an object returns the first result, or throws `OutcomeUnknownError`. Default: a new id. */
  readonly id?: string | undefined;
  /** A value that the method sees as `object.caller`. */
  readonly caller?: unknown;
  /** For a repetition with the same `id`: the time since the first call. If the id may have been evicted since, the call fails. */
  readonly ageMs?: number | undefined;
  /** Called before the call resolves, with the object's `sequence` at the end of the method. Subscribe after it to miss nothing. */
  readonly onSequence?: ((sequence: number) => void) | undefined;
}

/** The first parameter of every method. It is valid until the method ends. */
export interface ObjectContext<State = unknown, ItemValue = unknown, Message = unknown> {
  readonly type: string;
  readonly name: string;
  /** Change it or assign it. It is stored when the method returns. */
  state: State;
  /** The wall clock, in milliseconds since the Unix epoch. In `onAlarm`, it is never before the time of the alarm. */
  readonly now: number;
  /** Aborted when the method is abandoned: after `methodTimeoutMs`, or when the node stops. */
  readonly signal: AbortSignal;
  /** What the gateway's `authorize` granted to the calling client, or the call's option `caller`. Otherwise undefined. */
  readonly caller: Any;
  /** The time of the alarm, or null. It is null in `onAlarm` until the handler sets a new alarm. */
  readonly alarm: number | null;
  /** Replaces the object's alarm. */
  setAlarm(when: { readonly afterMs: number } | { readonly at: number }): void;
  clearAlarm(): void;
  /** Sends a message to all subscribers, once the call is durable. */
  broadcast(message: Message): void;
  /** The sequence number of the object's latest broadcast; 0 before the first. */
  readonly sequence: number;
  readonly items: Items<ItemValue>;
  /** Another object. Pass the type of its definition for typed calls: `object.get<typeof account>("account", "ada")`. */
  get<Of extends AnyDefinition = AnyDefinition>(type: string, name: string, options?: Wait): Stub<Of>;
  /** Calls another object. That call commits on its own, even if this method throws later. */
  call(
    type: string,
    name: string,
    method: string,
    args?: readonly unknown[],
    options?: CallOptions,
  ): Promise<unknown>;
  /** Deletes state, items and alarm. The object then has its initial state again. */
  delete(): void;
  /**
   * Starts `work` after the commit, outside the object's turn. The object stays awake until the work ends. The signal is aborted
   * when the object is deleted, or must leave this node after `moveMs` or `graceMs`.
   * The work is not durable, so set an alarm that starts it again.
   */
  background(work: (signal: AbortSignal, objects: Objects) => Promise<void>): void;
  /** The objects of this node, for background work, which may also call its own object. In a method, use `get` and `call`. */
  readonly objects: Objects;
  /** A cache for this instance. It is not stored or rolled back, and is replaced when the object sleeps, moves or is deleted. */
  readonly memory: Map<unknown, unknown>;
}

/** The clients that get a broadcast: those of the `users`, and those with one of the `tags`. Without both lists, all clients. */
export interface Audience {
  readonly users?: readonly string[];
  readonly tags?: readonly string[];
  /** The clients of these users never get the broadcast. */
  readonly exceptUsers?: readonly string[];
}

/** What methods and hooks receive as their first parameter. */
export interface MethodContext<State = unknown, ItemValue = unknown, Message = unknown>
  extends ObjectContext<State, ItemValue, Message> {
  /** Like `broadcast`, but gateways send the message only to some clients. `objects.subscribe` yields every broadcast. */
  broadcastTo(audience: Audience, message: Message): void;
}

/** A client that has an object open, with the grant that the gateway's `authorize` has returned. */
export interface ClientConnection {
  /** The same in `onConnect` and `onDisconnect`. A client that reconnects gets a new id. */
  readonly id: string;
  /** Empty for an anonymous client. */
  readonly user: string;
  readonly rights: "write" | "read";
  readonly tags?: readonly string[];
  readonly data?: unknown;
}

export type Methods<State, ItemValue = unknown, Message = unknown> = Readonly<
  Record<string, (object: MethodContext<State, ItemValue, Message>, ...args: Any[]) => unknown>
>;

export interface ObjectDefinition<
  State,
  Own,
  ItemValue = unknown,
  Message = unknown,
  Browser = BrowserMethods,
> {
  /** The state of an object that has never been changed. Stored objects get the fields that a later release adds. */
  readonly initial: State;
  /** Only for TypeScript: `types: {} as { item: Line; message: Event }`. */
  readonly types?: { readonly item?: ItemValue; readonly message?: Message };
  /** The version of the state, a whole number. Default: 1. */
  readonly version?: number;
  /** Converts the state of the older version `from` to this version. Default: the state only gets the new fields of `initial`. */
  migrate?(state: Any, from: number): NoInfer<State>;
  readonly methods: Own & Methods<State, ItemValue, Message>;
  /** Runs at least once when the alarm is due. If it throws, it runs again after a delay. */
  onAlarm?(object: MethodContext<State, ItemValue, Message>): unknown;
  /** Runs when a client opens the object through a gateway, before the client's `load`. Throw `RefusedError` to refuse the client. */
  onConnect?(object: MethodContext<State, ItemValue, Message>, connection: ClientConnection): unknown;
  /** Runs when a connection has ended that `onConnect` has accepted, also if its gateway has crashed. */
  onDisconnect?(object: MethodContext<State, ItemValue, Message>, connection: ClientConnection): unknown;
  /** The methods that clients may call: a Standard Schema for the only argument, or `true` for no argument. */
  readonly browser?: Browser;
}

export type BrowserMethods = Readonly<Record<string, StandardSchema | true>>;
export type AnyDefinition = ObjectDefinition<Any, Methods<Any, Any, Any>, Any, Any>;
/** Definitions by the name of their type. */
export type Definitions = Readonly<Record<string, AnyDefinition>>;

type OwnMethods<Of> = Of extends ObjectDefinition<Any, infer Own, Any, Any, Any> ? Own : never;

/** The check is at the call, because methods may pass any value to each other through `this`. */
type StubMethod<Args extends readonly unknown[], Result, Check> = Storable<
  { result: Result; arguments: Omit<Args, keyof []> },
  Check,
  (...args: Args) => Promise<Result>
>;

/** The methods of an object as its callers see them. */
export type Stub<Of extends AnyDefinition> = {
  readonly [Name in keyof OwnMethods<Of>]: OwnMethods<Of>[Name] extends (
    object: Any,
    ...args: infer Args
  ) => infer Result
    ? StubMethod<Args, Awaited<Result>, Name extends unknown ? NoFaults : never>
    : never;
};

/** The type of a definition's broadcasts. */
export type MessageOf<Of extends AnyDefinition> =
  Of extends ObjectDefinition<Any, Any, Any, infer Message, Any> ? Message : never;

type OutputOf<Schema> = Schema extends StandardSchema<infer Output> ? Output : undefined;

/** Makes an entry of `browser` a type error unless its method exists and accepts the schema's output. */
type CheckedBrowser<Own, Browser> = {
  readonly [Name in keyof Browser]: Name extends keyof Own
    ? Own[Name] extends (object: Any, argument: OutputOf<Browser[Name]>) => unknown
      ? unknown
      : { readonly error: "The schema's output does not fit the method's parameter." }
    : { readonly error: "There is no method with this name." };
};

/** Defines a type of object. TypeScript infers the state and the calls from the definition. */
export function defineObject<
  State,
  Own extends Methods<State, ItemValue, Message>,
  ItemValue = unknown,
  Message = unknown,
  const Browser extends BrowserMethods = Record<never, never>,
  Check = NoFaults,
>(
  definition: ObjectDefinition<State, Own, ItemValue, Message, Browser> & {
    readonly browser?: NoInfer<CheckedBrowser<Own, Browser>>;
  } & Storable<{ state: State; item: ItemValue; message: Message }, Check, unknown>,
): ObjectDefinition<State, Own, ItemValue, Message, Browser> {
  return definition;
}

export interface Broadcast<Message = unknown> {
  /** The numbers of an object are consecutive. They begin at 1, or higher once objects of the type have been deleted. */
  readonly sequence: number;
  readonly message: Message;
  /** Set if the object has used `broadcastTo`. */
  readonly audience?: Audience;
}

export interface SubscribeOptions {
  /** Starts after this sequence number. Default: after the object's latest broadcast. */
  readonly after?: number | undefined;
  /** The `historyId` that belongs to `after`. A cluster that was restored or recovered demands it. */
  readonly history?: string | undefined;
  /** Ends the subscription. The iterator then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** The broadcasts of one object, in order and without gaps. Throws `BroadcastsLostError` if the next one is no longer stored. */
export interface Subscription<Message = unknown>
  extends AsyncIterableIterator<Broadcast<Message>, undefined, undefined>,
    AsyncDisposable {
  /** Resolves with the sequence number after which the subscription starts. */
  readonly ready: Promise<number>;
}

export interface ListOptions extends Wait {
  /** Only names after this one. */
  readonly after?: string | undefined;
  /** At most 1,000. Default: 100. */
  readonly limit?: number | undefined;
}

/** This node's access to the objects of a cluster. The node also runs its share of the objects. */
export interface Objects<Types extends Definitions = Definitions> extends AsyncDisposable {
  /** Returns the methods of an object. Every name has an object, so there is no call to create one. */
  get<Type extends keyof Types & string>(type: Type, name: string, options?: Wait): Stub<Types[Type]>;
  /** Calls a method by its name. Rejects with the method's error, or with an error whose `mayCommit` tells what is known. */
  call(
    type: string,
    name: string,
    method: string,
    args?: readonly unknown[],
    options?: CallOptions,
  ): Promise<unknown>;
  /** Follows the broadcasts of an object, without waking it. */
  subscribe<Type extends keyof Types & string>(
    type: Type,
    name: string,
    options?: SubscribeOptions,
  ): Subscription<MessageOf<Types[Type]>>;
  /** Resolves with the names of stored objects, in order. The list is shorter than `limit` only at the end. */
  list(type: keyof Types & string, options?: ListOptions): Promise<string[]>;
  metrics(): Readonly<Record<string, number>>;
  /** Aborted when these objects were closed, or their host has failed. */
  readonly stopped: AbortSignal;
  readonly definitions: Types;
  readonly host: Host;
  readonly store: Store;
  /** The prefix of all keys that the objects have in the store. */
  readonly prefix: string;
}
