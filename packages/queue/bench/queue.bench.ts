// Jobs that are put, confirmed and done, with durable writes: one node of each, and three of ours; by AMQP beside RabbitMQ. And what
// it costs that others wait.
import { type Bench, type Figures, opsPerSecond } from "@coterie/bench";
import { BullMq, hasRedis } from "./bullmq.ts";
import { Members } from "./members.ts";
import { AmqpBroker, hasRabbitMq } from "./rabbitmq.ts";
import { waitingQueue } from "./waiting.ts";

export const peers: Readonly<Record<string, string>> = {
  amqplib: "2.4.4",
  bullmq: "6.7.12",
  ioredis: "6.2.0",
};

interface Contender extends AsyncDisposable {
  load(inFlight: number, durationMs: number): Promise<Figures>;
}

/** `--quick`: one round. `--amqp`: only the broker beside RabbitMQ. */
export async function run(bench: Bench): Promise<void> {
  const [rounds, durationMs] = bench.args.includes("--quick") ? [1, 1_000] : [5, 2_000];
  await using rabbitmq = await startRabbitMq(bench);
  const load: Load = { rounds, durationMs, rabbitmq };
  if (!bench.args.includes("--amqp")) await compareEmbedded(bench, load);
  await compareBrokers(bench, load);
}

interface Load {
  readonly rounds: number;
  readonly durationMs: number;
  readonly rabbitmq: AmqpBroker | undefined;
}

const inFlights = [1, 16, 64];
const jobs = { unit: "jobs/s", better: "higher" } as const;

async function compareEmbedded(bench: Bench, { rounds, durationMs, rabbitmq }: Load): Promise<void> {
  await using one = await Members.start(1);
  await using three = await Members.start(3);
  await using bullmq = await startBullMq(bench, "always");
  await using relaxed = await startBullMq(bench, "everysec");
  const others = { "RabbitMQ quorum queue": rabbitmq, BullMQ: bullmq, "BullMQ, synced each second": relaxed };
  const rate = (contender: Contender, inFlight: number) => async (): Promise<number> =>
    (await contender.load(inFlight, durationMs)).perSecond;
  for (const count of [1_000, rounds === 1 ? 100_000 : 1_000_000]) {
    const step = waitingQueue(count);
    await bench.compare({
      case: `state machine, ${count.toLocaleString("en-US")} messages waiting`,
      unit: "messages/s",
      better: "higher",
      rounds,
      ours: () =>
        opsPerSecond((n) => {
          for (let i = 0; i < n; i++) step();
        }),
      peers: {},
    });
  }
  for (const inFlight of inFlights) {
    await bench.compare({
      ...jobs,
      case: `one node, ${inFlight} jobs in flight`,
      rounds,
      ours: rate(one, inFlight),
      peers: Object.fromEntries(
        Object.entries(others).map(([name, other]) => [name, other && rate(other, inFlight)]),
      ),
    });
    await bench.compare({
      ...jobs,
      case: `three nodes, ${inFlight} jobs in flight`,
      rounds,
      ours: rate(three, inFlight),
      peers: {},
    });
  }
}

async function compareBrokers(bench: Bench, { rounds, durationMs, rabbitmq }: Load): Promise<void> {
  await using broker = await startBroker(bench);
  if (broker === undefined) return;
  for (const inFlight of inFlights) {
    const rate = (contender: AmqpBroker, type: "quorum" | "classic") => async (): Promise<number> =>
      (await contender.load(inFlight, durationMs, type)).perSecond;
    await bench.compare({
      ...jobs,
      case: `@coterie/broker, one node, ${inFlight} jobs in flight`,
      rounds,
      ours: rate(broker, "quorum"),
      peers: {
        "RabbitMQ quorum queue": rabbitmq && rate(rabbitmq, "quorum"),
        "RabbitMQ classic queue": rabbitmq && rate(rabbitmq, "classic"),
      },
    });
  }
}

async function startBroker(bench: Bench): Promise<AmqpBroker | undefined> {
  const amqplib = await bench.peer("amqplib");
  return amqplib && AmqpBroker.ours(amqplib);
}

async function startRabbitMq(bench: Bench): Promise<AmqpBroker | undefined> {
  const amqplib = await bench.peer("amqplib");
  if (amqplib && hasRabbitMq()) return AmqpBroker.rabbitMq(amqplib);
  bench.note("RabbitMQ is not measured: install rabbitmq-server, or set RABBITMQ_SERVER to its path");
  return undefined;
}

async function startBullMq(bench: Bench, sync: "always" | "everysec"): Promise<BullMq | undefined> {
  const bullmq = await bench.peer("bullmq");
  if (bullmq && hasRedis()) return BullMq.start(bullmq, sync);
  bench.note("BullMQ is not measured: install redis-server");
  return undefined;
}
