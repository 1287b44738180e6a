import { shareClass } from "@coterie/options";

/** The base class of this package's errors: each has a stable `code`, and a message that says what to do. */
export abstract class HashingError extends Error {
  /** Stable across versions. Match on the code, not on the message. */
  abstract readonly code: string;

  constructor(message: string) {
    super(message);
    this.name = new.target.name;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(HashingError, "hashing.HashingError");
}

/**
 * You looked up an owner in a placement that has no nodes.
 * - May have happened: no
 * - What to do: Add a node to the placement before you look up an owner.
 */
export class NoNodesError extends HashingError {
  readonly code = "HASHING_NO_NODES";

  constructor() {
    super("The placement has no nodes: add a node before you look up owners.");
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    NoNodesError,
    "hashing.NoNodesError",
  );
}

/**
 * The placement already has a node with this id.
 * - May have happened: no
 * - What to do: To change a node's weight or zone, remove the node and add it again.
 */
export class DuplicateNodeError extends HashingError {
  readonly code = "HASHING_DUPLICATE_NODE";
  readonly id: string;

  constructor(id: string) {
    super(`The placement already has node "${id}": remove it first to change its weight or zone.`);
    this.id = id;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    DuplicateNodeError,
    "hashing.DuplicateNodeError",
  );
}

/**
 * The placement has no node with this id.
 * - May have happened: no
 * - What to do: Check `has(id)` before you remove a node.
 */
export class UnknownNodeError extends HashingError {
  readonly code = "HASHING_UNKNOWN_NODE";
  readonly id: string;

  constructor(id: string) {
    super(
      typeof id === "string"
        ? `The placement has no node "${id}": check has(id) before you remove a node.`
        : "Pass the id of the node as a string, as in remove(node.id).",
    );
    this.id = id;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnknownNodeError,
    "hashing.UnknownNodeError",
  );
}

/**
 * A node's id, weight or zone is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class InvalidNodeError extends HashingError {
  readonly code = "HASHING_INVALID_NODE";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidNodeError,
    "hashing.InvalidNodeError",
  );
}

/**
 * The key is not a string, a `Uint8Array` or a safe integer.
 * - May have happened: no
 * - What to do: Convert the key to a string, a `Uint8Array` or a safe integer.
 */
export class InvalidKeyError extends HashingError {
  readonly code = "HASHING_INVALID_KEY";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidKeyError,
    "hashing.InvalidKeyError",
  );
}

/**
 * An option or argument is out of range.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class InvalidOptionError extends HashingError {
  readonly code = "HASHING_INVALID_OPTION";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidOptionError,
    "hashing.InvalidOptionError",
  );
}

/**
 * The placement strategy has no room for another node.
 * - May have happened: no
 * - What to do: Create a placement with a larger capacity, or use another strategy.
 */
export class CapacityError extends HashingError {
  readonly code = "HASHING_CAPACITY";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CapacityError,
    "hashing.CapacityError",
  );
}

/**
 * Two placements cannot be compared, because their hash functions or seeds differ.
 * - May have happened: no
 * - What to do: Create both placements with the same hash function and seed.
 */
export class MismatchedHashError extends HashingError {
  readonly code = "HASHING_MISMATCHED_HASH";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MismatchedHashError,
    "hashing.MismatchedHashError",
  );
}

/**
 * The placement has changed since the migration was planned.
 * - May have happened: no
 * - What to do: Plan the migration again.
 */
export class StalePlanError extends HashingError {
  readonly code = "HASHING_STALE_PLAN";

  constructor() {
    super("The placement has changed since the migration was planned: make a new plan.");
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StalePlanError,
    "hashing.StalePlanError",
  );
}

/**
 * You reported a step that the migration has not started, or that was already reported.
 * - May have happened: no
 * - What to do: Report each step that `next()` returns exactly once.
 */
export class UnknownStepError extends HashingError {
  readonly code = "HASHING_UNKNOWN_STEP";

  constructor(step: number) {
    super(`Step ${step} is not under way: report each step that next() returned exactly once.`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnknownStepError,
    "hashing.UnknownStepError",
  );
}
