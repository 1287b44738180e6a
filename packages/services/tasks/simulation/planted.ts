import type { PlantedBug } from "@coterie/simulation";

function bug(
  name: string,
  what: string,
  file: string,
  change: { readonly find: string; readonly replace: string },
  withinSeeds: number,
  suite = "tasks",
): PlantedBug {
  return {
    name,
    what,
    file: new URL(`../src/${file}`, import.meta.url),
    ...change,
    withinSeeds,
    suite,
  };
}

/** Bugs that lose or delay tasks. Each must be found within the given number of seeds. `test/planted.ts` has others. */
export const planted: readonly PlantedBug[] = [
  bug(
    "turns-never-used",
    "A worker does not report used turns, so the controller considers them open.",
    "assignment/assigned-worker.ts",
    { find: "if (reign === this.#reign) this.#used++;", replace: "void reign;" },
    5,
  ),
  bug(
    "done-before-it-is",
    "A task is acknowledged when it starts.",
    "assignment/assigned-worker.ts",
    {
      find: "await this.#handler(message);",
      replace: "void (async () => this.#handler(message))().catch(() => {});",
    },
    10,
  ),
  bug(
    "failed-and-forgotten",
    "A task that throws is not retried.",
    "assignment/assigned-worker.ts",
    {
      find: "message.reject(rejectionOf(error, message, this.#retryAfterMs)).catch(() => {});",
      replace: "message.acknowledge().catch(() => {});",
    },
    5,
  ),
  bug(
    "new-leader-fires-nothing",
    "A node that becomes the leader does not start the stored schedules.",
    "schedules/scheduler.ts",
    { find: "if (this.#followLeader())", replace: "if (this.#followLeader() && false)" },
    10,
    "tasks-clients",
  ),
];
