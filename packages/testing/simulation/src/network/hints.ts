/**
 * Hints that a peer's process has ended, as `Transport.onUnreachable` gives them.
 *
 * Fault model. If a process ends and its machine keeps running, the machine refuses connections. Every other process notices
 * this after two round trips, and again at growing intervals until the process is back. A power failure causes no hint, and
 * neither does a process behind a cut link. A hint may be late, and so may arrive when the process is back. A false hint names
 * any peer, on one machine or on all of them at once.
 */
import type { Random } from "@coterie/node-kit";
import type { Machine } from "../machine.ts";
import { happens, pick } from "../time/chance.ts";
import type { Timeline } from "../time/timeline.ts";
import type { Network } from "./network.ts";

/** How reliable hints are. */
export interface HintModel {
  /** A hint is delayed by a random time up to this long. Default: 0. */
  readonly lateMs?: number;
  /** The average time between two false hints. Default: 0, which means none. */
  readonly falseEveryMs?: number;
}

/** The pauses between two connection attempts of the real transport. */
const pauseMs = 100;
const pauseMsMax = 2_000;

export class Hints {
  readonly #timeline: Timeline;
  readonly #network: Network;
  readonly #random: Random;
  readonly #machines: readonly Machine[];
  #model: HintModel;

  constructor(
    timeline: Timeline,
    network: Network,
    random: Random,
    machines: readonly Machine[],
    model: HintModel,
  ) {
    this.#timeline = timeline;
    this.#network = network;
    this.#random = random;
    this.#machines = machines;
    this.#model = model;
    this.#planFalseHint();
  }

  /** From now on, hints are true and prompt. */
  mend(): void {
    this.#model = {};
  }

  /** Called when a machine's process has ended, and the machine has not. */
  processEnded(machine: Machine): void {
    const { incarnation } = machine;
    const refuse = (nextMs: number): void => {
      if (machine.incarnation !== incarnation) return;
      for (const other of this.#machines) {
        const tookMs = other.up ? 2 * this.#network.roundTripMs(other, machine, this.#random) : undefined;
        if (tookMs !== undefined && Number.isFinite(tookMs)) this.#give(other, machine, tookMs);
      }
      this.#after(nextMs, () => refuse(Math.min(2 * nextMs, pauseMsMax)));
    };
    refuse(pauseMs);
  }

  #planFalseHint(): void {
    const random = this.#random;
    if (!this.#model.falseEveryMs) return;
    this.#after(2 * this.#model.falseEveryMs * random.float(), () => {
      if (!this.#model.falseEveryMs) return;
      const about = pick(random, this.#machines);
      for (const to of happens(random, 0.5) ? this.#machines : [pick(random, this.#machines)])
        if (to !== about) this.#give(to, about, 0);
      this.#planFalseHint();
    });
  }

  #give(to: Machine, about: Machine, afterMs: number): void {
    const at = this.#timeline.now + afterMs + (this.#model.lateMs ?? 0) * this.#random.float();
    this.#timeline.schedule(at, "world", to, to.incarnation, about.index, () =>
      to.host.transport.hint(about.id),
    );
  }

  #after(ms: number, act: () => void): void {
    this.#timeline.schedule(this.#timeline.now + ms, "world", undefined, 0, 0, act);
  }
}
