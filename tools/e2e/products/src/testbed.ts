import { type ChildProcess, execFile, type SpawnOptions, spawn } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

export interface Settings {
  /** How long a scenario that repeats its work goes on. */
  readonly seconds: number;
  /** The limit for each single step. */
  readonly timeoutMs: number;
  /** Whether the folder with data and logs stays after the run. */
  readonly keep: boolean;
  readonly verbose: boolean;
}

/** Resolves with the facts for the verdict line, or rejects with the fault. */
export type Scenario = (testbed: Testbed) => Promise<string>;

type Options = Pick<SpawnOptions, "env" | "uid" | "gid">;

/** Sends a signal to a process, or to a process group if `pid` is negative. The target may have ended already. */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

/** A program that runs in its own process group, so that `kill` also ends its children. */
export class Daemon {
  readonly #child: ChildProcess;
  readonly #ended: Promise<void>;
  #isKilled = false;

  constructor(child: ChildProcess, onUnexpectedEnd: (how: string) => void) {
    this.#child = child;
    this.#ended = new Promise((resolve) => {
      const end = (how: string): void => {
        if (!this.#isKilled) onUnexpectedEnd(how);
        resolve();
      };
      child.once("error", (error) => end(error.message));
      child.once("exit", (code, signal) => end(signal ?? `exit code ${code}`));
    });
  }

  async kill(): Promise<void> {
    if (!this.#isKilled && this.#child.pid !== undefined) signalProcess(-this.#child.pid, "SIGKILL");
    this.#isKilled = true;
    await this.#ended;
  }
}

/** The folder, processes and background work of one scenario. The first failure of any of them aborts `signal`. */
export class Testbed implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), "coterie-products-"));
  readonly settings: Settings;
  readonly signal: AbortSignal;
  /** The products and versions for the verdict line. */
  readonly versions: string[] = [];
  readonly #failure = new AbortController();
  readonly #cleanup = new AsyncDisposableStack();
  readonly #logs = new Set<string>();
  readonly #startedAt = performance.now();

  constructor(settings: Settings, interrupted: AbortSignal) {
    this.settings = settings;
    this.signal = AbortSignal.any([interrupted, this.#failure.signal]);
  }

  path(...names: string[]): string {
    return join(this.directory, ...names);
  }

  write(name: string, content: string | object): string {
    writeFileSync(this.path(name), typeof content === "string" ? content : JSON.stringify(content));
    return this.path(name);
  }

  note(text: string): void {
    const seconds = Math.round((performance.now() - this.#startedAt) / 1000);
    if (this.settings.verbose) console.error(`  ${seconds} s: ${text}`);
  }

  /** Registers a step of the cleanup. The steps run in reverse order. */
  defer(step: () => void | Promise<void>): void {
    this.#cleanup.defer(step);
  }

  /** Starts a program that must run until it is killed. Its output goes to NAME.log. */
  start(name: string, program: string, args: readonly string[], options: Options = {}): Daemon {
    this.signal.throwIfAborted();
    this.#logs.add(`${name}.log`);
    const log = openSync(this.path(`${name}.log`), "a");
    const child = spawn(program, args, {
      ...this.#spawnOptions(options),
      detached: true,
      stdio: ["ignore", log, log],
    });
    closeSync(log);
    const daemon = new Daemon(child, (how) => this.#failure.abort(new Error(`${name} has stopped: ${how}`)));
    this.defer(() => daemon.kill());
    return daemon;
  }

  /** Runs a program to its end, and resolves with its output. */
  async run(program: string, args: readonly string[], options: Options = {}): Promise<string> {
    const limits = { signal: this.signal, timeout: this.settings.timeoutMs, killSignal: "SIGKILL" } as const;
    const { stdout } = await promisify(execFile)(program, args, {
      ...this.#spawnOptions(options),
      ...limits,
    });
    return stdout.trim();
  }

  #spawnOptions(options: Options): Options & { cwd: string } {
    // HOME keeps the programs away from the user's own configuration and caches.
    return {
      ...options,
      cwd: this.directory,
      env: { PATH: process.env.PATH, HOME: this.directory, ...options.env },
    };
  }

  /** Lets work run next to the scenario. Its failure fails the scenario. */
  background<Result>(work: Promise<Result>): Promise<Result> {
    work.catch((error) => this.#failure.abort(error));
    return work;
  }

  /** A signal for one request. */
  deadline(): AbortSignal {
    return AbortSignal.any([this.signal, AbortSignal.timeout(this.settings.timeoutMs)]);
  }

  sleep(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.signal });
  }

  /** Repeats `attempt` until it neither throws nor returns false or undefined. */
  async until<Result>(
    what: string,
    attempt: () => Result | false | undefined | Promise<Result | false | undefined>,
  ): Promise<Result> {
    const end = performance.now() + this.settings.timeoutMs;
    for (;;) {
      let reason = "";
      try {
        const result = await attempt();
        if (result !== false && result !== undefined) return result;
      } catch (error) {
        reason = `: ${(error as Error).message}`;
      }
      if (performance.now() > end) throw new Error(`timed out while waiting until ${what}${reason}`);
      await this.sleep(500);
    }
  }

  /** The last lines of each program's output. */
  logTails(): string {
    const tail = (name: string) => readFileSync(this.path(name), "utf8").trimEnd().split("\n").slice(-8);
    return [...this.#logs]
      .flatMap((name) => tail(name).map((line) => `  ${name}: ${line.slice(0, 300)}`))
      .join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#failure.abort(new Error("the scenario has ended"));
    await this.#cleanup.disposeAsync();
    if (this.settings.keep) console.error(`  data and logs are in ${this.directory}`);
    else rmSync(this.directory, { recursive: true, force: true, maxRetries: 10 });
  }
}
