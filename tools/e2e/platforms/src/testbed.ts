import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

/** A process of the runtime under test. */
export interface Program {
  /** Resolves with the first group of `pattern` once the output matches it. Rejects if the process ends first. */
  prints(pattern: RegExp): Promise<string>;
  /** Rejects unless the process exits with 0. */
  succeeds(): Promise<void>;
  /** Kills the process, which has no chance to shut down. */
  kill(): Promise<void>;
}

/** Starts processes of one runtime in an empty folder of the project, and kills them when it is disposed of. */
export class Testbed implements AsyncDisposable {
  readonly #command: readonly [string, ...string[]];
  readonly #project: string;
  readonly #folder: string;
  readonly #programs: Program[] = [];
  #isDisposed = false;

  constructor(command: readonly [string, ...string[]], project: string) {
    this.#command = command;
    this.#project = project;
    this.#folder = mkdtempSync(join(project, "run-"));
  }

  /** `file` is relative to the project. The output goes to a file. */
  start(file: string, args: readonly string[] = [], env: Readonly<Record<string, string>> = {}): Program {
    if (this.#isDisposed) throw new Error("the test has ended");
    const log = this.#logOf(this.#programs.length);
    const fd = openSync(log, "w");
    const [command, ...first] = this.#command;
    const child = spawn(command, [...first, relative(this.#folder, join(this.#project, file)), ...args], {
      cwd: this.#folder,
      env: { ...process.env, NO_COLOR: "1", DENO_NO_UPDATE_CHECK: "1", DO_NOT_TRACK: "1", ...env },
      stdio: ["ignore", fd, fd],
    });
    closeSync(fd);
    let ending: string | undefined;
    const ended = once(child, "exit").then(
      ([code, signal]) => (ending = String(signal ?? code)),
      (error: Error) => (ending = error.message),
    );
    const program: Program = {
      async prints(pattern) {
        for (;;) {
          const before = ending;
          const found = pattern.exec(readFileSync(log, "utf8"));
          if (found) return found[1] ?? found[0];
          if (before !== undefined)
            throw new Error(`${file} ended with ${before} before it printed ${pattern}`);
          await sleep(25);
        }
      },
      async succeeds() {
        if ((await ended) !== "0") throw new Error(`${file} ended with ${ending}`);
      },
      async kill() {
        child.kill("SIGKILL");
        await ended;
      },
    };
    this.#programs.push(program);
    return program;
  }

  /** The end of each process's output. */
  output(): string {
    return this.#programs
      .map(
        (_, index) => `--- process ${index + 1}\n${readFileSync(this.#logOf(index), "utf8").slice(-2_000)}`,
      )
      .join("\n");
  }

  #logOf(index: number): string {
    return join(this.#folder, `${index + 1}.log`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await Promise.all(this.#programs.map((program) => program.kill()));
  }
}
