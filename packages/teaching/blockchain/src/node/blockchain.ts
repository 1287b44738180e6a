import type { Wait } from "@coterie/ports";
import type { ChainHeader, Change } from "../core/headers/chain-header.ts";
import type { Hash } from "../core/headers/hash.ts";
import type { HeaderChain } from "../core/headers/header-chain.ts";
import type { Input, Output } from "../core/ledger/transaction.ts";
import type { PaymentProof } from "../core/payment.ts";
import type { Key, PublicOwner } from "./keys.ts";

/** Proves to a light client that a payment is in the chain: `confirmations(headers, receipt.leaf, receipt)`. */
export interface Receipt extends PaymentProof {
  /** The payment's hash in the Merkle tree, which covers its signatures. */
  readonly leaf: Hash;
}

/** A payment, or a reward, which has no inputs. */
export interface BlockTransaction {
  readonly id: Hash;
  readonly inputs: readonly Input[];
  readonly outputs: readonly Output[];
}

export interface BlockchainEvents {
  /** The best branch has grown, or another branch has become the best branch. */
  readonly change: Change;
}

export interface PayOptions extends Wait {
  /** The fee for the miner of the block. Default: 0. */
  readonly fee?: number;
}

export interface ConfirmOptions extends Wait {
  /** Number of confirmations to wait for. The payment's own block is the first. Default: 6. */
  readonly depth?: number;
}

/** A node of a chain. */
export interface Blockchain extends AsyncDisposable {
  /** The last header of the branch with the most total work. */
  readonly best: ChainHeader;
  /** The headers of all stored blocks, for `confirmations` and `drawChain`. */
  readonly headers: Pick<HeaderChain, "best" | "first" | "tips" | "at" | "get" | "counts">;
  /** Returns a block's transactions, the miner's reward first. Undefined for the genesis block and unknown blocks. */
  transactions(block: Hash): readonly BlockTransaction[] | undefined;
  /** Returns an owner's balance according to the best branch, without pending payments. */
  balance(owner: PublicOwner): number;
  /**
   * Creates a payment and sends it to the other nodes. Resolves with its id once it is on this node's disk; it is then
   * pending until a block contains it. Throws `RefusedError` if the balance is too low or the mempool is full, `OptionError`,
   * `StoppedError`, `TimeoutError`, or the signal's reason.
   */
  pay(from: Key, to: PublicOwner, amount: number, options?: PayOptions): Promise<Hash>;
  /** Returns a payment's number of confirmations. 0 if it is pending or unknown. May decrease when branches change. */
  confirmations(payment: Hash): number;
  /**
   * Waits until a payment has `depth` confirmations. The default timeout is ten times the intended time of these blocks.
   * Throws `TimeoutError`, `StoppedError`, or the signal's reason.
   */
  confirmed(payment: Hash, options?: ConfirmOptions): Promise<Receipt>;
  /** Waits until the chain has this height. The timeout and errors are the same as for `confirmed`. */
  reached(height: number, wait?: Wait): Promise<void>;
  /** Returns the receipt of a payment. Undefined while it is not in a block. */
  receipt(payment: Hash): Receipt | undefined;
  /** Returns a function that removes the listener. */
  on<Name extends keyof BlockchainEvents>(
    name: Name,
    listener: (event: BlockchainEvents[Name]) => void,
  ): () => void;
  /** Named counters and gauges. */
  metrics(): Readonly<Record<string, number>>;
}
