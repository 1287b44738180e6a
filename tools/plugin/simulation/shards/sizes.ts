// Calls whose sizes and counts reach the fixed limits of services. The usual checks judge their results and events in full.
import { type Random, sleep } from "@coterie/host";
import { pick, shuffle } from "@coterie/simulation";
import { type Command, paddingOf } from "./accounts.ts";
import type { Order } from "./calls.ts";
import { type CallError, type Leg, outcomeOf } from "./clients.ts";
import type { ShardNode } from "./cluster.ts";
import type { Run } from "./run.ts";

/** The groups of limits. A world reaches at most one, so that it stays cheap. */
export const sizes = ["pages", "bytes", "keys", "legs", "commands", "prepared", "shards"] as const;

const [pageEvents, pageBytes] = [1_000, 262_144];
const keyLengthMax = 1_024;
const commandBytesMax = 1_048_576;
/** The results that a session, and a node's calls, keep for repeats. */
const answersMax = 1_024;
/** Where texts, stored responses, batches and the pieces of an encoded value change their form. */
const byteLimits = [128, 4_096, 8_192, 16_384, 65_536, 262_144];
const timeoutMs = 20_000;

/** Makes the calls of the world's group of limits on one node. */
export async function reachLimits(
  run: Run,
  node: Required<ShardNode>,
  { mustSucceed = false } = {},
): Promise<void> {
  const size = sizes.find((one) => one === run.cluster.settings.sizes);
  if (size === undefined) return;
  run.cluster.stage.count(`limits of ${size}`);
  await new LargeCalls(run, node, mustSucceed)[size]();
}

const listOf = <Item>(length: number, itemAt: (at: number) => Item): Item[] =>
  Array.from({ length }, (_, at) => itemAt(at));

class LargeCalls {
  readonly #run: Run;
  readonly #node: Required<ShardNode>;
  readonly #random: Random;
  readonly #mustSucceed: boolean;
  /** This account and the higher ones are unused. */
  readonly #account: number;

