import type { Wait } from "@coterie/ports";
import type { Message, ReceiveRequest, Request } from "../communicator.ts";
import type { Awaited } from "../core/deadlock-detector.ts";
import type { Received } from "../core/mpi-core.ts";
import { CancelledError, TruncatedError } from "../errors.ts";
import { checkWait } from "./arguments.ts";
import { unpack } from "./format.ts";
import type { Process } from "./process.ts";

/** A pending operation of the core. Sends use this class directly, and receives use `PendingReceive`. */
export class Operation implements Request<void> {
  readonly #process: Process;
  readonly #awaited: Awaited;
  #isComplete = false;
  number = 0;

  constructor(process: Process, awaited: Awaited) {
    this.#process = process;
    this.#awaited = awaited;
  }

  async wait(wait?: Wait): Promise<void> {
    checkWait(wait);
    // Lets the core run first. Most operations are then complete, and no waiter needs to be registered.
    if (!this.#isComplete && wait === undefined) await undefined;
    if (!this.#isComplete) await this.#process.wait(this.number, this.#awaited, wait);
  }

  readonly completed = (): void => {
    this.#isComplete = true;
  };

  test(): boolean {
    return this.#isComplete;
  }
}

export class PendingReceive<T> implements ReceiveRequest<T> {
  readonly #process: Process;
  readonly #operation: Operation;
  readonly #bytesMax: number;
  readonly #rankOf: (source: number) => number;
  #received: Received | undefined;
  #isCancelled = false;

  constructor(process: Process, awaited: Awaited, bytesMax: number, rankOf: (source: number) => number) {
    this.#process = process;
    this.#operation = new Operation(process, awaited);
    this.#bytesMax = bytesMax;
    this.#rankOf = rankOf;
  }

  set number(number: number) {
    this.#operation.number = number;
  }

  readonly completed = (received: Received | undefined): void => {
    this.#received = received;
    this.#operation.completed();
  };

  async wait(wait?: Wait): Promise<Message<T>> {
    if (!this.#isCancelled) await this.#operation.wait(wait);
    if (this.#isCancelled) throw new CancelledError();
    const received = this.#received!;
    if (received.length > this.#bytesMax) throw new TruncatedError(received.length, this.#bytesMax);
    return { data: unpack<T>(received), source: this.#rankOf(received.source), tag: received.tag };
  }

  /** Waits, and cancels the receive on failure, so that it does not receive a later message. */
  async waitOrCancel(wait?: Wait): Promise<Message<T>> {
    try {
      return await this.wait(wait);
    } catch (error) {
      if (this.cancel()) throw error;
      // The message has arrived or is arriving. Returns it, because it would be lost otherwise.
      return this.wait();
    }
  }

  test(): boolean {
    return this.#operation.test() || this.#isCancelled;
  }

  cancel(): boolean {
    if (this.#operation.test() || this.#isCancelled) return this.#isCancelled;
    this.#isCancelled = this.#process.cancel(this.#operation.number);
    if (this.#isCancelled) this.#process.refuse(this.#operation.number, new CancelledError());
    return this.#isCancelled;
  }
}
