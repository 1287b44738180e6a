#!/usr/bin/env node
import type { RequestListener } from "node:http";
import { resolve } from "node:path";
import { dataFolderOf } from "@coterie/host";
import { sleep } from "@coterie/node-kit";
import { createRaft, recoverQuorum } from "@coterie/raft";
import {
  type ConsoleGuard,
  guardConsole,
  linkOptions,
  readTlsFiles,
  refuseConsole,
  runServer,
  type ServerProcess,
} from "@coterie/service-kit/internal/node";
import { createBroker } from "../create-broker.ts";
import { type Management, serveManagement } from "../management/listener.ts";
import type { Broker, BrokerHandle } from "../node/broker.ts";
import type { Server } from "../node/server.ts";
import type { TlsOptions } from "../options.ts";
import { loadDefinitions, readDefinitions } from "./definitions.ts";
import { type Flags, parseFlags, usage } from "./flags.ts";
import { consoleOf, queuePages } from "./page.ts";
import { configuredUsers, hasLogins, setsLogins, warnOfGuest } from "./users.ts";
import { checkVariables } from "./variables.ts";

/** A single node may have got others since, and then lost its disk. They reconnect within this time, and it joins them. */
const contactMs = 3_000;

async function tlsOf({ cert, key, clientCa }: Flags): Promise<TlsOptions | null> {
  if (cert === undefined && key === undefined && clientCa === undefined) return null;
  if (cert === undefined || key === undefined) throw new Error("--cert and --key must be given together.");
  return readTlsFiles({ cert, key, clientCa }, { cert: "--cert", key: "--key" });
}

async function startManagement(
  broker: Broker,
  { management }: Flags,
  warn: ServerProcess["warn"],
): Promise<Management | undefined> {
  if (management === undefined) return undefined;
  const { port, address, isRequired } = management;
  return serveManagement(broker, { port, address, onWarning: warn }).catch((error: Error) => {
    // Several nodes may run on one machine without a flag for the API, and --http may have taken the port.
    if (isRequired) throw error;
    return void warn(`the HTTP API is off. Set --management to a free port. ${error.message}`);
  });
}

async function main(args: readonly string[], { warn, start }: ServerProcess): Promise<void> {
  const given = parseFlags(args);
  if (given.help) return console.log(usage);
  for (const text of checkVariables(process.env, args)) warn(text);
  const folder = dataFolderOf(given.data, warn);
  const flags = { ...given, data: folder.path };
  const { id, listen, peers, voters, join, port, address, vhosts } = flags;
  const { httpPort, consolePort, mqttPort, messageBytesMax } = flags;
  const definitions = flags.definitions === undefined ? undefined : await readDefinitions(flags.definitions);
  const tls = await tlsOf(flags);
  const transport = await linkOptions(flags);
  const settings = {
    ...{ voters, join, port, address, tls, vhosts },
    users: await configuredUsers(flags, definitions),
    ...(messageBytesMax !== undefined && { messageBytesMax }),
    mqtt: mqttPort === undefined ? null : { port: mqttPort },
  };
  const guard: ConsoleGuard = {
    flag: [consolePort !== undefined && "--console", httpPort !== undefined && "--http"]
      .filter(Boolean)
      .join(" and "),
    isInsecure: flags.insecureConsole,
  };
  if (guard.flag !== "" && setsLogins(flags, settings.users, definitions)) refuseConsole(guard);
  const guarded = (pages: RequestListener): RequestListener =>
    guardConsole(pages, guard, {
      catchUp: (wait) => (broker as Server).catchUp(wait),
      hasLogins: () => hasLogins(broker as Server),
    });
  let broker!: BrokerHandle;
  const lines: string[] = [];
  await start({ id, listen, directory: flags.data, peers, transport }, async (node) => {
    if (folder.isNew && voters.length === 1 && !listen.endsWith("*")) await sleep(node.host.clock, contactMs);
    broker = node.use(await createBroker(node.host, { ...settings, log: node.logs(createRaft) }));
    lines.push(`RabbitMQ clients can connect to ${broker.address}.`);
    if (broker.mqttAddress !== undefined) lines.push(`MQTT clients can connect to ${broker.mqttAddress}.`);
    if (httpPort !== undefined)
      lines.push(`The queues are shown at ${await node.serve(guarded(await queuePages(broker)), httpPort)}`);
    if (consolePort !== undefined)
      lines.push(`The console is at ${await node.serve(guarded(await consoleOf(broker)), consolePort)}`);
    const management = await startManagement(broker, flags, warn);
    if (management !== undefined) lines.push(`The HTTP API is at ${node.use(management).url}`);
  });
  if (definitions !== undefined) {
    for (const text of await loadDefinitions(broker as Server, definitions)) warn(text);
    if (!flags.hasUsers) warnOfGuest(broker.admin, warn);
  }
  console.log([...lines, `The data is in ${resolve(flags.data)}`].join("\n"));
}

await runServer(
  {
    ...{ name: "coterie-broker", group: "broker", recoverQuorum, main },
    replicated: ["raft", "broker/checkpoints", "broker/waiting"],
    ports: "--port, --mqtt, --management, --http, --console or --peers",
  },
  process.argv.slice(2),
);
