import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost, type Host } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { type ChannelModel, type ConfirmChannel, connect } from "amqplib";
import { type Broker, type BrokerOptions, createBroker } from "../../src/index.ts";

/** A journal's segment is filled with zeros at each start, which would take longer than most tests. */
export const smallRaft: BrokerOptions["log"] = (host, options) =>
  createRaft(host, { ...options, journalSegmentBytes: 262_144, commandBytesMax: 1_100_000 });

/** The nodes of a broker in this process, on loopback, each with its own folder. */
export class Brokers implements AsyncDisposable {
  readonly nodes: Broker[] = [];
  readonly #options: BrokerOptions;
  readonly #directory: string;
  readonly #ids: string[];
  /** The options that differ on nodes that were added. */
  readonly #own: Partial<BrokerOptions>[] = [];
  readonly #hosts: Host[] = [];
  readonly #stopped: Set<number> = new Set();

  private constructor(directory: string, count: number, options: Partial<BrokerOptions>) {
    this.#directory = directory;
    this.#ids = ["a", "b", "c"].slice(0, count);
    this.#options = { log: smallRaft, voters: [...this.#ids], port: 0, ...options };
  }

  static async start(count: number, options: Partial<BrokerOptions> = {}): Promise<Brokers> {
    const brokers = new Brokers(await mkdtemp(join(tmpdir(), "coterie-broker-")), count, options);
    await brokers.#startAll();
    return brokers;
  }

  async #startAll(): Promise<void> {
    this.#stopped.clear();
    for (const [i, id] of this.#ids.entries())
      this.#hosts[i] = await createHost({
        id,
        listen: "tcp://127.0.0.1:*",
        directory: join(this.#directory, id),
      });
    for (const host of this.#hosts)
      for (const other of this.#hosts)
        if (other !== host) host.transport.connect(other.id, other.transport.address);
    const started = await Promise.all(this.#hosts.map((host) => createBroker(host, this.#options)));
    this.nodes.splice(0, this.nodes.length, ...started);
  }

  async stop(index: number): Promise<void> {
    this.#stopped.add(index);
    await this.nodes[index]?.[Symbol.asyncDispose]();
    await this.#hosts[index]?.[Symbol.asyncDispose]();
  }

  /** Starts a stopped node again. */
  async startAgain(index: number, { isEmptied = false } = {}): Promise<void> {
    const id = this.#ids[index]!;
    const directory = join(this.#directory, id);
    if (isEmptied) await rm(directory, { recursive: true });
    const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory });
    this.#hosts[index] = host;
    this.#stopped.delete(index);
    for (const other of this.#hosts.filter((one, i) => one !== host && !this.#stopped.has(i))) {
      host.transport.connect(other.id, other.transport.address);
      other.transport.connect(id, host.transport.address);
    }
    this.nodes[index] = await createBroker(host, { ...this.#options, ...this.#own[index] });
  }

  /** Starts a node that asks to be added. */
  async add(id: string): Promise<void> {
    const index = this.#ids.push(id) - 1;
    this.#own[index] = { voters: [...this.#ids], join: true };
    await this.startAgain(index);
  }

  hostOf(index: number): Host {
    return this.#hosts[index]!;
  }

  folderOf(index: number): string {
    return join(this.#directory, this.#ids[index]!);
  }

  async restart(): Promise<void> {
    for (const index of this.#ids.keys()) await this.stop(index);
    await this.#startAll();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const index of this.#ids.keys()) await this.stop(index);
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** A client of one node with a channel in confirm mode. */
export class Client implements AsyncDisposable {
  readonly connection: ChannelModel;
  readonly channel: ConfirmChannel;
  /** Resolves with the error that closes the channel. */
  readonly closed: Promise<Error>;

  private constructor(connection: ChannelModel, channel: ConfirmChannel) {
    this.connection = connection;
    this.channel = channel;
    this.closed = new Promise((resolve) => channel.on("error", resolve));
  }

  static async connect(address: string, login = ""): Promise<Client> {
    const connection = await connect(`amqp://${login}${address}`);
    connection.on("error", () => {});
    return new Client(connection, await connection.createConfirmChannel());
  }

  /** Resolves once the message is confirmed. */
  async put(queue: string, text: string, options = {}): Promise<void> {
    this.channel.sendToQueue(queue, Buffer.from(text), { persistent: true, ...options });
    await this.channel.waitForConfirms();
  }

  async take(queue: string): Promise<string | undefined> {
    const message = await this.channel.get(queue, { noAck: true });
    return message === false ? undefined : message.content.toString();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.connection.close().catch(() => {});
  }
}
