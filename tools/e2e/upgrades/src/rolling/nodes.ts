import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";
import { folder, type Process, patienceMs, type Release, start } from "../trial.ts";
import { assertHealthy, assertQuiet, type HealthReport } from "./health.ts";
import { anyOf } from "./load.ts";
import { type Id, ids, type Step } from "./rollout.ts";

/** Where a node runs. */
export interface Place {
  readonly id: Id;
  readonly directory: string;
  /** The addresses of all nodes. */
  readonly addresses: Readonly<Record<string, string>>;
}

type NodeProgram = { health(): HealthReport; close(): Promise<void> };

/** The errors after which the manual tells a caller to try again. */
const temporary = /TIMEOUT|TOO_FEW_HOLDERS/;

/** The processes of a deployment whose load comes from outside, as through a load balancer. */
export class Nodes<Program extends NodeProgram> implements AsyncDisposable {
  readonly #label: string;
  readonly #program: URL;
  /** Resolves once the node is ready. */
  readonly #open: (node: Process<Program>, place: Place) => Promise<void>;
  readonly #ports: Promise<number[]> = freePorts(ids.length);
  readonly #running = new Map<Id, { readonly node: Process<Program>; readonly release: Release }>();
  readonly #serving = new Set<Process<Program>>();
  #isDisposed = false;

  constructor(label: string, program: URL, open: (node: Process<Program>, place: Place) => Promise<void>) {
    [this.#label, this.#program, this.#open] = [label, program, open];
  }

  node(id: Id): Process<Program> {
    return this.#running.get(id)!.node;
  }

  releaseOf(id: Id): Release {
    return this.#running.get(id)!.release;
  }

  each<T>(ask: (node: Process<Program>, id: Id) => Promise<T>): Promise<T[]> {
    return Promise.all(ids.map((id) => ask(this.node(id), id)));
  }

  async start(id: Id, release: Release): Promise<void> {
    const ports = await this.#ports;
    const addresses = Object.fromEntries(ids.map((one, at) => [one, `tcp://127.0.0.1:${ports[at]}`]));
    const node = await start<Program>(release, this.#program, `${this.#label}-${id}`);
    this.#running.set(id, { node, release });
    if (this.#isDisposed) await node[Symbol.asyncDispose]();
    await this.#open(node, { id, directory: join(folder, this.#label, id), addresses });
    this.#serving.add(node);
  }

  /** Gives the node no further calls. */
  drain(id: Id): void {
    this.#serving.delete(this.node(id));
  }

  async stop(id: Id, ending: Step["ending"]): Promise<void> {
    const node = this.node(id) as Process<NodeProgram>;
    await this.#checkHealth(id);
    this.drain(id);
    if (ending === "close") await node.call("close");
    await node[Symbol.asyncDispose]();
    assertQuiet(id, node.output());
    if (ending === "empty") rmSync(join(folder, this.#label, id), { recursive: true });
  }

  /** Calls a ready node. After a temporary error, or if that node is stopped, repeats the call on any node. */
  async any<T>(call: (node: Process<Program>) => Promise<T>, preferred?: Process<Program>): Promise<T> {
    for (const end = performance.now() + patienceMs; ; await sleep(50)) {
      const node = preferred && this.#serving.has(preferred) ? preferred : anyOf([...this.#serving]);
      try {
        return await call(node);
      } catch (error) {
        const mayRepeat =
          !this.#serving.has(node) || temporary.test(String((error as { code?: string }).code));
        if (!mayRepeat || this.#serving.size === 0 || performance.now() > end) throw error;
      }
    }
  }

  async checkHealth(): Promise<void> {
    await Promise.all(ids.map((id) => this.#checkHealth(id)));
  }

  async #checkHealth(id: Id): Promise<void> {
    const node = this.node(id) as Process<NodeProgram>;
    const report = await node.call("health");
    assertQuiet(id, node.output());
    assertHealthy(id, report);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    this.#serving.clear();
    for (const { node } of this.#running.values()) await node[Symbol.asyncDispose]();
  }
}
