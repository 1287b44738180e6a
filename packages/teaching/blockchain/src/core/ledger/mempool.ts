import { attempt, RefusedError } from "../../errors.ts";
import { type Hash, hashOf } from "../headers/hash.ts";
import {
  type Input,
  idOf,
  type Output,
  type Owner,
  serializeTransaction,
  type Transaction,
} from "./transaction.ts";
import { feeOf, type Outpoint, outpointOf, UtxoSet } from "./utxo-set.ts";

/** A payment that is not in a block yet. */
export interface PendingPayment {
  readonly id: Hash;
  readonly transaction: Transaction;
  readonly bytes: Uint8Array;
  /** The payment's hash in a block's Merkle tree. */
  readonly leaf: Hash;
  readonly fee: number;
  /** The payment's number in the order of arrival. */
  readonly number: number;
}

export interface MempoolLimits {
  readonly paymentBytesMax: number;
  readonly poolBytesMax: number;
}

/** Pending payments, in order of arrival. They may spend outputs of earlier payments. Conflicting payments are rejected. */
export class Mempool {
  readonly #coins: UtxoSet;
  readonly #limits: MempoolLimits;
  readonly #pending: Map<Hash, PendingPayment> = new Map();
  /** Coins that pending payments spend. */
  readonly #spent: Set<Outpoint> = new Set();
  /** Outputs of pending payments that no other pending payment spends. */
  #created: UtxoSet = new UtxoSet();
  #bytes = 0;
  #arrived = 0;
  /** Until the next block, payments whose fee per byte does not exceed this value are rejected without further checks. */
  #minFeeRate = 0;

  constructor(coins: UtxoSet, limits: MempoolLimits) {
    this.#coins = coins;
    this.#limits = limits;
  }

  get size(): number {
    return this.#pending.size;
  }

  get(id: Hash): PendingPayment | undefined {
    return this.#pending.get(id);
  }

  [Symbol.iterator](): Iterator<PendingPayment> {
    return this.#pending.values();
  }

  /** Returns payments in the most profitable order for a miner: by fee per byte, but each payment after its dependencies. */
  *byFee(): Generator<PendingPayment> {
    const taken = new Set<PendingPayment>();
    for (const best of [...this].sort((a, b) => rateOf(b) - rateOf(a))) {
      if (taken.has(best)) continue;
      const needed = new Set([best]);
      for (const { transaction } of needed)
        for (const input of transaction.inputs) {
          const parent = this.#pending.get(input.transaction);
          if (parent && !taken.has(parent)) needed.add(parent);
        }
      for (const pending of [...needed].sort((a, b) => a.number - b.number)) {
        taken.add(pending);
        yield pending;
      }
    }
  }

