import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Machine } from "./network.ts";
import type { Calls as SoakCalls } from "./program.ts";

interface Answer {
  readonly number: number;
  readonly value?: unknown;
  readonly error?: string;
  readonly mayCommit?: boolean;
}

/** The program on one machine, which may be stopped and started again. */
export class SoakNode<
  Calls extends Record<keyof Calls | "ready", (...args: never[]) => unknown> = SoakCalls,
> {
  readonly id: string;
  readonly machine: Machine;
  readonly directory: string;
  /** Whether clients use this node, like a load balancer that follows a readiness probe. */
  isServing = false;
  readonly #program: string;
  readonly #say: (text: string) => void;
  readonly #waiting: Map<number, (answer: Answer) => void> = new Map();
  #process: ChildProcess | undefined;
  #next = 1;

  constructor(
    id: string,
    machine: Machine,
    folder: string,
    say: (text: string) => void,
    program: string = join(import.meta.dirname, "program.ts"),
  ) {
    this.id = id;
    this.machine = machine;
    this.directory = join(folder, id);
    this.#say = say;
    this.#program = program;
  }

  /** Passes `argument` to the program, and resolves once the node is ready. */
  async start(argument: string, settings: Readonly<Record<string, string | undefined>>): Promise<void> {
    const program = [process.execPath, "--conditions=@coterie/source", this.#program, argument];
    const [command, ...args] = [...this.machine.enter, ...program];
    const env = { ...process.env, COTERIE_ID: this.id, COTERIE_DATA: this.directory, ...settings };
    const child = spawn(command!, args, { env, stdio: ["ignore", "ignore", "pipe", "ipc"] });
    this.#process = child;
    let lastError = "";
    createInterface({ input: child.stderr! }).on("line", (line) => {
      if (/^\w*Error\b/.test(line)) lastError = `: ${line}`;
      this.#say(`  ${this.id}: ${line}`);
    });
    child.on("message", (answer: Answer) => this.#waiting.get(answer.number)?.(answer));
    child.on("exit", () => {
      this.isServing = false;
      for (const [number, answer] of this.#waiting)
        answer({ number, error: `${this.id} has ended${lastError}` });
    });
    await this.#answer(0);
    await this.call("ready", ...([] as never));
    this.isServing = true;
  }

  /** Throws if the call fails. The error has `mayCommit: false` if the call had no effect. */
  call<Name extends keyof Calls>(name: Name, ...args: Parameters<Calls[Name]>): ReturnType<Calls[Name]> {
    const number = this.#next++;
    const answer = this.#answer(number);
    this.#process!.send({ number, name, args }, (error) => {
      if (error) this.#waiting.get(number)?.({ number, error: error.message });
    });
    return answer as ReturnType<Calls[Name]>;
  }

  async #answer(number: number): Promise<unknown> {
    const { value, error, mayCommit } = await new Promise<Answer>((resolve) =>
      this.#waiting.set(number, resolve),
    );
    this.#waiting.delete(number);
    if (error !== undefined) throw Object.assign(new Error(error), { mayCommit });
    return value;
  }

  get isRunning(): boolean {
    return this.#process?.exitCode === null && this.#process.signalCode === null;
  }

  /** Suspends the process, or lets it continue. */
  freeze(isFrozen: boolean): void {
    this.isServing = !isFrozen && this.isRunning;
    this.#process?.kill(isFrozen ? "SIGSTOP" : "SIGCONT");
  }

  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.isServing = false;
    if (!this.isRunning) return;
    this.#process!.kill(signal);
    await once(this.#process!, "exit");
  }
}

/** This machine, for programs that need no network of their own. */
export const thisMachine: Machine = { address: "127.0.0.1", enter: [], plug: () => {} };
