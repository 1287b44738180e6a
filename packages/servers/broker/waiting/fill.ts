import { createHost } from "@coterie/host";
import { methodBytes } from "../src/amqp/methods.ts";
import { writeProperties } from "../src/amqp/properties.ts";
import type { ClientOutput } from "../src/core/model.ts";
import { DiskMachine } from "../src/node/storage/disk-machine.ts";
import { DiskOverflow } from "../src/node/storage/disk-overflow.ts";

const noClients: ClientOutput = { send() {}, confirm() {}, nodeEnded() {}, stateReplaced() {} };
const declare = {
  passive: false,
  durable: true,
  exclusive: false,
  autoDelete: false,
  nowait: true,
  arguments: new Map(),
} as const;

/** Fills the folder of a broker that has not been started yet, as if clients had published the messages. */
export async function fill(directory: string, queue: string, count: number, bytes: number): Promise<void> {
  await using host = await createHost({ id: "default", listen: "tcp://127.0.0.1:*", directory });
  await using overflow = (await DiskOverflow.open(host.disk))!;
  const machine = new DiskMachine(host.disk, overflow, noClients);
  await machine.open();
  const client = { vhost: "/", user: "", salt: "", name: "", hearsCancel: false };
  const operations = [
    { connection: 1, channel: 0, method: methodBytes("client.enter", client) },
    { connection: 1, channel: 1, method: methodBytes("channel.open", {}) },
    { connection: 1, channel: 1, method: methodBytes("queue.declare", { ...declare, queue }) },
    { connection: 1, channel: 0, method: methodBytes("client.leave", {}) },
  ];
  machine.apply({ node: "fill", life: 1, number: 1, wall: 0, operations }, { index: 0, time: 0 });
  const long = machine.state.vhost("/").queues.get(queue)!;
  const about = { exchange: "", key: queue, properties: writeProperties({ deliveryMode: 2 }), priority: 0 };
  const fresh = { expiresAt: Number.POSITIVE_INFINITY, returns: 0, failures: 0 };
  for (let number = 0; number < count; number++) {
    const body = Buffer.alloc(bytes);
    body.writeUInt32BE(number);
    long.push({ ...about, ...fresh, body }, false);
    if (number % 100_000 === 0) await overflow.written();
  }
  await machine.sync();
}
