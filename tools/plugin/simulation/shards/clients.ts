// The clients' calls, and the checks that need only one result.
import { commitAll } from "@coterie/commit";
import type { Random } from "@coterie/host";
import { type Operation, pick, shuffle } from "@coterie/simulation";
import { type Answer, type Command, paddingOf, type Query, type Result } from "./accounts.ts";
import { type Call, Calls, type Order } from "./calls.ts";
import type { Bank, Cluster, ShardNode } from "./cluster.ts";

export type Leg = Omit<Command, "id">;
export type CallError = Error & { readonly mayCommit?: boolean; readonly reason?: string };

const accountCount = 6;
/** The errors that a call may have under faults. */
const expectedErrors = ["TimeoutError", "BusyError", "StoppedError", "MemberRefusedError"];

export class Clients {
  readonly calls: Calls;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #history: Operation<unknown>[];
  /** The calls that have not ended, with their processes. */
  readonly #open: Map<Call, ShardNode> = new Map();

  constructor(cluster: Cluster, history: Operation<unknown>[]) {
    this.calls = new Calls(cluster);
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
    const earlier = this.drawEarlier();
    if (kind === "read") void this.read(node, bank, { account: this.drawAccount() }, timeoutMs);
    else if (kind === "repeat" && earlier) void this.send(node, bank, earlier, timeoutMs);
    else if (kind === "reuse" && earlier && random.float() < 0.3)
      void this.send(node, bank, this.order(earlier.commands, earlier.key), timeoutMs);
    else if (kind === "transfer" && random.float() < 0.4) this.#repeatDuringCommit(node, bank);
    else {
      const key = random.float() < 0.7 ? this.newKey() : undefined;
      void this.send(node, bank, this.order(this.drawLegs(kind !== "change"), key), timeoutMs);
    }
  }

  drawAccount(): number {
    return this.#random.between(0, accountCount - 1);
  }

  drawLegs(isTransfer: boolean): Leg[] {
    const random = this.#random;
    const [account, amount] = [this.drawAccount(), random.between(1, 5)];
    if (!isTransfer) return [{ account, amount: random.float() < 0.4 ? amount : -amount }];
    const to = (account + random.between(1, accountCount - 1)) % accountCount;
    return [
      { account, amount: -amount },
      { account: to, amount },
    ];
  }

  /** A recent order with a key. */
  drawEarlier(): Order | undefined {
    const random = this.#random;
    return this.calls.orders.filter(({ key }) => key).at(-random.between(1, pick(random, [2, 12])));
  }

  newKey(): string {
    return `k${this.calls.orders.length + 1}`;
  }

  /** One shard gets a transfer's commit late. Once the other has applied it, other nodes repeat the call. */
  #repeatDuringCommit(node: ShardNode, bank: Bank): void {
    const [cluster, random] = [this.#cluster, this.#random];
    const { world } = cluster.stage;
    const account = this.drawAccount();
    const [prompt, late] = [
      { account, amount: 1 },
      { account: account + 1, amount: 1 },
    ];
    const order = this.order(shuffle(random, [prompt, late]), this.newKey());
    const untilMs = world.now + pick(random, [150, 500, 1_500]);
    cluster.recordOf(late).commitsWaitUntilMs = untilMs;
    void this.send(node, bank, order, 3_000);
    const repeat = (): void => {
      if (world.now >= untilMs) return;
      if (!this.#isApplied(order.id, prompt)) return world.at(world.now + 20, repeat);
      cluster.stage.count("repeat during a commit");
      for (const other of shuffle(
        random,
        cluster.serving.filter((one) => one !== node),
      ).slice(0, 2))
        world.on(other.host.id, () => void this.send(other, other.bank, order, 3_000));
    };
    repeat();
  }

  /** Makes calls that nothing refuses, and that reach each shard. Throws unless they succeed. */
  async probe(node: ShardNode, bank: Bank, more: Partial<Leg> = {}): Promise<void> {
    const legs = this.#cluster.shards.map(({ number }) => ({ account: number, amount: 1, ...more }));
    const error = await this.#credit(node, bank, legs);
    if (error) throw error;
  }

  async #credit(node: ShardNode, bank: Bank, legs: readonly Leg[]): Promise<Error | undefined> {
    const orders = (bank.coordinator ? [legs] : legs.map((leg) => [leg])).map((one) =>
      this.order(one, undefined),
    );
    return (await Promise.all(orders.map((order) => this.send(node, bank, order, 5_000)))).find(Boolean);
  }

