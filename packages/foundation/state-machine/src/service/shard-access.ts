// What atomic commit needs of a service. It is defined here, so that @coterie/commit needs no replicated log.
import { OptionError } from "@coterie/options";
import type { PreparedEntry, ServiceCommand, ServiceOutcome, ServiceQuery } from "./messages.ts";

interface Wait {
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
}

/** One shard, as any node reaches it. A group without shards is one shard. */
export interface ShardAccess {
  /** The name of its replicated log. */
  readonly name: string;
  /** A prepare takes effect at most once, however often it is sent. */
  propose(command: ServiceCommand, wait?: Wait): Promise<ServiceOutcome>;
  read(query: ServiceQuery, wait?: Wait): Promise<unknown>;
  /** The prepared transactions in this node's replica, which may be behind. Empty without a replica. */
  preparedHere(): Promise<readonly PreparedEntry[]>;
  /** Waits for a random time of up to `ms`. */
  pause(ms: number, signal?: AbortSignal): Promise<void>;
  now(): number;
}

/** A command for a transaction, as `stage` returns it. */
export interface Staged {
  readonly service: object;
  readonly shard: number;
  readonly command: unknown;
}

/** The service and the caller may use different copies of this package. */
export const shardsKey: unique symbol = Symbol.for("coterie.service.shards");

/** Throws `OptionError`. */
export function shardsOf(service: object): readonly ShardAccess[] {
  const shards = (Object(service) as { readonly [shardsKey]?: readonly ShardAccess[] })[shardsKey];
  if (shards) return shards;
  throw new OptionError(
    "Pass the awaited result of serveGroup, connectGroup or part.shards, or a result of its stage.",
  );
}
