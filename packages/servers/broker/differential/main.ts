// Sends the same scenarios and random operations to RabbitMQ 4.2 and to this broker, and compares the answers, including errors.
// `rabbitmq-server` must be on the PATH.
//
// usage: npm run nx -- differential @coterie/broker [--operations 300] [--seed 1]
import { deepStrictEqual, ok } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual, parseArgs } from "node:util";
import { type Random, seededRandom } from "@coterie/host";
import { type ChannelModel, type ConfirmChannel, connect, type GetMessage, type Message } from "amqplib";
import type { BrokerHandle } from "../src/index.ts";
import { Brokers } from "../test/support/brokers.ts";
import { differences } from "./differences.ts";
import { checkFederation } from "./federation.ts";
import { hasRabbitMq, RabbitMq } from "./rabbitmq.ts";
import { type Scenario, scenarios } from "./scenarios.ts";
import { plain, Session, type Subject } from "./session.ts";

/** A client that records the result of each operation. */
class RecordingClient {
  readonly #connection: ChannelModel;
  #channel: ConfirmChannel;
  #error: Error | undefined;
  #returned: unknown[] = [];
  readonly #held: GetMessage[] = [];

  private constructor(connection: ChannelModel, channel: ConfirmChannel) {
    this.#connection = connection;
    this.#channel = channel;
    this.#listen();
  }

  static async open(address: string): Promise<RecordingClient> {
    const connection = await connect(`amqp://${address}`);
    connection.on("error", () => {});
    return new RecordingClient(connection, await connection.createConfirmChannel());
  }

