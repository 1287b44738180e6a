import { sleepUntil } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import type { Replica } from "@coterie/state-machine";
import { isDamage } from "@coterie/storage";
import type { Applier } from "../applying/applier.ts";
import type { OpenedLog } from "../open.ts";

export interface StateChecksParts {
  readonly applier: Applier;
  readonly replica: Pick<Replica<never, unknown, never, unknown>, "isOnDisk" | "verify">;
  /** How often the state was replaced. */
  readonly restores: () => number;
  /** Whether the error reports a full disk, after which the state can be repaired. */
  readonly outlasts: (error: unknown) => boolean;
  readonly repair: (error: Error) => void;
}

/** Finds out that a member's state on disk is damaged, and begins its repair. */
export class StateChecks {
  readonly #opened: OpenedLog;
  readonly #parts: StateChecksParts;
  #endScrub: Cancel | undefined;
  #isStopped = false;

  constructor(opened: OpenedLog, parts: StateChecksParts) {
    this.#opened = opened;
    this.#parts = parts;
  }

  /** Begins to verify the state in the background. */
  start(): void {
    this.#endScrub = this.#parts.replica.verify && this.#opened.host.health?.scrub(() => this.#scrub());
  }

  /** Begins a repair if the error reports that a state on disk is damaged or has no room. Returns whether the error does. */
  repairs(error: unknown): boolean {
    const isOfState = this.#parts.replica.isOnDisk && (isDamage(error) || this.#parts.outlasts(error));
    if (isOfState) this.#parts.repair(error as Error);
    return isOfState;
  }

  /** Passes on the chunks of a copy of the state, and begins a repair if reading them finds damage. */
  async *watch<Item>(items: Iterable<Item> | AsyncIterable<Item>): AsyncIterable<Item> {
    try {
      yield* items;
    } catch (error) {
      this.repairs(error);
      throw error;
    }
  }

  /** Verifies a state on disk. The pass ends when the state is replaced. */
  async *#scrub(): AsyncIterable<number> {
    const { clock } = this.#opened.host;
    const { applier, replica, restores } = this.#parts;
    const before = restores();
    const goesOn = (): boolean => !this.#isStopped && !applier.isRestoring && restores() === before;
    try {
      if (!goesOn()) return;
      for await (const bytes of replica.verify!()) {
        yield bytes;
        await sleepUntil(clock, clock.now());
        if (!goesOn()) return;
      }
    } catch (error) {
      if (goesOn() && !this.repairs(error)) throw error;
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#endScrub?.();
  }
}
