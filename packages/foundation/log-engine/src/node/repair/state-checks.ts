import type { Cancel, NodeId } from "@coterie/host";
import { sleepUntil } from "@coterie/node-kit";
import type { Replica } from "@coterie/state-machine";
import { isDamage } from "@coterie/storage";
import type { Applier } from "../applying/applier.ts";
import type { OpenedLog } from "../open.ts";

export interface StateChecksParts {
  readonly applier: Applier;
  readonly replica: Pick<Replica<never, unknown, never, unknown>, "isOnDisk" | "verify">;
  /** How often the state was replaced. */
  readonly restores: () => number;
  /** Whether a diverged state may be repaired once more. */
  readonly admitsDivergence: () => boolean;
  /** Whether the error reports a full disk, after which the state can be repaired. */
  readonly outlasts: (error: unknown) => boolean;
  /** Begins a repair. `majority`: the members whose state is known to be right. */
  readonly repair: (error: Error, majority?: readonly NodeId[]) => void;
  readonly failed: (error: Error) => void;
}

/** Finds out that a member's state is damaged or has diverged, and decides whether it is repaired. */
export class StateChecks {
  readonly #opened: OpenedLog;
  readonly #parts: StateChecksParts;
  readonly #endScrub: Cancel | undefined;
  #hasWarnedOfSplit = false;
  #isStopped = false;

  constructor(opened: OpenedLog, parts: StateChecksParts) {
    this.#opened = opened;
    this.#parts = parts;
    this.#endScrub = parts.replica.verify && opened.host.health?.scrub(() => this.#scrub());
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

  /** Called when this member's state differs from that of `members`, who are a majority. */
  diverged(index: number, members: readonly NodeId[]): void {
    const { protocol, options } = this.#opened;
    const { admitsDivergence, repair, failed } = this.#parts;
    if (!admitsDivergence()) return failed(new protocol.errors.DivergedError(options.group, index, members));
    const text = `After entry ${index}, the state differs from that of ${members.join(", ")}. Check that the state machine depends only on its commands.`;
    repair(new Error(text), members);
  }

  /** Called when the members' states differ, and no state has a majority. */
  split(index: number): void {
    const { host, options } = this.#opened;
    if (this.#hasWarnedOfSplit) return;
    this.#hasWarnedOfSplit = true;
    const text = `The members of group ${options.group} have different states after entry ${index}. No state has a majority, so none can be repaired. Check that the state machine depends only on its commands.`;
    if (host.health) host.health.damaged(text);
    else host.warn(text);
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
