#!/usr/bin/env node
import { readFile } from "node:fs/promises";
import { createSecureContext, type SecureContextOptions } from "node:tls";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createBroker } from "../node/create-broker.ts";
import type { TlsOptions } from "../options.ts";
import { parseFlags, usage } from "./flags.ts";
import { showQueues } from "./page.ts";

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

async function main(args: readonly string[]): Promise<void> {
  const flags = parseFlags(args);
  if (flags.help) return console.log(usage);
  const { id, listen, advertise, peers, insecure, voters, port, address, users, vhosts } = flags;
  const { httpPort, messageBytesMax } = flags;
  const tls = await tlsOf(flags.cert, flags.key, flags.clientCa);
  const transport = { insecure, ...(advertise !== undefined && { advertise }) };
  const host = await createHost({ id, listen, directory: flags.data, peers, transport });
  const settings = {
    ...{ log: createRaft, voters, port, address, tls, users, vhosts },
    ...(messageBytesMax !== undefined && { messageBytesMax }),
  };
  const broker = await listening(`--port ${port}`, createBroker(host, settings));
  const page =
    httpPort === undefined
      ? undefined
      : await listening(`--http ${httpPort}`, showQueues(broker, httpPort, "127.0.0.1"));
  console.log(`RabbitMQ clients can connect to ${broker.address}.`);
  if (page !== undefined) console.log(`The queues are shown at ${page.url}`);
  const stop = async (): Promise<void> => {
    page?.close();
    for (const part of [broker, host]) await part[Symbol.asyncDispose]();
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => void stop());
  host.failed.addEventListener("abort", () => {
    console.error(`coterie-broker: ${(host.failed.reason as Error).message}`);
    process.exit(1);
  });
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(`coterie-broker: ${(error as Error).message}`);
  // Resources that were opened before the error would keep the process alive.
  process.exit(2);
}