  /** Adds funds to all accounts, and then repeats some orders with keys. Without its key, each would now succeed. */
  async repeatKeys(node: ShardNode, bank: Bank): Promise<void> {
    const keyed = shuffle(
      this.#random,
      this.calls.orders.filter(({ key }) => key),
    ).slice(0, 12);
    await this.#credit(
      node,
      bank,
      Array.from({ length: accountCount }, (_, account) => ({ account, amount: 20 })),
    );
    await Promise.all(keyed.map((order) => this.send(node, bank, order, 5_000)));
  }

  order(legs: readonly Leg[], key: string | undefined, cause?: Order): Order {
    const id = `o${this.calls.orders.length + 1}`;
    const order = { id, key, commands: legs.map((leg) => ({ ...leg, id })), calls: [], cause };
    this.calls.orders.push(order);
    return order;
  }

  /** Adds a call to the report. Returns the function that ends it. */
  #report(op: string): (outcome: Operation["outcome"]) => void {
    const { world } = this.#cluster.stage;
    const begun = { process: String(this.#history.length), input: { op }, invokedAt: world.now };
    const at = this.#history.push({ ...begun, outcome: "unknown" }) - 1;
    return (outcome) => (this.#history[at] = { ...begun, completedAt: world.now, outcome });
  }

  /** Makes a call without recording it. */
  perform(
    { ledger, coordinator }: Bank,
    { key, commands }: Pick<Order, "key" | "commands">,
    timeoutMs: number,
  ): Promise<Result | undefined> {
    if (commands.length === 1) return ledger.propose(commands[0]!, { key, timeoutMs });
    const staged = commands.map((command) => ledger.stage(command));
    return commitAll(coordinator!, staged, { key, timeoutMs }).then(() => undefined);
  }

  /** Resolves with the call's error, if it has one. */
  async send(node: ShardNode, bank: Bank, order: Order, timeoutMs: number): Promise<CallError | undefined> {
    const cluster = this.#cluster;
    const { stage } = cluster;
    const { id, key, commands } = order;
    const call: Call = { invokedAt: stage.world.now, outcome: "unknown" };
    order.calls.push(call);
    this.#open.set(call, node);
    const end = this.#report(commands.length > 1 ? "transfer" : "change");
    let error: CallError | undefined;
    const result = await Promise.try(() => this.perform(bank, order, timeoutMs)).catch(
      (thrown: Error): undefined => {
        error = thrown;
      },
    );
    this.#open.delete(call);
    if (!cluster.isAlive(node)) return error;
    Object.assign(call, { completedAt: stage.world.now, outcome: outcomeOf(error), result: result?.name });
    end(call.outcome === "ok" || call.outcome === "unknown" ? call.outcome : "failed");
    const text = `${id} ${key}: ${error ?? result?.name ?? "ok"}`.slice(0, 300);
    stage.world.trace?.add({ what: "note", node: node.host.id, text });
    if (error) this.#checkError(node, order, error);
    else if (commands.length > 1) this.#checkVisible(order);
    else if (!result?.name.startsWith(`${id}:`))
      stage.violate("wrong result", `${id} has got the result of ${result?.name}`);
    else if (result.padding !== paddingOf(result.name, commands[0]!.replyBytes))
      stage.violate("wrong result", `the result of ${id} has other content`);
    // Another node reads at once, because a replica that is behind soon catches up.
    const { account } = commands.at(-1)!;
    if (!error && this.#open.size < 50 && this.#random.float() < 0.5)
      stage.world.on(pick(this.#random, cluster.ids), (other) => {
        if (other.bank) void this.read(other, other.bank, { account }, 3_000);
      });
    return error;
  }

  #checkError(node: ShardNode, { id, commands }: Order, error: CallError): void {
    const { stage } = this.#cluster;
    const outcome = outcomeOf(error);
    const isReason = ({ replyBytes }: Command): boolean =>
      error.reason!.endsWith(`): ${paddingOf(id, replyBytes)}`);
    if (outcome === "refused" && !commands.some(isReason))
      stage.violate("wrong refusal", `${id} has got another reason: ${error.reason!.slice(0, 100)}`);
    const isEarly = error.name === "MembersBehindError" && commands.some(({ since }) => since);
    const isExcused = isEarly || expectedErrors.includes(error.name) || this.#cluster.mistake;
    if (["failed", "unknown"].includes(outcome) && !isExcused)
      stage.violate("unexpected error", `${id} on ${node.host.id}: ${error.stack}`);
  }

  #isApplied(id: string, leg: Leg): boolean {
    const { byName } = this.#cluster.recordOf(leg);
    return byName.values().some((change) => change.id === id && change.account === leg.account);
  }

  #checkVisible({ id, commands }: Order): void {
    const missing = commands.find((command) => !this.#isApplied(id, command));
    if (missing === undefined) return;
    const { name } = this.#cluster.recordOf(missing);
    this.#cluster.stage.violate(
      "not visible",
      `commitAll of ${id} has resolved before ${name} has applied it`,
    );
  }

  /** Resolves with the read's error, if it has one. */
  async read(
    node: ShardNode,
    { ledger }: Bank,
    query: Query,
    timeoutMs: number,
  ): Promise<CallError | undefined> {
    const [invokedAt, end] = [this.#cluster.stage.world.now, this.#report("read")];
    const answer = await ledger.read(query, { timeoutMs }).catch((error: Error) => ({ error }));
    if ("error" in answer) return answer.error;
    if (!this.#cluster.isAlive(node)) return undefined;
    end("ok");
    const why = this.#whyWrong(query, answer);
    if (why)
      this.#cluster.stage.violate("wrong answer", `${JSON.stringify(query)} on ${node.host.id}: ${why}`);
    this.calls.onRead(this.#cluster.recordOf(query), invokedAt, answer.name);
    return undefined;
  }

  #whyWrong(query: Query, { name, padding, total, amounts }: Answer): string | undefined {
    const shard = this.#cluster.recordOf(query);
    const change = name === "" ? { total: 0, amounts: [] } : shard.byName.get(name);
    if (change === undefined) return `${name} is no change of ${shard.name}`;
    const expected = query.since ? 100 * change.total : change.total;
    if (total !== expected) return `the total after ${name} is ${total}, not ${expected}`;
    if (padding !== paddingOf(name, query.replyBytes)) return "it has other content";
    // A query that sorts the state answers in its own order, so the list is judged again after the rollback.
    if (this.#cluster.mistake?.is === "sortingQuery" || String(amounts) === String(change.amounts))
      return undefined;
    return `the first amounts after ${name} are ${amounts}, not ${change.amounts}`;
  }
}

export function outcomeOf(error: CallError | undefined): Call["outcome"] {
  if (error === undefined) return "ok";
  if (error.name === "RefusedError") return "refused";
  if (error.name === "KeyReusedError") return "reused";
  return error.mayCommit ? "unknown" : "failed";
}
