import type { AnyDefinition, Definitions, MessageOf, Stub } from "../definition.ts";
import type { GatewayError } from "./error.ts";

type Schemas<Of extends AnyDefinition> = NonNullable<Of["browser"]>;
/** The names of the methods that clients may call. */
export type ClientMethod<Of extends AnyDefinition> = keyof Schemas<Of> & keyof Stub<Of> & string;

/** A client passes the schema's input. The method gets the schema's output. */
type ArgumentOf<Schema> = Schema extends true
  ? undefined
  : Schema extends { readonly "~standard": { readonly types?: { readonly input: infer Input } | undefined } }
    ? Input
    : unknown;
type ResultOf<Method> = Method extends (...args: never[]) => Promise<infer Result> ? Result : unknown;
type CallParameters<Argument> = undefined extends Argument
  ? [argument?: Argument, options?: ClientCallOptions]
  : [argument: Argument, options?: ClientCallOptions];

export interface ClientCallOptions {
  readonly signal?: AbortSignal | undefined;
  /** Includes the time without a connection. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
}

export interface ConnectOptions {
  /** Passed to the server's `authorize`. A function is called each time an object is opened, also after a reconnect. */
  readonly token?: string | ((object: { type: string; name: string }) => string | Promise<string>);
  /** How long a call may take. Default: 30,000. */
  readonly timeoutMs?: number;
}

/** `closed` is final. */
export type Status = "connecting" | "online" | "closed";

export interface OpenOptions<Of extends AnyDefinition, Load extends ClientMethod<Of>> {
  /** A method that returns the client's starting point, such as the history. It runs at the start, and after each gap. */
  readonly load?: Load;
  /** The argument of `load`. */
  readonly argument?: ArgumentOf<Schemas<Of>[Load]>;
  /** Gets the result of `load`. `onMessage` then gets exactly the broadcasts that were made after that call. */
  onLoad?(value: ResultOf<Stub<Of>[Load]>): void;
  /** Continues after this broadcast, without `load`. Default: after the latest broadcast. */
  readonly after?: number | undefined;
  /** The `history` that was saved together with `after`. In a restored cluster, the client gets `onGap` if it is another one or missing. */
  readonly history?: string | undefined;
  /** Gets each broadcast once, in order. */
  onMessage?(message: MessageOf<Of>, sequence: number): void;
  /** The client has missed broadcasts that are no longer stored, or the store was restored. The client loads again. */
  onGap?(): void;
  /** Gets the sorted names of the connected users, up to the server's `presenceMax`, and the number of all. */
  onPresence?(users: readonly string[], count: number): void;
  /** `error` says why the object is closed or cannot be opened, if that is known. */
  onStatus?(status: Status, error: GatewayError | undefined): void;
}

/** An object that a client has open. */
export interface RemoteObject<Of extends AnyDefinition = AnyDefinition> {
  /** Calls a method, after the earlier calls on this object. After a reconnect, the call is sent again and applied once. Rejects with `GatewayError`. */
  call<Method extends ClientMethod<Of>>(
    method: Method,
    ...parameters: CallParameters<ArgumentOf<Schemas<Of>[Method]>>
  ): Promise<ResultOf<Stub<Of>[Method]>>;
  readonly status: Status;
  readonly error: GatewayError | undefined;
  /** The name that `authorize` has given this client's user; empty until the object is online. */
  readonly user: string;
  /** The users that `onPresence` got last. */
  readonly presence: readonly string[];
  /** The number of the last broadcast that this client has; undefined before it follows the object. */
  readonly sequence: number | undefined;
  /** Changes when the store is restored. To continue after a reload, save it together with `sequence`. */
  readonly history: string | undefined;
  /** Stops the listeners, and rejects pending calls. */
  close(): void;
}

/** One connection to a gateway, for any number of objects. */
export interface ObjectsClient<Types extends Definitions = Definitions> extends Disposable {
  open<Type extends keyof Types & string, Load extends ClientMethod<Types[Type]> = never>(
    type: Type,
    name: string,
    options?: OpenOptions<Types[Type], Load>,
  ): RemoteObject<Types[Type]>;
  /** Closes all objects and the connection. */
  close(): void;
}
