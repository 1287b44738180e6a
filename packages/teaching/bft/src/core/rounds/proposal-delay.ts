import type { BatchPool } from "../batches/batch-pool.ts";

const never = Number.POSITIVE_INFINITY;

/**
 * Delays a proposal briefly, so that it includes the next commands of the clients that the last block has answered. The votes
 * for a block cost the same regardless of its size. Without the delay, these commands would just miss the block, and wait for
 * two. A single client is never delayed.
 */
export class ProposalDelay {
  readonly #pool: BatchPool;
  readonly #delayMsMax: number;
  readonly #enoughBytes: number;
  /** The number of commands to wait for. */
  #expected = 0;
  #until = 0;
  #votedAt: number | undefined;
  /** When to try again to propose. */
  deadline: number = never;

  constructor(
    pool: BatchPool,
    limits: { readonly proposeTimeoutMs: number; readonly blockBytesMax: number },
  ) {
    this.#pool = pool;
    this.#delayMsMax = limits.proposeTimeoutMs / 10;
    this.#enoughBytes = limits.blockBytesMax / 2;
  }

  /** Called for each vote of this member. The pool still has the commands of the block. */
  voted(now: number): void {
    this.#votedAt ??= now;
    this.#expected = this.#pool.size.commands;
  }

  /** Called for each decided block. The delay is at most as long as the voting took. */
  decided(now: number): void {
    this.#until = now + Math.min(this.#delayMsMax, now - (this.#votedAt ?? now));
    this.#votedAt = undefined;
    this.deadline = never;
  }

  /** Whether the proposer should wait for more commands. */
  shouldWait(now: number): boolean {
    const { commands, bytes } = this.#pool.size;
    const waits = now < this.#until && commands < this.#expected && bytes < this.#enoughBytes;
    this.deadline = waits ? this.#until : never;
    return waits;
  }

  advance(now: number): void {
    if (now >= this.deadline) this.deadline = never;
  }
}
