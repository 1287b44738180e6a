import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Figures } from "@coterie/bench";
import { Jobs } from "./jobs.ts";
import { freePort, listening, Servers } from "./servers.ts";

// biome-ignore lint/suspicious/noExplicitAny: a peer, whose types are not installed here.
type Foreign = any;

/** By default Debian's own script, because its script in the PATH changes the user. */
const program = process.env.RABBITMQ_SERVER ?? "/usr/lib/rabbitmq/bin/rabbitmq-server";

export function hasRabbitMq(): boolean {
  return existsSync(program);
}

/** One broker that listens on loopback alone, called by npm amqplib. */
export class AmqpBroker implements AsyncDisposable {
  readonly #servers: Servers;
  readonly #connection: Foreign;

  private constructor(servers: Servers, connection: Foreign) {
    this.#servers = servers;
    this.#connection = connection;
  }

  static async rabbitMq(amqplib: Foreign): Promise<AmqpBroker> {
    const servers = await Servers.open();
    const [names, port, between] = [await freePort(), await freePort(), await freePort()];
    const plugins = join(servers.directory, "enabled_plugins");
    await writeFile(plugins, "[].\n");
    servers.start("epmd", ["-address", "127.0.0.1", "-port", `${names}`], {});
    servers.start(program, [], {
      ERL_EPMD_PORT: `${names}`,
      ERL_AFLAGS: "-kernel inet_dist_use_interface {127,0,0,1}",
      RABBITMQ_NODENAME: "bench@localhost",
      RABBITMQ_NODE_IP_ADDRESS: "127.0.0.1",
      RABBITMQ_NODE_PORT: `${port}`,
      RABBITMQ_DIST_PORT: `${between}`,
      RABBITMQ_MNESIA_BASE: join(servers.directory, "data"),
      RABBITMQ_LOG_BASE: join(servers.directory, "log"),
      RABBITMQ_ENABLED_PLUGINS_FILE: plugins,
    });
    return AmqpBroker.#connect(servers, port, amqplib);
  }

  /** That of @coterie/broker. */
  static async ours(amqplib: Foreign): Promise<AmqpBroker> {
    const servers = await Servers.open();
    const port = await freePort();
    // By its path, because the broker's tests depend on this package.
    const program = fileURLToPath(new URL("../../broker/package.json", import.meta.url));
    const args = ["--conditions=@coterie/source", join(program, "../src/run/main.ts")];
    servers.start(process.execPath, [
      ...args,
      "--port",
      `${port}`,
      "--data",
      join(servers.directory, "data"),
    ]);
    return AmqpBroker.#connect(servers, port, amqplib);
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
