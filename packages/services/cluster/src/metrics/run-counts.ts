import { type Clock, withoutContext } from "@coterie/host";
import type { Inspector } from "../inspector.ts";
import { otherName } from "./samples.ts";

export const workflowNamesMax = 200;
export const runStatuses = ["failed", "blocked", "stranded"] as const;

export type RunCount = { readonly workflow: string } & Record<(typeof runStatuses)[number], number>;

/** Counting pauses for a hundred times as long as it has taken, within these limits. */
const pauseMs = { min: 15_000, max: 120_000 };

/** The runs that need attention. Counting reads the store, so it happens in the background, and only while the metrics are read. */
export class RunCounts {
  readonly #clock: Clock;
  readonly #inspector: Pick<Inspector, "health">;
  #counts: readonly RunCount[] = [];
  #nextAt: number = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, inspector: Pick<Inspector, "health">) {
    this.#clock = clock;
    this.#inspector = inspector;
  }

  /** Returns the latest counts, and begins to count again if that is due. */
  read(): readonly RunCount[] {
    if (this.#clock.now() >= this.#nextAt) void withoutContext(() => this.#count());
    return this.#counts;
  }

  async #count(): Promise<void> {
    const began = this.#clock.now();
    this.#nextAt = Number.POSITIVE_INFINITY;
    // After an error, a missing series is better than an outdated one.
    const types = await this.#inspector.health().catch(() => []);
    const counts = new Map<string, RunCount>();
    for (const found of types.filter(({ isWorkflow }) => isWorkflow)) {
      const workflow = counts.has(found.type) || counts.size < workflowNamesMax ? found.type : otherName;
      const sum = counts.get(workflow) ?? { workflow, failed: 0, blocked: 0, stranded: 0 };
      for (const status of runStatuses) sum[status] += found[status];
      counts.set(workflow, sum);
    }
    this.#counts = [...counts.values()];
    const now = this.#clock.now();
    this.#nextAt = now + Math.min(pauseMs.max, Math.max(pauseMs.min, 100 * (now - began)));
  }
}
