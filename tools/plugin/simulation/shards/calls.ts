// The calls that the clients have made, and the checks of their outcomes against the shards' histories.
import { isDeepStrictEqual } from "node:util";
import { checkLinearizable, illegal, type Model, type Operation as Step } from "@coterie/checker";
import type { Command } from "./accounts.ts";
import type { Cluster } from "./cluster.ts";
import type { Change, ShardRecord } from "./shard-record.ts";

/** One command, or the legs of a transfer. With a key, it may have several calls. */
export interface Order {
  readonly id: string;
  readonly key: string | undefined;
  readonly commands: readonly Command[];
  readonly calls: Call[];
  /** An order of which its caller has seen an effect. */
  readonly cause?: Order | undefined;
}

export interface Call {
  readonly invokedAt: number;
  completedAt?: number;
  /** `failed`: its error has `mayCommit: false`. */
  outcome: "ok" | "refused" | "reused" | "failed" | "unknown";
  /** The change that a single command has returned. */
  result?: string | undefined;
}

interface Access {
  readonly shard: number;
  readonly op: "change" | "read";
}

/** Each change gets the next number of its shard, and a read returns the latest number. */
const numbering: Model<number, Access, number> = {
  name: "shard",
  initial: () => 0,
  partition: ({ shard }) => shard,
  readOnly: ({ op }) => op === "read",
  step(state, { op }, output) {
    const next = op === "change" ? state + 1 : state;
    return output === next ? next : illegal;
  },
};

