import { equal } from "node:assert/strict";

const timeoutMs = 60_000;

/** Callers that wait for a worker in their own process. */
export class Calls {
  readonly #waiting: Map<number, PromiseWithResolvers<unknown>> = new Map();
  #next = 0;

  /** `submit` adds the work for the call with this number. Resolves with the worker's answer. */
  async make(submit: (call: number) => Promise<unknown>): Promise<unknown> {
    const call = this.#next++;
    const answer = Promise.withResolvers<unknown>();
    this.#waiting.set(call, answer);
    const timer = setTimeout(() => answer.reject(new Error("a job got no answer")), timeoutMs);
    try {
      return (await Promise.all([answer.promise, submit(call)]))[0];
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(call);
    }
  }

  answer(call: number, value: unknown): void {
    this.#waiting.get(call)?.resolve(value);
  }

  /** Like `make`, for a job whose worker adds one to its input. Checks the answer. */
  async addOne(submit: (call: number) => Promise<unknown>): Promise<void> {
    let input = 0;
    const output = await this.make((call) => {
      input = call;
      return submit(call);
    });
    equal(output, input + 1);
  }
}
