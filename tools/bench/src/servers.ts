import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

/** Resolves once the port accepts connections. By default it waits long, because Erlang starts slowly on a busy machine. */
export async function listening(port: number, patienceMs: number = 300_000): Promise<void> {
  for (const began = performance.now(); ; await sleep(100)) {
    const socket = connect(port, "127.0.0.1");
    try {
      await once(socket, "connect");
      return;
    } catch (error) {
      if (performance.now() - began > patienceMs) throw error;
    } finally {
      socket.destroy();
    }
  }
}

/** Programs that run beside a bench, in a folder that goes with them. */
export class Servers implements AsyncDisposable {
  readonly directory: string;
  readonly #processes: ChildProcess[] = [];

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async open(): Promise<Servers> {
    return new Servers(await mkdtemp(join(tmpdir(), "coterie-bench-")));
  }

  get pids(): number[] {
    return this.#processes.map(({ pid }) => pid!);
  }

  start(
    program: string,
    args: readonly string[],
    environment: Readonly<Record<string, string>> = {},
    user: { readonly uid?: number; readonly gid?: number } = {},
  ): void {
    const env = { ...process.env, HOME: this.directory, ...environment };
    this.#processes.push(spawn(program, args, { stdio: "ignore", cwd: this.directory, env, ...user }));
  }

  /** The last one first: others may need the first to end well. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of this.#processes.reverse()) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      child.kill();
      await once(child, "exit");
    }
    await rm(this.directory, { recursive: true, force: true });
  }
}
