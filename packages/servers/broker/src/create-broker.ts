import { tmpdir } from "node:os";
import { type Closable, closable, type Host, requireHost } from "@coterie/node-kit";
import { admit } from "./amqp091/connection.ts";
import type { BrokerHandle } from "./node/broker.ts";
import { Server } from "./node/server.ts";
import { DiskOverflow } from "./node/storage/disk-overflow.ts";
import { TemporaryOverflow } from "./node/storage/temporary-overflow.ts";
import { type BrokerOptions, mqttSettingsOf, settingsOf } from "./options.ts";

/** Starts a broker node and listens for clients. Throws `BrokerOptionError`, and errors of the log and the system. */
export async function createBroker(host: Host, options: BrokerOptions): Promise<BrokerHandle & Closable> {
  const settings = settingsOf(options);
  const mqtt = mqttSettingsOf(settings);
  requireHost("createBroker", host);
  // Queued messages are stored on the host's disk if it has synchronous reads.
  const overflow = (await DiskOverflow.open(host.disk)) ?? new TemporaryOverflow(settings.folder ?? tmpdir());
  const server = new Server(host, settings, overflow);
  await server.start((socket) => admit(server, socket));
  if (mqtt !== undefined)
    await server.addListener("mqtt", async () =>
      (await import("./mqtt/listener.ts")).startMqtt(server, mqtt),
    );
  return closable(server);
}
