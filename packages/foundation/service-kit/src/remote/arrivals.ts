import { Backlog, type BacklogOwner } from "./backlog.ts";
import type { RunningCall } from "./call.ts";

/** What a waiting call costs besides its value. */
const callBytes = 512;

/** The calls of one connection that have arrived, and have not begun. */
export class Arrivals {
  size = 0;
  readonly #express: Backlog<RunningCall>;
  readonly #others: Backlog<RunningCall>;

  constructor(refuse: BacklogOwner<RunningCall>["refuse"]) {
    const owner: BacklogOwner<RunningCall> = {
      underWay: () => 0,
      refuse: (call, neededMs) => {
        this.#forget(call);
        refuse(call, neededMs);
      },
    };
    this.#express = new Backlog(owner);
    this.#others = new Backlog(owner);
  }

  get bytes(): number {
    return this.#express.cost + this.#others.cost;
  }

  get firstExpress(): RunningCall | undefined {
    return this.#express.first?.item;
  }

  get firstOther(): RunningCall | undefined {
    return this.#others.first?.item;
  }

  add(call: RunningCall, refuseAt: number, now: number): void {
    this.size++;
    call.place = this.#backlogOf(call).add(call, callBytes + call.value!.length, refuseAt, now);
  }

  /** Removes one of the two first calls, and returns its value. */
  take(call: RunningCall, now: number): Uint8Array {
    const value = call.value!;
    this.#forget(call);
    this.#backlogOf(call).drain(now);
    return value;
  }

  /** Returns whether the call was waiting. */
  remove(call: RunningCall): boolean {
    if (call.place === undefined) return false;
    this.#backlogOf(call).remove(call.place);
    this.#forget(call);
    return true;
  }

  #backlogOf({ isExpress }: RunningCall): Backlog<RunningCall> {
    return isExpress ? this.#express : this.#others;
  }

  #forget(call: RunningCall): void {
    this.size--;
    call.place = call.value = undefined;
  }
}
