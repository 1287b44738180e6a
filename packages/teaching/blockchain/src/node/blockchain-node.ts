import {
  type Closable,
  closable,
  type Driver,
  drive,
  Events,
  type Host,
  journalExtent,
  type MetricsDescription,
  requireHost,
  TimeoutError,
  Waiting,
} from "@coterie/node-kit";
import { type Chosen, OptionError, refuseAsync, syncResult } from "@coterie/options";
import type { Channel, Wait } from "@coterie/ports";
import { openRecordJournal, type RecordJournal } from "@coterie/storage";
import { ChainCore, type OwnEffect } from "../core/chain-core.ts";
import type { ChainHeader } from "../core/headers/chain-header.ts";
import { type Hash, isHash } from "../core/headers/hash.ts";
import { hashHeader } from "../core/headers/header.ts";
import type { HeaderRules } from "../core/headers/rules.ts";
import { type Block, readBlock } from "../core/ledger/block.ts";
import { draftPayment } from "../core/ledger/draft-payment.ts";
import { networkRules } from "../core/ledger/network.ts";
import { idOf, type Owner, signedBytes } from "../core/ledger/transaction.ts";
import { Message, Record as Stored } from "../gen/blockchain.ts";
import { type BlockchainOptions, settingsOf } from "../options.ts";
import { checkOptions, checkPayment } from "./arguments.ts";
import type {
  Blockchain,
  BlockchainEvents,
  BlockTransaction,
  ConfirmOptions,
  PayOptions,
  Receipt,
} from "./blockchain.ts";
import { isSignedBy, type Key, refuseSecret } from "./keys.ts";
import type { Mining } from "./miner.ts";

/** Maximum size of a stored record without its block. */
const recordOverheadBytes = 1_024;

/**
 * Returns the header rules of the chain that `createBlockchain` maintains with the same options. `new HeaderChain(rules)` is
 * a light client of that chain. Throws `OptionError`.
 */
export function chainRules(options: Omit<BlockchainOptions, "peers"> = {}): HeaderRules {
  return networkRules(settingsOf({ ...options, peers: [] }));
}

/**
 * Starts this host's node of a chain and restores its state from disk. Throws `OptionError`, disk errors, and
 * `JournalMismatchError` if the folder contains a chain with other rules.
 */
export async function createBlockchain(
  host: Host,
  options: BlockchainOptions,
): Promise<Blockchain & Closable> {
  requireHost("createBlockchain", host);
  refuseSecret(options?.miner?.owner ?? options?.miner);
  const settings = settingsOf(options);
  refuseAsync("peers", settings.peers);
  // Opens the channel first, so that a second node of the same chain fails before it opens the first node's journal.
  const lane = { lane: "bulk", droppable: true } as const;
  const channel = host.transport.open(`blockchain:${settings.name}`, Message, lane);
  try {
    return closable(await openNode(host, settings, channel));
  } catch (error) {
    channel[Symbol.dispose]();
    throw error;
  }
}

async function openNode(
  host: Host,
  settings: Chosen<BlockchainOptions>,
  channel: Channel<Message>,
): Promise<Blockchain> {
  const { name, peers, miner } = settings;
  const rules = networkRules(settings);
  const records: Stored[] = [];
  const isAlone = typeof peers !== "function" && peers.every((peer) => peer === host.id);
  const journal = await openRecordJournal(host.disk, {
    folder: `blockchain/${name}`,
    identity: `blockchain/${hashHeader(rules.genesis)}`,
    codec: Stored,
    recordBytesMax: settings.blockBytesMax + recordOverheadBytes,
    // The records are kept in memory anyway, so a limit would save nothing.
    pendingBytesMax: 2 ** 31 - 1,
    replay: (record) => void records.push(record),
    onFailure: (error) => host.fail(error),
    extent: journalExtent(host),
    // Blocks after a lost block have no parent. They are skipped, and fetched again from the peers.
    healing: { health: host.health, atOpen: isAlone ? "refuse" : "salvage", records: () => core.records() },
  });
  const core: ChainCore = new ChainCore({
    ...settings,
    id: host.id,
    peers: typeof peers === "function" ? () => syncResult("peers", peers()) : () => peers,
    random: host.random.fork(`blockchain/${name}`),
    wall: () => host.clock.wall(),
    verify: isSignedBy,
    rules,
    records,
    miner: miner?.owner,
  });
  try {
    const mining = syncResult("miner.open", miner?.open(host));
    return new BlockchainNode(host, { ...settings, core, channel, journal, mining });
  } catch (error) {
    await journal[Symbol.asyncDispose]();
    throw error;
  }
}

