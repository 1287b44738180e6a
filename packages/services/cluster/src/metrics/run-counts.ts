import { withoutContext } from "@coterie/node-kit";
import type { Views } from "@coterie/objects/internal/remote";
import type { Clock } from "@coterie/ports";
import type { Inspector } from "../inspector.ts";
import { otherName } from "../problems/labels.ts";

const workflowNamesMax = 200;
export const runStatuses = ["failed", "blocked", "stranded"] as const;

/** For a type of objects that is no workflow, the numbers are those of alarms. */
export type RunCount = {
  readonly workflow: string;
  readonly isWorkflow: boolean;
  stuck?: Views.TypeHealth["stuck"];
  orphaned?: number;
  /** The prefixes under which work of this name stands still. */
  prefixes?: readonly string[];
} & Record<(typeof runStatuses)[number], number>;

/** Counting pauses for a hundred times as long as it has taken, within these limits. */
const pauseMs = { min: 15_000, max: 120_000 };

/** The runs that need attention. Counting reads the store, so it happens in the background. */
export class RunCounts {
  readonly #clock: Clock;
  readonly #inspector: Pick<Inspector, "health">;
  latest: readonly RunCount[] = [];
  #orphaned: ReadonlySet<string> = new Set();
  #nextAt: number = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, inspector: Pick<Inspector, "health">) {
    this.#clock = clock;
    this.#inspector = inspector;
  }

  /** Returns the latest counts of workflows, and begins to count again if that is due. */
  read(): readonly RunCount[] {
    if (this.#clock.now() >= this.#nextAt) void withoutContext(() => this.#count());
    return this.latest.filter(({ isWorkflow }) => isWorkflow);
  }

  /** Counts again, less often than `read` does. Returns undefined if that is not due. */
  refresh(): Promise<void> | undefined {
    return this.#clock.now() >= this.#nextAt + pauseMs.min ? this.#count() : undefined;
  }

  async #count(): Promise<void> {
    const began = this.#clock.now();
    const followsSoon = began - this.#nextAt < pauseMs.max;
    this.#nextAt = Number.POSITIVE_INFINITY;
    // After an error, a missing series is better than an outdated one.
    const types = await this.#inspector.health().catch(() => []);
    const counts = new Map<string, RunCount>();
    for (const found of types.filter(
      ({ isWorkflow, stranded, parked }) => isWorkflow || stranded + parked > 0,
    )) {
      const workflow = counts.has(found.type) || counts.size < workflowNamesMax ? found.type : otherName;
      const sum: RunCount = counts.get(workflow) ?? {
        workflow,
        isWorkflow: found.isWorkflow,
        failed: 0,
        blocked: 0,
        stranded: 0,
      };
      for (const status of runStatuses) sum[status] += found[status];
      // A parked run already counts as blocked.
      if (!found.isWorkflow) sum.blocked += found.parked;
      if (found.stuck) sum.stuck = found.stuck;
      // A worker that only restarts is back by the next count.
      if (found.orphaned && (this.#orphaned.has(found.type) || !followsSoon)) sum.orphaned = found.orphaned;
      if (found.stuck || found.orphaned || found.blocked + found.stranded + found.parked > 0)
        sum.prefixes = [...new Set(sum.prefixes).add(found.prefix)];
      counts.set(workflow, sum);
    }
    this.#orphaned = new Set(types.flatMap(({ type, orphaned }) => (orphaned ? type : [])));
    this.latest = [...counts.values()];
    const now = this.#clock.now();
    this.#nextAt = now + Math.min(pauseMs.max, Math.max(pauseMs.min, 100 * (now - began)));
  }
}
