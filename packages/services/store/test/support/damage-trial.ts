import { existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createHost, type Random, seededRandom } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createStore, type OpenLog, type Store } from "../../src/index.ts";

export const kinds = ["flip", "cut", "remove", "older"] as const;
export type Kind = (typeof kinds)[number];

const ids = ["a", "b", "c"];
const wait = { timeoutMs: 60_000 };
/** With these limits, the log is soon too short to rebuild the state. */
const shortLog: OpenLog = (host, options) =>
  createRaft(host, { ...options, snapshotEntries: 16, trailingEntries: 4 });

export interface TrialOptions {
  readonly folder: string;
  readonly seed: number;
  readonly log?: OpenLog;
  readonly groups?: number;
}

interface Node {
  readonly host: Awaited<ReturnType<typeof createHost>>;
  readonly store: Store;
}

/** Three real nodes whose stores are on disk, and a model of their keys. Throws if a node returns a wrong result. */
export class DamageTrial implements AsyncDisposable {
  readonly #options: TrialOptions;
  readonly random: Random;
  readonly nodes: Map<string, Node> = new Map();
  readonly model: Map<string, string> = new Map();
  /** What the nodes have told their operator. */
  readonly said: string[] = [];
  readonly #addresses: Map<string, string> = new Map();
  readonly #copies: Map<string, Buffer> = new Map();
  #count = 0;

  constructor(options: TrialOptions) {
    this.#options = options;
    this.random = seededRandom(options.seed);
  }

  async start(): Promise<void> {
    await Promise.all(ids.filter((id) => !this.nodes.has(id)).map((id) => this.#start(id)));
    for (const [id, { host }] of this.nodes)
      for (const [peer, address] of this.#addresses) if (peer !== id) host.transport.connect(peer, address);
  }

  async #start(id: string): Promise<void> {
    const { folder, log = shortLog, groups = 1 } = this.#options;
    const listen = this.#addresses.get(id) ?? "tcp://127.0.0.1:*";
    const host = await createHost({ id, listen, directory: join(folder, id, "log") });
    this.#addresses.set(id, host.transport.address);
    host.health?.watch((text) => this.said.push(text));
    const store = await createStore(host, { log, groups, voters: ids, folder: this.folderOf(id) });
    this.nodes.set(id, { host, store });
  }

  async stop(id: string): Promise<void> {
    const node = this.nodes.get(id);
    this.nodes.delete(id);
    await node?.store[Symbol.asyncDispose]();
    await node?.host[Symbol.asyncDispose]();
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.random.between(0, items.length - 1)]!;
  }

  folderOf(id: string): string {
    return join(this.#options.folder, id, "state");
  }

  #filesOf(id: string): string[] {
    return readdirSync(this.folderOf(id)).map((name) => join(this.folderOf(id), name));
  }

  /** Remembers the node's files as they are now. */
  copy(id: string): void {
    for (const path of this.#filesOf(id)) if (existsSync(path)) this.#copies.set(path, readFileSync(path));
  }

  /** Changes keys through one node. A change whose outcome is unknown is repeated. */
  async write(id: string, count: number): Promise<void> {
    const { store } = this.nodes.get(id)!;
    const keys = new Set(Array.from({ length: count }, () => `key/${this.random.between(0, 300)}`));
    const change = async (key: string): Promise<void> => {
      const value =
        this.random.float() < 0.2 ? null : `${++this.#count} `.repeat(this.random.between(1, 100));
      for (;;)
        try {
          await (value === null ? store.delete(key, wait) : store.put(key, value, wait));
          break;
        } catch (error) {
          if ((error as Error).name !== "OutcomeUnknownError") throw error;
        }
      if (value === null) this.model.delete(key);
      else this.model.set(key, value);
    };
    await Promise.all([...keys].map(change));
  }

  async check(id: string): Promise<void> {
    const { entries } = await this.nodes.get(id)!.store.range({ prefix: "key/" }, { ...wait, limit: 1_000 });
    const wrong = entries.find(({ key, value }) => this.model.get(key) !== value);
    if (wrong || entries.length !== this.model.size)
      throw new Error(`${id} has ${entries.length} of ${this.model.size} keys. Wrong: ${wrong?.key}`);
  }

  async damage(path: string, kind: Kind): Promise<void> {
    const bytes = readFileSync(path);
    const at = this.random.between(0, Math.max(1, bytes.length - 1));
    if (kind === "remove") rmSync(path);
    else if (kind === "cut") truncateSync(path, at);
    else if (kind === "older") writeFileSync(path, this.#copies.get(path) ?? "");
    else {
      await using file = await open(path, "r+");
      await file.write(Uint8Array.of((bytes[at] ?? 0) ^ (1 << this.random.between(0, 7))), 0, 1, at);
    }
  }

  /** Waits until a pass over the stored data of each node finds nothing. */
  async heal(): Promise<void> {
    for (const [id, { host }] of this.nodes) {
      await host.health!.verify();
      for (let waitedMs = 0; host.health!.problems.length > 0; waitedMs += 10) {
        host.failed.throwIfAborted();
        if (waitedMs > wait.timeoutMs) throw new Error(`${id} does not heal: ${this.said.slice(-5)}`);
        await sleep(10);
      }
      await this.check(id);
    }
  }

  /** Damages one file of one node, and checks that the node returns right results and heals. */
  async round(kind: Kind, isDown: boolean): Promise<void> {
    const { random } = this;
    const id = this.pick(ids);
    this.copy(id);
    for (let i = random.between(1, 3); i > 0; i--) await this.write(this.pick(ids), 12);
    if (isDown) {
      // The files of a killed process include the write-ahead log.
      const killed =
        random.float() < 0.5 ? this.#filesOf(id).map((path) => [path, readFileSync(path)] as const) : [];
      await this.stop(id);
      for (const [path, bytes] of killed) writeFileSync(path, bytes);
    }
    await this.damage(this.pick(this.#filesOf(id)), kind);
    await this.start();
    await this.write(this.pick(ids), 12);
    await this.check(id);
    await this.heal();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(ids.map((id) => this.stop(id)));
  }
}
