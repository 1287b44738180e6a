import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Random, seededRandom } from "@coterie/host";
import { pick } from "@coterie/simulation";
import { freePort } from "@coterie/test-support";
import { SoakNode } from "../soak-node.ts";
import { damages, drawFile, kindOf } from "./damages.ts";
import type { Calls, Service } from "./program.ts";

type Node = SoakNode<Calls>;

const services: readonly Service[] = ["store", "task", "queue", "object", "document"];
export const moments = ["while it runs", "just before a kill", "after a kill", "after a stop"] as const;

/** One damage. What is not given is drawn from the seed. */
export interface Round {
  readonly file?: RegExp;
  readonly damage?: string;
  readonly moment?: (typeof moments)[number];
  /** Whether a running node checks its files at once. */
  readonly verifies?: boolean;
}

/** Three processes that use all services, and whose files are damaged one at a time. No operator or supervisor helps them. */
export class DamageTrial implements AsyncDisposable {
  /** How often each kind of file was damaged. */
  readonly counts: Map<string, number> = new Map();
  readonly #random: Random;
  readonly #folder: string = mkdtempSync(join(tmpdir(), "coterie-damage-"));
  readonly #nodes: readonly Node[];
  readonly #seeds: string[] = [];
  readonly #tried: Set<string> = new Set();
  readonly #acknowledged: Map<Service, string[]> = new Map(services.map((service) => [service, []]));
  #token = 0;

  constructor(seed: string, say: (text: string) => void) {
    this.#random = seededRandom(seed);
    const program = join(import.meta.dirname, "program.ts");
    const machine = { address: "127.0.0.1", enter: [], plug: () => {} };
    this.#nodes = [0, 1, 2].map((i) => new SoakNode<Calls>(`app-${i}`, machine, this.#folder, say, program));
  }

  get acknowledged(): number {
    return [...this.#acknowledged.values()].flat().length;
  }

  async begin(): Promise<void> {
    for (const _ of this.#nodes) this.#seeds.push(`tcp://127.0.0.1:${await freePort()}`);
    await Promise.all(this.#nodes.map((node) => this.#start(node)));
    await this.#writeAll();
  }

  /** The last node keeps the store in memory, so that both kinds of store are damaged. */
  #start(node: Node): Promise<void> {
    const i = this.#nodes.indexOf(node);
    return node.start(i < 2 ? "disk" : "memory", {
      NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE ?? join(this.#folder, "compiled"),
      COTERIE_LISTEN: this.#seeds[i]!,
      COTERIE_SEEDS: this.#seeds.join(),
      COTERIE_FOUNDERS: this.#nodes.map(({ id }) => id).join(),
    });
  }

  /** Damages one file under load. Throws if a read is wrong, a write is lost, or the cluster does not become healthy. */
  async round(given: Round, announce: (text: string) => void): Promise<void> {
    const random = this.#random;
    const { damage = pick(random, Object.keys(damages)), moment = pick(random, moments) } = given;
    let [node, file] = [this.#nodes[0]!, ""];
    do {
      node = pick(random, this.#nodes);
      file = drawFile(random, node.directory);
    } while (given.file?.test(file) === false);
    const path = join(node.directory, file);
    // The node may remove a file at any time.
    const older = existsSync(path) ? readFileSync(path) : undefined;
    await this.#writeAll();
    announce(`${damage}: ${file} of ${node.id}, ${moment}`);
    const load = new AbortController();
    const writing = this.#keepWriting(load.signal);
    try {
      if (moment.startsWith("after")) await node.stop(moment === "after a kill" ? "SIGKILL" : "SIGTERM");
      if (older && existsSync(path)) {
        await damages[damage]!(path, random, older);
        this.counts.set(kindOf(file), (this.counts.get(kindOf(file)) ?? 0) + 1);
      }
      if (moment === "while it runs") {
        await this.#check(node);
        // Otherwise the damage stays until the background check finds it, possibly during later rounds.
        if (given.verifies ?? random.float() < 0.7) await node.call("verify");
      } else {
        await node.stop("SIGKILL");
        await this.#start(node);
      }
      await Promise.all(this.#nodes.map((one) => one.call("ready")));
    } finally {
      load.abort();
      await writing;
    }
    for (const one of this.#nodes) await this.#check(one);
    await this.#checkHealth();
    if (random.float() < 0.1) await this.#backUp(pick(random, this.#nodes));
  }

  /** A backup may be the first to read a file that is still damaged. It then fails, and works after the repair. */
  async #backUp(node: Node): Promise<void> {
    await node.call("backup").catch(async (error: Error) => {
      if (!error.message.includes("is damaged")) throw error;
      await node.call("ready");
      await node.call("backup");
    });
  }

  async #write(node: Node, service: Service): Promise<void> {
    const id = String(this.#tried.size);
    this.#tried.add(id);
    await node.call("write", service, id);
    this.#acknowledged.get(service)!.push(id);
  }

  async #writeAll(): Promise<void> {
    await Promise.all(services.map((service) => this.#write(pick(this.#random, this.#nodes), service)));
    const token = await pick(this.#random, this.#nodes).call("lock", "fence");
    if (token <= this.#token) throw new Error(`The fencing token ${token} came after ${this.#token}.`);
    this.#token = token;
  }

  /** A write may fail while its node is down or is being repaired. */
  async #keepWriting(signal: AbortSignal): Promise<void> {
    const random = this.#random.fork(`load ${this.#tried.size}`);
    while (!signal.aborted) {
      const serving = this.#nodes.filter(({ isServing }) => isServing);
      if (serving.length > 0)
        await this.#write(pick(random, serving), pick(random, ["store", "queue"])).catch(() => {});
      await sleep(150);
    }
  }

  /** Every acknowledged write must be there once, and nothing that was never written. Tasks may still be running. */
  async #check(node: Node): Promise<void> {
    for (const service of services)
      for (let tries = 0; ; tries++) {
        const expected = [...this.#acknowledged.get(service)!];
        const ids = await node.call("read", service);
        const found = new Set(ids);
        const wrong = ids.filter((id) => !this.#tried.has(id));
        if (wrong.length > 0 || found.size < ids.length)
          throw new Error(
            `${node.id} has read wrong or repeated data from the ${service}: ${wrong.slice(0, 5)}`,
          );
        const lost = expected.filter((id) => !found.has(id));
        if (lost.length === 0) break;
        if (service !== "task" || tries === 300)
          throw new Error(`${node.id} lacks acknowledged writes to the ${service}: ${lost.slice(0, 5)}`);
        await sleep(100);
      }
  }

  async #checkHealth(): Promise<void> {
    for (const node of this.#nodes) {
      const { groups } = await node.call("status");
      const short = Object.entries(groups).find(([, { voters }]) => voters.length !== 3);
      if (short) throw new Error(`${node.id} is ready, but ${short[0]} has the voters ${short[1].voters}.`);
    }
  }

  /** Lets all nodes repair what is left, and then shows that their files suffice: all are killed and started again. */
  async end(): Promise<void> {
    for (const node of this.#nodes)
      for (let found = -1, before = -2; found !== before; await sleep(1_000)) {
        await node.call("verify");
        [before, found] = [found, (await node.call("metrics")).health_damage_found!];
      }
    await Promise.all(this.#nodes.map((node) => node.stop("SIGKILL")));
    await Promise.all(this.#nodes.map((node) => this.#start(node)));
    for (const node of this.#nodes) await this.#check(node);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.stop("SIGKILL")));
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
