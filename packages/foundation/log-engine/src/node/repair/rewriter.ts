import { errorText, sleepUntil } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { isDamage } from "@coterie/storage";
import type { AnyOrderingCore } from "../../core/ordering-core.ts";
import type { RepairLink } from "../../journal/journal-repair.ts";
import type { SnapshotPolicy } from "../../snapshots/policy.ts";
import type { Applier } from "../applying/applier.ts";
import type { OpenedLog } from "../open.ts";

export interface RewriterParts {
  readonly core: AnyOrderingCore;
  readonly applier: Applier;
  readonly policy: SnapshotPolicy;
  /** Must be called after each direct call to the core, so that the effects of the call are carried out. */
  readonly touch: () => void;
}

const checkEveryMs = 50;

/**
 * Verifies a running member's snapshot in the background, and replaces a damaged snapshot or journal with a new snapshot of the
 * member's own state. Only hosts with `health` do this.
 */
export class Rewriter {
  readonly #opened: OpenedLog;
  readonly #parts: RewriterParts;
  readonly #stopped: AbortController = new AbortController();
  readonly #link: RepairLink | undefined;
  readonly #endScrub: Cancel | undefined;
  #isReplacingSnapshot = false;

  constructor(opened: OpenedLog, parts: RewriterParts) {
    const { host, durable } = opened;
    this.#opened = opened;
    this.#parts = parts;
    this.#link = durable.journal.repairWith(host, (damage) => this.#abandonEntries(damage));
    this.#endScrub = host.health?.scrub(() => this.#verifySnapshot());
  }

  /** Repairs the journal after a read has failed with `error`. Resolves with whether the read may be repeated. */
  async repairs(error: Error): Promise<boolean> {
    if (this.#link === undefined || !isDamage(error)) return false;
    await this.#link.repair(error);
    return !this.#stopped.signal.aborted;
  }

  /** Resolves once a snapshot covers every entry that the log has now, or once the member has stopped. */
  async #abandonEntries(damage: Error): Promise<void> {
    const { core, applier, policy, touch } = this.#parts;
    const { journal } = this.#opened.durable;
    if (core.compactFully === undefined) throw damage;
    await journal.split();
    const { log } = core.inspection;
    const [applied, last] = [applier.position.index, log.lastIndex];
    // The last entries may commit only after a follower has received a snapshot, so the applied ones are replaced first.
    await this.#until(() => {
      const goal = Math.min(last, log.lastIndex);
      if (journal.baseIndex >= goal) return true;
      if (applier.isSuspended) return false;
      policy.hurry(applier.position.index >= goal ? goal : applied);
      core.compactFully!(policy.index);
      touch();
      return false;
    });
    if (!this.#stopped.signal.aborted) await journal.release();
  }

  async *#verifySnapshot(): AsyncIterable<number> {
    if (this.#isReplacingSnapshot) return;
    const { host, durable } = this.#opened;
    const { latest } = durable.snapshots;
    try {
      yield* durable.snapshots.verify();
    } catch (error) {
      if (!isDamage(error)) throw error;
      if (latest === null || latest !== durable.snapshots.latest) return;
      host.health!.damaged(
        `Node ${host.id} has found damaged data, and writes it again: ${errorText(error)}`,
      );
      void this.#replaceSnapshot();
    }
  }

  async #replaceSnapshot(): Promise<void> {
    const { host, durable, options } = this.#opened;
    const damaged = durable.snapshots.latest;
    this.#isReplacingSnapshot = true;
    await this.#until(() => {
      if (durable.snapshots.latest === damaged) this.#parts.policy.replaceLatest();
      return durable.snapshots.latest !== damaged;
    });
    this.#isReplacingSnapshot = false;
    if (!this.#stopped.signal.aborted)
      host.health!.repaired(`Node ${host.id} has replaced its damaged snapshot of group ${options.group}.`);
  }

  /** Repeats `step` until it returns true, or until the member has stopped. */
  async #until(step: () => boolean): Promise<void> {
    const { clock } = this.#opened.host;
    const { signal } = this.#stopped;
    while (!signal.aborted && !step())
      await sleepUntil(clock, clock.now() + checkEveryMs, signal).catch(() => {});
  }

  stop(): void {
    this.#stopped.abort();
    this.#endScrub?.();
    this.#link?.end();
  }
}
