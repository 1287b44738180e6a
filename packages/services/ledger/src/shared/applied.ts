import { json, type ReplicaRecords } from "@coterie/state-machine";

/** The file that stores a shared ledger's applied position. A shared ledger has a replicated log instead of a journal. */
export const appliedPath = "applied";

/** The position up to which the replicated log was applied to a member's ledger. */
export interface Applied {
  /** Number of entries in the ledger. */
  readonly size: number;
  readonly records: ReplicaRecords;
}

interface Stored {
  readonly size: number;
  readonly records: readonly (readonly [key: string, base64: string])[];
}

const codec = json<Stored>();

export function encodeApplied({ size, records }: Applied): Uint8Array {
  const texts = [...records].map(([key, value]) => [key, Buffer.from(value).toString("base64")] as const);
  return codec.encode({ size, records: texts });
}

export function decodeApplied(bytes: Uint8Array): Applied {
  const { size, records } = codec.decode(bytes);
  const values = records.map(([key, value]) => [key, Uint8Array.from(Buffer.from(value, "base64"))] as const);
  return { size, records: new Map(values) };
}
