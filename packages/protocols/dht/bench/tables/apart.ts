import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { Answer, Order } from "./cluster.ts";

/** A cluster of one kind in its own process. It does one thing at a time. */
export class Apart {
  readonly #child: ChildProcess;
  readonly #ended: Promise<never>;

  private constructor(kind: string, nodes: number, peersFolder: string) {
    this.#child = fork(join(import.meta.dirname, "cluster.ts"), [kind, `${nodes}`, peersFolder], {
      execArgv: process.execArgv,
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    this.#ended = once(this.#child, "exit").then(([code, signal]) => {
      throw new Error(`its process ended with ${code ?? signal}`);
    });
    this.#ended.catch(() => {});
  }

  /** Resolves once all nodes have found each other. */
  static async start(kind: string, nodes: number, peersFolder: string): Promise<Apart> {
    const apart = new Apart(kind, nodes, peersFolder);
    await apart.#answer();
    return apart;
  }

  ask(order: Order): Promise<Answer> {
    this.#child.send(order);
    return this.#answer();
  }

  async #answer(): Promise<Answer> {
    const [answer] = (await Promise.race([once(this.#child, "message"), this.#ended])) as [Answer];
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer;
  }

  /** Kills the process. Its files are deleted with it. */
  async stop(): Promise<void> {
    await this.ask({ do: "stop" }).catch(() => {});
    this.#child.kill("SIGKILL");
  }
}
