// Three nodes of a sharded bank. This process is their caller and the consumer of their feeds.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type Process, soon } from "../../trial.ts";
import { anyOf, Load } from "../load.ts";
import { Nodes } from "../nodes.ts";
import { type Deployment, type Id, ids, type Step } from "../rollout.ts";
import { Written } from "../written.ts";
import { Ledger, type Order, shards } from "./ledger.ts";
import type * as Program from "./program.ts";

type Counts = ReturnType<typeof Program.counts>;

const accounts = Array.from({ length: 12 }, (_, at) => `account ${at}`);
/** More than any account has. */
const tooMuch = 1_000_000;
/** A member hashes its whole state after a second without a command. */
const quietMs = 1_500;

export class StackDeployment implements Deployment {
  readonly #nodes: Nodes<typeof Program>;
  readonly #ledger = new Ledger();
  readonly #list = new Written("item");
  readonly #shardOf = new Map<string, number>();
  readonly #load = new Load([
    () => this.#deposit(5),
    () => this.#deposit(anyOf([-5, -tooMuch])),
    () => this.#transfer(anyOf([10, 10, tooMuch])),
    () => this.#submit(anyOf([...this.#ledger.orders.values()]).order, "repeat"),
    () => this.#append("list", this.#list),
  ]);
  readonly #consumers = new Load(Array.from({ length: shards }, (_, shard) => () => this.#consume(shard)));
  /** The kinds of calls that were answered in this phase. */
  readonly #answered = new Set<string>();
  /** Undefined while the group `scratch` does not exist. */
  #scratch: Written | undefined;
  #scratches = 0;
  #keys = 0;

  constructor(label: string, protocol: Program.Protocol) {
    this.#nodes = new Nodes(label, new URL("program.ts", import.meta.url), async (node, place) => {
      await node.call("open", place, protocol);
      if (this.#scratch) await node.call("openScratch");
      await soon(async () => assert.equal(await node.call("whyNotReady"), undefined));
    });
  }

  async begin(): Promise<void> {
    await Promise.all(ids.map((id) => this.#nodes.start(id, "last")));
    for (const account of accounts)
      this.#shardOf.set(account, await this.#nodes.node("a").call("shardOf", account));
    await this.#foundScratch();
    await this.#deposit(1);
    this.#consumers.start();
    this.#load.start();
  }

  async replace({ id, ending, release }: Step): Promise<void> {
    const beginsRollout = ids.every((one) => this.#nodes.releaseOf(one) !== release);
    await this.#nodes.stop(id, ending);
    await this.#nodes.start(id, release);
    if (ending === "empty")
      assert((await this.#nodes.node(id).call("counts")).restores > 0, `${id} has received no snapshot.`);
    // Both releases destroy the group. One folder then changes its release, before the name is used again.
    if (this.#scratch === undefined) await this.#foundScratch();
    else if (beginsRollout) {
      await this.#nodes.each((node) => node.call("destroyScratch"));
      this.#scratch = undefined;
    }
  }

  async check(): Promise<string> {
    await this.#awaitWork();
    await this.#audit();
    await sleep(quietMs);
    await this.#nodes.checkHealth();
    const counts = await this.#nodes.each((node) => node.call("counts"));
    // The next node stops with calls on their way, and with entries after its last stored digest.
    this.#load.start();
    await sleep(500);
    return `${this.#ledger.orders.size} keys, digests compared ${counts.map(({ compared }) => compared).join("/")}`;
  }

  async end(): Promise<void> {
    await this.#audit();
    this.#consumers.cancel();
    for (const id of ids) await this.#nodes.stop(id, "close");
  }

  /** Waits until this phase has had each kind of call, and each node has taken snapshots and exchanged digests. */
  async #awaitWork(): Promise<void> {
    this.#answered.clear();
    const before = await this.#nodes.each((node) => node.call("counts"));
    const calls = ["command", "transfer", "repeat"].flatMap((kind) => [kind, `refused ${kind}`]);
    await soon(async () => {
      this.#load.check();
      this.#consumers.check();
      const now = await this.#nodes.each((node) => node.call("counts"));
      const lacking = ids.flatMap((id, at) =>
        this.#dutiesOf(id)
          .filter((duty) => now[at]![duty] === before[at]![duty])
          .map((duty) => `${duty} on ${id}`),
      );
      lacking.push(...calls.filter((call) => !this.#answered.has(call)));
      assert(lacking.length === 0, `This phase lacks: ${lacking.join(", ")}.`);
    });
  }

  /** Releases may differ in the scheme of their digests, so a node that is alone with its release need not compare any. */
  #dutiesOf(id: Id): (keyof Counts)[] {
    const hasEqual = ids.some(
      (one) => one !== id && this.#nodes.releaseOf(one) === this.#nodes.releaseOf(id),
    );
    return ["shardSnapshots", "listSnapshots", "stored", "sent", ...(hasEqual ? ["compared" as const] : [])];
  }

  /** Stops the load, and compares each node's answers with the ledger. */
  async #audit(): Promise<void> {
    await this.#load.stop();
    if (this.#scratch) await this.#append("scratch", this.#scratch);
    await this.#nodes.each(async (node, id) => {
      const balances = await Promise.all(accounts.map((account) => node.call("balance", account)));
      const expected = accounts.map((account) => this.#ledger.balanceOf(account));
      assert.deepEqual({ id, balances }, { id, balances: expected });
    });
    this.#list.assertKept(await this.#nodes.each((node) => node.call("items", "list")));
    this.#scratch?.assertKept(await this.#nodes.each((node) => node.call("items", "scratch")));
    await soon(() => {
      this.#consumers.check();
      this.#ledger.assertConsumed();
    });
  }

  /** An item of an earlier group of this name counts as never written. */
  async #foundScratch(): Promise<void> {
    this.#scratch = new Written(`scratch ${++this.#scratches}, item`);
    await this.#nodes.each((node) => node.call("openScratch"));
    await this.#append("scratch", this.#scratch);
  }

  #append(name: Program.ListName, written: Written): Promise<void> {
    return this.#nodes.any((node) => written.add((item) => node.call("append", name, item)));
  }

  #deposit(amount: number): Promise<void> {
    const key = `order ${++this.#keys}`;
    return this.#submit({ key, changes: [{ order: key, account: anyOf(accounts), amount }] }, "command");
  }

  #transfer(amount: number): Promise<void> {
    const key = `order ${++this.#keys}`;
    const from = anyOf(accounts);
    const to = anyOf(accounts.filter((account) => this.#shardOf.get(account) !== this.#shardOf.get(from)));
    const changes = [
      { order: key, account: from, amount: -amount },
      { order: key, account: to, amount },
    ];
    return this.#submit({ key, changes }, "transfer");
  }

  async #submit(order: Order, kind: string): Promise<void> {
    const outcome = await this.#nodes.any((node) => node.call("submit", order));
    this.#ledger.answered(order, outcome);
    this.#answered.add(outcome.refusal ? `refused ${kind}` : kind);
  }

  /** Reads from one node until that node stops, and continues at the same position on another. Ends only with an error. */
  async #consume(shard: number): Promise<never> {
    let source: Process<typeof Program> | undefined;
    for (let after: string | undefined; ;) {
      const { position, event } = await this.#nodes.any((node) => {
        source = node;
        return node.call("next", shard, after);
      }, source);
      this.#ledger.consumed(shard, event);
      after = position;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#load.cancel();
    this.#consumers.cancel();
    await this.#nodes[Symbol.asyncDispose]();
  }
}
