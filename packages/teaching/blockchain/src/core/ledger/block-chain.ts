import { invariant } from "@coterie/node-kit";
import { RefusedError } from "../../errors.ts";
import { type ChainHeader, type Change, changeBetween } from "../headers/chain-header.ts";
import type { Hash } from "../headers/hash.ts";
import { hashHeader } from "../headers/header.ts";
import { HeaderChain } from "../headers/header-chain.ts";
import { medianTime } from "../headers/rules.ts";
import { merkleProof, merkleRoot } from "../merkle.ts";
import type { PaymentProof } from "../payment.ts";
import { type Block, parseBlock, readBlock } from "./block.ts";
import { Mempool, type PendingPayment } from "./mempool.ts";
import type { NetworkRules } from "./network.ts";
import { idOf, leafOf, type Owner, sumOf, type Transaction } from "./transaction.ts";
import { feeOf, type Spent, signatureCheck, UtxoSet, type Verify } from "./utxo-set.ts";

export interface BlockChainOptions {
  readonly verify: Verify;
  readonly poolBytesMax: number;
}

/** Maximum size of a block's header, transaction count and reward. */
const blockOverheadBytes = 256;

/** The blocks with all transactions, the unspent outputs of the best branch, and the pending payments. */
export class BlockChain {
  readonly rules: NetworkRules;
  /** The headers of stored blocks. */
  readonly headers: HeaderChain;
  readonly coins: UtxoSet = new UtxoSet();
  readonly pool: Mempool;
  readonly #verify: Verify;
  readonly #blocks: Map<Hash, Uint8Array> = new Map();
  /** The outputs spent by each block of the best branch, by transaction. */
  readonly #spent: Map<Hash, readonly Spent[]> = new Map();
  readonly #confirmedIn: Map<Hash, ChainHeader> = new Map();
  /** The last parsed block, which is usually needed again immediately. */
  #lastParsed: { readonly hash: Hash; readonly block: Block } | undefined;
  /** The last block that was applied to `coins`. */
  best: ChainHeader;

  constructor(rules: NetworkRules, { verify, poolBytesMax }: BlockChainOptions) {
    this.rules = rules;
    this.headers = new HeaderChain(rules, { sidesMax: Number.MAX_SAFE_INTEGER });
    this.pool = new Mempool(this.coins, {
      paymentBytesMax: Math.min(rules.blockBytesMax - blockOverheadBytes, poolBytesMax),
      poolBytesMax,
    });
    this.#verify = verify;
    this.best = this.headers.best;
  }

  /** The hash of the genesis header, which identifies the chain. */
  get id(): Hash {
    return this.headers.first.hash;
  }

  has(hash: Hash): boolean {
    return this.headers.get(hash) !== undefined;
  }

