import type { NodeId } from "@coterie/ports";
import type { Batch } from "../../gen/bft.ts";

/** A batch with a valid signature. */
export interface VerifiedBatch {
  readonly batch: Batch;
  readonly digest: string;
  readonly bytes: number;
}

/** Maximum number of waiting batches per member, so that no member can use up the space of the others. */
const waitingMax = 64;

/** Batches from all members that are not in a block yet. */
export class BatchPool {
  readonly #waiting: Map<NodeId, Map<number, VerifiedBatch>> = new Map();

  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** The total of all waiting batches. */
  get size(): { readonly commands: number; readonly bytes: number } {
    const size = { commands: 0, bytes: 0 };
    for (const waiting of this.#waiting.values())
      for (const { batch, bytes } of waiting.values()) {
        size.commands += batch.commands.length;
        size.bytes += bytes;
      }
    return size;
  }

  get(origin: NodeId, sequence: number): VerifiedBatch | undefined {
    return this.#waiting.get(origin)?.get(sequence);
  }

  hasRoom(origin: NodeId): boolean {
    return (this.#waiting.get(origin)?.size ?? 0) < waitingMax;
  }

  add(signed: VerifiedBatch): void {
    const { origin, sequence } = signed.batch;
    const waiting = this.#waiting.get(origin) ?? new Map<number, VerifiedBatch>();
    this.#waiting.set(origin, waiting.set(sequence, signed));
  }

  /** Selects batches for a block up to the size limit: members take turns, and each member's batches stay in order. */
  take(bytesMax: number): Batch[] {
    const queues = [...this.#waiting.values()].map((waiting) =>
      [...waiting.values()].sort((a, b) => a.batch.sequence - b.batch.sequence),
    );
    const taken: Batch[] = [];
    let room = bytesMax;
    for (let turn = 0; queues.some((queue) => turn < queue.length); turn++)
      for (const queue of queues) {
        const next = queue[turn];
        if (next === undefined) continue;
        if (next.bytes > room) {
          // Also skips this member's later batches: once they are in the chain, this batch could never be added.
          queue.length = turn;
          continue;
        }
        room -= next.bytes;
        taken.push(next.batch);
      }
    return taken;
  }

  /** Removes a batch that is in the chain, and the member's earlier batches, which can no longer be added. */
  removeThrough(origin: NodeId, sequence: number): void {
    const waiting = this.#waiting.get(origin);
    if (waiting === undefined) return;
    for (const earlier of [...waiting.keys()]) if (earlier <= sequence) waiting.delete(earlier);
    if (waiting.size === 0) this.#waiting.delete(origin);
  }

  /** Removes batches of members that are no longer validators. */
  retain(isKnown: (origin: NodeId) => boolean): void {
    for (const origin of [...this.#waiting.keys()]) if (!isKnown(origin)) this.#waiting.delete(origin);
  }
}
