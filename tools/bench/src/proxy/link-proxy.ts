import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import type { ProxyOrder } from "./process.ts";
import type { Shape } from "./wire.ts";

/** A process that delays and narrows TCP connections on loopback. Await each call before you make the next one. */
export class LinkProxy implements Disposable {
  readonly #child: ChildProcess = fork(new URL("./process.ts", import.meta.url));

  /** Returns a port that leads to a node's port, or to the path of its socket. */
  front(node: string, target: number | string): Promise<number> {
    return this.#ask({ do: "front", node, target });
  }

  /** Closes a node's port until `reopen`. Call it before you kill the node, whose address would refuse connections too. */
  async refuse(node: string): Promise<void> {
    await this.#ask({ do: "refuse", node });
  }

  async reopen(node: string): Promise<void> {
    await this.#ask({ do: "reopen", node });
  }

  /** Names a node's process. Two such nodes have a link of their own, whichever of them connects. It needs Linux. */
  async identify(node: string, pid: number): Promise<void> {
    await this.#ask({ do: "identify", node, pid });
  }

  /** Overrides the shape for the links of one node, or sets it for all links and ends the overrides. */
  async shape(shape: Shape, node?: string): Promise<void> {
    await this.#ask({ do: "shape", node, shape });
  }

  async #ask(order: ProxyOrder): Promise<number> {
    this.#child.send(order);
    const [answer] = await once(this.#child, "message", { signal: AbortSignal.timeout(60_000) });
    return answer as number;
  }

  [Symbol.dispose](): void {
    this.#child.kill();
  }
}
