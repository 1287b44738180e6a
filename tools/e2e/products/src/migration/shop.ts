import { isDeepStrictEqual } from "node:util";
import { type ChannelModel, connect, type Message } from "amqplib";
import type { Testbed } from "../testbed.ts";
import type { HttpApi } from "./rabbitmq.ts";

export const queues = { invoices: "quorum", emails: "classic" } as const;

export const urlOf = (address: string): string => `amqp://app:secret@${address}/shop`;

/** Creates what the application needs. It never declares anything itself, so it depends on the imported definitions. */
export async function defineShop(api: HttpApi): Promise<void> {
  await api.call("PUT", "vhosts/shop", {});
  await api.call("PUT", "users/app", { password: "secret", tags: "" });
  await api.call("PUT", "permissions/shop/app", { configure: ".*", write: ".*", read: ".*" });
  await api.call("PUT", "exchanges/shop/orders", { type: "topic", durable: true });
  await api.call("PUT", "policies/shop/limits", {
    pattern: "^invoices$",
    "apply-to": "queues",
    definition: { "max-length": 100_000 },
  });
  for (const [name, type] of Object.entries(queues)) {
    await api.call("PUT", `queues/shop/${name}`, { durable: true, arguments: { "x-queue-type": type } });
    await api.call("POST", `bindings/shop/e/orders/q/${name}`, { routing_key: "order.*" });
  }
}

const orderOf = (id: number) => ({
  body: `order ${id}`,
  contentType: "text/plain",
  customer: `customer-${id % 7}`,
});

function isIntact({ content, properties: { messageId, contentType, headers } }: Message): boolean {
  return isDeepStrictEqual(
    { body: `${content}`, contentType, customer: headers?.customer },
    orderOf(Number(messageId)),
  );
}

/** The application's publishers and consumers, and the record of what they have sent and received. */
export class Shop {
  published = 0;
  duplicates = 0;
  readonly #testbed: Testbed;
  readonly #received = new Set<string>();
  #damaged = 0;

  constructor(testbed: Testbed) {
    this.#testbed = testbed;
  }

  /** Each order goes to every queue. */
  get outstanding(): number {
    return this.published * Object.keys(queues).length - this.#received.size;
  }

  async #connect(address: string): Promise<ChannelModel> {
    const connection = await connect(urlOf(address), { timeout: this.#testbed.settings.timeoutMs });
    // The cleanup kills the servers. Before that, a lost connection shows as a failed call or as missing messages.
    connection.on("error", (error: Error) =>
      this.#testbed.note(`connection to ${address}: ${error.message}`),
    );
    return connection;
  }

  async publish(address: string, count: number): Promise<void> {
    const connection = await this.#connect(address);
    const channel = await connection.createConfirmChannel();
    for (let i = 0; i < count; i++) {
      const id = this.published++;
      const { body, contentType, customer } = orderOf(id);
      channel.publish("orders", "order.placed", Buffer.from(body), {
        persistent: true,
        messageId: `${id}`,
        contentType,
        headers: { customer },
      });
    }
    await channel.waitForConfirms();
    await connection.close();
  }

  /** Consumes from all queues, and resolves with a function that stops the consumers. */
  async consume(address: string): Promise<() => Promise<void>> {
    const connection = await this.#connect(address);
    const channel = await connection.createChannel();
    await channel.prefetch(100);
    for (const queue of Object.keys(queues))
      await channel.consume(queue, (message) => {
        if (message === null) return;
        const key = `${queue} ${message.properties.messageId}`;
        if (this.#received.has(key)) this.duplicates++;
        if (!isIntact(message)) this.#damaged++;
        this.#received.add(key);
        channel.ack(message);
      });
    return async () => {
      await channel.close();
      await connection.close();
    };
  }

  async awaitAll(what: string): Promise<void> {
    await this.#testbed.until(what, () => {
      if (this.outstanding !== 0) throw new Error(`${this.outstanding} messages are missing`);
      return true;
    });
    if (this.#damaged > 0) throw new Error(`${this.#damaged} messages have a wrong body or wrong properties`);
    this.#testbed.note(what);
  }

  /** The number of messages that wait in all queues. */
  async waiting(address: string): Promise<number> {
    const connection = await this.#connect(address);
    const channel = await connection.createChannel();
    let count = 0;
    for (const queue of Object.keys(queues)) count += (await channel.checkQueue(queue)).messageCount;
    await connection.close();
    return count;
  }
}
