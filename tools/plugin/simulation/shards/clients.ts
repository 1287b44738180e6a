// The clients' calls, and the checks of their results.
import { checkLinearizable, illegal, type Model, type Operation as Step } from "@coterie/checker";
import { commitAll } from "@coterie/commit";
import type { Random } from "@coterie/host";
import { type Operation, pick, shuffle } from "@coterie/simulation";
import { accountCount, type Command } from "./accounts.ts";
import type { Bank, Cluster, ShardNode } from "./cluster.ts";
import type { Change, ShardRecord } from "./shard-record.ts";

/** One command, or the two legs of a transfer. With a key, it may have several calls. */
interface Order {
  readonly id: string;
  readonly key: string | undefined;
  readonly commands: readonly Command[];
  readonly calls: Call[];
}

interface Call {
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

/** The errors that a call may have under faults. */
const expectedErrors = ["TimeoutError", "BusyError", "StoppedError", "MemberRefusedError"];

export class Clients {
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #history: Operation<unknown>[];
  readonly #orders: Order[] = [];
  readonly #reads: Step<Access, number>[] = [];
  /** The calls that have not ended, with their processes. */
  readonly #open: Map<Call, ShardNode> = new Map();
  #ids = 0;

  constructor(cluster: Cluster, history: Operation<unknown>[]) {
    this.#cluster = cluster;
    this.#random = cluster.stage.world.random.fork("clients");
    this.#history = history;
  }

