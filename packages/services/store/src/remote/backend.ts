import type { ReadOptions } from "@coterie/log-engine";
import type { Call, ServedLog } from "@coterie/service-kit/internal/gateway";
import type { Command, Query, Result, Transaction } from "../core/commands.ts";
import type { Bytes } from "../core/key-range.ts";
import type { Position } from "../node/base.ts";
import type { Cursor, FoundKeys, Recent } from "./messages.ts";

/** What differs at a gateway between a store with one group and a sharded store. */
export interface Backend {
  /** The same on all nodes. */
  readonly name: string;
  readonly log: ServedLog<Command, Result, Reading, Result | (() => Result | Promise<Result>)>;
  /** Every replica will do this work, so the client pays before the command enters the log. Throws `StoreLimitError`. */
  afford(transaction: Command & Transaction, call: Call): Command | Promise<Command>;
  /** When this node reached which revision. The client knows that the store has reached the revision `known`. */
  recent(known: number, call: Call): Recent;
  /**
   * Reads the keys of a batch of gets. Only a backend with this method offers batches. With shards, one answer for many calls
   * would let a shard without a leader delay the calls to all others.
   */
  getMany?(keys: readonly (Bytes | null)[], options?: ReadOptions): Promise<() => FoundKeys>;
  follow(cursor: Cursor): ClientPosition;
}

export interface Reading {
  readonly query: Query;
  readonly call: Call;
}

export interface ClientPosition {
  readonly position: Position & { readonly offset?: number };
  /** Whether the client should hear that the position has moved past the changes of other keys. */
  isMoveDue(): boolean;
  /** Resolves when the position may have a next step, when a move is due, or when the signal is aborted. */
  next(signal: AbortSignal): Promise<void>;
}
