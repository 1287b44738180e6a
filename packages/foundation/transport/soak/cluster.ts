import { type ChildProcess, spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { generateKeys, type KeyPair } from "@coterie/transport";
import type { Machine } from "./network.ts";
import type { Order, Report, Start } from "./node.ts";

const portFirst = 17_000;
const now = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

/** A process on one of the machines, which is started again when it was killed. */
class SoakNode {
  readonly id: string;
  readonly #machine: Machine;
  readonly #start: Start;
  readonly #ended: string[];
  #process: ChildProcess | undefined;
  /** Callers that wait for a report of the current process, in order. */
  #asked: ((report: Report | undefined) => void)[] = [];
  /** Whether the first process still runs. */
  old = true;

  constructor(machine: Machine, start: Start, ended: string[]) {
    this.id = start.id;
    this.#machine = machine;
    this.#start = start;
    this.#ended = ended;
  }

  get started(): boolean {
    return this.#process !== undefined;
  }

  get peers(): readonly string[] {
    return Object.keys(this.#start.peers);
  }

  async start(): Promise<void> {
    const [program, ...args] = [
      ...this.#machine.enter,
      process.execPath,
      "--conditions=@coterie/source",
      fileURLToPath(new URL("./node.ts", import.meta.url)),
      JSON.stringify(this.#start),
    ];
    const child = spawn(program!, args, { stdio: ["ignore", "ignore", "pipe", "ipc"] });
    const asked: ((report: Report | undefined) => void)[] = [];
    this.#asked = asked;
    let last = "";
    child.stderr!.on("data", (text: Buffer) => {
      last = `${last}${text}`.slice(-300);
    });
    child.on("message", (report: Report) => asked.shift()?.(report));
    child.on("exit", (code, signal) => {
      if (this.#process === child)
        this.#ended.push(`${this.id} ended by itself: ${signal ?? code} ${last.trim()}`);
      for (const answer of asked.splice(0)) answer(undefined);
    });
    this.#process = child;
    await this.report();
  }

  kill(): void {
    const child = this.#process;
    this.#process = undefined;
    this.old = false;
    child?.kill("SIGKILL");
  }

  /** Keeps its event loop busy. */
  stall(stallMs: number): void {
    this.#say({ stallMs });
  }

  /** Makes it record when it first receives a later time from each peer. */
  listenFrom(since: number): void {
    this.#say({ since });
  }

  /** Undefined if the process ends before it can report. */
  report(): Promise<Report | undefined> {
    if (!this.#say({ report: true })) return Promise.resolve(undefined);
    return new Promise((resolve) => this.#asked.push(resolve));
  }

  #say(order: Order): boolean {
    return this.#process?.connected === true && this.#process.send(order);
  }
}

/** All processes. Those with CURVE and those without form two clusters, which cannot connect to each other. */
export class Cluster implements AsyncDisposable {
  readonly nodes: readonly SoakNode[];
  readonly #ended: string[] = [];

  constructor(machines: readonly Machine[], count: number, curve: "all" | "half" | "none") {
    const members = Array.from({ length: count }, (_, i) => {
      const secured = curve === "all" || (curve === "half" && i % 4 >= 2);
      const machine = machines[i % machines.length]!;
      return { id: `${secured ? "curve" : "plain"}-${i}`, secured, machine, port: portFirst + i };
    });
    const keys: Record<string, KeyPair> = {};
    for (const { id, secured } of members) if (secured) keys[id] = generateKeys();
    this.nodes = members.map(({ id, secured, machine, port }) => {
      const others = members.filter((other) => other.secured === secured && other.id !== id);
      const peers = Object.fromEntries(others.map((other) => [other.id, address(other.machine, other.port)]));
      const start = { id, listen: address(machine, port), peers, keys: secured ? keys : undefined };
      return new SoakNode(machine, start, this.#ended);
    });
  }

  /**
   * Waits until each process has received a message from each of its peers that was sent after this call. Resolves with how
   * long that took, and which peer was last.
   */
  async allHeard(timeoutMs: number): Promise<{ ms: number; last: string }> {
    const since = now();
    await Promise.all(this.nodes.map((node) => (node.started ? undefined : node.start())));
    for (const node of this.nodes) node.listenFrom(since);
    for (;;) {
      const reports = await Promise.all(this.nodes.map((node) => node.report()));
      let ms = 0;
      let last = "";
      for (const [i, node] of this.nodes.entries())
        for (const peer of node.peers) {
          const after = (reports[i]?.heard[peer] ?? Number.POSITIVE_INFINITY) - since;
          if (after <= ms) continue;
          ms = after;
          last = `${peer} by ${node.id}`;
        }
      if (ms < Number.POSITIVE_INFINITY || now() - since > timeoutMs) return { ms, last };
      await sleep(100);
    }
  }

  /** The processes that have ended by themselves since the last call. */
  ended(): string[] {
    return this.#ended.splice(0);
  }

  /** The average number of open files, and memory, of the processes that have run from the beginning. */
  async size(): Promise<{ files: number; mib: number }> {
    const reports = (
      await Promise.all(this.nodes.filter(({ old }) => old).map((node) => node.report()))
    ).filter((one) => one !== undefined);
    const mean = (values: number[]): number => Math.round(values.reduce((a, b) => a + b, 0) / values.length);
    return {
      files: mean(reports.map(({ files }) => files)),
      mib: mean(reports.map(({ memory }) => memory / 1024 ** 2)),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.nodes) node.kill();
  }
}

function address({ address: host }: Machine, port: number): string {
  return `tcp://${host}:${port}`;
}
