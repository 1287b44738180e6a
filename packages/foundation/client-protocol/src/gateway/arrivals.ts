import { DeadlineQueue, type QueueOwner } from "../deadline-queue.ts";
import type { RunningCall } from "./call.ts";

/** The memory that a waiting call takes besides its value. */
const callBytes = 512;

/** The calls of one connection that have arrived, and have not begun. */
export class Arrivals {
  size = 0;
  bytes = 0;
  readonly #express: DeadlineQueue<RunningCall>;
  readonly #others: DeadlineQueue<RunningCall>;

  constructor(refuse: QueueOwner<RunningCall>["refuse"]) {
    const owner: QueueOwner<RunningCall> = {
      underWay: () => 0,
      refuse: (call, neededMs) => {
        this.#forget(call);
        refuse(call, neededMs);
      },
    };
    this.#express = new DeadlineQueue(owner);
    this.#others = new DeadlineQueue(owner);
  }

  get firstExpress(): RunningCall | undefined {
    return this.#express.first?.item;
  }

  get firstOther(): RunningCall | undefined {
    return this.#others.first?.item;
  }

  add(call: RunningCall, refuseAt: number, now: number): void {
    this.size++;
    this.bytes += callBytes + call.value!.length;
    call.place = this.#queueOf(call).add(call, 1, refuseAt, now);
  }

  /** Removes one of the two first calls, and returns its value. */
  take(call: RunningCall, now: number): Uint8Array {
    const value = call.value!;
    this.#forget(call);
    this.#queueOf(call).drain(now);
    return value;
  }

  /** Returns whether the call was waiting. */
  remove(call: RunningCall): boolean {
    if (call.place === undefined) return false;
    this.#queueOf(call).remove(call.place);
    this.#forget(call);
    return true;
  }

  #queueOf({ isExpress }: RunningCall): DeadlineQueue<RunningCall> {
    return isExpress ? this.#express : this.#others;
  }

  #forget(call: RunningCall): void {
    this.size--;
    this.bytes -= callBytes + call.value!.length;
    call.place = call.value = undefined;
  }
}
