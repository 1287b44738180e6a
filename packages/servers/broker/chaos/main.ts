// Runs three broker processes that are killed and suspended in turns while clients publish and consume. In the end every confirmed
// message must have arrived.
//
// usage: npm run nx -- chaos @coterie/broker [--seconds 60] [--seed 1]
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { seededRandom } from "@coterie/host";
import { freePorts } from "@coterie/test-support";
import { type ChannelModel, connect } from "amqplib";

const ids = ["a", "b", "c"] as const;
const queue = "chaos";
const window = 64;

/** A broker process that can be killed and restarted. */
class Node {
  readonly #args: readonly string[];
  readonly port: number;
  #child: ChildProcess | undefined;

  constructor(id: string, port: number, peers: string, directory: string) {
    const program = join(import.meta.dirname, "../src/run/main.ts");
    const data = join(directory, id);
    this.port = port;
    this.#args = ["--conditions=@coterie/source", program, "--id", id, "--port", `${port}`, "--data", data];
    this.#args = [...this.#args, "--peers", peers];
  }

  start(): void {
    this.#child = spawn(process.execPath, this.#args, { stdio: ["ignore", "ignore", "inherit"] });
  }

  async kill(): Promise<void> {
    const child = this.#child!;
    child.kill("SIGKILL");
    if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
  }

  signal(name: "SIGSTOP" | "SIGCONT"): void {
    this.#child!.kill(name);
  }
}

/** A client that reconnects to the next node. `work` runs until its connection ends. */
async function client(
  nodes: readonly Node[],
  first: number,
  signal: AbortSignal,
  work: (connection: ChannelModel, ended: Promise<unknown>) => Promise<void>,
): Promise<void> {
  for (let at = first; !signal.aborted; at++) {
    try {
      const url = `amqp://127.0.0.1:${nodes[at % nodes.length]!.port}?heartbeat=2`;
      const connection = await connect(url, { timeout: 5_000 });
      connection.on("error", () => {});
      const ended = new Promise((resolve) => {
        connection.once("close", resolve);
        signal.addEventListener("abort", resolve, { once: true });
      });
      await work(connection, ended);
      await connection.close();
    } catch {
      await sleep(200);
    }
  }
}

const options = {
  seconds: { type: "string", default: "60" },
  seed: { type: "string", default: "1" },
} as const;
const { seconds, seed } = parseArgs({ options }).values;
const random = seededRandom(seed);
const directory = await mkdtemp(join(tmpdir(), "coterie-broker-chaos-"));
const ports = await freePorts(2 * ids.length);
const peers = ids.map((id, i) => `${id}=127.0.0.1:${ports[i]}`).join(",");
const nodes = ids.map((id, i) => new Node(id, ports[ids.length + i]!, peers, directory));
for (const node of nodes) node.start();

const confirmed = new Set<number>();
const arrived = new Map<number, number>();
let sent = 0;
const publishing = new AbortController();
const consuming = new AbortController();

const publisher = client(nodes, 0, publishing.signal, async (connection, ended) => {
  const channel = await connection.createConfirmChannel();
  channel.on("error", () => {});
  await channel.assertQueue(queue);
  let open = 0;
  const next = (): void => {
    while (open < window && !publishing.signal.aborted) {
      const number = ++sent;
      open++;
      channel.sendToQueue(queue, Buffer.from(`${number}`), { persistent: true }, (error) => {
        open--;
        if (error) return;
        confirmed.add(number);
        next();
      });
    }
  };
  next();
  await ended;
  await channel.waitForConfirms().catch(() => {});
});

const consumers = [1, 2].map((first) =>
  client(nodes, first, consuming.signal, async (connection, ended) => {
    const channel = await connection.createChannel();
    channel.on("error", () => {});
    await channel.assertQueue(queue);
    await channel.prefetch(window);
    await channel.consume(queue, (message) => {
      if (message === null) return;
      const number = Number(message.content.toString());
      arrived.set(number, (arrived.get(number) ?? 0) + 1);
      channel.ack(message);
    });
    await ended;
  }),
);

const until = performance.now() + Number(seconds) * 1_000;
let faults = 0;
await sleep(5_000);
while (performance.now() < until) {
  const node = nodes[random.between(0, 2)]!;
  if (random.float() < 0.5) {
    await node.kill();
    await sleep(random.between(0, 3_000));
    node.start();
  } else {
    node.signal("SIGSTOP");
    await sleep(random.between(500, 15_000));
    node.signal("SIGCONT");
  }
  faults++;
  await sleep(random.between(2_000, 6_000));
}

publishing.abort();
await publisher;
const missing = (): number[] => [...confirmed].filter((number) => !arrived.has(number));
for (let tries = 0; missing().length > 0 && tries < 120; tries++) await sleep(500);
consuming.abort();
await Promise.all(consumers);
for (const node of nodes) await node.kill();
await rm(directory, { recursive: true, force: true });

const again = [...arrived.values()].filter((count) => count > 1).length;
console.log(
  `${faults} faults; ${sent} sent, ${confirmed.size} confirmed, ${missing().length} of them lost; ${again} delivered twice`,
);
process.exitCode = missing().length > 0 || confirmed.size === 0 ? 1 : 0;
