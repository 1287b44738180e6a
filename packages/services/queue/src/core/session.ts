import type { Declared } from "./settings/settings.ts";

/** Since version 10: consumers of one session that share a limit. Each of them has a copy. */
export interface Pool {
  readonly number: number;
  /** How many messages the consumers may hold together. */
  readonly slots: number;
  /** Counts the changes of `slots`, whose commands may arrive in any order. */
  readonly revision: number;
}

/** A consumer of a queue. Snapshots contain the field names of consumers and sessions. */
export interface Consumer {
  readonly session: number;
  /** The consumer's number within the client. */
  readonly number: number;
  readonly queue: string;
  /** How many messages the consumer may hold. */
  readonly prefetch: number;
  /** How many more messages the consumer wants; may be Infinity. */
  wants: number;
  holds: number;
  pool?: Pool;
  /** The number of the consumer's latest delivery. The consumer with the lowest number gets the next message. */
  turn: number;
}

/** A process that consumes messages as long as it renews its lease. When the lease expires, its messages are redelivered. */
export interface Session {
  readonly id: number;
  readonly client: string;
  /** Counts the restarts of the client. */
  readonly epoch: number;
  readonly leaseMs: number;
  /** The log time at which the lease expires. */
  expiresAt: number;
  readonly consumers: Map<number, Consumer>;
  readonly held: Set<number>;
  /** The held messages that are watched, with the log times of each watch. */
  readonly watched: Map<
    number,
    { readonly since: number; readonly until: number; readonly groupMax: number }
  >;
  /** Since version 8: the log time at which the session was opened. */
  readonly openedAt?: number;
  /** Before version 8: if not null, the session is reserved for a suspect of this queue. It always holds a message, and gets no others. */
  judges: string | null;
  /** The version of the client's state machine. A snapshot may lack it, so no command may depend on it. */
  supports?: number;
  /** Since version 11: the definitions of the workers for each queue, with the log index of their declaration. */
  declarations?: Map<string, { readonly definitions: readonly Declared[]; readonly index: number }>;
}

/** Whether a renewal is overdue. The process may have died, and a suspect would then get the blame. */
export function isSilent({ expiresAt, leaseMs }: Session, time: number): boolean {
  return expiresAt - time < leaseMs / 2;
}