  #listen(): void {
    this.#error = undefined;
    this.#channel.on("error", (error: Error) => {
      this.#error = error;
    });
    this.#channel.on("return", (message: Message) => this.#returned.push(plain(message)));
  }

  /** Returns the result, or the code with which the broker closes the channel. */
  async ask(operation: Operation): Promise<unknown> {
    this.#returned = [];
    let result: unknown;
    try {
      result = await operation(this.#channel, this.#held);
    } catch {
      // The channel's error event has the reason.
    }
    if (this.#error === undefined) return { result, returned: this.#returned };
    const { code } = this.#error as Error & { readonly code?: number };
    this.#held.length = 0;
    this.#channel = await this.#connection.createConfirmChannel();
    this.#listen();
    // RabbitMQ requeues unacknowledged messages a moment later.
    await sleep(20);
    return { code };
  }

  async close(): Promise<void> {
    await this.#connection.close();
  }
}

type Operation = (channel: ConfirmChannel, held: GetMessage[]) => Promise<unknown>;

const pick = <Item>(random: Random, items: readonly Item[]): Item =>
  items[random.between(0, items.length - 1)]!;

const kinds = ["direct", "fanout", "topic", "headers"];
const keys = ["", "a", "a.b", "a.b.c", "b", "a..b"];
const patterns = [...keys, "#", "*", "a.*", "#.b", "a.#", "*.b.*", "#.b.#"];
const headers = [{}, { a: 1 }, { a: "1" }, { a: 1, b: true }, { b: true, "x-c": 1 }];
const copies = ["a", "a.b", "q2", "q3"];
const matches = [{}, { "x-match": "any" }, { "x-match": "all" }, { "x-match": "any-with-x" }];
const queueArguments = [
  {},
  {},
  {},
  { "x-max-length": 2 },
  { "x-max-length": 1, "x-overflow": "reject-publish" },
  { "x-max-priority": 3 },
  { "x-message-ttl": -1 },
  { "x-max-length": "many" },
];

const usual: Readonly<Record<string, object>> = {
  q2: { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead" },
  q3: { "x-dead-letter-exchange": "e1", "x-max-length": 2 },
};

/** Draws an operation. There are few names, so that operations interact; some are invalid. */
function draw(random: Random, number: number): readonly [name: string, Operation] {
  const queue = pick(random, ["q1", "q2", "q3", "dead", "none"]);
  const exchange = pick(random, ["e1", "e2", "e3", "amq.topic"]);
  const flag = random.float() < 0.3;
  const key = pick(random, keys);
  const pattern = pick(random, patterns);
  const matching = { ...pick(random, matches), ...pick(random, headers) };
  const properties = {
    headers: pick(random, headers),
    priority: random.between(0, 5),
    correlationId: `${number}`,
    mandatory: flag,
    ...pick(random, [{}, {}, { CC: pick(random, copies) }, { BCC: pick(random, copies) }]),
  };
  const publish = async (channel: ConfirmChannel, to: string, by: string): Promise<unknown> => {
    let isAccepted = true;
    channel.publish(to, by, Buffer.from(`${number}`), properties, (error) => {
      isAccepted = !error;
    });
    await channel.waitForConfirms().catch(() => {});
    // RabbitMQ drops excess messages a moment later.
    await sleep(2);
    return isAccepted;
  };
  const settled = async (channel: ConfirmChannel, held: GetMessage[], how: "ack" | "nack" | "reject") => {
    const message = held.splice(random.between(0, Math.max(0, held.length - 1)), 1)[0];
    if (message === undefined) return null;
    if (how === "ack") channel.ack(message);
    else channel[how](message, ...((how === "nack" ? [false, flag] : [flag]) as [boolean]));
    await channel.prefetch(0);
    await sleep(2);
    return how;
  };
  const operations: Readonly<Record<string, readonly [weight: number, Operation]>> = {
    "declare an exchange": [
      4,
      (channel) => channel.assertExchange(exchange, kinds[exchange.charCodeAt(1) % 4]!),
    ],
    "declare it otherwise": [
      1,
      (channel) => channel.assertExchange(exchange, pick(random, kinds), { internal: flag }),
    ],
    "ask for an exchange": [1, (channel) => channel.checkExchange(exchange)],
    "delete an exchange": [1, (channel) => channel.deleteExchange(exchange, { ifUnused: flag })],
    "declare a queue": [6, (channel) => channel.assertQueue(queue, { arguments: usual[queue] })],
    "declare one with arguments": [
      3,
      (channel) => channel.assertQueue(queue, { arguments: pick(random, queueArguments) }),
    ],
    "ask for a queue": [2, (channel) => channel.checkQueue(queue)],
    "delete a queue": [
      1,
      (channel) => channel.deleteQueue(queue, { ifUnused: flag, ifEmpty: random.float() < 0.5 }),
    ],
    "purge a queue": [1, (channel) => channel.purgeQueue(queue)],
    "bind a queue": [8, (channel) => channel.bindQueue(queue, exchange, pattern, matching)],
    "unbind a queue": [2, (channel) => channel.unbindQueue(queue, exchange, pattern, matching)],
    "bind an exchange": [2, (channel) => channel.bindExchange(exchange, "e1", pattern)],
    "unbind an exchange": [1, (channel) => channel.unbindExchange(exchange, "e1", pattern)],
    publish: [12, (channel) => publish(channel, exchange, key)],
    "publish to a queue": [12, (channel) => publish(channel, "", queue)],
    get: [
      16,
      async (channel, held) => {
        const message = await channel.get(queue, { noAck: flag });
        if (message !== false && !flag) held.push(message);
        return message !== false && plain(message);
      },
    ],
    acknowledge: [6, (channel, held) => settled(channel, held, "ack")],
    "refuse, with others": [3, (channel, held) => settled(channel, held, "nack")],
    refuse: [3, (channel, held) => settled(channel, held, "reject")],
  };
  const all = Object.entries(operations).flatMap(([name, [weight, operation]]) =>
    Array.from({ length: weight }, () => [`${name}: ${queue}, ${exchange}, ${pattern}`, operation] as const),
  );
  return pick(random, all);
}

async function answersOf(address: string, count: number, seed: string): Promise<readonly Answer[]> {
  const client = await RecordingClient.open(address);
  const random = seededRandom(seed);
  const answers: Answer[] = [];
  for (let i = 0; i < count; i++) {
    const [name, operation] = draw(random.fork(`${i}`), i);
    answers.push([`operation ${i}, ${name}`, await client.ask(operation)]);
  }
  await client.close();
  return answers;
}

type Answer = readonly [operation: string, answer: unknown];

async function observe(subject: Subject, scenario: Scenario, name: string): Promise<unknown> {
  await using session = await Session.open(subject.address);
  const result = await scenario(session, name, subject).catch(async (error) => {
    await sleep(50);
    if (session.code === undefined) throw error;
  });
  return { result, code: session.code };
}

/** Prints the scenarios with unexpected results, and returns their number. */
async function compareScenarios(original: Subject, ours: Subject): Promise<number> {
  let unexpected = 0;
  const waiting = Object.entries({ ...scenarios, ...differences }).entries();
  const work = async (): Promise<void> => {
    for (const [i, [title, scenario]] of waiting) {
      const results = await Promise.all(
        [original, ours].map((subject) => observe(subject, scenario, `s${i}`)),
      );
      if (isDeepStrictEqual(results[0], results[1]) !== title in differences) continue;
      unexpected++;
      console.log(
        `${title}\n  RabbitMQ: ${JSON.stringify(results[0])}\n  Coterie:  ${JSON.stringify(results[1])}`,
      );
    }
  };
  // Scenarios mostly wait, so a few run at once.
  await Promise.all([work(), work(), work()]);
  return unexpected;
}

async function main(): Promise<void> {
  const options = {
    operations: { type: "string", default: "300" },
    seed: { type: "string", default: "1" },
  } as const;
  const { operations, seed } = parseArgs({ options }).values;
  if (!hasRabbitMq) return console.log("Skipped: put rabbitmq-server on the PATH to compare with RabbitMQ.");
  await using brokers = await Brokers.start(1);
  await using original = await RabbitMq.start();
  const { address, admin } = brokers.nodes[0] as BrokerHandle;
  const unexpected = await compareScenarios(original, {
    address,
    putPolicy: (policy) => admin.putPolicy({ ...policy, vhost: "/" }),
    deletePolicy: (name) => admin.deletePolicy({ name, vhost: "/" }),
  });
  const [same, other] = [scenarios, differences].map((table) => Object.keys(table).length);
  console.log(`${same} scenarios must agree, and ${other} must differ: ${unexpected} did not.`);
  if (unexpected > 0) process.exitCode = 1;
  await checkFederation(original, address);
  console.log("RabbitMQ has federated an exchange.");
  const theirs = await answersOf(original.address, Number(operations), seed);
  const ours = await answersOf(address, Number(operations), seed);
  for (const [i, [name, answer]] of ours.entries()) deepStrictEqual([name, answer], theirs[i]);
  const text = JSON.stringify(ours);
  for (const part of ['"code":404', '"code":406', '"returned":[{', '"x-death"', '"redelivered":true'])
    ok(text.includes(part), `No operation has produced ${part}: use more --operations.`);
  console.log(`${operations} operations had the same results.`);
}

await main();