  /** Returns an output of the chain or of a pending payment, unless a pending payment spends it. */
  readonly find = (input: Input): Output | undefined => {
    if (this.#spent.has(outpointOf(input))) return undefined;
    return this.#coins.find(input) ?? this.#created.find(input);
  };

  /** Returns all coins that an owner can spend, oldest first, including change from pending payments. */
  *spendable(owner: Owner): Generator<Input> {
    for (const input of this.#coins.ownedBy(owner)) if (!this.#spent.has(outpointOf(input))) yield input;
    yield* this.#created.ownedBy(owner);
  }

  /** Adds a payment, which may depend on pending payments. Throws `RefusedError`. */
  add(transaction: Transaction, isSigned: (owner: Owner, index: number) => boolean): PendingPayment {
    const id = idOf(transaction);
    const known = this.#pending.get(id);
    if (known) return known;
    const bytes = serializeTransaction(transaction);
    const { paymentBytesMax, poolBytesMax } = this.#limits;
    if (bytes.length > paymentBytesMax)
      throw new RefusedError("too-large", `The payment has ${bytes.length} bytes, too many for a block.`);
    const fee = feeOf(transaction, this.find, isSigned);
    const isFull = this.#bytes + bytes.length > poolBytesMax;
    if (isFull && !this.#makeRoom(transaction, bytes.length, fee))
      throw new RefusedError(
        "full",
        "The mempool is full: there are too many pending payments. Pay a higher fee, or try again after the next block.",
      );
    const pending = { id, transaction, bytes, leaf: hashOf(bytes), fee, number: this.#arrived++ };
    this.#insert(pending);
    return pending;
  }

  /** Removes payments that are now in a block. Returns whether other payments conflict with these, so `rebuild` is needed. */
  removeConfirmed(payments: readonly Transaction[]): boolean {
    let hasConflict = false;
    this.#minFeeRate = 0;
    for (const payment of payments) {
      const pending = this.#pending.get(idOf(payment));
      if (pending) this.#remove(pending);
      else hasConflict ||= payment.inputs.some((input) => this.#spent.has(outpointOf(input)));
    }
    return hasConflict;
  }

  /** Verifies all payments again after the coins have changed. Payments from removed blocks, `undone`, are added first. */
  rebuild(undone: readonly Transaction[]): void {
    const waiting = [...this];
    const isSigned = (): boolean => true;
    this.#pending.clear();
    this.#spent.clear();
    this.#created = new UtxoSet();
    this.#bytes = 0;
    for (const payment of undone) attempt(() => this.add(payment, isSigned));
    for (const pending of waiting)
      attempt(() => {
        feeOf(pending.transaction, this.find, isSigned);
        // The payment may depend on payments from removed blocks, so it gets a higher number than they have.
        this.#insert({ ...pending, number: this.#arrived++ });
      });
  }

  /**
   * Removes payments with the lowest fees per byte, a tenth of the limit at once, so that the new payment fits. Returns false and
   * removes nothing if that is not enough, or if the new payment depends on one of these payments.
   */
  #makeRoom({ inputs }: Transaction, length: number, fee: number): boolean {
    const { poolBytesMax } = this.#limits;
    if (fee / length <= this.#minFeeRate) return false;
    const bytesMax = Math.min(0.9 * poolBytesMax, poolBytesMax - length);
    // Dependent payments are later in the order, so removing from the end removes them first.
    const order = [...this.byFee()];
    const removed = new Map<Hash, PendingPayment>();
    let bytes = this.#bytes;
    while (bytes > bytesMax && rateOf(order.at(-1)!) < fee / length) {
      const last = order.pop()!;
      removed.set(last.id, last);
      bytes -= last.bytes.length;
    }
    if (inputs.some(({ transaction }) => removed.has(transaction))) return false;
    // A large payment needs more room than others, so others may still fit.
    if (bytes <= bytesMax || length <= 0.1 * poolBytesMax)
      this.#minFeeRate = order.length > 0 ? rateOf(order.at(-1)!) : 0;
    if (bytes > bytesMax) return false;
    for (const pending of removed.values()) this.#remove(pending);
    return true;
  }

  #remove({ id, transaction, bytes }: PendingPayment): void {
    this.#pending.delete(id);
    this.#bytes -= bytes.length;
    for (const i of transaction.outputs.keys()) this.#created.remove({ transaction: id, output: i });
    for (const input of transaction.inputs) {
      this.#spent.delete(outpointOf(input));
      const made = this.#pending.get(input.transaction)?.transaction.outputs[input.output];
      if (made) this.#created.add(input, made);
    }
  }

  #insert(pending: PendingPayment): void {
    this.#pending.set(pending.id, pending);
    this.#bytes += pending.bytes.length;
    for (const input of pending.transaction.inputs) {
      this.#spent.add(outpointOf(input));
      this.#created.remove(input);
    }
    for (const [i, output] of pending.transaction.outputs.entries())
      this.#created.add({ transaction: pending.id, output: i }, output);
  }
}

function rateOf({ fee, bytes }: PendingPayment): number {
  return fee / bytes.length;
}
