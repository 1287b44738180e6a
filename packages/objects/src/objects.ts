import type { Host, Wait } from "@coterie/host";
import type { Store } from "@coterie/store";
import type { CallOptions, Definitions, MessageOf, Stub } from "./definition.ts";

export interface Broadcast<Message = unknown> {
  /** The first broadcast of an object has the number 1. */
  readonly sequence: number;
  readonly message: Message;
}

export interface SubscribeOptions {
  /** Starts after this sequence number. Default: after the object's latest broadcast. */
  readonly after?: number | undefined;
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
