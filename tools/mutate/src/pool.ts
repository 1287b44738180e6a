import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import type { Loaded, Trial, Verdict } from "./worker.ts";

/** What a worker process loads. */
export interface Suite {
  /** The package's folder. */
  readonly folder: string;
  /** The file with the instrumented sources. */
  readonly sources: string;
  /** The test files, relative to `folder`. */
  readonly tests: readonly string[];
}

/** Starts a worker process when it is needed, and again after it has ended. */
export class Worker implements Disposable {
  readonly #suite: Suite;
  readonly #mutant: string | undefined;
  #process: { readonly child: ChildProcess; readonly loaded: Promise<Loaded> } | undefined;

  /** `mutant` is active while the process loads the tests. */
  constructor(suite: Suite, mutant?: string) {
    this.#suite = suite;
    this.#mutant = mutant;
  }

  /** Rejects if the tests cannot be loaded. */
  load(): Promise<Loaded> {
    if (this.#process === undefined) {
      const { folder, sources, tests } = this.#suite;
      const child = fork(join(import.meta.dirname, "worker.ts"), [sources, this.#mutant ?? "", ...tests], {
        cwd: folder,
        // In its own process group, so that the processes that an unfinished test has started end with it.
        detached: true,
        env: {
          ...process.env,
          NODE_COMPILE_CACHE: join(import.meta.dirname, "../../../node_modules/.cache/mutate"),
        },
        execArgv: ["--conditions=@coterie/source", "--no-warnings", "--max-old-space-size=2048"],
        stdio: ["ignore", "ignore", "pipe", "ipc"],
      });
      // A message to a process that has just ended fails. `next` reports the end.
      child.on("error", () => {});
      // Mutants make tests print many errors. Only the errors while the tests are loaded matter.
      let printed = "";
      child.stderr!.on("data", (chunk) => {
        printed = `${printed}${chunk}`.slice(-4_000);
      });
      const loaded = next<Loaded>(child).catch((cause) => {
        throw new Error(`the tests cannot be loaded:\n${printed}`, { cause });
      });
      this.#process = { child, loaded };
    }
    return this.#process.loaded;
  }

  async run(trial: Trial): Promise<Verdict> {
    const last = this.#process?.child;
    if (last !== undefined && (last.exitCode ?? last.signalCode) !== null) this[Symbol.dispose]();
    await this.load();
    const { child } = this.#process!;
    const reply = next<Verdict>(child);
    child.send(trial);
    return reply.catch(() => ({ outcome: "unfinished", ms: trial.msMax, hits: {} }));
  }

  /** Ends the process. The next call starts a new one. */
  [Symbol.dispose](): void {
    const child = this.#process?.child;
    this.#process = undefined;
    if (child?.pid === undefined) return;
    try {
      process.kill(-child.pid, "SIGKILL");
    } catch {
      // The group has ended, or the system has no process groups.
      child.kill("SIGKILL");
    }
  }
}

function next<T>(child: ChildProcess): Promise<T> {
  return new Promise((resolve, reject) => {
    const exited = (code: number | null): void => {
      child.off("message", heard);
      reject(new Error(`the process of the tests ended with code ${code}`));
    };
    const heard = (message: unknown): void => {
      child.off("exit", exited);
      resolve(message as T);
    };
    child.once("message", heard).once("exit", exited);
  });
}
