import type { NodeId } from "@coterie/ports";

/** A protocol that performs no I/O: synchronous and deterministic. `now` is the host's monotonic time in ms. */
export interface Core<Message, Record, Own> {
  /** When `advance` must next be called; Infinity when nothing is due. */
  readonly deadline: number;
  /** Does what is due at `now`. A call before the deadline has no effect. Calls may be late by any amount. */
  advance(now: number): void;
  /** Handles a message. Messages may arrive in any order and any number of times. */
  receive(from: NodeId, message: Message, now: number): void;
  /** Removes and returns the effects since the last call, in order. */
  drain(): readonly Effect<Message, Record, Own>[];
}

/** What the driver must do for a core. `Own` are the protocol's own effects, distinguished by `type`. */
export type Effect<Message, Record, Own> = Send<Message> | Persist<Message, Record, Own> | Own;

/** Sends a message at once, without waiting for earlier persists. */
export interface Send<Message> {
  readonly type: "send";
  readonly to: NodeId;
  readonly message: Message;
}

/**
 * Writes records. Anything that depends on the write goes in `whenDurable`, which is carried out only once the records
 * are durable. Persists complete in the order in which they were drained.
 */
export interface Persist<Message, Record, Own> {
  readonly type: "persist";
  readonly records: readonly Record[];
  readonly whenDurable: readonly Effect<Message, Record, Own>[];
}
