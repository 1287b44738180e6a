import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { freePorts } from "@coterie/test-support";
import type { Checkout } from "./checkout.ts";
import type { Kind, Order } from "./process.ts";
import { kill, newSecret, Processes, reply } from "./processes.ts";

export const ids: readonly string[] = ["a", "b", "c"];

/** `embedded` and `unencrypted`: the program runs in the nodes. `client`: it runs in three clients, one for each node. */
export type Setup = "embedded" | "unencrypted" | "client";

function ask<Answer>(child: ChildProcess, order: Order): Promise<Answer> {
  child.send(order);
  return reply(child);
}

/** Three processes of `openCluster` with its default options, and the processes that call them. */
export class Deployment implements AsyncDisposable {
  readonly #processes = new Processes();
  #callers: readonly ChildProcess[] = [];

  static async start(checkout: Checkout, kind: Kind, setup: Setup): Promise<Deployment> {
    const deployment = new Deployment();
    try {
      await deployment.#start(checkout, kind, setup);
      return deployment;
    } catch (error) {
      await deployment[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #start(checkout: Checkout, kind: Kind, setup: Setup): Promise<void> {
    const start = async (variables: NodeJS.ProcessEnv): Promise<ChildProcess> => {
      const child = this.#processes.start(
        new URL("./process.ts", import.meta.url),
        [checkout.cluster],
        variables,
      );
      await reply(child);
      return child;
    };
    const token = newSecret();
    const more = {
      embedded: {},
      unencrypted: { COTERIE_SECRET: undefined },
      client: { COTERIE_TOKENS: token },
    }[setup];
    const variables = await this.#processes.variablesOf(ids);
    const nodes = await Promise.all(variables.map((own) => start({ ...own, ...more })));
    const startClient = async (port: number, i: number): Promise<ChildProcess> => {
      await ask(nodes[i]!, { do: "serve clients", port });
      return start({ COTERIE_URL: `http://127.0.0.1:${port}`, COTERIE_TOKEN: token });
    };
    this.#callers =
      setup === "client" ? await Promise.all((await freePorts(ids.length)).map(startClient)) : nodes;
    await Promise.all(this.#callers.map((caller) => ask(caller, { do: "open", kind })));
  }

  /** Calls per second, with all callers at one node. */
  rate(node: number, callers: number, durationMs: number): Promise<number> {
    return ask(this.#callers[node]!, { do: "rate", callers, durationMs });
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
  const times = await Promise.all(nodes.map(reply<{ readonly servesMs: number }>));
  return Math.max(...times.map(({ servesMs }) => servesMs));
}
