import type { Random } from "@coterie/node-kit";
import { WorldOptionsError } from "../errors.ts";
import type { Event, Machine } from "../machine.ts";
import { forbiddenGlobals, type Globals } from "../time/ambient.ts";
import { withSeededIds } from "../time/seeded-ids.ts";
import type { Timeline } from "../time/timeline.ts";
import { inTurns } from "../time/turns.ts";
import { CombinedSignals } from "./combined-signals.ts";

export interface LoopParts {
  readonly timeline: Timeline;
  readonly globals?: Globals | undefined;
  /** The source of the ids that libraries without a host draw. */
  readonly ids: Random;
  /** Called after a machine's event and all its microtasks. */
  readonly settled: (machine: Machine) => void;
  /** Called if an event of a machine threw, or left a rejection unhandled. */
  readonly threw: (machine: Machine | undefined, error: unknown) => void;
  /** Called with a warning each time that `AmbientUseError` is thrown. */
  readonly usedAmbient: (machine: Machine | undefined, text: string) => void;
  /** Called with each event. `digest` is the digest after it. */
  readonly taken: ((event: Event, digest: number) => void) | undefined;
}

/** Runs events one by one, each with all its microtasks. */
export class Loop {
  readonly #parts: LoopParts;
  readonly #signals: CombinedSignals;
  /** The machine of the last event, to be checked once its microtasks have run. */
  #touched: Machine | undefined;
  #running = false;

  constructor(parts: LoopParts) {
    this.#parts = parts;
    const globals = parts.globals ?? forbiddenGlobals((text) => parts.usedAmbient(this.#touched, text));
    this.#signals = new CombinedSignals(withSeededIds(globals, parts.ids));
  }

  /** Lets the garbage collector free the world. */
  release(): void {
    this.#signals.removeListeners();
  }

  async run(untilMs: number, stop: (() => boolean) | undefined): Promise<void> {
    if (this.#running)
      throw new WorldOptionsError("The world is already running. Wait until run() has resolved.");
    this.#running = true;
    const { timeline, threw } = this.#parts;
    try {
      await inTurns(
        () => this.#turn(untilMs, stop),
        (reason) => threw(undefined, reason),
        this.#signals,
      );
    } finally {
      this.#running = false;
    }
    if (!stop?.()) timeline.now = Math.max(timeline.now, untilMs);
  }

  /** Runs one event. Returns false if no event is left. */
  #turn(untilMs: number, stop: (() => boolean) | undefined): boolean {
    const { timeline, settled, taken } = this.#parts;
    const touched = this.#touched;
    this.#touched = undefined;
    if (touched?.up) settled(touched);
    if (stop?.()) return false;
    for (;;) {
      const event = timeline.take(untilMs);
      if (event === undefined) return false;
      taken?.(event, timeline.digest.low);
      if (this.#happen(event)) return true;
    }
  }

  /** Runs an event. Returns false if no microtasks can be pending after it. */
  #happen(event: Event): boolean {
    const { machine, act } = event;
    if (act === undefined) return false;
    if (machine !== undefined) {
      if (!machine.up || (event.life !== machine.incarnation && event.life >= 0)) return false;
      if (machine.held) {
        machine.held.push(event);
        return false;
      }
      this.#touched = machine;
    }
    event.act = undefined;
    try {
      act();
    } catch (error) {
      if (machine === undefined) throw error;
      this.#parts.threw(machine, error);
    }
    return true;
  }
}
