import { deleteOldest } from "@coterie/node-kit";

/** Runs a limited number of tasks at a time, in the order of the calls. */
export class Turns {
  readonly #waiting = new Set<() => void>();
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.add(resolve));
    try {
      return await task();
    } finally {
      const next = deleteOldest(this.#waiting);
      if (next === undefined) this.#free++;
      else next();
    }
  }
}

/** Runs one task at a time for each name, in the order of the calls. */
export class TurnsByName {
  /** The last unfinished task of each name. */
  readonly #last = new Map<string, Promise<void>>();

  run<T>(name: string, task: () => Promise<T>): Promise<T> {
    const result = (this.#last.get(name) ?? Promise.resolve()).then(task);
    const end = (): void => void (this.#last.get(name) === ended && this.#last.delete(name));
    const ended: Promise<void> = result.then(end, end);
    this.#last.set(name, ended);
    return result;
  }

  /** Resolves once the tasks so far for a name have ended. */
  async settled(name: string): Promise<void> {
    await this.#last.get(name);
  }

  /** Resolves once no task is left. */
  async drained(): Promise<void> {
    while (this.#last.size > 0) await Promise.all(this.#last.values());
  }
}
