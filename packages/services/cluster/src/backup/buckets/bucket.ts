/** Stores the objects of a backup. Names have folders, separated by slashes. */
export interface Bucket {
  /** Names the bucket in messages. */
  readonly url: string;
  /** Stores an object durably, completely or not at all. Resolves with false, and changes nothing, if the name exists. */
  create(name: string, bytes: Uint8Array, signal: AbortSignal): Promise<boolean>;
  /** Resolves with undefined if the object does not exist. */
  read(name: string, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** The first of the names in and below a folder that come after `after`, in order. Empty if there are no more. */
  list(folder: string, after: string, signal: AbortSignal): Promise<readonly string[]>;
  /** Does nothing if the object does not exist. */
  remove(name: string, signal: AbortSignal): Promise<void>;
}

/** Waiting does not help, as with wrong credentials or a bucket that does not exist. */
export class RefusedError extends Error {}

/** The request has not reached the bucket. If no request ever has, the address is probably wrong. */
export class UnreachableError extends Error {}
