import type { Core, Effect, Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { attempt, RefusedError } from "../errors.ts";
import type { Message, Record as Stored } from "../gen/blockchain.ts";
import { BlockFetcher } from "./block-fetcher.ts";
import type { ChainHeader, Change } from "./headers/chain-header.ts";
import { type Hash, hashBytes, hashFromBytes } from "./headers/hash.ts";
import { type Header, hashHeader, headerBytes, parseHeader, serializeHeader } from "./headers/header.ts";
import { HeaderChain } from "./headers/header-chain.ts";
import { headersAfter, locatorOf } from "./headers/locator.ts";
import { type Block, serializeBlock } from "./ledger/block.ts";
import { BlockChain, type BlockChainOptions } from "./ledger/block-chain.ts";
import type { PendingPayment } from "./ledger/mempool.ts";
import type { NetworkRules } from "./ledger/network.ts";
import { idOf, type Owner, parseTransaction, type Transaction } from "./ledger/transaction.ts";

export interface ChainCoreOptions extends BlockChainOptions {
  readonly id: NodeId;
  readonly peers: () => readonly NodeId[];
  readonly random: Random;
  /** Returns the time in milliseconds since 1970, for the times in headers. */
  readonly wall: () => number;
  readonly rules: NetworkRules;
  /** The records on disk when the node started. */
  readonly records: readonly Stored[];
  readonly syncIntervalMs: number;
  readonly requestTimeoutMs: number;
  /** The owner of this node's mining rewards. Undefined if it does not mine. */
  readonly miner: Owner | undefined;
}

/** The effects of the core besides sending and persisting. */
export type OwnEffect =
  | { readonly type: "changed"; readonly change: Change }
  /** A payment from this node is on disk. */
  | { readonly type: "stored"; readonly payment: Hash }
  /** Stop the previous search, and search for this block's nonce. */
  | { readonly type: "mine"; readonly draft: Block };

type ChainEffect = Effect<Message, Stored, OwnEffect>;

/** Maximum number of headers in a message. */
const headersMax = 500;
/** Maximum number of blocks requested by a message. */
const wantedMax = 64;
/** Interval at which the block to be mined is updated with new payments and the current time. */
const draftIntervalMs = 1_000;
/** Maximum number of own payments, and of other pending payments, that are sent again with each request for new blocks. */
const resentMax = 64;

/**
 * Blocks and payments spread by gossip. A node announces a new block by sending only the header. A peer whose branch has less
 * work requests and verifies the missing headers before it fetches blocks, so an invalid branch costs the peer only the
 * headers. At regular intervals, each node also asks a random peer for new blocks, which makes up for lost messages.
 */
export class ChainCore implements Core<Message, Stored, OwnEffect> {
  readonly chain: BlockChain;
  readonly #options: ChainCoreOptions;
  /** All known headers, including those of blocks that are not stored here. */
  readonly #knownHeaders: HeaderChain;
  readonly #fetcher: BlockFetcher;
  /** Payments that are sent again first: those from this node, their ancestors, and all that were pending after a reorganisation. */
  readonly #own: Set<Hash> = new Set();
  /** Payments that have a record in the journal, as their pending ancestors have. */
  readonly #stored: WeakSet<Transaction> = new WeakSet();
  /** The rest of the current pass through the mempool, with the next payment at the end. */
  #unsent: Hash[] = [];
  #syncAt = Number.NEGATIVE_INFINITY;
  #draftAt: number;
  #effects: ChainEffect[] = [];
  readonly #counts = { mined_total: 0, refused_total: 0, reorganisations_total: 0, blocks_received_total: 0 };

  constructor(options: ChainCoreOptions) {
    this.#options = options;
    this.chain = new BlockChain(options.rules, options);
    this.#knownHeaders = new HeaderChain(options.rules);
    this.#fetcher = new BlockFetcher((hash) => this.chain.has(hash), options.requestTimeoutMs);
    this.#draftAt = options.miner === undefined ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
    this.#restore(options.records);
  }

  get deadline(): number {
    return Math.min(this.#syncAt, this.#draftAt, this.#fetcher.deadline);
  }

  advance(now: number): void {
    if (now >= this.#fetcher.deadline) this.#retryOverdue(now);
    if (now >= this.#syncAt) this.#sync(now);
    if (now >= this.#draftAt) this.#draft(now);
  }

  receive(from: NodeId, { kind }: Message, now: number): void {
    this.#try(() => {
      if (kind?.$case === "headers") this.#onHeaders(from, kind.value.parts, now);
      else if (kind?.$case === "locate") this.#onLocate(from, kind.value.parts);
      else if (kind?.$case === "want") this.#onWant(from, kind.value.parts);
      else if (kind?.$case === "block") this.#onBlock(from, kind.value, now);
      else if (kind?.$case === "payment") this.#onPayment(from, kind.value);
    });
  }

  drain(): readonly ChainEffect[] {
    const effects = this.#effects;
    if (effects.length > 0) this.#effects = [];
    return effects;
  }

  /** Adds a payment from this node. Throws `RefusedError`. */
  pay(transaction: Transaction): PendingPayment {
    const pending = this.chain.pay(transaction);
    // After a restart, the payment is valid only with the pending payments whose outputs it spends.
    const needed = new Set([pending]);
    for (const { transaction } of needed)
      for (const input of transaction.inputs) {
        const parent = this.chain.pool.get(input.transaction);
        if (parent && !this.#stored.has(parent.transaction)) needed.add(parent);
      }
    const payments = [...needed].sort((a, b) => a.number - b.number);
    for (const payment of payments) this.#keep(payment);
    this.#effects.push({
      type: "persist",
      records: payments.map(({ bytes }) => ({ kind: { $case: "payment", value: bytes } })),
      whenDurable: [{ type: "stored", payment: pending.id }],
    });
    this.#broadcast({ kind: { $case: "payment", value: pending.bytes } });
    return pending;
  }

  /** Called when a nonce for a draft was found. */
  mined({ transactions }: Block, header: Header, now: number): void {
    this.#counts.mined_total++;
    // The block may be rejected if the clock was set back after the draft was created.
    this.#try(() => this.#addBlock(serializeBlock({ header, transactions }), undefined, now));
  }

  /** The records from which a node with an empty disk would reach this state. */
  *records(): Iterable<Stored> {
    for (const value of this.chain.blocks) yield { kind: { $case: "block", value } };
    for (const id of [...this.#own]) {
      const pending = this.chain.pool.get(id);
      if (pending) yield { kind: { $case: "payment", value: pending.bytes } };
    }
  }

  metrics(): Readonly<Record<string, number>> {
    const { chain } = this;
    const state = { height: chain.best.height, pending: chain.pool.size, coins: chain.coins.size };
    return { ...state, headers: this.#knownHeaders.size, blocks_asked: this.#fetcher.size, ...this.#counts };
  }

  // ---------------------------------------------------------------------------------------------------------------------

  #restore(records: readonly Stored[]): void {
    for (const { kind } of records) if (kind?.$case === "block") this.#restoreBlock(kind.value);
    // Payments come last, because they may spend outputs from any block. Payments that are already in blocks are rejected.
    for (const { kind } of records)
      if (kind?.$case === "payment") attempt(() => this.#keep(this.chain.pay(parseTransaction(kind.value))));
  }

  #keep({ id, transaction }: PendingPayment): void {
    this.#own.add(id);
    this.#stored.add(transaction);
  }

  /** Adds the stored blocks in their original order, which leads to the same state. */
  #restoreBlock(bytes: Uint8Array): void {
    // A block on a side branch may have turned out to be invalid after it was stored.
    attempt(() => void this.chain.add(bytes, Number.POSITIVE_INFINITY, true));
    this.#addKnownHeader(parseHeader(bytes.subarray(0, headerBytes)));
  }

  /** Adds the header of a stored block. Both chains share one header object, to save memory. */
  #addKnownHeader(header: Header): void {
    const entry = this.chain.headers.get(hashHeader(header));
    if (entry) attempt(() => void this.#knownHeaders.add(entry.header, Number.POSITIVE_INFINITY));
  }

  /** Runs an action, and counts how often actions are rejected. */
  #try(act: () => void): void {
    if (!attempt(act)) this.#counts.refused_total++;
  }

  #send(to: NodeId, message: Message): void {
    this.#effects.push({ type: "send", to, message });
  }

  #others(): readonly NodeId[] {
    return this.#options.peers().filter((peer) => peer !== this.#options.id);
  }

  #broadcast(message: Message, except?: NodeId): void {
    for (const peer of this.#others()) if (peer !== except) this.#send(peer, message);
  }

  #drawPeer(): NodeId | undefined {
    const others = this.#others();
    return others.length === 0 ? undefined : others[this.#options.random.between(0, others.length - 1)];
  }

  /** Asks a random peer for blocks that this node lacks, and sends that peer pending payments that it may have missed. */
  #sync(now: number): void {
    this.#syncAt = now + this.#options.syncIntervalMs;
    const peer = this.#drawPeer();
    if (peer === undefined) return;
    this.#locate(peer, this.chain.best);
    const { pool } = this.chain;
    const due = new Set<PendingPayment>();
    for (const id of this.#own) {
      const pending = pool.get(id);
      if (!pending) this.#own.delete(id);
      else if (due.size < resentMax) due.add(pending);
    }
    if (this.#unsent.length === 0) this.#unsent = Array.from(pool, ({ id }) => id).reverse();
    for (const sizeMax = due.size + resentMax; due.size < sizeMax && this.#unsent.length > 0;) {
      const pending = pool.get(this.#unsent.pop()!);
      if (pending && !this.#own.has(pending.id)) due.add(pending);
    }
    for (const { bytes } of due) this.#send(peer, { kind: { $case: "payment", value: bytes } });
  }

  #locate(to: NodeId, from: ChainHeader): void {
    this.#send(to, { kind: { $case: "locate", value: { parts: locatorOf(from) } } });
  }

  #onLocate(from: NodeId, locator: readonly Uint8Array[]): void {
    const parts = headersAfter(locator, this.chain.headers, headersMax);
    if (parts.length > 0) this.#send(from, { kind: { $case: "headers", value: { parts } } });
  }

  #onHeaders(from: NodeId, parts: readonly Uint8Array[], now: number): void {
    let last: ChainHeader | undefined;
    for (const part of parts.slice(0, headersMax)) {
      try {
        last = this.#knownHeaders.add(parseHeader(part), this.#options.wall());
      } catch (error) {
        if (!(error instanceof RefusedError)) throw error;
        if (error.reason === "unknown-parent") this.#locate(from, this.chain.best);
        else this.#counts.refused_total++;
        break;
      }
    }
    if (!last) return;
    if (last.work > this.chain.best.work) this.#fetcher.setGoal(last);
    this.#fetch(from, now);
    if (parts.length >= headersMax) this.#locate(from, last);
  }

  #fetch(from: NodeId, now: number): void {
    this.#requestBlocks(from, this.#fetcher.next(now));
  }

  #requestBlocks(from: NodeId, hashes: readonly Hash[]): void {
    if (hashes.length > 0)
      this.#send(from, { kind: { $case: "want", value: { parts: hashes.map(hashBytes) } } });
  }

  #retryOverdue(now: number): void {
    const hashes = this.#fetcher.overdue(now, 2 * this.#others().length);
    const peer = this.#drawPeer();
    if (peer !== undefined) this.#requestBlocks(peer, hashes);
  }

  #onWant(from: NodeId, parts: readonly Uint8Array[]): void {
    for (const part of parts.slice(0, wantedMax)) {
      const value = this.chain.bytesOf(hashFromBytes(part));
      if (value) this.#send(from, { kind: { $case: "block", value } });
    }
  }

  #onBlock(from: NodeId, value: Uint8Array, now: number): void {
    const header = parseHeader(value.subarray(0, headerBytes));
    this.#counts.blocks_received_total++;
    for (const { hash, bytes } of this.#fetcher.receive(hashHeader(header), header.previous, value, now)) {
      try {
        this.#addBlock(bytes, from, now);
      } catch (error) {
        if (!(error instanceof RefusedError)) throw error;
        this.#counts.refused_total++;
        this.#onRejected(hash, now);
        return;
      }
    }
    this.#fetch(from, now);
  }

  /** Marks an invalid block and its descendants. If only this copy is invalid, requests the block from another peer. */
  #onRejected(hash: Hash, now: number): void {
    const { missing } = this.#fetcher;
    if (!missing || !this.chain.headers.isCondemned(missing.hash)) return this.#fetcher.retry(hash, now);
    this.#knownHeaders.condemn(missing.hash);
    this.#fetcher.giveUp();
  }

  #onPayment(from: NodeId, bytes: Uint8Array): void {
    const transaction = parseTransaction(bytes);
    if (this.chain.pool.get(idOf(transaction))) return;
    this.chain.pay(transaction);
    this.#broadcast({ kind: { $case: "payment", value: bytes } }, from);
  }

  /** Adds a block whose parent is stored. Announces the block before it is on disk: no other node relies on this copy. */
  #addBlock(bytes: Uint8Array, from: NodeId | undefined, now: number): void {
    const header = parseHeader(bytes.subarray(0, headerBytes));
    if (this.chain.has(hashHeader(header))) return;
    const change = this.chain.add(bytes, this.#options.wall());
    const records = [{ kind: { $case: "block", value: bytes } as const }];
    this.#effects.push({ type: "persist", records, whenDurable: [] });
    this.#addKnownHeader(header);
    if (change.done.length === 0) return;
    if (change.undone.length > 0) {
      this.#counts.reorganisations_total++;
      // Payments of removed blocks are pending again, and some peers may never have received these blocks.
      for (const { id } of this.chain.pool) this.#own.add(id);
    }
    this.#effects.push({ type: "changed", change });
    // Does not announce the blocks of a branch that this node is fetching, because its peers already have them.
    if (!this.#fetcher.goal) {
      const parts = [serializeHeader(this.chain.best.header)];
      this.#broadcast({ kind: { $case: "headers", value: { parts } } }, from);
    }
    if (this.#options.miner !== undefined) this.#draft(now);
  }

  #draft(now: number): void {
    this.#draftAt = now + draftIntervalMs;
    this.#effects.push({ type: "mine", draft: this.chain.draft(this.#options.miner!, this.#options.wall()) });
  }
}