export class Calls {
  readonly orders: Order[] = [];
  readonly #cluster: Cluster;
  readonly #reads: Step<Access, number>[] = [];
  #ids = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Notes a read that has just returned the state after the change `name`. */
  onRead(shard: ShardRecord, invokedAt: number, name: string): void {
    this.#reads.push(
      this.#step(shard, "read", invokedAt, this.#cluster.stage.world.now, shard.numberOf(name)),
    );
  }

  #step(
    shard: ShardRecord,
    op: Access["op"],
    from: number,
    to: number,
    output: number,
  ): Step<Access, number> {
    const input = { shard: shard.number, op };
    return { process: ++this.#ids, input, invokedAt: from, completedAt: to, outcome: "ok", output };
  }

  /** Judges all calls. No shard may have lost data, and no transaction may be prepared. */
  judge(): void {
    const { stage, shards } = this.#cluster;
    const changes = this.#changes();
    const steps = [...this.#reads];
    for (const order of this.orders)
      for (const [leg, command] of order.commands.entries()) {
        const own = changes(command);
        if (own.length !== changes(order.commands[0]!).length)
          stage.violate(
            "not atomic",
            `leg ${leg} of ${order.id} was applied ${own.length} times, unlike leg 0`,
          );
        if (own.length === 0 && order.calls.some(({ outcome }) => outcome === "ok"))
          stage.violate("lost write", `${order.id} has succeeded, but no shard has applied it`);
        for (const [at, change] of own.entries()) steps.push(this.#stepOf(order, change, at));
      }
    for (const order of this.orders) this.#judgeRefusal(order, changes);
    this.judgeEffects();
    for (const [key, orders] of Map.groupBy(this.orders, (order) => order.key))
      if (key !== undefined) this.#judgeKey(key, orders, changes);
    if (stage.stop()) return;
    const { verdict, violation } = checkLinearizable(steps, numbering);
    if (verdict === "linearizable") return;
    const blocked = JSON.stringify(steps[violation?.blocked ?? -1]);
    stage.violate("not linearizable", `${shards[Number(violation?.part)]?.name} is ${verdict} at ${blocked}`);
  }

  /** Returns a function that finds the changes of a command in the present histories. */
  #changes(): (command: Command) => Change[] {
    const all = this.#cluster.shards.flatMap(({ history }) => history);
    const byCommand = Map.groupBy(all, ({ id, account }) => `${id}:${account}`);
    return ({ id, account }) => byCommand.get(`${id}:${account}`) ?? [];
  }

  /** A change takes effect before any call reports it. A transfer has no result, so its success stands for its first change. */
  #stepOf({ calls }: Order, change: Change, at: number): Step<Access, number> {
    const reports = calls.filter(
      ({ outcome, result }) => outcome === "ok" && (result ? result === change.name : at === 0),
    );
    const to = Math.min(this.#cluster.stage.world.now, ...reports.map(({ completedAt }) => completedAt!));
    return this.#step(this.#cluster.recordOf(change), "change", calls[0]!.invokedAt, to, change.number);
  }

  /** Judges what holds even after a loss: a call takes effect at most once, and not at all if its error says so. */
  judgeEffects(): void {
    const { stage, lowest } = this.#cluster;
    const changes = this.#changes();
    for (const { id, key, commands, calls } of this.orders)
      for (const command of commands) {
        const own = changes(command);
        if (
          own.some(({ note, amount }) => amount !== command.amount || !isDeepStrictEqual(note, command.note))
        )
          stage.violate("changed command", `${id} was applied with other content`);
        const possible = calls.filter(({ outcome }) => outcome === "ok" || outcome === "unknown").length;
        if (own.length > possible)
          stage.violate(
            possible === 0 ? "effect of a failed call" : "applied twice",
            `${id} has the changes ${own.map(({ name }) => name)}, but its calls are ${JSON.stringify(calls)}`,
          );
        const early = own.find(({ time }, at) => at > 0 && time - own[at - 1]!.time < lowest.keyTimeoutMs);
        if (early)
          stage.violate("key forgotten", `${early.name} repeats ${id} before key ${key} has expired`);
      }
  }

  /** The funds must have been lacking at some moment of the order's calls, and after all that its caller has seen. */
  #judgeRefusal({ id, commands, calls, cause }: Order, changes: (command: Command) => Change[]): void {
    const refused = calls.find(({ outcome }) => outcome === "refused");
    if (refused === undefined) return;
    const lacksFunds = (command: Command): boolean => {
      const shard = this.#cluster.recordOf(command);
      const seen =
        cause?.commands.flatMap(changes).filter((one) => this.#cluster.recordOf(one) === shard) ?? [];
      const before = shard.history.findLastIndex(({ atMs }) => atMs < calls[0]!.invokedAt) + 1;
      const from = Math.max(before, ...seen.map(({ number }) => number));
      const to = shard.history.findLastIndex(({ atMs }) => atMs <= refused.completedAt!) + 1;
      return shard
        .balancesOf(command.account)
        .slice(from, to + 1)
        .some((balance) => balance + command.amount < 0);
    };
    if (!commands.some((command) => command.amount < 0 && lacksFunds(command)))
      this.#cluster.stage.violate(
        "wrong refusal",
        `${id} was refused, although its account had the funds${cause ? ` of ${cause.id}, which had committed` : ""}`,
      );
  }

  /** Log time is never faster than the world's time, so a key lasts at least for its timeout after its first call. */
  #judgeKey(key: string, orders: readonly Order[], changes: (command: Command) => Change[]): void {
    const { stage, lowest } = this.#cluster;
    const expiresAt = orders[0]!.calls[0]!.invokedAt + lowest.keyTimeoutMs;
    const outcomes = new Set<string>();
    for (const { id, commands, calls } of orders) {
      const nameOf = (change: string | undefined): string => (commands.length > 1 ? id : change!);
      for (const { name, atMs } of changes(commands[0]!)) if (atMs < expiresAt) outcomes.add(nameOf(name));
      for (const { outcome, result, completedAt = expiresAt } of calls) {
        if (outcome === "reused" && orders.length === 1)
          stage.violate("key", `${id} has got KeyReusedError, but only it has used key ${key}`);
        if (completedAt < expiresAt && outcome === "ok") outcomes.add(nameOf(result));
        if (completedAt < expiresAt && outcome === "refused") outcomes.add(`a refusal of ${id}`);
      }
    }
    if (outcomes.size > 1) stage.violate("key", `key ${key} has the outcomes ${[...outcomes].join(" and ")}`);
  }
}
