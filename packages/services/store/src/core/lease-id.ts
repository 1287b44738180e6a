/** The id of a lease. A client of another protocol may choose any 64-bit id. Only ids that are not safe integers are bigints. */
export type LeaseId = number | bigint;

/** How commands and entries name a lease. */
export interface Leased {
  /** The id of the lease; 0: none. It is rounded if `exactLease` is set. */
  readonly lease: number;
  /** The id of the lease, if it is not a safe integer. */
  readonly exactLease?: bigint;
}

/** Returns the one form of an id that can be compared with `===`. A string must be a decimal integer. */
export function leaseIdOf(id: LeaseId | string): LeaseId {
  const rounded = Number(id);
  return Number.isSafeInteger(rounded) ? rounded : BigInt(id);
}

export function leaseFields(id: LeaseId | string): Leased {
  const lease = Number(id);
  return Number.isSafeInteger(lease) ? { lease } : { lease, exactLease: BigInt(id) };
}

export function leaseOf({ lease, exactLease }: Leased): LeaseId {
  return exactLease ?? lease;
}

/** Adds `exactLease` to a copy of an entry. Most entries do not have the field, and stay smaller without it. */
export function withExactLease<Entry extends Leased>(copy: Entry, exactLease: bigint | undefined): Entry {
  return exactLease === undefined ? copy : { ...copy, exactLease };
}
