// Three nodes without consensus. This process writes through all of them, and waits until they converge.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { soon } from "../../trial.ts";
import { Load } from "../load.ts";
import { Nodes } from "../nodes.ts";
import { type Deployment, ids, type Step } from "../rollout.ts";
import { Written } from "../written.ts";
import type * as Program from "./program.ts";

const tables = ["dht", "map"] as const;
const writesPerPhase = 10;

export class GossipDeployment implements Deployment {
  readonly #nodes: Nodes<typeof Program>;
  readonly #lines = new Written("line");
  /** The last acknowledged value of each key. It is undefined after a deletion. */
  readonly #values = {
    dht: new Map<string, string | undefined>(),
    map: new Map<string, string | undefined>(),
  };
  readonly #writes = { dht: 0, map: 0 };
  /** The keys that all nodes had at the last audit, and that were not written since. A write to them has no concurrent write. */
  readonly #settled: Record<Program.Table, string[]> = { dht: [], map: [] };
  readonly #load = new Load([
    ...tables.map((table) => () => this.#write(table)),
    () => this.#nodes.any((node) => this.#lines.add((line) => node.call("addLine", line))),
  ]);

  constructor(label: string) {
    this.#nodes = new Nodes(label, new URL("program.ts", import.meta.url), async (node, place) => {
      await node.call("open", place);
      await soon(async () => assert.deepEqual(await node.call("state"), { alive: ids, isComplete: true }));
    });
  }

  async begin(): Promise<void> {
    await Promise.all(ids.map((id) => this.#nodes.start(id, "last")));
    this.#load.start();
  }

  async replace({ id, ending, release }: Step): Promise<void> {
    // The map and the document acknowledge a write that is on one disk, so that disk must pass it on before it is lost.
    if (ending === "empty") {
      this.#nodes.drain(id);
      await this.#audit();
      await this.#nodes.node(id).call("synchronize");
      this.#load.start();
    }
    await this.#nodes.stop(id, ending);
    await this.#nodes.start(id, release);
  }

  async check(): Promise<string> {
    const counts = (): number[] => [this.#lines.size, this.#writes.dht, this.#writes.map];
    const before = counts();
    await soon(() => {
      this.#load.check();
      assert(
        counts().every((count, at) => count >= before[at]! + writesPerPhase),
        "The load makes no progress.",
      );
    });
    await this.#audit();
    await this.#nodes.checkHealth();
    this.#load.start();
    await sleep(500);
    return `${this.#lines.size} lines, ${this.#values.dht.size} keys in the DHT`;
  }

  async end(): Promise<void> {
    await this.#audit();
    for (const id of ids) await this.#nodes.stop(id, "close");
  }

  /** Of four writes, two add a key, one overwrites a key and one deletes a key. */
  async #write(table: Program.Table): Promise<void> {
    const count = this.#writes[table];
    const old = count % 2 === 1 ? this.#settled[table].shift() : undefined;
    const [key, value] = [old ?? `key ${count}`, old && count % 4 === 1 ? undefined : `value ${count}`];
    await this.#nodes.any((node) => node.call("write", table, key, value));
    this.#values[table].set(key, value);
    this.#writes[table]++;
  }

  /** Stops the load, and waits until each node has all members and all acknowledged writes. */
  async #audit(): Promise<void> {
    await this.#load.stop();
    await soon(async () => {
      for (const state of await this.#nodes.each((node) => node.call("state")))
        assert.deepEqual(state, { alive: ids, isComplete: true });
      this.#lines.assertKept(await this.#nodes.each((node) => node.call("lines")));
    });
    for (const table of tables) {
      const values = this.#values[table];
      const keys = [...values.keys()];
      await soon(() =>
        this.#nodes.each(async (node, id) => {
          const found = await node.call("read", table, keys);
          const wrong = keys.filter((key, at) => found[at] !== values.get(key));
          assert.deepEqual({ id, table, wrong }, { id, table, wrong: [] });
        }),
      );
      this.#settled[table] = keys.filter((key) => values.get(key) !== undefined);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#load.cancel();
    await this.#nodes[Symbol.asyncDispose]();
  }
}
