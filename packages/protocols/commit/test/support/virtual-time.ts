import { idle, ManualClock } from "@coterie/test-support";
import { transactionId } from "../../src/core/transaction-id.ts";

/** A lower number is an older transaction. */
export const id = (serial) => transactionId({ node: "a", log: "log", startedAt: 1_000 + serial, serial });

export class VirtualTime extends ManualClock {
  /** Advances until the promise has settled. Throws if it waits for nothing, or for more than an hour. */
  async until(promise) {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    for (const end = this.time + 3_600_000; ;) {
      await idle();
      if (isSettled) return promise;
      const [next] = [...this.alarms].sort((a, b) => a.at - b.at);
      if (!(next?.at < end)) throw new Error("The call never ends.");
      this.time = Math.max(this.time, next.at);
      this.alarms.delete(next);
      next.act();
    }
  }
}

/** Resolves with the promise's value, the name of its error, or "waits". */
export const stateOf = (promise) =>
  Promise.race([promise.catch(({ name }) => name), idle().then(() => "waits")]);
