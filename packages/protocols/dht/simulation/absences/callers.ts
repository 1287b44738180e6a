import { type NodeId, type Random, seededRandom } from "@coterie/host";
import type { Operation } from "@coterie/simulation";
import { AwayTooLongError, type Dht, TableFullError, TooFewHoldersError } from "../../src/index.ts";
import type { Items } from "../calm/workload.ts";
import { type Cluster, Violation } from "./cluster.ts";
import { itemOf, numbersIn } from "./folders.ts";
import { usualKeys } from "./keys.ts";
import { Ledger } from "./ledger.ts";
import { StandIns } from "./stand-ins.ts";

type Op = "put" | "delete" | "get";

export interface Batch {
  readonly keys?: readonly string[];
  /** The nodes that are called. Default: all running members. */
  readonly at?: readonly NodeId[];
  /** The size of each value. */
  readonly bytes?: number;
}

/** A message's delay adds to the time to live of each copy. */
const expiryMarginMs = 300;

/** Makes calls in batches, with one call for each key, and has their results judged. */
export class Callers {
  readonly history: Operation<{ readonly op: Op; readonly key: string }>[] = [];
  readonly ledger: Ledger;
  readonly standIns: StandIns;
  random: Random = seededRandom(0);
  /** The number of the next write. */
  next = 1;
  readonly #cluster: Cluster;
  /** The last read of each key, and the number of the next write at that time. */
  readonly #reads: Map<string, { readonly seen: string; readonly next: number }> = new Map();
  #floods = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.ledger = new Ledger(cluster.settings.kind);
    this.standIns = new StandIns(cluster, this.ledger);
  }

  pick<Value>(values: readonly Value[]): Value {
    return values[this.random.between(0, values.length - 1)]!;
  }

  happens(chance = 0.5): boolean {
    return this.random.float() < chance;
  }

  /** Puts or deletes most keys. */
  write(batch: Batch = {}): Promise<void> {
    const keys = (batch.keys ?? usualKeys).filter(() => this.happens(0.7));
    return this.call(["put", "delete"], { ...batch, keys });
  }

  read(batch: Batch = {}): Promise<void> {
    return this.call(["get"], batch);
  }

  /** Draws one of `ops` for each key. */
  async call(ops: readonly Op[], { keys = usualKeys, at, bytes = 0 }: Batch = {}): Promise<void> {
    const { world, running } = this.#cluster;
    const nodes = (at ?? running).filter((id) => world.node(id)?.table);
    if (nodes.length === 0) return;
    const errors: unknown[] = [];
    let open = keys.length;
    for (const key of keys) {
      const [id, op] = [this.pick(nodes), this.pick(ops)];
      world.on(id, async ({ table }) => {
        await this.#perform(table!, id, op, key, bytes).catch((error: unknown) => errors.push(error));
        open--;
      });
    }
    if (!(await world.until(() => open === 0, 30_000))) throw new Violation("liveness", "A call never ends.");
    if (errors.length > 0) throw errors[0];
  }

  /** Lets more time pass than tombstones are kept, or deletes more keys than there is room for. */
  async outlastTombstones(): Promise<void> {
    const cluster = this.#cluster;
    const { tombstones, copies } = cluster.settings;
    if (tombstones === "in little room") {
      cluster.note("deletions exceed the room");
      cluster.stage.count("deletions beyond the room");
      this.standIns.noteOverflow();
      const nodes = cluster.running;
      for (let i = 0; i < (60 * cluster.listed.length) / copies; i++) {
        const key = `${this.#floods++}`.padEnd(512);
        cluster.world.on(this.pick(nodes), ({ table }) =>
          table?.delete(key, { timeoutMs: 300 }).catch(() => {}),
        );
      }
    }
    await cluster.passDays(this.pick([11, 30]));
  }

  async #perform(table: Dht<Items>, process: NodeId, op: Op, key: string, bytes: number): Promise<void> {
    const cluster = this.#cluster;
    const call = { process, input: { op, key }, invokedAt: cluster.world.now };
    let [isDue, upCount] = [false, 0];
    try {
      upCount = (await table.owners(key)).filter((id) => cluster.world.isUp(id)).length;
      isDue = !cluster.isDegraded && upCount >= cluster.majority;
      const timeoutMs = isDue ? 5_000 : 300;
      const output = await (op === "get"
        ? this.#get(table, process, key, timeoutMs)
        : this.#write(table, process, key, op === "put" ? bytes : undefined, timeoutMs));
      this.history.push({ ...call, completedAt: cluster.world.now, outcome: "ok", output });
    } catch (error) {
      this.history.push({ ...call, completedAt: cluster.world.now, outcome: "unknown" });
      // The operator judges each stop.
      if (error instanceof AwayTooLongError || (error instanceof TableFullError && op === "put")) return;
      if (!(error instanceof TooFewHoldersError)) throw error;
      if (!isDue) return;
      // A clock that was set back can have passed its error on to one copy.
      const wrongCount = cluster.setBackAt > 0 ? 2 : 1;
      const mayBeTied = op === "get" && this.ledger.hasWrongDates && upCount - wrongCount < cluster.majority;
      if (mayBeTied && error.message.includes("expired")) return cluster.stage.except("disputed-expiry");
      throw this.violation("liveness", key, `cannot ${op} on ${process}: ${error.message}`);
    }
  }

  async #get(table: Dht<Items>, id: NodeId, key: string, timeoutMs: number): Promise<readonly number[]> {
    const { nowMs, stage } = this.#cluster;
    const { values, seen, agreed } = await table.get(key, { timeoutMs });
    const items = numbersIn(values.flat().join());
    this.#reads.set(key, { seen, next: this.next });
    const fault = this.ledger.judge(key, items, [nowMs, this.#cluster.nowMs], stage.except);
    if (
      fault?.endsWith("expired")
        ? this.#mayInherit(key, items[0]!, agreed)
        : fault && this.#mayEndEarly(key, items)
    )
      stage.except("inherited-expiry");
    else if (fault)
      throw this.violation("history", key, `${fault}. ${id} has read [${items}] from ${agreed}.`);
    return items;
  }

  /** Whether a value is older than a backward jump of n1's clock, and a node that has copied it from n1, or now does, has replied. */
  #mayInherit(key: string, item: number, agreed: readonly NodeId[]): boolean {
    const { atMs, holders = [] } = this.ledger.of(key).find(({ number }) => number === item)!;
    const hasCopied = (id: NodeId): boolean => !holders.includes(id) || this.#cluster.hasLostDisk.has(id);
    const isRepaired = agreed.join() === "n1" && this.#cluster.majority > 1;
    return (
      atMs <= this.#cluster.setBackAt && (isRepaired || agreed.some((id) => id !== "n1" && hasCopied(id)))
    );
  }

  /** Whether the key is missing after a failed put that others may have copied from n1, after its clock had jumped forward. */
  #mayEndEarly(key: string, items: readonly number[]): boolean {
    const { atMs, expiry, isAcknowledged } = this.ledger.of(key).at(-1)!;
    return (
      items.length === 0 && expiry !== undefined && !isAcknowledged && atMs <= this.#cluster.setForwardAt
    );
  }

  /** Without `bytes`, it deletes the key. */
  async #write(
    table: Dht<Items>,
    id: NodeId,
    key: string,
    bytes: number | undefined,
    timeoutMs: number,
  ): Promise<number> {
    const cluster = this.#cluster;
    const { nowMs, dayMs, settings } = cluster;
    const [number, deletes] = [this.next++, bytes === undefined];
    // With one copy, a wrong clock is the majority.
    const mayExpire = settings.kind === "plain" && (settings.copies > 1 || settings.clocks === "right");
    const ttlMs =
      mayExpire && !deletes && this.happens(0.3) ? this.pick([2_000, 2 * dayMs, 20 * dayMs, 300 * dayMs]) : 0;
    const context =
      settings.kind === "siblings" && !deletes
        ? this.pick([undefined, { seen: "", next: 0 }, this.#reads.get(key)])
        : undefined;
    const replacesBelow = context?.next ?? (settings.kind === "merge" && !deletes ? 0 : number);
    const record = (holders: readonly NodeId[] | undefined): void =>
      this.ledger.add({
        key,
        number,
        deletes,
        replacesBelow,
        isAcknowledged: holders !== undefined,
        holders,
        atMs: cluster.world.now,
        expiry: ttlMs
          ? { fromMs: nowMs + ttlMs - expiryMarginMs, untilMs: cluster.nowMs + ttlMs + expiryMarginMs }
          : undefined,
        text: `${Math.round(cluster.world.now)} ms: ${deletes ? "delete" : "put"} ${number} on ${id} ${JSON.stringify({ replacesBelow, ttlMs, holders })}`,
      });
    const options = { timeoutMs, ...(context && { seen: context.seen }), ...(ttlMs > 0 && { ttlMs }) };
    try {
      const kept = await (deletes
        ? table.delete(key, options)
        : table.put(key, [itemOf(number, bytes)], options));
      record(kept.holders);
      this.standIns.noteWrite(key);
      return number;
    } catch (error) {
      if ((error as { readonly mayCommit?: boolean }).mayCommit !== false) record(undefined);
      throw error;
    }
  }

  /** A violation whose message lists the key's writes. */
  violation(kind: string, key: string, text: string): Violation {
    return new Violation(
      kind,
      [`${key} ${text}`, ...this.ledger.of(key).map((write) => write.text)].join("\n"),
    );
  }
}
