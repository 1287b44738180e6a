import { CounterOverflowError, InvalidArgumentError } from "./errors.ts";

/**
 * The name of a process, server or client session that counts its own events: any well-formed string of 1 to 255 UTF-8 bytes.
 * Ids are sorted by UTF-16 code units (JavaScript's `<`), also in all encodings.
 *
 * Never reuse an id. A replica that was restored from a backup needs a new id. Otherwise its new events would get the same
 * counters as different events that others have already seen.
 */
export type ReplicaId = string;

/** One event: number `counter` of replica `id`. Counters start at 1. */
export interface Dot {
  readonly id: ReplicaId;
  readonly counter: number;
}

/** The longest replica id, in UTF-8 bytes. Encodings use one byte for its length. */
const replicaIdBytesMax = 255;

/** Maximum number of replicas in a vector, context or matrix. */
export const replicasMax = 8_388_608;

const utf8 = new TextEncoder();

/** Returns the id's UTF-8 bytes. Throws `InvalidArgumentError` if the id is invalid. */
export function replicaIdBytes(id: ReplicaId): Uint8Array {
  if (typeof id !== "string" || id.length === 0 || !id.isWellFormed())
    throw new InvalidArgumentError(
      `A replica id must be a non-empty string without unpaired surrogates, not ${show(id)}.`,
    );
  const bytes = utf8.encode(id);
  if (bytes.length > replicaIdBytesMax)
    throw new InvalidArgumentError(
      `A replica id can have at most ${replicaIdBytesMax} UTF-8 bytes; this one has ${bytes.length}.`,
    );
  return bytes;
}

export function assertReplicaId(id: ReplicaId): void {
  // A UTF-16 unit takes at most three bytes in UTF-8, so the bytes of short ids need not be counted.
  if (typeof id === "string" && id.length > 0 && id.length * 3 <= replicaIdBytesMax && id.isWellFormed())
    return;
  replicaIdBytes(id);
}

/** Throws unless `counter` is a safe integer of at least `min`. */
export function assertCounter(counter: number, min: 0 | 1): void {
  if (Number.isSafeInteger(counter) && counter >= min) return;
  if (Number.isInteger(counter) && counter > 0)
    throw new CounterOverflowError(`The counter ${counter} exceeds 2^53 - 1.`);
  throw new InvalidArgumentError(`A counter must be a safe integer >= ${min}, not ${show(counter)}.`);
}

/** Returns the next counter. Throws `CounterOverflowError` at 2^53 - 1. */
export function successor(counter: number): number {
  if (counter >= Number.MAX_SAFE_INTEGER)
    throw new CounterOverflowError("The counter has reached its maximum of 2^53 - 1. Use a new replica id.");
  return counter + 1;
}

/** Returns a short description of any value for an error message. */
export function show(value: unknown): string {
  if (typeof value === "string")
    return JSON.stringify(value.length > 40 ? `${value.slice(0, 40)}...` : value);
  if (value === null || typeof value !== "object") return String(value);
  return Array.isArray(value) ? "an array" : "an object";
}
