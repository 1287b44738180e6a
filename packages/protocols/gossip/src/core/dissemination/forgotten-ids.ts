import { deleteOldest } from "@coterie/node-kit";

const processesMax = 10_000;

/** An id is a process's name, a slash and a counter. The counter is NaN for any other text. */
function parts(id: string): [process: string, counter: number] {
  const at = id.lastIndexOf("/");
  return [id.slice(0, at), at < 0 ? Number.NaN : Number(id.slice(at + 1))];
}

/** For each sending process, the last run of consecutive ids that a node has had and no longer remembers one by one. */
export class ForgottenIds {
  readonly #runs: Map<string, { first: number; last: number }> = new Map();

  add(id: string): void {
    const [process, counter] = parts(id);
    const run = this.#runs.get(process);
    if (Number.isNaN(counter) || (run && counter <= run.last)) return;
    if (run?.last === counter - 1) run.last = counter;
    else this.#runs.set(process, { first: counter, last: counter });
    if (this.#runs.size > processesMax) deleteOldest(this.#runs);
  }

  /** An `old` id may or may not have arrived before. */
  judge(id: string): "seen" | "old" | "new" {
    if (this.#runs.size === 0) return "new";
    const [process, counter] = parts(id);
    const run = this.#runs.get(process);
    if (run === undefined || !(counter <= run.last)) return "new";
    return counter >= run.first ? "seen" : "old";
  }
}
