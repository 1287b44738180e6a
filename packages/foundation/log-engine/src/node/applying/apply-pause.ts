import type { Position } from "../../core/log.ts";
import { type Entry, EntryKind } from "../../gen/log.ts";
import type { Applier } from "./applier.ts";

/** The state of a state machine at one position of its log. */
export interface StateCopy extends Position {
  /** The version of the state machine that the applied commands have required. */
  readonly version: number;
  /** Read the chunks to their end, or leave the loop: a state machine on disk keeps its old state until then. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** While it exists, a member applies no further entries. Callers on this member wait for their results in the meantime. */
export interface Pause extends Disposable {
  /**
   * Applies the entries up to `index`, copies the state, and ends the pause. Resolves with null if the state is already beyond
   * this index, or if the pause ends first. A change of the members ends it.
   */
  copyAt(index: number): Promise<StateCopy | null>;
}

interface Wanted {
  readonly index: number;
  readonly copied: PromiseWithResolvers<StateCopy | null>;
}

const none: readonly Entry[] = [];

/** Passes committed entries to the applier, but holds them back during a pause. */
export class ApplyPause {
  readonly #applier: Applier;
  readonly #copy: () => Pick<StateCopy, "version" | "chunks">;
  #held: readonly Entry[] = none;
  #pause: { wanted?: Wanted } | undefined;
  /** Whether the applier is working on a slice or on a snapshot. */
  #isBusy = false;

  constructor(applier: Applier, copy: () => Pick<StateCopy, "version" | "chunks">) {
    this.#applier = applier;
    this.#copy = copy;
  }

  /** Takes the next slice from the core. */
  apply(entries: readonly Entry[]): void {
    // The core has already discarded the members before this slice, and a snapshot at the current position would need them.
    if (this.#pause && entries.some(({ kind }) => kind === EntryKind.CONFIGURATION)) this.end();
    this.#held = entries;
    this.#continue();
  }

  /** Called when a snapshot replaces the state, including the entries that are held back. */
  restoring(): void {
    this.#held = none;
    this.#isBusy = true;
  }

  /** Called when the applier has finished its slice or snapshot. */
  done(): void {
    this.#isBusy = false;
    this.#continue();
  }

  /** Begins a pause, which ends the previous one. */
  pause(): Pause {
    this.end();
    const pause: { wanted?: Wanted } = {};
    this.#pause = pause;
    return {
      copyAt: async (index) => {
        if (this.#pause !== pause) return null;
        const copied = Promise.withResolvers<StateCopy | null>();
        pause.wanted = { index, copied };
        this.#continue();
        return copied.promise;
      },
      [Symbol.dispose]: () => {
        if (this.#pause !== pause) return;
        this.end();
        this.#continue();
      },
    };
  }

  /** Ends the pause without applying anything. */
  end(): void {
    this.#pause?.wanted?.copied.resolve(null);
    this.#pause = undefined;
  }

  /** Drops the entries that are held back, because the member has stopped. */
  stop(): void {
    this.end();
    this.#held = none;
  }

  #continue(): void {
    if (this.#isBusy) return;
    const { index, term, time } = this.#applier.position;
    const wanted = this.#pause?.wanted;
    if (wanted !== undefined && index >= wanted.index) {
      try {
        if (index === wanted.index) wanted.copied.resolve({ index, term, time, ...this.#copy() });
      } catch (error) {
        wanted.copied.reject(error);
      }
      this.end();
    }
    const held = this.#held;
    const count = this.#pause ? (wanted?.index ?? index) - index : held.length;
    if (count === 0 || held.length === 0) return;
    this.#held = count >= held.length ? none : held.slice(count);
    this.#isBusy = true;
    this.#applier.apply(count >= held.length ? held : held.slice(0, count));
  }
}
