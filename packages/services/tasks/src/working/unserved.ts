import type { Host } from "@coterie/node-kit";
import type { Queues } from "@coterie/queue";
import { internalQueueOf } from "@coterie/service-kit/internal";
import { isTaskMessage } from "../stored-tasks.ts";

const warnEveryMs = 60_000;
const namesMax = 10;

/** Reports jobs that wait for a name that no process works on, such as a misspelled name. */
export class UnservedTasks implements Disposable {
  readonly #host: Host;
  readonly #queues: Queues;
  /** The queues without consumers, and what is known about each. */
  readonly #known: Map<string, "asked" | "other" | "tasks" | "reported"> = new Map();
  #waiting: ReadonlyMap<string, number> = new Map();
  #warnedAt: number = Number.NEGATIVE_INFINITY;
  readonly #ends: readonly ((() => void) | undefined)[];

  constructor(host: Host, queues: Queues) {
    this.#host = host;
    this.#queues = queues;
    this.#ends = [
      queues.onUnserved((waiting) => void this.#update(waiting)),
      host.measure("tasks", () => ({ unserved: this.#count() })),
    ];
  }

  #count(): number {
    let sum = 0;
    for (const [name, state] of this.#known)
      if (state === "tasks" || state === "reported") sum += this.#waiting.get(name) ?? 0;
    return sum;
  }

  async #update(waiting: ReadonlyMap<string, number>): Promise<void> {
    const known = this.#known;
    this.#waiting = waiting;
    for (const name of known.keys()) if (!waiting.has(name)) known.delete(name);
    for (const name of waiting.keys()) {
      // The cluster's status reports an internal queue under the workflow that it belongs to.
      if (known.has(name) || internalQueueOf(name, () => null)) continue;
      known.set(name, "asked");
      const first = await this.#queues
        .existing(name)
        .peek({ limit: 1, consistency: "stale" })
        .catch(() => []);
      known.set(name, isTaskMessage(first[0]?.body) ? "tasks" : "other");
    }
    this.#warn();
  }

  #warn(): void {
    const now = this.#host.clock.now();
    const names = [...this.#known].filter(([, state]) => state === "tasks").map(([name]) => name);
    if (names.length === 0 || now - this.#warnedAt < warnEveryMs) return;
    this.#warnedAt = now;
    for (const name of names) this.#known.set(name, "reported");
    const listed = names.slice(0, namesMax).map((name) => JSON.stringify(name));
    const more = names.length > namesMax ? ` and ${names.length - namesMax} more names` : "";
    this.#host.warn(
      `Jobs of ${listed.join(", ")}${more} are waiting, but no worker takes them. Check that a process calls work with exactly that name. If one does, its handlers may hang.`,
    );
  }

  [Symbol.dispose](): void {
    for (const end of this.#ends) end?.();
  }
}