  get isBusy(): boolean {
    return [...this.#open.values()].some((node) => this.#cluster.isAlive(node));
  }

  /** Makes a random call on a node. */
  call(node: ShardNode, bank: Bank): void {
    const random = this.#random;
    const timeoutMs = pick(random, [30, 400, 3_000, 3_000, 8_000]);
    const kind = pick(random, [
      "read",
      "read",
      "change",
      "change",
      "transfer",
      "repeat",
      "repeat",
      "reuse",
    ] as const);
    const earlier = this.#orders.filter(({ key }) => key).at(-random.between(1, pick(random, [2, 12])));
    const account = random.between(0, accountCount - 1);
    if (kind === "read") void this.#read(node, bank, account, timeoutMs);
    else if (kind === "repeat" && earlier) void this.#send(node, bank, earlier, timeoutMs);
    else if (kind === "reuse" && earlier && random.float() < 0.3)
      void this.#send(node, bank, this.#order(earlier.commands, earlier.key), timeoutMs);
    else {
      const amount = random.between(1, 5);
      const to = (account + random.between(1, accountCount - 1)) % accountCount;
      const legs = [{ account, amount: kind === "change" && random.float() < 0.4 ? amount : -amount }];
      if (kind !== "change") legs.push({ account: to, amount });
      const key = random.float() < 0.7 ? `k${this.#ids + 1}` : undefined;
      void this.#send(node, bank, this.#order(legs, key), timeoutMs);
    }
  }

  /** Makes a call that nothing refuses, and that reaches each shard. Throws unless it succeeds. */
  async probe(node: ShardNode, bank: Bank): Promise<void> {
    const legs = this.#cluster.shards.map(({ number }) => ({ account: number, amount: 1 }));
    const error = await this.#send(node, bank, this.#order(legs, undefined), 5_000);
    if (error) throw error;
  }

  /** Adds funds to all accounts, and then repeats some orders with keys. Without its key, each would now succeed. */
  async repeatKeys(node: ShardNode, bank: Bank): Promise<void> {
    const keyed = shuffle(
      this.#random,
      this.#orders.filter(({ key }) => key),
    ).slice(0, 12);
    const credits = Array.from({ length: accountCount }, (_, account) => ({ account, amount: 20 }));
    await this.#send(node, bank, this.#order(credits, undefined), 5_000);
    await Promise.all(keyed.map((order) => this.#send(node, bank, order, 5_000)));
  }

  #order(legs: readonly Omit<Command, "id">[], key: string | undefined): Order {
    const id = `o${++this.#ids}`;
    const order = { id, key, commands: legs.map((leg) => ({ ...leg, id })), calls: [] };
    this.#orders.push(order);
    return order;
  }

  /** Adds a call to the report. Returns the function that ends it. */
  #report(op: string): (outcome: Operation["outcome"]) => void {
    const { world } = this.#cluster.stage;
    const begun = { process: String(this.#history.length), input: { op }, invokedAt: world.now };
    const at = this.#history.push({ ...begun, outcome: "unknown" }) - 1;
    return (outcome) => (this.#history[at] = { ...begun, completedAt: world.now, outcome });
  }

  /** Resolves with the call's error, if it has one. */
  async #send(node: ShardNode, bank: Bank, order: Order, timeoutMs: number): Promise<Error | undefined> {
    const cluster = this.#cluster;
    const { stage } = cluster;
    const { ledger, coordinator } = bank;
    const { id, key, commands } = order;
    const call: Call = { invokedAt: stage.world.now, outcome: "unknown" };
    order.calls.push(call);
    this.#open.set(call, node);
    const end = this.#report(commands.length > 1 ? "transfer" : "change");
    const choiceOf = (command: Command): { shard: number } => ({ shard: cluster.recordOf(command).number });
    let error: (Error & { mayCommit?: boolean }) | undefined;
    const result = await (commands.length > 1
      ? commitAll(
          coordinator,
          commands.map((command) => ledger.stage(command, choiceOf(command))),
          { key, timeoutMs },
        )
      : ledger.propose(commands[0]!, { key, timeoutMs, ...choiceOf(commands[0]!) })
    ).catch((thrown: Error): undefined => {
      error = thrown;
    });
    this.#open.delete(call);
    if (!cluster.isAlive(node)) return error;
    Object.assign(call, { completedAt: stage.world.now, outcome: outcomeOf(error), result });
    end(call.outcome === "ok" || call.outcome === "unknown" ? call.outcome : "failed");
    stage.world.trace?.add({
      what: "note",
      node: node.host.id,
      text: `${id} ${key}: ${error ?? result ?? "ok"}`,
    });
    if (error && ["failed", "unknown"].includes(call.outcome) && !expectedErrors.includes(error.name))
      stage.violate("unexpected error", `${id} on ${node.host.id}: ${error.stack}`);
    if (typeof result === "string" && !result.startsWith(`${id}:`))
      stage.violate("wrong result", `${id} has got the result of ${result}`);
    if (!error && commands.length > 1) this.#checkVisible(order);
    // Another node reads at once, because a replica that is behind soon catches up.
    const { account } = commands.at(-1)!;
    if (!error && this.#random.float() < 0.5)
      stage.world.on(pick(this.#random, cluster.ids), (other) => {
        if (other.bank) void this.#read(other, other.bank, account, 3_000);
      });
    return error;
  }

  #checkVisible({ id, commands }: Order): void {
    for (const command of commands) {
      const { name, byName } = this.#cluster.recordOf(command);
      if (!byName.values().some((change) => change.id === id))
        this.#cluster.stage.violate(
          "not visible",
          `commitAll of ${id} has resolved before ${name} has applied it`,
        );
    }
  }

  async #read(node: ShardNode, { ledger }: Bank, account: number, timeoutMs: number): Promise<void> {
    const { world } = this.#cluster.stage;
    const shard = this.#cluster.recordOf({ account });
    const [invokedAt, end] = [world.now, this.#report("read")];
    const last = await ledger.read({ account }, { shard: shard.number, timeoutMs }).catch(() => undefined);
    if (last === undefined || !this.#cluster.isAlive(node)) return;
    end("ok");
    this.#reads.push(this.#step(shard, "read", invokedAt, world.now, shard.numberOf(last)));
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
    for (const order of this.#orders)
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
    this.judgeEffects();
    for (const [key, orders] of Map.groupBy(this.#orders, (order) => order.key))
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
    for (const { id, key, commands, calls } of this.#orders)
      for (const command of commands) {
        const own = changes(command);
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

function outcomeOf(error: (Error & { mayCommit?: boolean }) | undefined): Call["outcome"] {
  if (error === undefined) return "ok";
  if (error.name === "RefusedError") return "refused";
  if (error.name === "KeyReusedError") return "reused";
  return error.mayCommit ? "unknown" : "failed";
}
