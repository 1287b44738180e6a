/** A call to one copy of a shard. */
export interface Call<Target, Answer> {
  readonly target: Target;
  readonly isWrite: boolean;
  /** The result of the call if it is abandoned. */
  readonly instead: () => Promise<Answer>;
}

/** The calls that wait for a shard's local replica or for its remote members. Neither may be closed before its calls have ended. */
export class RunningCalls<Target> {
  readonly #calls: Map<Call<Target, unknown>, () => void> = new Map();

  /** Ends like `answer`, unless the call is abandoned first. */
  add<Answer>(call: Call<Target, Answer>, answer: Promise<Answer>): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.#calls.set(call, () => resolve(call.instead()));
      answer.then(
        (value) => this.#calls.delete(call) && resolve(value),
        (error: unknown) => this.#calls.delete(call) && reject(error),
      );
    });
  }

  has(target: Target | undefined): boolean {
    for (const call of this.#calls.keys()) if (call.target === target) return true;
    return false;
  }

  /** Stops waiting for a target that may never answer. */
  abandon(target: Target, which: "reads" | "all"): void {
    for (const [call, replace] of [...this.#calls]) {
      if (call.target !== target || (call.isWrite && which === "reads")) continue;
      this.#calls.delete(call);
      replace();
    }
  }
}
