import type { Cancel, NodeId } from "@coterie/ports";
import type { Questions } from "./questions.ts";

/**
 * Collects what a founders' record needs: first the marks of all hosts, and only then their names. With one round, a host could
 * give its names, begin a group with a folder that is lost afterwards, and that folder's successor could give its mark.
 */
export class Survey {
  readonly marks: Map<NodeId, number> = new Map();
  readonly names: Set<number> = new Set();
  readonly unlisted: Set<string> = new Set();
  readonly #questions: Questions;
  readonly #hosts: readonly NodeId[];
  readonly #done: () => void;
  readonly #awaited: Map<NodeId, Cancel> = new Map();

  /** `hosts` must not be empty. */
  constructor(questions: Questions, hosts: readonly NodeId[], done: () => void) {
    this.#questions = questions;
    this.#done = done;
    this.#hosts = hosts;
    this.#askMarks();
  }

  #askMarks(): void {
    this.cancel();
    for (const host of this.#hosts) {
      const cancel = this.#questions.ask(host, {}, ({ mark }) => {
        this.marks.set(host, mark);
        this.#awaited.delete(host);
        if (this.#awaited.size === 0) for (const one of this.#hosts) this.#askNames(one, 0);
      });
      this.#awaited.set(host, cancel);
    }
  }

  get awaited(): Iterable<NodeId> {
    return this.#awaited.keys();
  }

  #askNames(host: NodeId, namesFrom: number, epoch?: number): void {
    const marks = namesFrom === 0 ? [...this.marks] : undefined;
    const cancel = this.#questions.ask(host, { namesFrom, marks }, (page) => {
      // The lost folder may have passed a group on to a host that has given its names already.
      if (page.mark !== this.marks.get(host)) return this.#askMarks();
      // Another process may have the names in another order.
      if (epoch !== undefined && epoch !== page.epoch) return this.#askNames(host, 0);
      const { names = [], unlisted = [] } = page;
      for (const name of names) this.names.add(name);
      for (const folder of unlisted) this.unlisted.add(folder);
      if (page.hasMore) return this.#askNames(host, namesFrom + names.length, page.epoch);
      this.#awaited.delete(host);
      if (this.#awaited.size === 0) this.#done();
    });
    this.#awaited.set(host, cancel);
  }

  cancel(): void {
    for (const cancel of this.#awaited.values()) cancel();
  }
}
