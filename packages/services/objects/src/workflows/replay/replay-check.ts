import { ChangeWaiter } from "@coterie/service-kit/internal";
import { alarmDue } from "../../core/storage/record.ts";
import type { Parts } from "../../node/parts.ts";
import type { Registry } from "../../node/placement/registry.ts";
import { oldestRuns } from "../search/oldest-runs.ts";
import { idAt, listOf, readRun } from "../search/run-index.ts";
import type { RunState } from "../state.ts";

const delayMs = 1_000;
const retryMsMax = 600_000;
/** A run that wakes this soon is left to its alarm, which also counts the crashes that it causes. */
const soonMs = 5_000;
/** How many runs are read from each end of the index. */
const [newestMax, oldestMax] = [50, 2_000];
/** The first runs of each version are all replayed. Further ones must wait at a new place, up to the second limit. */
const [firstMax, placesMax] = [200, 200];

/**
 * Replays a sample of this worker's waiting runs whenever the workers of their type change. So a release blocks the runs that it
 * breaks while a rollback is still easy, and the rollback frees them. A run that matches its code is not written.
 */
export class ReplayCheck {
  readonly #parts: Parts;
  readonly #registry: Registry;
  readonly #type: string;
  readonly #changes: ChangeWaiter;

  constructor(parts: Parts, registry: Registry, type: string) {
    this.#parts = parts;
    this.#registry = registry;
    this.#type = type;
    this.#changes = new ChangeWaiter(parts.host.clock);
  }

  onPlacement(): void {
    this.#changes.onChange();
  }

  /** Runs until the node stops, and never rejects. */
  async run(): Promise<void> {
    const { host, stopped } = this.#parts;
    for (let [checked, pauseMs] = ["", delayMs]; !stopped.aborted;) {
      if (checked === this.#workers()) {
        await this.#changes.next([stopped]);
        continue;
      }
      await new ChangeWaiter(host.clock).next([stopped], host.clock.now() + pauseMs);
      const workers = this.#workers();
      if (await this.#check().catch(() => false)) [checked, pauseMs] = [workers, delayMs];
      else pauseMs = Math.min(4 * pauseMs, retryMsMax);
    }
  }

  #workers(): string {
    const members = [...this.#registry.placement.members.values()];
    return members
      .flatMap(({ versions, session, isLeaving }) => (versions.has(this.#type) && !isLeaving ? session : []))
      .join();
  }

  /** Returns false if some runs could not be checked. */
  async #check(): Promise<boolean> {
    const { host, objects, stopped: signal } = this.#parts;
    const isSampled = sampler();
    const check = async (id: string): Promise<void> => {
      const found = await readRun(objects, this.#type, id, { signal });
      if (!found || found.run.isParked) return;
      if ((alarmDue(found.record) ?? Number.POSITIVE_INFINITY) < host.clock.wall() + soonMs) return;
      if (found.run.status === "blocked" || isSampled(found.run))
        await objects.call(this.#type, id, "inspect", [{ before: 0 }], { signal });
    };
    let isComplete = true;
    for (const id of await this.#candidates()) {
      if (signal.aborted || this.#registry.isLeaving) break;
      if (this.#registry.isHome(this.#type, id, 1)) await check(id).catch(() => (isComplete = false));
    }
    return isComplete;
  }

  async #candidates(): Promise<Set<string>> {
    const { objects, store, stopped: signal } = this.#parts;
    const ids = new Set<string>();
    for (const status of ["blocked", "running"] as const) {
      const prefix = listOf(objects.prefix, this.#type, status, "");
      const { entries, rest } = await store.range({ prefix }, { limit: newestMax, signal });
      for (const { key } of entries) ids.add(idAt(key.slice(prefix.length)));
      if (rest === null) continue;
      const sizeMax = ids.size + oldestMax;
      for await (const { id } of oldestRuns(objects, [this.#type], [status], { signal }))
        if (ids.add(id).size >= sizeMax) break;
    }
    return ids;
  }
}

function sampler(): (run: RunState) => boolean {
  const counts = new Map<string, number>();
  const count = (key: string): number => counts.set(key, (counts.get(key) ?? 0) + 1).get(key)!;
  return ({ version, turns, open }) => {
    const isNewPlace = count(`${version} ${turns} ${open[0]?.name}`) === 1;
    return count(`runs ${version}`) <= firstMax || (isNewPlace && count(`places ${version}`) <= placesMax);
  };
}
