import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createKeys } from "../src/index.ts";
import type { Answer, Disk, Load, Order } from "./orders.ts";

/** Maximum number of processes. With more, a small machine would measure its scheduler. */
const processesMax = 4;
/** Folders are in memory for larger groups: their hundred syncs per command on a single disk would dominate the result. */
const onDiskMax = 4;
const memory = "/dev/shm";
/** Shared cache of compiled code. */
const compiled = join(import.meta.dirname, "../node_modules/.cache/compiled");

export interface Burst {
  readonly done: number;
  readonly perSecond: number;
  readonly medianMs: number;
  /** Processor time of all members for one command. */
  readonly processorMs: number;
}

/** Members on loopback, each with its own folder and, up to four, its own process. */
export class Members implements AsyncDisposable {
  readonly #processes: readonly ChildProcess[];
  readonly #directory: string;
  /** Rejects when a process ends. */
  readonly #ended: Promise<never>;

  private constructor(processes: readonly ChildProcess[], directory: string) {
    this.#processes = processes;
    this.#directory = directory;
    this.#ended = Promise.race(
      processes.map(async (child) => {
        const [code] = await once(child, "exit");
        throw new Error(`A member's process has ended with ${code}.`);
      }),
    );
    this.#ended.catch(() => {});
  }

  static async start(count: number, protocol: "bft" | "raft"): Promise<Members> {
    const parent = count > onDiskMax && existsSync(memory) ? memory : tmpdir();
    const directory = await mkdtemp(join(parent, "coterie-bft-bench-"));
    const ids = Array.from({ length: count }, (_, i) => `m${i}`);
    const keys = Object.fromEntries(ids.map((id) => [id, createKeys()]));
    const program = join(import.meta.dirname, "member.ts");
    const env = { ...process.env, NODE_COMPILE_CACHE: compiled };
    const processes = Array.from({ length: Math.min(count, processesMax) }, () =>
      fork(program, { execArgv: process.execArgv, stdio: ["ignore", "ignore", "inherit", "ipc"], env }),
    );
    const members = new Members(processes, directory);
    const hosted = await members.#instruct((i) => ({
      do: "host",
      directory,
      ids: ids.filter((_, at) => at % processes.length === i),
    }));
    const addresses = Object.assign(
      {},
      ...hosted.map((answer) => (answer as { addresses: object }).addresses),
    );
    await members.#instruct(() => ({ do: "join", protocol, keys, addresses }));
    await members.load(1, 500);
    return members;
  }

  /** Sends an instruction to each process in parallel. */
  #instruct(order: (i: number) => Order): Promise<Answer[]> {
    return Promise.all(
      this.#processes.map(async (child, i) => {
        const answered = once(child, "message");
        child.send(order(i));
        return ((await Promise.race([answered, this.#ended])) as [Answer])[0];
      }),
    );
  }

  async load(clients: number, durationMs: number): Promise<Burst> {
    const { length } = this.#processes;
    const share = (i: number): number => Math.floor(clients / length) + (i < clients % length ? 1 : 0);
    const loads = (await this.#instruct((i) => ({ do: "load", clients: share(i), durationMs }))) as Load[];
    const waits = loads.flatMap((load) => load.waits).sort((a, b) => a - b);
    const done = loads.reduce((sum, load) => sum + load.done, 0);
    return {
      done,
      perSecond: waits.length / ((durationMs * 0.75) / 1_000),
      medianMs: waits[Math.floor(waits.length / 2)] ?? Number.NaN,
      processorMs: loads.reduce((sum, load) => sum + load.processorMs, 0) / done,
    };
  }

  async disk(): Promise<Disk> {
    return (await this.#instruct(() => ({ do: "disk" })))[0] as Disk;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = this.#processes.map((child) => once(child, "exit"));
    for (const child of this.#processes) child.disconnect();
    await Promise.all(ended);
    await rm(this.#directory, { recursive: true, force: true });
  }
}
