import { tmpdir } from "node:os";
import type { Host } from "@coterie/host";
import { type BrokerOptions, mqttSettingsOf, settingsOf } from "../options.ts";
import type { BrokerHandle } from "./broker.ts";
import { admit } from "./connection.ts";
import { DiskOverflow } from "./disk-overflow.ts";
import { Server } from "./server.ts";
import { TemporaryOverflow } from "./temporary-overflow.ts";

/** Starts a broker node and listens for clients. Throws `BrokerOptionError`, and errors of the log and the system. */
export async function createBroker(host: Host, options: BrokerOptions): Promise<BrokerHandle> {
  const settings = settingsOf(options);
  const mqtt = mqttSettingsOf(settings);
  // Queued messages are stored on the host's disk if it has synchronous reads.
  const overflow = (await DiskOverflow.open(host.disk)) ?? new TemporaryOverflow(settings.folder ?? tmpdir());
  const server = new Server(host, settings, overflow);
  await server.start((socket) => admit(server, socket));
  if (mqtt !== undefined)
    await server.addListener("mqtt", async () =>
      (await import("../mqtt/listener.ts")).startMqtt(server, mqtt),
    );
  return server;
}
