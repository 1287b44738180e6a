import type { NodeId } from "@coterie/ports";
import type { Batch, BatchReference, Block, Command, Validator } from "../../gen/bft.ts";
import type { BatchPool } from "../batches/batch-pool.ts";
import { bytesOf } from "../batches/requests.ts";
import { digestOf, type Signatures, textOfBatch, textOfBlock } from "../signatures.ts";
import type { Chain } from "./chain.ts";

export interface NextBlockOptions {
  readonly chain: string;
  /** Returns the next validators according to the state machine; undefined to keep the initial validators. */
  readonly elect: (() => readonly Validator[]) | undefined;
  /** Whether the state machine can decode a command. An invalid command would stop all members at once. */
  readonly accepts: (data: Uint8Array) => boolean;
  readonly blockBytesMax: number;
}

/** Creates the next block, and validates blocks from other members. */
export class NextBlock {
  readonly #options: NextBlockOptions;
  readonly #signatures: Signatures;
  readonly #chain: Chain;
  readonly #pool: BatchPool;
  readonly #digests: WeakMap<readonly Command[], string> = new WeakMap();
  readonly #validated: WeakMap<Block, boolean> = new WeakMap();

  constructor(options: NextBlockOptions, signatures: Signatures, chain: Chain, pool: BatchPool) {
    this.#options = options;
    this.#signatures = signatures;
    this.#chain = chain;
    this.#pool = pool;
  }

  get bytesMax(): number {
    return this.#options.blockBytesMax;
  }

  /** Hashes only references to the batches, because each batch was already hashed when it arrived. */
  hashOf(block: Block): string {
    return this.#signatures.hash(Buffer.from(textOfBlock(block, this.referencesOf(block.batches))));
  }

  referencesOf(batches: readonly Batch[]): BatchReference[] {
    return batches.map((batch) => ({
      origin: batch.origin,
      sequence: batch.sequence,
      digest: this.digest(batch),
    }));
  }

  /** Returns the referenced batches, or undefined if one of them has not arrived yet. */
  resolve(references: readonly BatchReference[]): Batch[] | undefined {
    const found: Batch[] = [];
    for (const { origin, sequence, digest } of references) {
      const known = this.#pool.get(origin, sequence);
      if (known?.digest !== digest) return undefined;
      found.push(known.batch);
    }
    return found;
  }

  /** Creates a block. `hasAppliedAll`: the last block was applied, so that queries return the same result on all members. */
  create(now: number, hasAppliedAll: boolean): Block | undefined {
    if (this.#options.elect && !hasAppliedAll) return undefined;
    const { height, previous } = this.#chain;
    const batches = this.#pool.take(this.#options.blockBytesMax);
    const block = { height, previous, time: this.#chain.time(now), batches, validators: [...this.#voters()] };
    this.#validated.set(block, true);
    return block;
  }

  /** `isFresh`: the block has no prevotes yet. Returns undefined if the block cannot be validated yet. */
  validate(block: Block, isFresh: boolean, now: number, hasAppliedAll: boolean): boolean | undefined {
    const { height, previous, log } = this.#chain;
    if (block.height !== height || block.previous !== previous || block.time < log.last.time) return false;
    if (isFresh && !this.#chain.isTimely(block.time, now)) return false;
    if (this.#options.elect && !hasAppliedAll) return undefined;
    const known = this.#validated.get(block);
    if (known !== undefined) return known;
    const judged = isSameSet(block.validators, this.#voters()) && this.#areValidBatches(block.batches);
    this.#validated.set(block, judged);
    return judged;
  }

  /** Checks that each batch is signed by its member and is not in the chain yet. */
  #areValidBatches(batches: readonly Batch[]): boolean {
    const last = new Map<NodeId, number>();
    let bytes = 0;
    for (const batch of batches) {
      const { origin, sequence } = batch;
      if (sequence <= (last.get(origin) ?? this.#chain.lastOf(origin))) return false;
      last.set(origin, sequence);
      bytes += bytesOf(batch);
      if (!hasShortSignature(batch) || !this.isSigned(batch, this.digest(batch))) return false;
    }
    return bytes <= this.#options.blockBytesMax;
  }

  digest({ commands }: Pick<Batch, "commands">): string {
    const known = this.#digests.get(commands);
    if (known !== undefined) return known;
    const digest = digestOf(this.#signatures, commands);
    this.#digests.set(commands, digest);
    return digest;
  }

  isSigned(batch: Batch, digest: string): boolean {
    const { accepts, chain } = this.#options;
    if (this.#pool.get(batch.origin, batch.sequence)?.digest === digest) return true;
    const key = this.#chain.validators.get(batch.origin)?.publicKey;
    if (
      key === undefined ||
      !batch.commands.every(({ id, data }) => id > 0 && Number.isSafeInteger(id) && accepts(data))
    )
      return false;
    return this.#signatures.verify(key, textOfBatch(chain, batch, digest), batch.signature);
  }

  /** Whether the next block changes the validators. Such a block is created even if there are no commands. */
  changesValidators(hasAppliedAll: boolean): boolean {
    return this.#options.elect !== undefined && hasAppliedAll && this.#voters().length > 0;
  }

  /** Returns the validators from the next height on, or an empty list if they stay the same. */
  #voters(): readonly Validator[] {
    const elected = this.#options.elect?.() ?? [];
    return isSameSet(elected, this.#chain.validators.members) ? [] : elected;
  }
}

/** A block's hash does not cover the signatures of its batches, so the length of these signatures must be limited. */
export function hasShortSignature({ signature }: Batch): boolean {
  return signature.length <= 64;
}

function isSameSet(one: readonly Validator[], other: readonly Validator[]): boolean {
  if (one.length !== other.length) return false;
  const text = (set: readonly Validator[]): string =>
    set
      .map(({ id, publicKey, power }) => `${id} ${publicKey} ${power}`)
      .sort()
      .join();
  return text(one) === text(other);
}
