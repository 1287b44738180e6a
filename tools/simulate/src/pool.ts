import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import type { Outcome, Plan } from "@coterie/simulation";

/** A world to run. */
export interface Task {
  readonly seed: number;
  /** A plan to replay. Default: a random plan from the seed. */
  readonly plan?: unknown;
  readonly twice: boolean;
  readonly shrink: boolean;
  /** Whether to return the diagram and the ShiViz log. */
  readonly draw: boolean;
}

/** The result of a world. `kind` and the fields after it are only set after a violation, or with `draw`. */
export interface Answer {
  readonly seed: number;
  readonly events: number;
  readonly virtualMs: number;
  readonly digest: string;
  /** The numbers of calls made and answered, by kind. */
  readonly answers: Outcome["answers"];
  readonly faults: Outcome["faults"];
  readonly overlap: Outcome["overlap"];
  readonly exceptions: Outcome["exceptions"];
  readonly skippedProgress: boolean;
  readonly kind?: string | undefined;
  readonly message?: string | undefined;
  readonly story?: string;
  readonly plan?: Plan;
  readonly diagram?: string | undefined;
  readonly shiviz?: string | undefined;
}

export type Progress = (runs: number, steps: number) => void;

type Reply = Answer | { readonly broken: string } | { readonly runs: number; readonly steps: number };

/** A world that takes longer than this is in an endless loop. */
const silenceMs = 10 * 60_000;

/** One child process that runs one world at a time. */
export class Worker implements Disposable {
  readonly #child: ChildProcess;

  constructor(suiteFile: string, bug: string | undefined) {
    this.#child = fork(join(import.meta.dirname, "worker.ts"), [suiteFile, bug ?? ""], {
      execArgv: ["--conditions=@coterie/source"],
      serialization: "advanced",
    });
  }

  /** Resolves with a result even if the protocol fails. Rejects only when the worker itself fails. */
  run(task: Task, onProgress: Progress = () => {}): Promise<Answer> {
    const child = this.#child;
    return new Promise((resolve, reject) => {
      const fail = (why: string): void => end(() => reject(new Error(`seed ${task.seed}: ${why}`)));
      const exited = (code: number | null): void => fail(`a worker ended with code ${code}`);
      const silence = setTimeout(() => fail(`the world did not end within ${silenceMs / 1000} s`), silenceMs);
      const end = (settle: () => void): void => {
        clearTimeout(silence);
        child.off("message", heard).off("exit", exited);
        settle();
      };
      const heard = (reply: Reply): void => {
        silence.refresh();
        if ("runs" in reply) onProgress(reply.runs, reply.steps);
        else if ("broken" in reply) fail(reply.broken);
        else end(() => resolve(reply));
      };
      child.on("message", heard).on("exit", exited);
      child.send(task);
    });
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }
}

/** The seeds to run. */
export interface Seeds {
  readonly from: number;
  readonly count: number;
  /** No world begins after this time of `performance.now()`, except the first. Default: no limit. */
  readonly untilMs?: number;
  /** Whether to run each world twice, and compare the runs. */
  readonly twice: boolean;
  /** Whether to go on after a violation. Default: false. */
  readonly keepGoing?: boolean;
}

/** Runs seeds on several workers. Resolves with the failure of the lowest seed, or with undefined. */
export async function runSeeds(
  workers: readonly Worker[],
  seeds: Seeds,
  onWorld: (answer: Answer) => void,
): Promise<Answer | undefined> {
  let next = seeds.from;
  let lowest: Answer | undefined;
  const { untilMs = Number.POSITIVE_INFINITY } = seeds;
  const hasTime = (): boolean => next === seeds.from || performance.now() < untilMs;
  const work = async (worker: Worker): Promise<void> => {
    while ((seeds.keepGoing || lowest === undefined) && next < seeds.from + seeds.count && hasTime()) {
      const seed = next++;
      const answer = await worker.run({ seed, twice: seeds.twice, shrink: false, draw: false });
      onWorld(answer);
      if (answer.kind !== undefined && (lowest === undefined || seed < lowest.seed)) lowest = answer;
    }
  };
  await Promise.all(workers.map(work));
  return lowest;
}
