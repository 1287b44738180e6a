import type { NodeId } from "@coterie/ports";
import type { Batch } from "../../gen/bft.ts";
import type { Chain } from "../blocks/chain.ts";
import type { NextBlock } from "../blocks/next-block.ts";
import { type Signatures, textOfBatch } from "../signatures.ts";
import type { BatchPool } from "./batch-pool.ts";
import { bytesOf, type Requests } from "./requests.ts";

export interface BatchesParts {
  readonly id: NodeId;
  readonly name: string;
  readonly signatures: Signatures;
  readonly chain: Chain;
  readonly pool: BatchPool;
  readonly requests: Requests;
  readonly next: NextBlock;
}

/** Signs, verifies and tracks batches of commands until a block includes them. */
export class Batches {
  readonly #parts: BatchesParts;

  constructor(parts: BatchesParts) {
    this.#parts = parts;
  }

  /** Signs new requests as batches. The batches are sent to all members, because any member may propose the next block. */
  *signNew(): Iterable<Batch> {
    const { id: origin, name, signatures, chain, pool, requests, next } = this.#parts;
    if (chain.validators.get(origin) === undefined) return;
    const take = () => requests.take(chain.lastOf(origin));
    for (let asked = take(); asked; asked = take()) {
      const digest = next.digest(asked);
      const signature = signatures.sign(textOfBatch(name, { origin, ...asked }, digest));
      const batch = { origin, ...asked, signature };
      pool.add({ batch, digest, bytes: bytesOf(batch) });
      yield batch;
    }
  }

  /** This member's batches that are not in a block yet. They are sent again, in case a member did not receive them. */
  *inFlight(): Iterable<Batch> {
    const { id, pool, requests } = this.#parts;
    for (const sequence of requests.sequences) {
      const signed = pool.get(id, sequence);
      if (signed) yield signed.batch;
    }
  }

  /** Adds another member's batch. Returns whether it is new and can be part of a block. */
  receive(batch: Batch): boolean {
    const { chain, pool, next } = this.#parts;
    const { origin, sequence } = batch;
    if (sequence <= chain.lastOf(origin) || pool.get(origin, sequence) || !pool.hasRoom(origin)) return false;
    const bytes = bytesOf(batch);
    if (bytes > next.bytesMax) return false;
    const digest = next.digest(batch);
    if (!next.isSigned(batch, digest)) return false;
    pool.add({ batch, digest, bytes });
    return true;
  }

  /** Called for each decided block. Returns this member's reads that can now be answered. */
  decided(batches: readonly Batch[]): number[] {
    const { id, chain, pool, requests } = this.#parts;
    const reads: number[] = [];
    for (const { origin, sequence } of batches) {
      pool.removeThrough(origin, sequence);
      if (origin === id) reads.push(...requests.decided(sequence));
    }
    pool.retain((origin) => chain.validators.get(origin) !== undefined);
    return reads;
  }
}
