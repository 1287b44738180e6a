import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type { Load, Turn } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";
import type { Checkout } from "./checkout.ts";
import type { Kind, Order } from "./process.ts";
import { kill, newSecret, Processes, reply } from "./processes.ts";

export const ids: readonly string[] = ["a", "b", "c"];

const filling = { callers: 512, calls: 10_000 };
/** By default, the store keeps 100,000 revisions. */
const fillingPutsMax = 200_000;

/** `embedded` and `unencrypted`: the program runs in the nodes. `client`: it runs in one client for each node. */
export type Setup = "embedded" | "unencrypted" | "client";

export async function ask<Answer>(child: ChildProcess, order: Order, timeoutMs?: number): Promise<Answer> {
  if (!child.connected) throw new Error("a process has exited");
  // If the process exits meanwhile, `reply` throws.
  child.send(order, () => {});
  return reply(child, timeoutMs);
}

/** Starts a node or a client, and waits until it has opened the cluster. */
export async function startProcess(
  processes: Processes,
  checkout: Checkout,
  variables: NodeJS.ProcessEnv,
  timeoutMs?: number,
): Promise<ChildProcess> {
  const child = processes.start(new URL("./process.ts", import.meta.url), [checkout.cluster], variables);
  await reply(child, timeoutMs);
  return child;
}

/** Processes of `openCluster` with its default options, and the processes that call them. */
export class Deployment implements AsyncDisposable {
  readonly #processes = new Processes();
  #nodes: readonly ChildProcess[] = [];
  #callers: readonly ChildProcess[] = [];

  static async start(checkout: Checkout, setup: Setup, size: 1 | 3): Promise<Deployment> {
    const deployment = new Deployment();
    try {
      await deployment.#start(checkout, setup, size);
      return deployment;
    } catch (error) {
      await deployment[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #start(checkout: Checkout, setup: Setup, size: 1 | 3): Promise<void> {
    const start = (variables: NodeJS.ProcessEnv): Promise<ChildProcess> =>
      startProcess(this.#processes, checkout, variables);
    const token = newSecret();
    const more = {
      embedded: {},
      unencrypted: { COTERIE_SECRET: undefined },
      client: { COTERIE_TOKENS: token },
    }[setup];
    const variables = await this.#processes.variablesOf(ids.slice(0, size));
    const nodes = await Promise.all(variables.map((own) => start({ ...own, ...more })));
    const startClient = async (port: number, i: number): Promise<ChildProcess> => {
      await ask(nodes[i]!, { do: "serve clients", port });
      return start({ COTERIE_URL: `http://127.0.0.1:${port}`, COTERIE_TOKEN: token });
    };
    this.#callers = setup === "client" ? await Promise.all((await freePorts(size)).map(startClient)) : nodes;
    this.#nodes = nodes;
  }

  get pids(): number[] {
    return this.#processes.pids;
  }

  /** Chooses the work of the next turns. */
  async open(kind: Kind): Promise<void> {
    await Promise.all(this.#callers.map((caller) => ask(caller, { do: "open", kind })));
  }

  /**
   * Puts keys until the store discards a revision for each new one, and throws if it never does. The keys and values are those
   * of the measured puts. They cost least with many callers inside the leader. Call `open` afterwards.
   */
  async fillHistory(): Promise<void> {
    const isFull = (node: ChildProcess): Promise<boolean> => ask(node, { do: "is history full" });
    const first = this.#nodes[0]!;
    for (let puts = 0; !(await isFull(first)); puts += filling.calls) {
      if (puts >= fillingPutsMax) throw new Error(`the store's history is not full after ${puts} puts`);
      const leader = this.#nodes[ids.indexOf(await ask(first, { do: "leader" }))] ?? first;
      await ask(leader, { do: "open", kind: "put" });
      await ask(leader, { do: "turn", load: filling });
    }
  }

  turn(node: number, load: Load): Promise<Turn> {
    return ask(this.#callers[node % this.#callers.length]!, { do: "turn", load });
  }

  /** Kills the store's leader while a follower calls. Resolves with the duration of the longest call. */
  async longestCallAfterKill(callers: number): Promise<number> {
    const leaderAt = async (node: number): Promise<number> =>
      ids.indexOf(await ask(this.#callers[node]!, { do: "leader" }));
    for (let tries = 0; tries < 10; tries++, await sleep(100)) {
      const leader = await leaderAt(0);
      if (leader < 0) continue;
      const witness = this.#callers[(leader + 1) % ids.length]!;
      const killLeader = async (): Promise<boolean> => {
        await sleep(300);
        // The nodes of a new cluster may still be spreading the leaderships.
        if ((await leaderAt(leader)) !== leader) return false;
        await kill(this.#callers[leader]!);
        return true;
      };
      const [longestMs, isKilled] = await Promise.all([
        ask<number>(witness, { do: "longest call", callers, durationMs: 1_300 }),
        killLeader(),
      ]);
      if (isKilled) return longestMs;
    }
    throw new Error("the store has no stable leader");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#processes[Symbol.asyncDispose]();
  }
}

/** The milliseconds from the start of a new node's process to its first write, for the slowest of these nodes. */
export async function firstWriteMs(checkout: Checkout, nodeIds: readonly string[]): Promise<number> {
  await using processes = new Processes();
  const program = new URL("../start-node.mjs", import.meta.url);
  const bundle = pathToFileURL(join(checkout.cluster, "dist/index.bundle.js")).href;
  const nodes = (await processes.variablesOf(nodeIds)).map((own) =>
    processes.start(program, [bundle, "serve"], own),
  );
  const times = await Promise.all(nodes.map((node) => reply<{ readonly servesMs: number }>(node)));
  return Math.max(...times.map(({ servesMs }) => servesMs));
}
