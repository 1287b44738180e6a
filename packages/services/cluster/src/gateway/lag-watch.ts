import { allowingForLinks, type Host } from "@coterie/node-kit";
import type { Group, OpenGroups } from "@coterie/service-kit/internal/node";

/** A follower is late if catching up takes this long, plus some round trips to its leader. */
const lateMs = 2_000;
const roundTrips = 4;
const lateChecksMin = 3;

/** Finds out whether a link or the disk keeps this node far behind a majority, which could serve its clients better. */
export class LagWatch {
  readonly #host: Host;
  readonly #groups: OpenGroups;
  readonly #seen: WeakMap<Group, { readonly lastIndex: number; readonly lateChecks: number }> = new WeakMap();
  #isChecking = false;
  /** Whether a group was late in several checks in a row. */
  isBehind = false;

  constructor(host: Host, groups: OpenGroups) {
    this.#host = host;
    this.#groups = groups;
  }

  /** Updates `isBehind`, unless the previous check still runs. */
  async check(signal: AbortSignal): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    const counts = await Promise.all(
      [...this.#groups.values()].map((group) => this.#countLate(group, signal)),
    );
    this.isBehind = counts.some((count) => count >= lateChecksMin);
    this.#isChecking = false;
  }

  async #countLate(group: Group, signal: AbortSignal): Promise<number> {
    const { lastIndex } = group.inspect().log;
    const before = this.#seen.get(group) ?? { lastIndex, lateChecks: 0 };
    const { pending_proposals: writes, pending_reads: reads } = group.metrics();
    // A check would keep an idle group from going quiet.
    const isIdle = before.lateChecks === 0 && before.lastIndex === lastIndex && !writes && !reads;
    const lateChecks = !isIdle && (await this.#isLate(group, signal)) ? before.lateChecks + 1 : 0;
    this.#seen.set(group, { lastIndex, lateChecks });
    return lateChecks;
  }

  async #isLate(group: Group, signal: AbortSignal): Promise<boolean> {
    const { id, transport } = this.#host;
    const { leader, commitIndex, stableIndex } = group.inspect();
    if (leader === null || leader === id) return false;
    try {
      await group.barrier({ signal, timeoutMs: allowingForLinks(transport, [leader], lateMs, roundTrips) });
      return false;
    } catch (error) {
      // All members apply the same commands, so the others share a backlog of the state machine.
      const hasApplied = group.status().appliedIndex >= Math.min(commitIndex, stableIndex);
      return (error as Error).name === "TimeoutError" && hasApplied;
    }
  }
}