interface Parts {
  readonly name: string;
  readonly core: ChainCore;
  readonly channel: Channel<Message>;
  readonly journal: RecordJournal<Stored>;
  readonly mining: Mining | undefined;
  readonly blockSeconds: number;
  readonly timeoutMs: number;
}

const description: MetricsDescription = {
  prefix: "blockchain",
  gauges: {
    height: "Height of the best chain.",
    pending: "Payments that are in no block yet.",
    coins: "Number of unspent outputs.",
    headers: "Number of known headers.",
    blocks_asked: "Blocks that this node has asked a peer for.",
    waiting: "Calls that are waiting for the disk or for blocks.",
  },
  counters: {
    mined_total: "Blocks that this node has mined.",
    refused_total: "Blocks and payments that were rejected.",
    reorganisations_total: "Times that a longer chain has replaced blocks.",
    blocks_received_total: "Blocks received.",
  },
};

class BlockchainNode implements Blockchain {
  readonly #host: Host;
  readonly #parts: Parts;
  readonly #core: ChainCore;
  readonly #driver: Driver;
  readonly #events: Events<BlockchainEvents> = new Events<BlockchainEvents>({ change: true });
  /** Calls of `pay` that wait for the disk. Payments are written in order. */
  readonly #storing: Waiting<void>;
  #paymentCount = 0;
  #storedCount = 0;
  /** Calls that wait for new blocks, and the condition that each call waits for. */
  readonly #waitingForBlocks: Waiting<void>;
  readonly #conditions: Map<number, () => boolean> = new Map();
  #conditionCount = 0;

  constructor(host: Host, parts: Parts) {
    const { name, core, channel, journal } = parts;
    this.#host = host;
    this.#parts = parts;
    this.#core = core;
    this.#storing = new Waiting(host.clock);
    this.#waitingForBlocks = new Waiting(host.clock);
    this.#driver = drive<Message, Stored, OwnEffect>(host, {
      name: `blockchain:${name}`,
      core,
      channel,
      persist: async (records) => void (await journal.append(records)),
      perform: (effect) => this.#perform(effect),
      metrics: () => this.metrics(),
      description: { ...description, label: ["chain", name] },
      stopped: (error) => {
        for (const waiting of [this.#storing, this.#waitingForBlocks]) waiting.refuseAll(() => error);
      },
    });
  }

  get best(): ChainHeader {
    return this.#core.chain.best;
  }

  get headers(): Blockchain["headers"] {
    return this.#core.chain.headers;
  }

  transactions(block: Hash): readonly BlockTransaction[] | undefined {
    const bytes = this.#core.chain.bytesOf(block);
    if (!bytes) return undefined;
    const { transactions } = readBlock(bytes);
    return transactions.map((one) => ({ id: idOf(one), inputs: one.inputs, outputs: one.outputs }));
  }

  balance(owner: Owner): number {
    refuseSecret(owner);
    if (!isHash(owner)) throw new OptionError("balance takes the owner of a key. Write balance(key.owner).");
    const { coins } = this.#core.chain;
    let sum = 0;
    for (const input of coins.ownedBy(owner)) sum += coins.find(input)!.amount;
    return sum;
  }

