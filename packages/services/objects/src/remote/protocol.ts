// The results of a gateway's methods. Every argument has the `prefix` of the objects.
import type { Message } from "../core/calls/messages.ts";

/** The result of `objects.open`. */
export interface Opened {
  /** The prefixes of the types for which the token has each right. */
  readonly read: readonly string[];
  readonly write: readonly string[];
  readonly isSharded: boolean;
}

/** The result of the other methods, with the revision of the node that has answered. */
export interface Reply<Value> {
  readonly value: Value;
  readonly revision: number;
}

export type Letter = readonly [from: string, message: Message];
