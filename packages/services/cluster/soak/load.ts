import { setTimeout as sleep } from "node:timers/promises";
import { type Random, seededRandom } from "@coterie/host";
import { type Operation, pick, type RegisterCall, registers } from "@coterie/simulation";
import type { LoadCalls } from "./load-calls.ts";
import type { SoakNode } from "./soak-node.ts";

type Loaded = Pick<SoakNode<LoadCalls & { ready(): unknown }>, "isServing" | "call">;

const clientsEach = 3;
const pauseMs = 200;

/** Clients that use the store, tasks and a lock at all serving nodes, and record what they see. */
export class Load {
  readonly #nodes: readonly Loaded[];
  readonly #random: Random;
  readonly #workload = registers<Loaded>({
    get: async (node, key) => JSON.parse((await node.call("get", key)) ?? "null"),
    put: (node, key, value) => node.call("put", key, String(value)),
    keys: 20,
  });
  readonly #history: Operation<RegisterCall>[] = [];
  /** The keys that must exist in the end: acknowledged writes, and the notes of acknowledged tasks. */
  readonly #promised: string[] = [];
  readonly #problems: string[] = [];
  /** When each kind of call last succeeded. */
  readonly #succeededAt: Map<string, number> = new Map();
  readonly #clients: Promise<void>[];
  #longestMs = 0;
  #calls = 0;
  #token = 0;
  #isRunning = true;
  answered = 0;

  /** The list of nodes may change. */
  constructor(nodes: readonly Loaded[], random: Random = seededRandom("load")) {
    this.#random = random;
    this.#nodes = nodes;
    const kinds: Record<string, (node: Loaded, index: number) => Promise<unknown>> = {
      register: (node, index) => this.#register(node, index),
      write: (node, index) =>
        node.call("put", `kept/${index}`, "").then(() => this.#promised.push(`kept/${index}`)),
      task: (node, index) => node.call("add", String(index)).then(() => this.#promised.push(`done/${index}`)),
      lock: async (node, index) => {
        const before = this.#token;
        const token = await node.call("lock", `lock-${index}`);
        if (token <= before) this.#problems.push(`the fencing token ${token} came after ${before}`);
        this.#token = Math.max(token, this.#token);
      },
    };
    this.#clients = Object.entries(kinds).flatMap(([kind, call]) =>
      Array.from({ length: clientsEach }, () => this.#client(kind, call)),
    );
  }

  async #client(kind: string, call: (node: Loaded, index: number) => Promise<unknown>): Promise<void> {
    this.#succeededAt.set(kind, performance.now());
    while (this.#isRunning) {
      await sleep(pauseMs);
      const serving = this.#nodes.filter(({ isServing }) => isServing);
      if (serving.length === 0) continue;
      try {
        await call(pick(this.#random, serving), this.#calls++);
      } catch {
        // A failed call counts by the pause that it causes.
        continue;
      }
      this.answered++;
      this.#longestMs = Math.max(this.#longestMs, performance.now() - this.#succeededAt.get(kind)!);
      this.#succeededAt.set(kind, performance.now());
    }
  }

  async #register(node: Loaded, index: number): Promise<void> {
    const input = this.#workload.draw(this.#random, { client: 0, index });
    const call = { process: String(index), input, invokedAt: performance.now() };
    try {
      const output = await this.#workload.perform(node, input, {});
      this.#history.push({ ...call, outcome: "ok", output, completedAt: performance.now() });
    } catch (error) {
      if ((error as { mayCommit?: boolean }).mayCommit !== false)
        this.#history.push({ ...call, outcome: "unknown" });
      throw error;
    }
  }

  /** The longest time in which no call of one kind has succeeded, since the previous call of this method. */
  takeLongestPause(): number {
    const longestMs = Math.max(this.#longestMs, performance.now() - Math.min(...this.#succeededAt.values()));
    this.#longestMs = 0;
    return longestMs;
  }

  /** Stops the clients, waits for the last tasks, and returns what is wrong. */
  async judge(node: Loaded): Promise<readonly string[]> {
    this.#isRunning = false;
    await Promise.all(this.#clients);
    let missing = this.#promised;
    // The tasks of killed workers run again one at a time, so the wait goes on for as long as any of them arrive.
    for (let tries = 0; tries < 30 && missing.length > 0; tries++) {
      await sleep(1_000);
      const keys = new Set(await node.call("keys", ""));
      if (missing.some((key) => keys.has(key))) tries = 0;
      missing = missing.filter((key) => !keys.has(key));
    }
    const lost =
      missing.length > 0 && `${missing.length} acknowledged writes or tasks are lost: ${missing.slice(0, 5)}`;
    const unchecked =
      !this.#history.some(({ input, outcome }) => input.op === "get" && outcome === "ok") &&
      "nothing was checked: no read of a register was answered";
    return [...this.#problems, lost, unchecked, this.#workload.judge!(this.#history)].filter(
      (one) => typeof one === "string",
    );
  }
}
