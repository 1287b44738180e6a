#!/usr/bin/env node
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { createHost, dataFolderOf, keysFromSecretFile, StoppedError } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { type Management, serveManagement } from "../management/listener.ts";
import type { Broker } from "../node/broker.ts";
import { createBroker } from "../node/create-broker.ts";
import type { Server } from "../node/server.ts";
import type { TlsOptions } from "../options.ts";
import { loadDefinitions, readDefinitions } from "./definitions.ts";
import { type Flags, parseFlags, usage } from "./flags.ts";
import { ignoredVariables } from "./ignored-variables.ts";
import { showQueues } from "./page.ts";
import { configuredUsers, warnOfGuest } from "./users.ts";

const emptyFolderAdvice =
  'The folder was empty. If most nodes of an earlier cluster have lost their folders, stop and follow "Loss of a majority" in docs/management.md.';

async function tlsOf(
  cert: string | undefined,
  key: string | undefined,
  clientCa: string | undefined,
): Promise<TlsOptions | null> {
  if (cert === undefined && key === undefined && clientCa === undefined) return null;
  if (cert === undefined || key === undefined) throw new Error("--cert and --key must be given together.");
  const files = { cert: await readFile(cert), key: await readFile(key) };
  readable(`--cert ${cert}`, { cert: files.cert });
  readable(`--key ${key}`, { key: files.key });
  readable(`--cert ${cert} and --key ${key}`, files);
  return { ...files, ...(clientCa !== undefined && { clientCa: await readFile(clientCa) }) };
}

/** Checks each certificate file on its own, because OpenSSL's errors do not name the file. */
function readable(what: string, files: SecureContextOptions): void {
  try {
    createSecureContext(files);
  } catch (error) {
    throw new Error(
      `${what} cannot be used: ${(error as Error).message}. Use a certificate and its private key, both in PEM.`,
    );
  }
}

/** Adds the option's name to the error if the port is in use. */
async function listening<Result>(option: string, begun: Promise<Result>): Promise<Result> {
  try {
    return await begun;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== "EADDRINUSE") throw error;
    throw new Error(
      `${option} is in use: stop the program that listens there, or use another port. ${message}`,
    );
  }
}

const warn = (text: string): void => console.error(`coterie-broker: ${text}`);

async function startManagement(broker: Broker, { management }: Flags): Promise<Management | undefined> {
  if (management === undefined) return undefined;
  const { port, address, isRequired } = management;
  try {
    return await listening(
      `--management ${port}`,
      serveManagement(broker, { port, address, onWarning: warn }),
    );
  } catch (error) {
    // Several nodes may run on one machine without a flag for the API, and --http may have taken the port.
    if (isRequired) throw error;
    warn(`the HTTP API is off. ${(error as Error).message}`);
    return undefined;
  }
}

async function main(args: readonly string[]): Promise<void> {
  const given = parseFlags(args);
  if (given.help) return console.log(usage);
  for (const text of [...given.notices, ...ignoredVariables(process.env)]) warn(text);
  const folder = dataFolderOf(given.data, warn);
  const flags = { ...given, data: folder.path };
  const { id, listen, advertise, peers, insecure, voters, port, address, vhosts } = flags;
  const { httpPort, mqttPort, messageBytesMax, secretFile } = flags;
  const definitions = flags.definitions === undefined ? undefined : await readDefinitions(flags.definitions);
  const tls = await tlsOf(flags.cert, flags.key, flags.clientCa);
  const transport = {
    insecure,
    ...(advertise !== undefined && { advertise }),
    ...(secretFile !== undefined && { security: await keysFromSecretFile(secretFile) }),
  };
  const users = await configuredUsers(flags, definitions, warn);
  const host = await createHost({ id, listen, directory: flags.data, peers, transport });
  const settings = {
    ...{ log: createRaft, voters, port, address, tls, users, vhosts },
    ...(messageBytesMax !== undefined && { messageBytesMax }),
    mqtt: mqttPort === undefined ? null : { port: mqttPort },
  };
  const ports = mqttPort === undefined ? `--port ${port}` : `--port ${port} or --mqtt ${mqttPort}`;
  const broker = await listening(ports, createBroker(host, settings));
  const page =
    httpPort === undefined
      ? undefined
      : await listening(`--http ${httpPort}`, showQueues(broker, httpPort, "127.0.0.1"));
  const management = await startManagement(broker, flags);
  const stop = async (): Promise<void> => {
    page?.close();
    for (const part of [management, broker, host]) await part?.[Symbol.asyncDispose]();
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => void stop());
  host.failed.addEventListener("abort", () => {
    console.error(`coterie-broker: ${(host.failed.reason as Error).message}`);
    process.exit(1);
  });
  try {
    if (definitions !== undefined)
      for (const text of await loadDefinitions(broker as Server, definitions)) warn(text);
  } catch (error) {
    if (error instanceof StoppedError) return;
    throw error;
  }
  if (definitions !== undefined && !flags.hasUsers) warnOfGuest(broker.admin, warn);
  console.log(`RabbitMQ clients can connect to ${broker.address}.`);
  if (broker.mqttAddress !== undefined) console.log(`MQTT clients can connect to ${broker.mqttAddress}.`);
  if (page !== undefined) console.log(`The queues are shown at ${page.url}`);
  if (management !== undefined) console.log(`The HTTP API is at ${management.url}`);
  console.log(`The data is in ${resolve(flags.data)}`);
  if (folder.isNew && voters.length > 1) console.log(emptyFolderAdvice);
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`coterie-broker: ${(error as Error).message}`);
  // Resources that were opened before the error would keep the process alive.
  process.exit(2);
}
