// Three nodes of `openCluster` and a client, with a continuous backup. The processes c and c2 share the folder of node c.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";
import { folder, type Process, type Release, soon, start } from "../../trial.ts";
import { assertHealthy, assertQuiet } from "../health.ts";
import { type Deployment, type Id, ids, type Step } from "../rollout.ts";
import { type Entry, faultsOfContents, faultsOfWork, idleKinds, type Kill, read } from "./ledger.ts";
import type * as Program from "./program.ts";

type App = Process<typeof Program>;
type Name = Id | "c2" | "client";

const places: Record<Name, { readonly node?: Id; readonly duties: readonly Program.Duty[] }> = {
  a: { node: "a", duties: ["work", "edit"] },
  b: { node: "b", duties: ["edit"] },
  c: { node: "c", duties: ["work"] },
  c2: { node: "c", duties: ["produce"] },
  client: { duties: ["work", "produce"] },
};
/** The processes that a step replaces, in this order. So the client meets older nodes, and newer ones. */
const machines: Record<Id, readonly Name[]> = { a: ["a"], b: ["b", "client"], c: ["c", "c2"] };
/** The nodes that serve the client. */
const gateways: readonly Name[] = ["a", "b"];
const program = new URL("program.ts", import.meta.url);

export class ClusterDeployment implements Deployment {
  readonly #label: string;
  readonly #ledgerFile: string;
  readonly #backup: { readonly url: string; readonly key: string };
  readonly #secret = randomBytes(32).toString("hex");
  readonly #running = new Map<Name, App>();
  readonly #kills: Kill[] = [];
  #seeds: string[] = [];
  #httpPorts: number[] = [];
  #token = "";
  #version = 0;

  constructor(label: string) {
    this.#label = label;
    this.#ledgerFile = join(folder, `${label}-ledger.jsonl`);
    this.#backup = { url: join(folder, `${label}-backup`), key: randomBytes(32).toString("hex") };
  }

  async begin(): Promise<void> {
    this.#seeds = (await freePorts(ids.length)).map((port) => `tcp://127.0.0.1:${port}`);
    this.#httpPorts = await freePorts(gateways.length);
    await Promise.all(ids.map((id) => this.#start(id, "last")));
    this.#token = await this.#app("a").call("createToken");
    this.#version = (await this.#app("a").call("status")).clusterVersion.current;
    await Promise.all([this.#start("client", "last"), this.#start("c2", "last")]);
  }

  async replace({ id, ending, release }: Step): Promise<void> {
    if (ending === "empty") {
      // All processes of the folder must end before it is deleted.
      for (const name of machines[id]) await this.#stop(name, "kill");
      rmSync(this.#folderOf(id), { recursive: true });
      for (const name of machines[id]) await this.#start(name, release);
      return;
    }
    for (const name of machines[id]) {
      await this.#stop(name, ending);
      await this.#start(name, release);
    }
  }

  async check(): Promise<string> {
    const { length } = this.#ledger();
    await soon(() => assert.deepEqual(idleKinds(this.#ledger().slice(length)), []));
    await Promise.all(this.#running.keys().map((name) => this.#checkHealth(name)));
    for (const id of ids) {
      const { current } = (await this.#app(id).call("status")).clusterVersion;
      assert.equal(current, this.#version, "The cluster version has risen, which prevents a rollback.");
    }
    return `${this.#ledger().length} entries in the ledger`;
  }

  async end(): Promise<void> {
    const node = this.#app("b");
    await Promise.all(this.#running.values().map((app) => app.call("stopLoad")));
    await node.call("finish");
    await soon(() => assert.deepEqual(faultsOfWork(this.#ledger(), this.#kills), []));
    await node.call("synchronize");
    const entries = this.#ledger();
    assert.deepEqual(faultsOfContents(entries, await node.call("contents")), []);
    await this.#awaitBackup();
    // Node b is last, because it has no work that needs a majority.
    for (const name of ["client", "a", "c2", "c", "b"] as const) await this.#stop(name, "close");
    await Promise.all([this.#restore("last", entries), this.#restore("today", entries)]);
  }

  #app(name: Name): App {
    return this.#running.get(name)!;
  }

  #folderOf(name: string): string {
    return join(folder, this.#label, name);
  }

  #ledger(): Entry[] {
    return read(this.#ledgerFile);
  }

  async #start(name: Name, release: Release): Promise<void> {
    const { node: id, duties } = places[name];
    const app = await start<typeof Program>(release, program, `${this.#label}-${name}`);
    this.#running.set(name, app);
    const [seeds, secret, backup] = [this.#seeds, this.#secret, this.#backup];
    const options = id
      ? {
          id,
          directory: this.#folderOf(id),
          listen: seeds[ids.indexOf(id)]!,
          seeds,
          founders: ids,
          secret,
          backup,
        }
      : { url: this.#httpPorts.map((port) => `http://127.0.0.1:${port}`).join(), token: this.#token };
    await app.call("open", options, this.#httpPorts[gateways.indexOf(name)]);
    await app.call("load", duties, this.#ledgerFile, release);
  }

  async #stop(name: Name, ending: "close" | "kill"): Promise<void> {
    const app = this.#app(name);
    await this.#checkHealth(name);
    if (ending === "close") await app.call("close");
    await app[Symbol.asyncDispose]();
    if (ending === "kill") this.#kills.push({ pid: app.pid, at: Date.now() });
    assertQuiet(name, app.output());
  }

  async #checkHealth(name: Name): Promise<void> {
    const app = this.#app(name);
    const report = await app.call("health");
    assertQuiet(name, app.output());
    if (places[name].node) assertHealthy(name, report);
  }

  /** Waits until the continuous backup has everything that is acknowledged now. */
  async #awaitBackup(): Promise<void> {
    // A document is uploaded up to five seconds after its change.
    await sleep(6_000);
    const since = performance.now();
    await soon(async () => {
      const passedMs = performance.now() - since;
      const { backup } = await this.#app("b").call("status");
      assert(backup && backup.ageMs < passedMs, `The backup lags: ${JSON.stringify(backup)}`);
    });
  }

  /** Both releases have written to the backup, and each must restore it. */
  async #restore(release: Release, entries: readonly Entry[]): Promise<void> {
    await using app = await start<typeof Program>(release, program, `${this.#label}-restored`);
    const directory = this.#folderOf(`restored-${release}`);
    await app.call("open", { id: "restored", directory, restore: this.#backup });
    assert.deepEqual(faultsOfContents(entries, await app.call("contents")), []);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#running.values().map((app) => app[Symbol.asyncDispose]()));
  }
}
