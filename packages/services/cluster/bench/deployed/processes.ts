import { type ChildProcess, fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts } from "@coterie/test-support";

export const newSecret = (): string => randomBytes(32).toString("hex");

/** Processes that load built packages, and a folder for their data. */
export class Processes implements AsyncDisposable {
  readonly folder: string = mkdtempSync(join(tmpdir(), "coterie-deployed-"));
  readonly #all: ChildProcess[] = [];

  /** The variables of the nodes of a new cluster on loopback. The first nodes are its founders. */
  async variablesOf(ids: readonly string[], founders: number = ids.length): Promise<NodeJS.ProcessEnv[]> {
    const addresses = (await freePorts(ids.length)).map((port) => `tcp://127.0.0.1:${port}`);
    const shared = {
      COTERIE_SECRET: newSecret(),
      COTERIE_SEEDS: addresses.slice(0, founders).join(),
      COTERIE_FOUNDERS: ids.slice(0, founders).join(),
    };
    return ids.map((id, i) => ({
      COTERIE_DATA: join(this.folder, id),
      ...(ids.length > 1 && { ...shared, COTERIE_ID: id, COTERIE_LISTEN: addresses[i] }),
    }));
  }

  get pids(): number[] {
    return this.#all.map(({ pid }) => pid!);
  }

  start(program: URL, args: readonly string[], variables: NodeJS.ProcessEnv): ChildProcess {
    // The shell's variables could change the defaults, or lead to a real cluster.
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(COTERIE_|NODE_COMPILE_CACHE)/.test(name),
    );
    const child = fork(program, args, {
      env: { ...Object.fromEntries(inherited), ...variables },
      // Without this process's `--conditions`, the child imports the built packages.
      execArgv: [],
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    this.#all.push(child);
    return child;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map(kill));
    await rm(this.folder, { recursive: true, force: true });
  }
}

export async function kill(child: ChildProcess): Promise<void> {
  if (child.kill("SIGKILL")) await once(child, "exit");
}

/** Resolves with the next message of a process. Throws if the process exits or stays silent. */
export function reply<Answer>(child: ChildProcess, timeoutMs: number = 60_000): Promise<Answer> {
  const { promise, resolve, reject } = Promise.withResolvers<Answer>();
  const exited = (): void => reject(new Error("a process has exited"));
  const timer = setTimeout(() => {
    reject(new Error(`a process did not answer within ${timeoutMs} ms`));
    // Its late answer would pass for the answer to the next order.
    child.kill("SIGKILL");
  }, timeoutMs);
  child.once("message", (answer) => resolve(answer as Answer)).once("exit", exited);
  return promise.finally(() => {
    clearTimeout(timer);
    child.off("exit", exited);
  });
}
