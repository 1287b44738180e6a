import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Figures, listening, Servers } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";
import { Jobs } from "./jobs.ts";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
type Foreign = any;

/** By default Debian's own script, because its script in the PATH changes the user. */
const program = process.env.RABBITMQ_SERVER ?? "/usr/lib/rabbitmq/bin/rabbitmq-server";
/** In an environment of conda-forge, Erlang's programs are next to the script. */
const path = `${dirname(program)}${delimiter}${process.env.PATH}`;

export function hasRabbitMq(): boolean {
  return existsSync(program);
}

/** A broker that listens on loopback alone, called by npm amqplib. */
export class AmqpBroker implements AsyncDisposable {
  readonly #servers: Servers;
  readonly #connection: Foreign;

  private constructor(servers: Servers, connection: Foreign) {
    this.#servers = servers;
    this.#connection = connection;
  }

  /** A cluster of so many nodes. The client connects to the first node, which then leads the client's queues. */
  static async rabbitMq(amqplib: Foreign, count = 1): Promise<AmqpBroker> {
    const servers = await Servers.open();
    const [names, ...ports] = await freePorts(1 + 2 * count);
    const nodes = Array.from({ length: count }, (_, i) => `bench${i}@localhost`);
    const file = (name: string): string => join(servers.directory, name);
    const settings = [
      "cluster_formation.peer_discovery_backend = classic_config",
      ...nodes.map((node, i) => `cluster_formation.classic_config.nodes.${i + 1} = ${node}`),
    ];
    await writeFile(file("enabled_plugins"), "[].\n");
    await writeFile(file("rabbitmq.conf"), `${settings.join("\n")}\n`);
    await writeFile(file(".erlang.cookie"), randomUUID(), { mode: 0o400 });
    servers.start("epmd", ["-address", "127.0.0.1", "-port", `${names}`], { PATH: path });
    for (const [i, node] of nodes.entries())
      servers.start(program, [], {
        PATH: path,
        ERL_EPMD_PORT: `${names}`,
        ERL_AFLAGS: "-kernel inet_dist_use_interface {127,0,0,1}",
        RABBITMQ_NODENAME: node,
        RABBITMQ_NODE_IP_ADDRESS: "127.0.0.1",
        RABBITMQ_NODE_PORT: `${ports[i]}`,
        RABBITMQ_DIST_PORT: `${ports[count + i]}`,
        RABBITMQ_CONFIG_FILE: file("rabbitmq.conf"),
        RABBITMQ_MNESIA_BASE: file(`data${i}`),
        RABBITMQ_LOG_BASE: file("log"),
        RABBITMQ_ENABLED_PLUGINS_FILE: file("enabled_plugins"),
      });
    try {
      await demandCluster(amqplib, ports.slice(0, count));
    } catch (error) {
      await servers[Symbol.asyncDispose]();
      throw error;
    }
    return AmqpBroker.#connect(servers, ports[0]!, amqplib);
  }

  /** So many nodes of @coterie/broker. The client connects to the first node, which may or may not be the leader. */
  static async ours(amqplib: Foreign, count = 1): Promise<AmqpBroker> {
    const servers = await Servers.open();
    const ports = await freePorts(2 * count);
    const peers = ports.splice(count).map((port, i) => `n${i}=127.0.0.1:${port}`);
    // By its path, because the broker's tests depend on this package.
    const program = fileURLToPath(new URL("../../../servers/broker/src/run/main.ts", import.meta.url));
    for (const [i, port] of ports.entries())
      servers.start(process.execPath, [
        "--conditions=@coterie/source",
        program,
        ...["--port", `${port}`, "--management", "off", "--data", join(servers.directory, `data${i}`)],
        ...(count > 1 ? ["--id", `n${i}`, "--peers", peers.join(), "--insecure"] : []),
      ]);
    await Promise.all(ports.map((port) => listening(port)));
    return AmqpBroker.#connect(servers, ports[0]!, amqplib);
  }

  static async #connect(servers: Servers, port: number, amqplib: Foreign): Promise<AmqpBroker> {
    const { connect } = amqplib.default ?? amqplib;
    await listening(port);
    return new AmqpBroker(servers, await connect(`amqp://127.0.0.1:${port}`, { noDelay: true }));
  }

  async load(inFlight: number, durationMs: number, type: "quorum" | "classic" = "quorum"): Promise<Figures> {
    const jobs = new Jobs();
    const puts = await this.#connection.createConfirmChannel();
    const gets = await this.#connection.createChannel();
    const queue = `jobs-${type}-${inFlight}`;
    await puts.assertQueue(queue, { durable: true, arguments: { "x-queue-type": type } });
    await gets.prefetch(2 * inFlight);
    await gets.consume(queue, (message: Foreign) => {
      jobs.had(JSON.parse(message.content.toString()));
      gets.ack(message);
    });
    try {
      return await jobs.load(
        inFlight,
        durationMs,
        (job) =>
          new Promise<void>((resolve, reject) => {
            const body = Buffer.from(JSON.stringify(job));
            puts.sendToQueue(queue, body, { persistent: true }, (error: unknown) =>
              error ? reject(error) : resolve(),
            );
          }),
      );
    } finally {
      await gets.close();
      await puts.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close().catch(() => {});
    await this.#servers[Symbol.asyncDispose]();
  }
}

/** Throws unless all nodes know a queue that the first node has declared. Nodes that found no peers would not replicate. */
async function demandCluster(amqplib: Foreign, ports: readonly number[]): Promise<void> {
  await Promise.all(ports.map((port) => listening(port)));
  for (const port of ports) {
    const connection = await (amqplib.default ?? amqplib).connect(`amqp://127.0.0.1:${port}`);
    const channel = await connection.createChannel();
    // The call below rejects with the same error.
    channel.on("error", () => {});
    await (port === ports[0] ? channel.assertQueue("cluster") : channel.checkQueue("cluster"));
    await connection.close();
  }
}
