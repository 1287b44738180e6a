import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type ChannelModel,
  type ConfirmChannel,
  connect,
  type GetMessage,
  type Message,
  type Options,
} from "amqplib";

export interface Policy {
  readonly name: string;
  readonly pattern: string;
  readonly definition: Readonly<Record<string, string | number>>;
}

/** One of the two brokers that are compared. */
export interface Subject {
  readonly address: string;
  putPolicy(policy: Policy): Promise<void>;
  deletePolicy(name: string): Promise<void>;
}

/** Everything in a message except tags and times. */
export function plain({ content, fields, properties }: Message | GetMessage): unknown {
  const { deliveryTag: _, consumerTag: __, ...others } = fields as Message["fields"];
  const headers = { ...properties.headers };
  const deaths = headers["x-death"];
  if (deaths) headers["x-death"] = deaths.map(({ time: _, ...death }) => death) as never;
  return { content: content.toString(), fields: others, properties: { ...properties, headers } };
}

/** A connection with one channel. Its calls wait a moment for what RabbitMQ does in the background. */
export class Session implements AsyncDisposable {
  readonly channel: ConfirmChannel;
  readonly #connection: ChannelModel;
  readonly #received: Buffer[] = [];
  /** The reply code with which the broker has closed the channel or the connection. */
  code: number | undefined;

  private constructor(connection: ChannelModel, channel: ConfirmChannel) {
    this.#connection = connection;
    this.channel = channel;
    for (const emitter of [connection, channel])
      emitter.on("error", ({ code }: { readonly code: number }) => {
        this.code ??= code;
      });
    const { stream } = connection.connection as unknown as { readonly stream: Socket };
    stream.on("data", (bytes: Buffer) => this.#received.push(bytes));
  }

  static async open(address: string): Promise<Session> {
    const connection = await connect(`amqp://${address}`);
    return new Session(connection, await connection.createConfirmChannel());
  }

  /** The letter of a header's type on the wire, when it was last received. */
  typeOf(header: string): string {
    const bytes = Buffer.concat(this.#received);
    const name = Buffer.from([header.length, ...Buffer.from(header)]);
    const at = bytes.lastIndexOf(name);
    return at < 0 ? "missing" : String.fromCharCode(bytes[at + name.length]!);
  }

  declare(queue: string, table: object = {}): Promise<unknown> {
    return this.channel.assertQueue(queue, { arguments: table });
  }

  /** Resolves with whether the message was accepted. */
  publish(exchange: string, key: string, text: string, options: Options.Publish = {}): Promise<boolean> {
    return new Promise((resolve) =>
      this.channel.publish(exchange, key, Buffer.from(text), { persistent: true, ...options }, (error) =>
        resolve(!error),
      ),
    );
  }

  async put(queue: string, ...texts: readonly string[]): Promise<boolean[]> {
    const accepted = [];
    for (const text of texts) accepted.push(await this.publish("", queue, text));
    return accepted;
  }

  /** Removes and returns all messages of a queue. */
  async drain(queue: string): Promise<GetMessage[]> {
    await sleep(300);
    const messages = [];
    for (let next = await this.channel.get(queue); next; next = await this.channel.get(queue)) {
      this.channel.ack(next);
      messages.push(next);
    }
    return messages;
  }

  async texts(queue: string): Promise<string[]> {
    return (await this.drain(queue)).map(({ content }) => `${content}`);
  }

  /** Starts a consumer that does not acknowledge. Later deliveries are appended to the result. */
  async consume(queue: string, table: object = {}): Promise<Message[]> {
    const messages: Message[] = [];
    await this.channel.consume(queue, (message) => message && messages.push(message), { arguments: table });
    await sleep(300);
    return messages;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection.close().catch(() => {});
  }
}
