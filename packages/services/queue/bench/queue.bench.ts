// Jobs that are put, confirmed and done, with durable writes: on three nodes, on one node, as tasks, and by AMQP. And what it costs
// that other messages wait.
import { type Bench, type Figures, opsPerSecond, redisVersion } from "@coterie/bench";
import { BullMq } from "./bullmq.ts";
import { Members } from "./members.ts";
import { JetStream, natsVersion } from "./nats.ts";
import { AmqpBroker, hasRabbitMq } from "./rabbitmq.ts";
import { waitingQueue } from "./waiting.ts";

export const peers: Readonly<Record<string, string>> = {
  "@nats-io/jetstream": "3.4.0",
  "@nats-io/transport-node": "3.4.0",
  amqplib: "2.4.4",
  bullmq: "6.7.12",
  ioredis: "6.2.0",
};

interface Contender extends AsyncDisposable {
  load(inFlight: number, durationMs: number): Promise<Figures>;
}

/** `--quick`: one round. `--summary`: only three nodes, and tasks. `--amqp`: only the broker and RabbitMQ. */
export async function run(bench: Bench): Promise<void> {
  const [rounds, durationMs] = bench.args.includes("--quick") ? [1, 1_000] : [5, 1_200];
  const isAmqp = bench.args.includes("--amqp");
  if (!isAmqp) {
    await compareReplicated(bench, { rounds, durationMs });
    await compareTasks(bench, { rounds, durationMs });
  }
  if (bench.args.includes("--summary")) return;
  await using rabbitmq = await startRabbitMq(bench, 1);
  const load: Load = { rounds, durationMs, rabbitmq };
  if (!isAmqp) await compareEmbedded(bench, load);
  await compareBrokers(bench, load);
}

interface Load {
  readonly rounds: number;
  readonly durationMs: number;
  readonly rabbitmq?: AmqpBroker | undefined;
}

const inFlights = [1, 16, 64];
const jobs = { unit: "jobs/s", better: "higher" } as const;

/** Compares warm servers: each contender first runs with many jobs, and then with one. */
async function warmUp(contenders: readonly (Contender | undefined)[], durationMs: number): Promise<void> {
  for (const contender of contenders)
    for (const inFlight of [64, 1]) await contender?.load(inFlight, durationMs);
}

/** Each contender confirms a job once a majority of three nodes has synced it. The peers' clients connect to the leader. */
async function compareReplicated(bench: Bench, { rounds, durationMs }: Load): Promise<void> {
  await using rabbitmq = await startRabbitMq(bench, 3);
  await using nats = await startNats(bench);
  await using three = await Members.start(3);
  await warmUp([three, rabbitmq, nats], durationMs);
  const rate = (contender: Contender | undefined, inFlight: number) =>
    contender && (async () => (await contender.load(inFlight, durationMs)).perSecond);
  await three.load(64, durationMs, "follower");
  for (const [role, inFlight] of [
    ["leader", 1],
    ["follower", 1],
    ["leader", 64],
  ] as const) {
    await bench.compare({
      ...jobs,
      case: `three nodes, in ${role === "leader" ? "the" : "a"} ${role}, ${inFlight} in flight`,
      rounds,
      ours: async () => (await three.load(inFlight, durationMs, role)).perSecond,
      peers: { "RabbitMQ quorum queue": rate(rabbitmq, inFlight), "NATS JetStream": rate(nats, inFlight) },
      ...(role === "leader" && inFlight === 1 && { target: 2 }),
    });
  }
  await using broker = await startBroker(bench, 3);
  if (broker === undefined) return;
  await warmUp([broker], durationMs);
  for (const inFlight of [1, 64])
    await bench.compare({
      ...jobs,
      case: `@coterie/broker, three nodes, ${inFlight} in flight`,
      rounds,
      ours: rate(broker, inFlight)!,
      peers: { "RabbitMQ quorum queue": rate(rabbitmq, inFlight) },
    });
}

/** One node of each, because Redis does not wait for its replicas. */
async function compareTasks(bench: Bench, { rounds, durationMs }: Load): Promise<void> {
  await using tasks = await Members.start(1, "tasks");
  await using bullmq = await startBullMq(bench, "always");
  await warmUp([tasks, bullmq], durationMs);
  for (const inFlight of [1, 64])
    await bench.compare({
      ...jobs,
      case: `@coterie/tasks, one node, ${inFlight} in flight`,
      rounds,
      ours: async () => (await tasks.load(inFlight, durationMs)).perSecond,
      peers: { BullMQ: bullmq && (async () => (await bullmq.load(inFlight, durationMs)).perSecond) },
    });
}

async function compareEmbedded(bench: Bench, { rounds, durationMs, rabbitmq }: Load): Promise<void> {
  await using one = await Members.start(1);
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
  }
}

async function compareBrokers(bench: Bench, { rounds, durationMs, rabbitmq }: Load): Promise<void> {
  await using broker = await startBroker(bench, 1);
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

async function startBroker(bench: Bench, count: number): Promise<AmqpBroker | undefined> {
  const amqplib = await bench.peer("amqplib");
  return amqplib && AmqpBroker.ours(amqplib, count);
}

async function startRabbitMq(bench: Bench, count: number): Promise<AmqpBroker | undefined> {
  const amqplib = await bench.peer("amqplib");
  if (amqplib && hasRabbitMq()) return AmqpBroker.rabbitMq(amqplib, count);
  bench.note("RabbitMQ is not measured: install rabbitmq-server, or set RABBITMQ_SERVER to its path");
  return undefined;
}

async function startBullMq(bench: Bench, sync: "always" | "everysec"): Promise<BullMq | undefined> {
  const bullmq = await bench.peer("bullmq");
  const version = redisVersion();
  if (version === undefined) return void bench.note("BullMQ is not measured: install redis-server");
  bench.note(`Redis ${version}, appendfsync ${sync}`);
  return bullmq && BullMq.start(bullmq, sync);
}

async function startNats(bench: Bench): Promise<JetStream | undefined> {
  const version = natsVersion();
  if (version === undefined)
    return void bench.note(
      "NATS is not measured: install nats-server 2.10 or newer, which has sync_interval",
    );
  bench.note(`NATS ${version}, sync_interval always`);
  const [nats, jetstream] = [
    await bench.peer("@nats-io/transport-node"),
    await bench.peer("@nats-io/jetstream"),
  ];
  return nats && jetstream && JetStream.start(nats, jetstream);
}
