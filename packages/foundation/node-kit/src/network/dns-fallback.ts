const patienceMs = 1_000;
const keysMax = 1_000;

/**
 * Looks up names. The system's resolver needs Node's thread pool, which the application may fill for minutes. So the previous
 * answer stands in for a slow one. Callers share a running query, because it cannot be canceled.
 */
export class LastAnswers<Answer> {
  readonly #known: Map<string, Answer> = new Map();
  readonly #running: Map<string, Promise<Answer>> = new Map();

  /** `assumed` stands in if there is no previous answer. */
  ask(key: string, query: () => Promise<Answer>, assumed?: Answer): Promise<Answer> {
    const answer = this.#running.get(key) ?? this.#begin(key, query(), this.#known.get(key) ?? assumed);
    this.#running.set(key, answer);
    return answer;
  }

  #begin(key: string, query: Promise<Answer>, known: Answer | undefined): Promise<Answer> {
    this.#known.delete(key);
    return new Promise((resolve, reject) => {
      const timer = known === undefined ? undefined : setTimeout(resolve, patienceMs, known);
      query
        .finally(() => {
          clearTimeout(timer);
          this.#running.delete(key);
        })
        .then((answer) => {
          this.#known.set(key, answer);
          if (this.#known.size > keysMax) this.#known.delete(this.#known.keys().next().value!);
          resolve(answer);
        }, reject);
    });
  }
}
