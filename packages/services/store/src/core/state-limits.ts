import type { HistoryLimits } from "./keyspace/keyspace.ts";

/** Limits of the store. They are not options, because all members must have the same limits. Tests use smaller ones. */
export interface StateLimits {
  /** The maximum size of all keys and values, including about 150 bytes of overhead per key. */
  readonly bytesMax: number;
  /** How many keys one transaction may change, and how many keys one lease may have. */
  readonly changesMax: number;
  readonly leasesMax: number;
  readonly history: HistoryLimits;
  /** The maximum size of one migration. Clients can neither read nor change the keys until the migration has ended. */
  readonly givenKeysMax: number;
  readonly givenBytesMax: number;
  readonly rangesMax: number;
  /** A shard with fewer changes per second is never considered hot. */
  readonly hotWrites: number;
  /** How many small keys a long command handles before the event loop turns. Members may differ in this. Default: 128. */
  readonly stepKeys?: number;
}

export const stateLimits: StateLimits = {
  bytesMax: 2 ** 30,
  changesMax: 100_000,
  leasesMax: 100_000,
  history: { revisionsMax: 100_000, bytesMax: 2 ** 28 },
  givenKeysMax: 10_000,
  givenBytesMax: 2 ** 22,
  rangesMax: 10_000,
  hotWrites: 1_000,
};
