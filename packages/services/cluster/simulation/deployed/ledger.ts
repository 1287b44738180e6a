// Stands for an outside service, such as a payment API. No crash and no restore takes an effect back.
import type { Stage, World } from "@coterie/simulation";
import type { Effect } from "../workload/application.ts";
import type { Causes } from "./causes.ts";
import { recoveryMs } from "./outages.ts";
import type { Process } from "./processes.ts";

/** One run of a job's handler, or of a step. */
export interface Attempt extends Effect {
  readonly process: Process;
  readonly from: number;
  to?: number;
  /** Set if it has failed, or if a restore has lost its outcome. */
  lostBy?: "failed-attempt" | "restore";
}

/** The time in which a healthy cluster stores the outcome of an attempt. */
const storeMs = 500;
/** No shorter outage costs a lease. The shortest lease has 3 s, and is renewed after a third. */
const lapseMs = 1_500;

export class Ledger {
  /** Until this time, nodes get false hints of crashes. */
  falseHintsUntil = 0;
  /** Whether the messages that refute a hint may be late even without an outage. */
  isReordering = false;
  readonly #except: (name: string) => void;
  readonly #world: World<Process>;
  readonly #causes: Causes;
  /** The attempts of each effect, by its name. */
  readonly #attempts: Map<string, Attempt[]> = new Map();

  constructor({ world, except }: Stage<Process>, causes: Causes) {
    this.#except = except;
    this.#world = world;
    this.#causes = causes;
  }

  /** Records an attempt that begins. Returns what is wrong with it. */
  record(attempt: Attempt): string | undefined {
    const { name, key, process } = attempt;
    const earlier = this.#attempts.get(name) ?? [];
    this.#attempts.set(name, [...earlier, attempt]);
    const last = earlier.at(-1);
    if (last === undefined) return undefined;
    if (last.key !== key) return `${name} had the key ${last.key}, and now has ${key}`;
    // A worker that has lost its lease may begin its attempt after its successor. Its outage then began before both.
    const cause =
      this.#causeOfLoss(last, (last.to ?? attempt.from) + storeMs) ??
      (last.process !== process && this.#causeOfLoss(attempt, last.from));
    if (cause) return void this.#except(`repeat-by-${cause}`);
    const isMovedStep = !name.startsWith("app-") && last.process !== process && last.to === undefined;
    const objectsLate =
      this.isReordering ||
      this.#causes.hindering(last.process.host.id, [], attempt.from - lapseMs).length > 0;
    if (isMovedStep && objectsLate && attempt.from < this.falseHintsUntil)
      return void this.#except("false-hint-moves-step");
    return `${name} ran on ${last.process.host.id} from ${last.from} to ${last.to} ms, and runs again on ${process.host.id}\n${this.#causes.describe()}`;
  }

  /** The cluster goes back to its state of this time, or of a later one. */
  restore(time: number): void {
    for (const attempt of [...this.#attempts.values()].flat())
      if ((attempt.to ?? time) + storeMs >= time) attempt.lostBy ??= "restore";
  }

  /** What can have kept the cluster from storing the outcome, if it began by the given time. */
  #causeOfLoss({ process, from, lostBy }: Attempt, beganBy: number): string | undefined {
    const { id } = process.host;
    const hasEnded = process.isClosing || this.#world.node(id) !== process;
    const outage = this.#causes.hindering(id, [], from - recoveryMs).findLast((one) => {
      // Other outages cost time after their end too.
      const isOverAtOnce = one.kind === "paused" && one.leaders.size === 0 && one.noMajorityAt < one.from;
      const lastedMs = (isOverAtOnce ? one.to : this.#world.now) - one.from;
      return one.from <= beganBy && (hasEnded || lastedMs >= lapseMs);
    });
    const isRemoved = process.leavingAt !== undefined && process.leavingAt <= beganBy;
    return lostBy ?? outage?.cause ?? (isRemoved ? "removal" : undefined);
  }
}
