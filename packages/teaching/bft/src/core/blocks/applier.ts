import { type Entry, type FetchEffect, type LogEffect, LogReader, type Position } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { Outbox } from "../votes/outbox.ts";
import type { Chain } from "./chain.ts";

/** Maximum number of bytes to apply at a time. */
const sliceBytes = 1_048_576;

/** Passes decided and durable blocks to the state machine, one at a time. */
export class Applier {
  readonly #chain: Chain;
  readonly #outbox: Outbox;
  readonly #ask: (effect: FetchEffect) => void;
  readonly #reader: LogReader;
  /** The last entry that was passed to the state machine, and whether it is still being applied. */
  #passed: Position;
  #isApplying = false;

  constructor(id: NodeId, chain: Chain, outbox: Outbox, last: Position, ask: (effect: FetchEffect) => void) {
    this.#chain = chain;
    this.#outbox = outbox;
    this.#ask = ask;
    this.#reader = new LogReader(id);
    this.#passed = last;
  }

  /** Whether the state machine has applied the last block, so that queries return the same result on all members. */
  get hasAppliedAll(): boolean {
    return !this.#isApplying && this.#passed.index === this.#chain.log.lastIndex;
  }

  /** The last entry that was passed to the state machine. Later entries should stay in memory until they are applied. */
  get index(): number {
    return this.#passed.index;
  }

  done(index: number): void {
    if (index >= this.#passed.index) this.#isApplying = false;
  }

  fetched(effect: FetchEffect, entries: Entry[]): void {
    this.#reader.take(this.#chain, effect, entries);
  }

  next(): LogEffect | undefined {
    const { log } = this.#chain;
    const next = this.#passed.index + 1;
    if (this.#isApplying || next > this.#outbox.stable) return undefined;
    const { last } = this.#chain.placeOf(log.term(next)!);
    const entries = this.#reader.read({ log, ask: this.#ask }, next, last, sliceBytes);
    if (entries === undefined) return undefined;
    this.#isApplying = true;
    this.#passed = entries.at(-1)!;
    return { type: "apply", entries };
  }
}
