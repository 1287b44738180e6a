import type { NodeId, Wait } from "@coterie/ports";
import type { Identifier } from "../core/identifiers.ts";
import type { Neighbours } from "../core/placement/ring-placement.ts";
import type { Route } from "../core/table-core.ts";

export type { Route };

/** The result of a read. */
export interface Found<Value> {
  /** Undefined if the key has no value. If too few nodes could be asked, the call throws instead. */
  readonly value: Value | undefined;
  /** In a table with `siblings`: all concurrent values, the latest last. */
  readonly values: readonly Value[];
  /** In a table with `siblings`: a string that a write can pass to replace these values. It may be sent to other programs. */
  readonly seen: string;
  /** The nodes that returned this version. */
  readonly agreed: readonly NodeId[];
  /** The nodes that were asked. */
  readonly asked: readonly NodeId[];
}

/** Options of a write. */
export interface WriteOptions extends Wait {
  /**
   * In a table with `siblings`: the `seen` returned by `get`. The write replaces only the values that this `get` returned. By
   * default it replaces all values that exist when the write begins.
   */
  readonly seen?: string | undefined;
}

/** Options of `put`. */
export interface PutOptions extends WriteOptions {
  /**
   * The value is deleted this long after the call, unless a later write has replaced it. Not for tables with `merge` or
   * `siblings`. By default a value stays until it is deleted.
   */
  readonly ttlMs?: number | undefined;
}

/** The result of a write. */
export interface Kept {
  /** The nodes that have the write on disk. The other holders receive it later. */
  readonly holders: readonly NodeId[];
}

/**
 * A distributed hash table. Each value is stored on several nodes, and moves when nodes join and leave. If a key is written
 * concurrently, the later write wins. A reader may see an old value while nodes join and leave.
 */
export interface Dht<Value> extends AsyncDisposable {
  /**
   * Writes a value. Resolves once a majority of its holders has it on disk. Throws `OptionError` if the key is empty or too
   * long, `ValueTooLargeError`, `TableFullError`, `TooFewHoldersError`, `StoppedError`, the signal's reason, or a codec error.
   */
  put(key: string, value: Value, wait?: PutOptions): Promise<Kept>;
  /**
   * Reads from a majority of the holders. If the codec returns views of its input, do not change those bytes, because this node
   * may store them. Throws `TooFewHoldersError` if too few reply, and `UndecodableValueError`.
   */
  get(key: string, wait?: Wait): Promise<Found<Value>>;
  /** Deletes a key. It stays deleted, even if a node returns that still has the value. Resolves and throws like `put`. */
  delete(key: string, wait?: WriteOptions): Promise<Kept>;
  /** The nodes that hold a key, as far as this node knows. */
  owners(key: string, wait?: Wait): Promise<readonly NodeId[]>;
  /** Like `owners`, but also returns the nodes that were asked on the way. */
  lookup(key: string, wait?: Wait): Promise<Route>;
  /**
   * Hands over all values of this node before it is removed for good. Resolves once other nodes have them, or if it is the
   * last node. Until then the node must stay a member. Throws `TimeoutError`, or `TableFullError` if a key's versions cannot be
   * merged. Keep the node's folder then.
   */
  leave(wait?: Wait): Promise<void>;
  /** Counters and gauges by name. */
  metrics(): Readonly<Record<string, number>>;
}

/** A node of a table, with the calls for its operator. */
export interface DhtNode<Value> extends Dht<Value> {
  /**
   * Continues with the values that the current members have. Keys without a remaining copy then count as missing. Call it on
   * one node, and only if the absent nodes will not return. Resolves once the members that this node knows have been told, and
   * this node is complete. Throws `TimeoutError`. It has no effect on a Kademlia table, which does not wait for lost nodes.
   */
  acceptLoss(wait?: Wait): Promise<void>;
}

/** A member of a Chord ring. Each member knows some others and can look up the owner of any key. */
export interface Chord extends AsyncDisposable {
  /** Whether this node has joined the ring. Lookups work before that too. */
  readonly isMember: boolean;
  /** Returns the nodes that follow a key, its owner first. Throws `TimeoutError`, `StoppedError`, or the signal's reason. */
  lookup(key: string, wait?: Wait): Promise<Route>;
  /** Counters and gauges by name. */
  metrics(): Readonly<Record<string, number>>;
}

/** What a table needs from the ring that it is placed on. */
export interface Ring extends Chord {
  readonly neighbours: Neighbours;
  /** Length of each member's successor list. */
  readonly successors: number;
  /** For each table on the ring, by channel: whether it expects a node to stop. */
  readonly departures: Map<string, (node: NodeId) => boolean>;
  /** Looks up the nodes that follow an identifier. */
  walk(id: Identifier, wait?: Wait): Promise<Route>;
}
