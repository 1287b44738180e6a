import { calmDisk } from "../disk/platter.ts";
import { calmNetwork } from "../network/network.ts";
import type { Suite } from "../suite.ts";
import type { Plan, Step } from "./plan.ts";
import { runPlan, type Violation } from "./run.ts";

export interface ShrinkOptions {
  /** Maximum number of candidates to run. Default: 400. */
  readonly runsMax?: number;
  /** Called after each run, with the number of runs and the number of remaining steps. */
  readonly onProgress?: (runs: number, steps: number) => void;
}

export interface Shrunk<Call> {
  readonly plan: Plan<Call>;
  readonly violation: Violation;
  readonly runs: number;
}

/**
 * Makes a failing plan smaller, as long as it still has a violation of the same kind. It removes steps (delta debugging, Zeller
 * and Hildebrandt 2002), network and disk faults one property at a time, and nodes. It also ends the run at the violation, and
 * removes idle time. Each candidate is run completely, so the result is a plan that fails.
 */
export class Shrinker<Node, Call> {
  readonly #suite: Suite<Node, Call>;
  readonly #options: ShrinkOptions;
  readonly #runsMax: number;
  #best: Plan<Call>;
  #violation: Violation;
  #runs = 0;

  constructor(suite: Suite<Node, Call>, plan: Plan<Call>, violation: Violation, options: ShrinkOptions = {}) {
    this.#suite = suite;
    this.#best = plan;
    this.#violation = violation;
    this.#options = options;
    this.#runsMax = options.runsMax ?? 400;
  }

  async run(): Promise<Shrunk<Call>> {
    let size: number;
    do {
      size = JSON.stringify(this.#best).length;
      await this.#endEarly();
      await this.#leaveOut();
      await this.#calm();
      await this.#plainSettings();
      await this.#fewerNodes();
      await this.#shorten();
      await this.#closeGaps();
    } while (JSON.stringify(this.#best).length < size && this.#runs < this.#runsMax);
    return { plan: this.#best, violation: this.#violation, runs: this.#runs };
  }

  /** Runs a candidate, and keeps it if it has a violation of the same kind. */
  async #try(candidate: Plan<Call>): Promise<boolean> {
    if (this.#runs >= this.#runsMax) return false;
    this.#runs++;
    const { violation } = await runPlan(this.#suite, candidate);
    const same = violation?.kind === this.#violation.kind;
    if (same) {
      this.#best = candidate;
      this.#violation = violation;
    }
    this.#options.onProgress?.(this.#runs, this.#best.steps.length);
    return same;
  }

  /** Ends the run at the violation, because later steps did not cause it. */
  async #endEarly(): Promise<void> {
    const { atMs, kind } = this.#violation;
    if (kind.startsWith("no ")) return;
    if (this.#best.livenessMs > 0) await this.#try({ ...this.#best, livenessMs: 0 });
    // A history is checked at the end, so the run can end after the last call.
    const last = kind === "history" ? (this.#best.steps.at(-1)?.atMs ?? 0) + 1_000 : atMs;
    const end = Math.ceil(last);
    if (end >= this.#best.durationMs) return;
    const steps = this.#best.steps.filter((step) => step.atMs <= end);
    await this.#try({ ...this.#best, durationMs: end, steps });
  }

  /** Removes steps in ever smaller parts (ddmin). */
  async #leaveOut(): Promise<void> {
    let part = Math.ceil(this.#best.steps.length / 2);
    while (part >= 1 && this.#runs < this.#runsMax) {
      for (let from = 0; from < this.#best.steps.length;) {
        const steps = this.#best.steps.filter((_, i) => i < from || i >= from + part);
        const dropped = await this.#try({ ...this.#best, steps });
        if (!dropped) from += part;
      }
      part = part > 1 ? Math.ceil(part / 2) : 0;
    }
  }

  /** A crash at the n-th point depends on the earlier points. Tries a crash at a fixed time instead. */
  async #crashAtOnce(i: number): Promise<void> {
    const { steps } = this.#best;
    const step = steps[i]!;
    const later = steps.slice(i).map(({ atMs }) => atMs);
    for (const atMs of later.reverse().slice(0, 16)) {
      const moved = steps.with(i, { ...step, atMs, nth: 1 } as Step<Call>).sort((a, b) => a.atMs - b.atMs);
      if (await this.#try({ ...this.#best, steps: moved })) return;
    }
  }

  /** Removes idle time between steps. */
  async #closeGaps(): Promise<void> {
    for (const gapMs of [5, 100]) {
      const { steps, durationMs } = this.#best;
      let before = 0;
      let saved = 0;
      const closer = steps.map((step) => {
        saved += Math.max(0, step.atMs - before - gapMs);
        before = step.atMs;
        return { ...step, atMs: step.atMs - saved };
      });
      if (saved > 0 && (await this.#try({ ...this.#best, durationMs: durationMs - saved, steps: closer })))
        return;
    }
  }

  async #calm(): Promise<void> {
    for (const name of Object.keys(this.#best.network) as (keyof typeof calmNetwork)[])
      if (JSON.stringify(this.#best.network[name]) !== JSON.stringify(calmNetwork[name]))
        await this.#try({ ...this.#best, network: { ...this.#best.network, [name]: calmNetwork[name] } });
    if (this.#best.hints?.lateMs || this.#best.hints?.falseEveryMs)
      await this.#try({ ...this.#best, hints: {} });
    if ((this.#best.spread ?? 1) > 1) await this.#try({ ...this.#best, spread: 1 });
    if (JSON.stringify(this.#best.disk) !== JSON.stringify(calmDisk))
      await this.#try({ ...this.#best, disk: calmDisk });
  }

  /** Uses the first value of each setting, which is the simplest. */
  async #plainSettings(): Promise<void> {
    for (const [name, [plain]] of Object.entries(this.#suite.settings ?? {}))
      if (plain !== undefined && this.#best.settings?.[name] !== plain)
        await this.#try({ ...this.#best, settings: { ...this.#best.settings, [name]: plain } });
  }

  async #fewerNodes(): Promise<void> {
    const sizes = typeof this.#suite.nodes === "number" ? [this.#suite.nodes] : this.#suite.nodes;
    for (const nodes of [...sizes].sort((a, b) => a - b)) {
      if (nodes >= this.#best.nodes) return;
      if (await this.#try({ ...this.#best, nodes, steps: this.#best.steps.flatMap((s) => within(s, nodes)) }))
        return;
    }
  }

  async #shorten(): Promise<void> {
    for (let i = 0; i < this.#best.steps.length; i++) {
      const step = this.#best.steps[i]!;
      if (step.do === "crash-at" && step.nth > 1) await this.#crashAtOnce(i);
      if (!("forMs" in step) || step.forMs <= 20) continue;
      for (const forMs of [10, Math.round(step.forMs / 2)]) {
        const steps = this.#best.steps.with(i, { ...step, forMs });
        if (await this.#try({ ...this.#best, steps })) break;
      }
    }
  }
}

/** Reduces a step to a cluster of the first `nodes` nodes. Empty if the step does not affect them. */
function within<Call>(step: Step<Call>, nodes: number): Step<Call>[] {
  const stays = (id: string): boolean => Number(id.slice(1)) <= nodes;
  if ("node" in step && !stays(step.node)) return [];
  if ("chief" in step && step.chief && !stays(step.chief)) return [];
  if (!("pairs" in step)) return [step];
  const pairs = step.pairs.filter(([from, to]) => stays(from) && stays(to));
  return pairs.length > 0 ? [{ ...step, pairs }] : [];
}
