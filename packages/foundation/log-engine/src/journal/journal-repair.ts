import { errorText, type Health, type Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { isDamage, type Journal } from "@coterie/storage";

export interface JournalRepairParts {
  readonly host: Pick<Host, "id" | "fail">;
  readonly health: Health;
  readonly journal: Journal;
  /** Resolves once no record before `position` is needed, and the segments before it are removed. */
  readonly abandon: (position: number, damage: Error) => Promise<void>;
}

/** A member's part in a repair. Resolves once the member needs none of its earlier records, or has stopped. */
export type Abandon = (damage: Error) => Promise<void>;

/** Connects a member with the repairs of its journal. */
export interface RepairLink {
  /** As `JournalRepair.repair`. */
  repair(damage: Error): Promise<void>;
  /** Called when the member has stopped. */
  end(): void;
}

/**
 * Verifies an open journal in the background, and repairs it. A running member has its state in memory or in its state machine,
 * so it needs no peer: the journal continues in a new segment, snapshots replace the older entries, and the older segments are
 * removed. If the node crashes before that, its next start finds the damage.
 */
export class JournalRepair {
  readonly #parts: JournalRepairParts;
  readonly #endScrub: Cancel;
  #repairing: Promise<void> | undefined;
  #isStopped = false;

  constructor(parts: JournalRepairParts) {
    this.#parts = parts;
    this.#endScrub = parts.health.scrub(() => this.#verify());
  }

  async *#verify(): AsyncIterable<number> {
    if (this.#repairing) return;
    const { journal } = this.#parts;
    try {
      yield* journal.verify!();
    } catch (error) {
      if (!isDamage(error)) throw error;
      // A repair may have to wait for a majority, and must not keep other checks waiting.
      void this.repair(error as Error);
    }
  }

  /** Begins a repair, unless one is in progress. Resolves when it has ended. If it fails, the host stops. */
  repair(damage: Error): Promise<void> {
    this.#repairing ??= this.#repair(damage).finally(() => {
      this.#repairing = undefined;
    });
    return this.#repairing;
  }

  async #repair(damage: Error): Promise<void> {
    const { host, health, journal, abandon } = this.#parts;
    if (this.#isStopped) return;
    health.damaged(`Node ${host.id} has found damaged data, and writes it again: ${errorText(damage)}`);
    try {
      await abandon(await journal.roll!(), damage);
      if (!this.#isStopped) health.repaired(`Node ${host.id} has replaced the damaged part of its journal.`);
    } catch (error) {
      if (!this.#isStopped) host.fail(error as Error);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#endScrub();
  }

  /** Resolves once the repair no longer uses the journal. Stop the members first, because the repair waits for them. */
  async close(): Promise<void> {
    this.stop();
    await this.#repairing;
  }
}
