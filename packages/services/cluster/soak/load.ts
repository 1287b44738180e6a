import { setTimeout as sleep } from "node:timers/promises";
import { type Random, seededRandom } from "@coterie/host";
import { type Operation, pick } from "@coterie/simulation";
import { audit, auditNumbers, outcomeOf, unfinished } from "../simulation/workload/audit.ts";
import { type Call, callKinds } from "../simulation/workload/calls.ts";
import type { LoadCalls } from "./load-calls.ts";
import type { SoakNode } from "./soak-node.ts";

type Loaded = Pick<SoakNode<LoadCalls & { ready(): unknown }>, "isServing" | "call">;

const pauseMs = 400;
/** These calls need only a majority. The others may also wait until the lease of a killed process has ended. */
const promptKinds: readonly Call["op"][] = ["get", "put", "pair", "job"];

/** Makes the calls of the suite `deployed` in all serving processes, and ends with its audit. */
export class Load {
  readonly #nodes: readonly Loaded[];
  readonly #random: Random;
  readonly #history: Operation<Call>[] = [];
  /** When each of the prompt kinds last succeeded. */
  readonly #succeededAt: Map<string, number> = new Map(promptKinds.map((op) => [op, performance.now()]));
  readonly #clients: Promise<void>[];
  #longestMs = 0;
  #lastId = 0;
  #isRunning = true;
  answered = 0;

  /** The list of nodes may change. */
  constructor(nodes: readonly Loaded[], random: Random = seededRandom("load")) {
    this.#random = random;
    this.#nodes = nodes;
    // With three callers, one that waits for a lost node causes no pause.
    this.#clients = [...callKinds, ...promptKinds, ...promptKinds].map((op) => this.#client(op));
  }

  async #client(op: Call["op"]): Promise<void> {
    while (this.#isRunning) {
      await sleep(pauseMs);
      const serving = this.#nodes.filter(({ isServing }) => isServing);
      if (serving.length === 0) continue;
      const input = { op, id: ++this.#lastId };
      const call = { process: `${input.id}`, input, invokedAt: performance.now() };
      const result = await pick(this.#random, serving)
        .call("perform", input)
        .then(
          (output) => ({ outcome: "ok" as const, output }),
          (error: unknown) => ({ outcome: outcomeOf(input, error) }),
        );
      const completedAt = performance.now();
      this.#history.push({ ...call, ...result, completedAt });
      if (result.outcome !== "ok") continue;
      this.answered++;
      if (!this.#succeededAt.has(op)) continue;
      this.#longestMs = Math.max(this.#longestMs, completedAt - this.#succeededAt.get(op)!);
      this.#succeededAt.set(op, completedAt);
    }
  }

  /** The longest time in which no call of one kind has succeeded, since the previous call of this method. */
  takeLongestPause(): number {
    const longestMs = Math.max(this.#longestMs, performance.now() - Math.min(...this.#succeededAt.values()));
    this.#longestMs = 0;
    return longestMs;
  }

  /** Stops the clients, waits for the last work, and returns what is wrong. */
  async judge(node: Loaded): Promise<readonly string[]> {
    const history = this.#history;
    this.#isRunning = false;
    await Promise.all(this.#clients);
    // The leases of calls that have failed must end first.
    await sleep(5_000);
    // The jobs of killed workers run again one at a time, so the wait goes on for as long as any of them end.
    for (let tries = 0, left = Number.POSITIVE_INFINITY; tries < 30 && left > 0; tries++) {
      await sleep(1_000);
      const { length } = unfinished(history, await node.call("finished"));
      if (length < left) [tries, left] = [0, length];
    }
    const silent = callKinds.filter(
      (op) => !history.some(({ input, outcome }) => input.op === op && outcome === "ok"),
    );
    return [
      ...silent.map((op) => `no call of the kind ${op} was answered`),
      ...audit(history, await node.call("read", this.#lastId)),
      ...auditNumbers(history),
    ];
  }
}