  async pay(from: Key, to: Owner, amount: number, options: PayOptions = {}): Promise<Hash> {
    checkOptions("pay", options, "fee");
    const { fee = 0, ...wait } = options;
    if (!isHash(from?.owner) || typeof from.sign !== "function")
      throw new OptionError("`from` must be a key from `createKey()` or `createKey(secret)`.");
    refuseSecret(to);
    refuseSecret(amount);
    if (!isHash(to))
      throw new OptionError("`to` must be the `owner` of a key, which has 64 hexadecimal digits.");
    if (!Number.isSafeInteger(fee) || fee < 0)
      throw new OptionError(`fee must be a non-negative integer, not ${fee}.`);
    this.#driver.demandRunning();
    wait.signal?.throwIfAborted();
    const { chain } = this.#core;
    const draft = draftPayment(chain.pool, { from: from.owner, to: [{ owner: to, amount }], fee });
    const signature = syncResult("sign", from.sign(signedBytes(chain.id, draft)));
    const { id } = this.#core.pay({ ...draft, signatures: draft.inputs.map(() => signature) });
    this.#driver.touch();
    await this.#storing.wait(++this.#paymentCount, wait, wait.timeoutMs ?? this.#parts.timeoutMs, {
      timedOut: (_, timeoutMs) =>
        new TimeoutError(
          `The payment was not on disk after ${timeoutMs} ms. It was sent to the other nodes, so it may still be confirmed.`,
          { mayCommit: true },
        ),
    });
    return id;
  }

  confirmations(payment: Hash): number {
    checkPayment("confirmations", payment);
    return this.#depthOf(payment);
  }

  #depthOf(payment: Hash): number {
    const entry = this.#core.chain.blockOf(payment);
    return entry ? this.best.height - entry.height + 1 : 0;
  }

  receipt(payment: Hash): Receipt | undefined {
    checkPayment("receipt", payment);
    return this.#core.chain.proofOf(payment);
  }

  async confirmed(payment: Hash, options: ConfirmOptions = {}): Promise<Receipt> {
    checkPayment("confirmed", payment);
    checkOptions("confirmed", options, "depth");
    const { depth = 6, ...wait } = options;
    if (!Number.isSafeInteger(depth) || depth < 1)
      throw new OptionError(`depth must be a positive integer, not ${depth}.`);
    await this.#until(() => this.#depthOf(payment) >= depth, { blocks: depth, ...wait });
    return this.receipt(payment)!;
  }

  async reached(height: number, wait: Wait = {}): Promise<void> {
    checkOptions("reached", wait, "timeoutMs");
    if (!Number.isSafeInteger(height) || height < 0)
      throw new OptionError(`height must be a non-negative integer, not ${height}.`);
    await this.#until(() => this.best.height >= height, { blocks: height - this.best.height, ...wait });
  }

  /** Waits until a condition is true. The default timeout is ten times the intended time of this number of blocks. */
  async #until(isMet: () => boolean, { blocks, ...wait }: Wait & { readonly blocks: number }): Promise<void> {
    this.#driver.demandRunning();
    wait.signal?.throwIfAborted();
    if (isMet()) return;
    const number = ++this.#conditionCount;
    this.#conditions.set(number, isMet);
    const cancel = (): void => void this.#conditions.delete(number);
    const timeoutMs = wait.timeoutMs ?? 10_000 * blocks * this.#parts.blockSeconds;
    await this.#waitingForBlocks.wait(number, wait, timeoutMs, {
      timedOut: () => {
        cancel();
        return new TimeoutError(
          `Too few blocks arrived within ${timeoutMs} ms. Check that at least one node mines and can be reached. The blocks may still arrive.`,
          { mayCommit: true },
        );
      },
      aborted: cancel,
    });
  }

  on<Name extends keyof BlockchainEvents>(
    name: Name,
    listener: (event: BlockchainEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  metrics(): Readonly<globalThis.Record<string, number>> {
    return { ...this.#core.metrics(), waiting: this.#storing.size + this.#waitingForBlocks.size };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#driver[Symbol.dispose]();
    await this.#parts.mining?.[Symbol.asyncDispose]();
    await this.#parts.journal[Symbol.asyncDispose]();
  }

  #perform(effect: OwnEffect): void {
    if (effect.type === "stored") this.#storing.answerUpTo(++this.#storedCount);
    else if (effect.type === "mine") this.#mine(effect.draft);
    else {
      this.#checkConditions();
      this.#events.emit("change", effect.change);
    }
  }

  #mine(draft: Block): void {
    this.#parts.mining?.search(draft.header, (header) => {
      try {
        this.#core.mined(draft, header, this.#host.clock.now());
        this.#driver.touch();
      } catch (error) {
        this.#host.fail(error as Error);
      }
    });
  }

  #checkConditions(): void {
    for (const [number, isMet] of this.#conditions) {
      if (!isMet()) continue;
      this.#conditions.delete(number);
      this.#waitingForBlocks.answer(number, undefined);
    }
  }
}
