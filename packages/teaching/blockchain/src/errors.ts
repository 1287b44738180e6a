import { shareClass } from "@coterie/options";

/** Why a header, transaction or block was rejected. */
export type Reason =
  /** The bytes have the wrong length or an invalid format. */
  | "malformed"
  /** The previous header is unknown. Request the headers in between first. */
  | "unknown-parent"
  /** The header's time is too far ahead of this machine's clock. */
  | "too-early"
  /** The header's time is not after the previous headers' median time, or is too far before the last period's end. */
  | "time"
  /** The header's bits do not match the difficulty rule. */
  | "difficulty"
  /** The header's hash is above the target. */
  | "work"
  | "version"
  /** The block, or one of its ancestors, is known to be invalid. */
  | "condemned"
  /** The transactions do not match the header's Merkle root, contain duplicates, or are not in a valid order. */
  | "transactions"
  /** The transaction spends an output that does not exist or is already spent. */
  | "spent"
  /** An amount is invalid, or exceeds what is available. */
  | "amount"
  | "signature"
  /** The block or transaction exceeds the size limit. */
  | "too-large"
  /** The mempool is full. */
  | "full";

const temporary: readonly Reason[] = ["unknown-parent", "too-early", "full"];

/**
 * A header, transaction or block was rejected. `reason` identifies the rule that it breaks.
 * - May have happened: no
 * - What to do: If `isForNow` is true, resubmit the rejected header, transaction or block later. Otherwise, discard it.
 */
export class RefusedError extends Error {
  readonly code = "BLOCKCHAIN_REFUSED";
  override readonly name = "RefusedError";
  readonly reason: Reason;
  /** Whether the same data may be accepted later, because the reason is temporary. */
  readonly isForNow: boolean;

  constructor(reason: Reason, message: string) {
    super(message);
    this.reason = reason;
    this.isForNow = temporary.includes(reason);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(RefusedError, "blockchain.RefusedError");
}

/** Runs a function that may throw `RefusedError`. Returns whether it succeeded. */
export function attempt(act: () => void): boolean {
  try {
    act();
    return true;
  } catch (error) {
    if (error instanceof RefusedError) return false;
    throw error;
  }
}

/**
 * A server sent a payment proof that does not match the block it refers to.
 * - May have happened: not applicable
 * - What to do: Discard the proof and request one from another server.
 */
export class ProofError extends Error {
  readonly code = "BLOCKCHAIN_PROOF";
  override readonly name = "ProofError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ProofError, "blockchain.ProofError");
}