  constructor(run: Run, node: Required<ShardNode>, mustSucceed: boolean) {
    [this.#run, this.#node, this.#random, this.#mustSucceed] = [run, node, run.random, mustSucceed];
    this.#account = (mustSucceed ? 20_000 : 10_000) + run.clients.drawAccount();
  }

  /** Events that fill a page of the feed, by their number and by their bytes. */
  async pages(): Promise<void> {
    const lists = [
      listOf(this.#near(pageEvents), () => 0),
      listOf(2 * pageEvents + this.#random.between(1, 300), () => 0),
      listOf(7, () => this.#near(pageBytes / 4)),
      [0, this.#near(pageBytes), 0, pageBytes + 1_000, 0],
    ];
    for (const eventBytes of shuffle(this.#random, lists))
      await this.#send(this.#keyed([{ account: this.#account, amount: 1, eventBytes }]));
  }

  /** Large commands, results, refusals and answers. Each call is repeated, so that the outcome also comes from its key. */
  async bytes(): Promise<void> {
    const { clients } = this.#run;
    for (const limit of byteLimits) {
      const [account, replyBytes] = [this.#account + limit, this.#near(limit)];
      for (const amount of [1, -100]) {
        const legs: Leg[] = [{ account, amount, replyBytes, note: this.#note(this.#near(limit)) }];
        if (this.#random.float() < 0.3) legs.push({ account: account + 1, amount: 1 });
        await this.#sendAndVary(this.#keyed(legs));
      }
      this.#expectSuccess(
        "a read",
        await clients.read(this.#node, this.#node.bank, { account, replyBytes }, timeoutMs),
      );
    }
    const large = (bytes: number): Leg => ({ account: this.#account, amount: 1, note: paddingOf("", bytes) });
    await this.#send(this.#keyed([large(commandBytesMax - 1_000)]));
    await this.#expectError("CommandTooLargeError", undefined, [
      { ...large(commandBytesMax), id: "too large" },
    ]);
  }

  /** Long keys that differ in one character. */
  async keys(): Promise<void> {
    const { clients } = this.#run;
    const [one, other] = [
      { account: this.#account, amount: 1 },
      { account: this.#account + 1, amount: 1 },
    ];
    for (const legs of [[one], [one, other]])
      for (const length of [65, 257, keyLengthMax]) {
        const stem = paddingOf(clients.newKey(), length);
        const keys = [stem, ...[0, length >> 1, length - 1].map((at) => [...stem].with(at, "é").join(""))];
        const orders = keys.map((key) => clients.order(legs, key));
        for (let round = 0; round < 2; round++) await Promise.all(orders.map((order) => this.#send(order)));
      }
    for (const legs of [[one], [one, other]])
      await this.#expectError(
        "OptionError",
        "k".repeat(keyLengthMax + 1),
        legs.map((leg) => ({ ...leg, id: "long key" })),
      );
  }

  /** Transactions with many commands. The last one of each decides whether it is refused. */
  async legs(): Promise<void> {
    for (const count of [70, pick(this.#random, [300, 2_200])])
      for (const amount of [1, -100]) {
        const legs = listOf(count, (at) => ({
          account: this.#account + at,
          amount: at === count - 1 ? amount : 1,
        }));
        await this.#sendAndVary(this.#keyed(legs));
      }
  }

  /** More commands at once than a session has results for. Their keys fill a shard with the lower `keysMax`. */
  async commands(): Promise<void> {
    const orders = listOf(answersMax + 100, () => this.#keyed([{ account: this.#account, amount: 1 }]));
    for (let round = 0; round < 2; round++) await Promise.all(orders.map((order) => this.#send(order)));
  }

  /** Many transactions stay prepared in one shard, and want more than its account has. Some are repeated in that time. */
  async prepared(): Promise<void> {
    const { cluster, clients } = this.#run;
    const [account, count] = [this.#account, pick(this.#random, [70, 140, 270])];
    await this.#send(clients.order([{ account, amount: count - 8 }], undefined));
    cluster.recordOf({ account }).commitsWaitUntilMs = cluster.stage.world.now + 900;
    const orders = listOf(count, () =>
      this.#keyed([
        { account, amount: -1 },
        { account: account + 1, amount: 1 },
      ]),
    );
    const sent = orders.map((order) => this.#send(order));
    await sleep(this.#node.host.clock, 500);
    await Promise.all([
      ...sent,
      ...[...orders.slice(0, 3), ...orders.slice(-10)].map((order) => this.#send(order)),
    ]);
  }

  /** One transaction in all shards of a cluster that has many. */
  async shards(): Promise<void> {
    const legs = this.#run.cluster.shards.map(({ number }) => ({
      account: this.#account + number,
      amount: 1,
    }));
    await this.#sendAndVary(this.#keyed(legs));
  }

  #near(limit: number): number {
    return limit + pick(this.#random, [-1, 0, 1, this.#random.between(-80, 80)]);
  }

  #note(length: number): NonNullable<Command["note"]> {
    const forms = [
      () => paddingOf("note", length),
      () => Uint8Array.from({ length }, (_, at) => at % 251),
      () => listOf(length >> 2, (at) => at),
    ];
    return pick(this.#random, forms)();
  }

  #keyed(legs: readonly Leg[]): Order {
    return this.#run.clients.order(legs, this.#run.clients.newKey());
  }

  async #send(order: Order): Promise<CallError | undefined> {
    const error = await this.#run.clients.send(this.#node, this.#node.bank, order, timeoutMs);
    if (error?.name !== "RefusedError" && !(error?.name === "BusyError" && this.#mayBeFull(order)))
      this.#expectSuccess(order.id, error);
    return error;
  }

  #mayBeFull({ commands }: Order): boolean {
    const { cluster, clients, operator } = this.#run;
    const keysIn = (shard: unknown): number =>
      clients.calls.orders.filter(
        (one) => one.key && one.commands.some((leg) => cluster.recordOf(leg) === shard),
      ).length;
    return commands.some((leg) => keysIn(cluster.recordOf(leg)) > operator.release.options.keysMax);
  }

  #expectSuccess(what: string, error: CallError | undefined): void {
    if (error && this.#mustSucceed)
      this.#run.cluster.stage.violate("limit", `${what} fails within the limits: ${error}`);
  }

  /** Sends an order twice. Its key must then be refused for commands that differ only at their very end. */
  async #sendAndVary(order: Order): Promise<void> {
    const { cluster } = this.#run;
    const beganMs = cluster.stage.world.now;
    await this.#send(order);
    const error = await this.#send(order);
    // Without an outcome in all its shards, or after it has expired, the key is free.
    const hasKey = error === undefined || (outcomeOf(error) === "refused" && order.commands.length === 1);
    if (!hasKey || !this.#mustSucceed || cluster.stage.world.now - beganMs > cluster.lowest.keyTimeoutMs / 4)
      return;
    await this.#expectError(
      "KeyReusedError",
      order.key,
      order.commands.with(-1, varied(order.commands.at(-1)!)),
    );
  }

  /** The model does not know these commands, so it relies on the error, and a healthy cluster must give that. */
  async #expectError(name: string, key: string | undefined, commands: readonly Command[]): Promise<void> {
    if (!this.#mustSucceed) return;
    const { clients, cluster } = this.#run;
    const error = await clients.perform(this.#node.bank, { key, commands }, timeoutMs).then(
      () => undefined,
      (thrown: CallError) => thrown,
    );
    if (error?.name !== name || error.mayCommit)
      cluster.stage.violate(
        "limit",
        `"${commands[0]!.id}" must get ${name}, but gets ${error?.name ?? "a result"}`,
      );
  }
}

function varied(command: Command): Command {
  const { note, amount } = command;
  if (note === undefined) return { ...command, amount: amount + 1 };
  return {
    ...command,
    note: typeof note === "string" ? `${note.slice(0, -1)}!` : note.with(-1, note.at(-1)! + 1),
  };
}