  /** All stored blocks, each after its parent. */
  get blocks(): readonly Uint8Array[] {
    return [...this.#blocks.values()];
  }

  bytesOf(hash: Hash): Uint8Array | undefined {
    return this.#blocks.get(hash);
  }

  /**
   * Adds a block whose parent is stored, and updates coins and mempool if the best branch changes. Returns the change, which is
   * empty for a block on a side branch. Throws `RefusedError`. If the block breaks a rule, it is also marked as invalid.
   * `isVerified`: the block comes from this node's disk, so its signatures have already been checked.
   */
  add(bytes: Uint8Array, wallMs: number, isVerified: boolean = false): Change {
    const block = parseBlock(bytes);
    if (this.has(hashHeader(block.header))) return { undone: [], done: [] };
    const { hash } = this.headers.add(block.header, wallMs);
    const { blockBytesMax } = this.rules;
    if (bytes.length > blockBytesMax) {
      // The header determines every byte of the block, so all copies of the block are too large.
      this.headers.condemn(hash);
      throw new RefusedError("too-large", `Block ${hash} has more than ${blockBytesMax} bytes.`);
    }
    this.#lastParsed = { hash, block };
    this.#blocks.set(hash, bytes);
    return this.#follow(isVerified);
  }

  /** Adds a pending payment. Throws `RefusedError`. */
  pay(transaction: Transaction): PendingPayment {
    return this.pool.add(transaction, signatureCheck(this.id, transaction, this.#verify));
  }

  /** Creates the next block, without a valid nonce. */
  draft(owner: Owner, wallMs: number): Block {
    const parent = this.best;
    const payments: PendingPayment[] = [];
    let room = this.rules.blockBytesMax - blockOverheadBytes;
    let amount = this.rules.reward;
    for (const pending of this.pool.byFee()) {
      room -= pending.bytes.length;
      // Later payments may depend on this payment.
      if (room < 0) break;
      payments.push(pending);
      amount += pending.fee;
    }
    const outputs = amount > 0 ? [{ owner, amount }] : [];
    const reward = { height: parent.height + 1, inputs: [], outputs, signatures: [] };
    const time = this.#timeAfter(parent, wallMs);
    const header = {
      version: 1,
      previous: parent.hash,
      merkleRoot: merkleRoot([leafOf(reward), ...payments.map(({ leaf }) => leaf)])!,
      time,
      bits: this.rules.difficulty.next(parent, time),
      nonce: 0,
    };
    return { header, transactions: [reward, ...payments.map(({ transaction }) => transaction)] };
  }

  /** Returns the block of the best branch that contains a payment, if any. */
  blockOf(id: Hash): ChainHeader | undefined {
    return this.#confirmedIn.get(id);
  }

  /** Returns an inclusion proof of a payment, which can be verified with the headers. */
  proofOf(id: Hash): (PaymentProof & { readonly leaf: Hash }) | undefined {
    const entry = this.#confirmedIn.get(id);
    if (!entry) return undefined;
    const transactions = this.#transactionsOf(entry);
    const pos = transactions.findIndex((transaction) => idOf(transaction) === id);
    const leaves = transactions.map(leafOf);
    return { block_height: entry.height, ...merkleProof(leaves, pos), leaf: leaves[pos]! };
  }

  // ---------------------------------------------------------------------------------------------------------------------

  /** Returns the current time, or the earliest valid time if that is later. */
  #timeAfter(parent: ChainHeader, wallMs: number): number {
    const earliest = Math.max(medianTime(parent)! + 1, parent.header.time - this.rules.backSecondsMax);
    return Math.max(earliest, Math.floor(wallMs / 1_000));
  }

  /** Applies the best branch to the coins. If a block is invalid, marks the block and tries the next best branch. */
  #follow(isVerified: boolean): Change {
    const before = this.best;
    const undone: Transaction[][] = [];
    let refused: unknown;
    while (this.best !== this.headers.best) {
      const { undone: back, done } = changeBetween(this.best, this.headers.best);
      for (const entry of back) undone.push(this.#disconnect(entry));
      for (const [i, entry] of done.entries()) {
        try {
          this.#connect(entry, isVerified);
        } catch (error) {
          if (!(error instanceof RefusedError)) throw error;
          refused = error;
          this.headers.condemn(entry.hash);
          for (const { hash } of done.slice(i)) this.#blocks.delete(hash);
          break;
        }
      }
    }
    const change = changeBetween(before, this.best);
    if (change.done.length === 0 && refused) throw refused;
    const hasConflict = change.done
      .map((entry) => this.pool.removeConfirmed(this.#transactionsOf(entry).slice(1)))
      .includes(true);
    if (hasConflict || undone.length > 0) this.pool.rebuild(undone.reverse().flat());
    return change;
  }

  /** Returns the reward and the payments. */
  #transactionsOf({ hash }: ChainHeader): [Transaction, ...Transaction[]] {
    const { transactions } =
      this.#lastParsed?.hash === hash ? this.#lastParsed.block : readBlock(this.#blocks.get(hash)!);
    return transactions as [Transaction, ...Transaction[]];
  }

  /** Applies a block to the coins. If the block is invalid, nothing changes. */
  #connect(entry: ChainHeader, isVerified: boolean): void {
    const [reward, ...payments] = this.#transactionsOf(entry);
    const spent: Spent[] = [];
    try {
      let fees = 0;
      for (const payment of payments) {
        const isSigned =
          isVerified || this.#isPending(payment)
            ? () => true
            : signatureCheck(this.id, payment, this.#verify);
        fees += feeOf(payment, (input) => this.coins.find(input), isSigned);
        spent.push(this.coins.apply(payment));
      }
      if (reward.height !== entry.height || reward.inputs.length > 0)
        throw new RefusedError("transactions", `Block ${entry.hash} does not start with a valid reward.`);
      if (sumOf(reward.outputs) > this.rules.reward + fees)
        throw new RefusedError("amount", `Block ${entry.hash} has a reward above the maximum.`);
    } catch (error) {
      for (let i = spent.length - 1; i >= 0; i--) this.coins.revert(payments[i]!, spent[i]!);
      throw error;
    }
    this.coins.apply(reward);
    if (spent.length > 0) this.#spent.set(entry.hash, spent);
    for (const transaction of [reward, ...payments]) this.#confirmedIn.set(idOf(transaction), entry);
    this.best = entry;
  }

  /** Whether the payment is in the mempool with the same signatures, which are already verified. */
  #isPending(payment: Transaction): boolean {
    return this.pool.get(idOf(payment))?.leaf === leafOf(payment);
  }

  /** Reverts the last block and returns its payments. */
  #disconnect(entry: ChainHeader): Transaction[] {
    invariant(entry === this.best, `block ${entry.hash} is not the last one`);
    const [reward, ...payments] = this.#transactionsOf(entry);
    const spent = this.#spent.get(entry.hash) ?? [];
    this.coins.revert(reward, []);
    for (let i = payments.length - 1; i >= 0; i--) this.coins.revert(payments[i]!, spent[i]!);
    for (const transaction of [reward, ...payments]) this.#confirmedIn.delete(idOf(transaction));
    this.#spent.delete(entry.hash);
    this.best = entry.parent!;
    return payments;
  }
}
