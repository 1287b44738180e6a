import type { OptionTable } from "@coterie/options";

/** The limits of a group that is a service, or of each shard. A release may change them. */
export interface ServiceOptions {
  /** How long an idempotency key keeps its outcome, in log time. Default: one hour. */
  readonly keyTimeoutMs?: number;
  /** With this many keys, a new key gets `BusyError`. No key is dropped early. Default: 1,000,000. */
  readonly keysMax?: number;
  /** How many events the change feed keeps at least. Default: 50,000. */
  readonly eventsMax?: number;
}

export const serviceTable: OptionTable<ServiceOptions> = {
  keyTimeoutMs: { default: 3_600_000 },
  // A `Map` holds at most 2 ** 24 entries.
  keysMax: { default: 1_000_000, whole: true, max: 8_000_000 },
  eventsMax: { default: 50_000, whole: true, max: 8_000_000 },
};
