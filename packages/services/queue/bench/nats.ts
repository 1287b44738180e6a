import { spawnSync } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Figures, listening, Servers } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";
import { Jobs } from "./jobs.ts";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
type Foreign = any;

const triesMax = 100;

/** Undefined if nats-server is missing, or too old to sync each write. */
export function natsVersion(): string | undefined {
  const { stdout } = spawnSync("nats-server", ["--version"], { encoding: "utf8" });
  const version = /v(\d\S+)/.exec(stdout ?? "")?.[1];
  return version && version.localeCompare("2.10", "en", { numeric: true }) >= 0 ? version : undefined;
}

/** Three NATS servers that sync each write, with a work queue on all three. The client connects to the stream's leader. */
export class JetStream implements AsyncDisposable {
  readonly #servers: Servers;
  readonly #connection: Foreign;
  readonly #client: Foreign;

  private constructor(servers: Servers, connection: Foreign, client: Foreign) {
    this.#servers = servers;
    this.#connection = connection;
    this.#client = client;
  }

  static async start(nats: Foreign, jetstream: Foreign): Promise<JetStream> {
    const servers = await Servers.open();
    try {
      const ports = await startCluster(servers);
      const connect = (server: number) => nats.connect({ servers: `127.0.0.1:${ports[server]}` });
      const first = await connect(0);
      const leader = await createWorkQueue(jetstream, first).finally(() => first.close());
      const connection = await connect(leader);
      return new JetStream(servers, connection, jetstream.jetstream(connection));
    } catch (error) {
      await servers[Symbol.asyncDispose]();
      throw error;
    }
  }

  async load(inFlight: number, durationMs: number): Promise<Figures> {
    const jobs = new Jobs();
    const consumer = await this.#client.consumers.get("jobs", "worker");
    // The client's default of 100 prefetched messages saves requests when few jobs are in flight.
    const messages = await consumer.consume({
      max_messages: Math.max(100, 2 * inFlight),
      callback: (message: Foreign) => {
        jobs.had(message.json());
        message.ack();
      },
    });
    try {
      return await jobs.load(inFlight, durationMs, (job) =>
        this.#client.publish("jobs", JSON.stringify(job)),
      );
    } finally {
      await messages.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close();
    await this.#servers[Symbol.asyncDispose]();
  }
}

/** Resolves with the ports for clients. */
async function startCluster(servers: Servers): Promise<number[]> {
  const ports = await freePorts(6);
  const routes = ports.splice(3).map((port) => `127.0.0.1:${port}`);
  for (const [i, port] of ports.entries()) {
    const directory = join(servers.directory, `${i}`);
    const settings = {
      server_name: `n${i}`,
      listen: `127.0.0.1:${port}`,
      jetstream: { store_dir: directory, sync_interval: "always" },
      cluster: { name: "bench", listen: routes[i], routes: routes.map((route) => `nats://${route}`) },
    };
    await writeFile(`${directory}.conf`, JSON.stringify(settings, undefined, 2));
    servers.start("nats-server", ["--config", `${directory}.conf`]);
  }
  await Promise.all(ports.map((port) => listening(port)));
  return ports;
}

/** Retries until the servers have elected their leaders. Resolves with the number of the server that leads the stream. */
async function createWorkQueue(jetstream: Foreign, connection: Foreign): Promise<number> {
  const { streams, consumers } = await jetstream.jetstreamManager(connection, {
    checkAPI: false,
    timeout: 1_000,
  });
  for (let tries = 1; ; tries++)
    try {
      await streams.add({ name: "jobs", retention: "workqueue", storage: "file", num_replicas: 3 });
      await consumers.add("jobs", { durable_name: "worker", ack_policy: "explicit" });
      return Number((await streams.info("jobs")).cluster.leader.slice(1));
    } catch (error) {
      if (tries === triesMax) throw error;
      await sleep(200);
    }
}
