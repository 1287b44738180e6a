import * as kit from "@coterie/node-kit";
import { shareClass } from "@coterie/options";
import type { Done, Refusal } from "./core/commands.ts";

/**
 * An option or argument is invalid, such as an empty key or a page size above the limit.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class StoreOptionError extends kit.OptionError {
  override readonly code = "STORE_OPTION";
  override readonly name = "StoreOptionError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StoreOptionError,
    "store.StoreOptionError",
  );
}

/**
 * A read or a watch asked for a revision that is not in the store's history: it was compacted, or a restore or a recovery has lost
 * it. A watch also throws this error for a revision that the store has not reached.
 * - May have happened: no
 * - What to do: Read the keys with `range`, then start a watch at the revision after that of the page.
 */
export class CompactedError extends Error {
  readonly code = "STORE_COMPACTED";
  override readonly name = "CompactedError";
  readonly mayCommit = false;
  /** The nearest revision that can be read. Watches can start at the next revision. */
  readonly compacted: number;
  constructor(revision: number, compacted: number) {
    super(
      `${revision > compacted ? `Revision ${revision} does not exist, perhaps because of a restore: the store is at ${compacted}` : `Revision ${revision} has been compacted, or lost in a restore; the next that can be read is ${compacted}`}. Read the keys again with range, and watch from the revision after that of the page.`,
    );
    this.compacted = compacted;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(CompactedError, "store.CompactedError");
}

/**
 * The call asked for a revision that the store has not reached yet.
 * - May have happened: no
 * - What to do: Use a revision that the store has returned. If the store was restored since then, read the keys again.
 */
export class FutureRevisionError extends Error {
  readonly code = "STORE_FUTURE_REVISION";
  override readonly name = "FutureRevisionError";
  readonly mayCommit = false;
  constructor(revision: number, current: number) {
    super(
      `Revision ${revision} does not exist yet: the store is at ${current}. Use a revision that the store has returned. If the store was restored since then, read the keys again.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    FutureRevisionError,
    "store.FutureRevisionError",
  );
}

/**
 * The lease has expired or been revoked, and its keys have been deleted. This error is also the abort reason of the lease's `lost`
 * signal.
 * - May have happened: no
 * - What to do: Stop any work that relies on the lost lease, create a new lease, and write its keys again.
 */
export class LeaseLostError extends Error {
  readonly code = "STORE_LEASE_LOST";
  override readonly name = "LeaseLostError";
  readonly mayCommit = false;
  constructor(lease: number) {
    super(`Lease ${lease} has ended, and its keys are deleted. Create a new lease, and put the keys again.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(LeaseLostError, "store.LeaseLostError");
}

/**
 * A typed view has read a value that is not JSON, or that does not match the view's schema. Or `update` has changed an array
 * whose stored elements have fields that the schema lacks. `key` is the whole key.
 * - May have happened: no
 * - What to do: Overwrite or delete the key, or change the schema so that it also accepts earlier values.
 */
export class StoreValueError extends Error {
  readonly code = "STORE_VALUE";
  override readonly name = "StoreValueError";
  readonly mayCommit = false;
  readonly key: string;
  readonly revision: number;
  /** `problem` is the message, or the error with which the value could not be read. */
  constructor(key: string, revision: number, problem: Error | string) {
    if (typeof problem === "string") super(problem);
    else
      super(
        `The value of ${key} cannot be read. ${problem.name === "SyntaxError" ? "It is not JSON" : problem.message}. Overwrite or delete the key, or change the schema.`,
        { cause: problem },
      );
    this.key = key;
    this.revision = revision;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(StoreValueError, "store.StoreValueError");
}

/**
 * The store has reached a limit: its total size, the number of leases, or the number of keys in one transaction or lease.
 * - May have happened: no
 * - What to do: If the store is full, free what the message names, or raise the cluster's quota. Otherwise, split the transaction or share
 *   one lease between several keys, as the message suggests.
 */
export class StoreLimitError extends Error {
  readonly code = "STORE_LIMIT";
  override readonly name = "StoreLimitError";
  readonly mayCommit = false;
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(StoreLimitError, "store.StoreLimitError");
}

/**
 * One of the store's files is damaged. The node does not serve the damaged data, and repairs the file with data from its log or from
 * another member. Reads and writes wait for the repair, so only a backup that was reading the file fails with this error.
 * - May have happened: no
 * - What to do: Repeat the backup, and check the disk. If the node has no source for a good copy, restore it from a backup.
 */
export class StoreCorruptError extends Error {
  readonly code = "STORE_CORRUPT";
  override readonly name = "StoreCorruptError";
  readonly mayCommit = false;
  readonly path: string;
  constructor(path: string, what: string, options?: ErrorOptions) {
    super(`The file ${path} is damaged: ${what}.`, options);
    this.path = path;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(StoreCorruptError, "store.StoreCorruptError");
}

const fullText = "The store is full";
const fullAdvice =
  "Raise the limit, or delete keys or objects. In a cluster, waiting and failed jobs in the queues share the quota, and the ids of deleted runs count until their keepMs ends. If the disks are almost full, free space on them, or delete the history of old revisions with store.compact. A node's status().quotas says what fills the space.";

/** Says what fills the store, and how to make room. */
export type ExplainFull = () => string | undefined;

/** Whether the store has refused a write because of its total size. */
export function isFullError(error: unknown): boolean {
  const { code, message } = (error ?? {}) as Partial<StoreLimitError>;
  return code === "STORE_LIMIT" && message!.startsWith(fullText);
}

/** Throws if the store refused the command. */
export function done<Value extends Pick<Done, "refused"> = Done>(
  result: Value | Refusal,
  explain?: ExplainFull,
): Value {
  if (result.refused === undefined) return result as Value;
  throw errorOf(result as Refusal, explain);
}

/** The refusal of a deletion that reaches both the keys of objects and other keys. */
export function mixedDeletion(prefix: string): Error {
  return new StoreOptionError(
    `Nothing was deleted, because the range includes the keys under "${prefix}", which hold durable objects and workflows. Name a prefix of your own keys, as in { prefix: "cache/" }.`,
  );
}

export function errorOf(refusal: Refusal, explain?: ExplainFull): Error {
  switch (refusal.refused) {
    case "lost":
      return new LeaseLostError(refusal.lease);
    case "compacted":
      return new CompactedError(refusal.revision, refusal.compacted);
    case "future":
      return new FutureRevisionError(refusal.revision, refusal.current);
    case "full":
      return new StoreLimitError(
        `${fullText}: keys and values are limited to ${refusal.limit} bytes, including about 150 bytes of overhead per key. ${explain?.() ?? fullAdvice}`,
      );
    case "changes":
      return new StoreLimitError(
        `A transaction may change at most ${refusal.limit} keys, and a lease may have at most ${refusal.limit}. Use fewer at a time.`,
      );
    case "size":
      return new StoreLimitError(
        `The keys of this transaction are in several groups of the store, and too many to migrate to one: the limits are ${refusal.limit} keys, 4 MiB in all, and half of commandBytesMax (512 KiB by default) for one key with its value. Use fewer keys or smaller values.`,
      );
    case "ranges":
      return new StoreLimitError(
        `A group of the store has reached its limit of ${refusal.limit} ranges. Use transactions with fewer keys from different groups.`,
      );
    case "spared":
      return mixedDeletion("$objects/");
    case "exists":
      return new StoreOptionError(`The lease ${refusal.lease} already exists.`);
    case "guard":
      return new StoreOptionError("The data that is stored next to the keys has changed: read it again.");
    case "elsewhere":
    case "giving":
      return new StoreOptionError(
        "This store has several groups: open it with the same `groups` as its other members.",
      );
    case "leases":
      return new StoreLimitError(
        `A store may have at most ${refusal.limit} leases. Use one lease for several keys.`,
      );
  }
}
