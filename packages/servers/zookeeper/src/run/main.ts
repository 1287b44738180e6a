import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import * as module from "node:module";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import { createHost, keysFromSecretFile } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createZab } from "@coterie/zab";
import { ZooKeeperOptionError } from "../errors.ts";
import { createZooKeeper } from "../node/create-zookeeper.ts";
import type { ZooKeeper } from "../node/server.ts";
import { settingsOf } from "../options.ts";
import { parseFlags, usage } from "./flags.ts";
import { withObservers } from "./observers.ts";
import { planOf } from "./plan.ts";

const protocols = {
  raft: { log: createRaft, epochs: false },
  zab: { log: createZab, epochs: true },
} as const;

const emptyFolderAdvice =
  'The folder was empty. If most servers of an earlier cluster have lost their folders, stop and follow "Loss of a majority" in docs/reference.md.';

async function main(args: readonly string[]): Promise<void> {
  const flags = parseFlags(args);
  if (flags === null) return console.log(usage);
  const plan = await planOf(flags, {
    variables: process.env,
    hostName: hostname(),
    read: (file) => readFile(file),
  });
  const { id, data, peers, listen, advertise, observers, ignored } = plan;
  for (const notice of plan.notices) console.error(`coterie-zookeeper: ${notice}`);
  if (ignored.length > 0)
    console.error(`${flags.file ?? "coterie-zookeeper"}: ignored keys: ${ignored.join(", ")}`);
  if (existsSync(join(data, "version-2")))
    throw new ZooKeeperOptionError(
      `${data} has files of ZooKeeper, which cannot be read. Use another folder, and import the nodes with --import while that ZooKeeper is running.`,
    );
  const protocol = protocols[flags.protocol];
  const log = observers.size > 0 ? withObservers(protocol.log, observers.has(id)) : protocol.log;
  const options = { ...plan.options, ...protocol, log };
  // Checks the options before the folder is created.
  settingsOf(options);
  const transport = {
    insecure: flags.insecure,
    ...(advertise !== undefined && { advertise }),
    ...(flags.secretFile !== undefined && { security: await keysFromSecretFile(flags.secretFile) }),
  };
  const host = await createHost({ id, listen, directory: data, peers, transport }).catch(explain);
  const server = await createZooKeeper(host, options);
  if (flags.importFrom !== undefined) await importFrom(server, flags.importFrom, flags.auths);
  console.log(`ZooKeeper clients can connect to ${server.address}.`);
  if (server.secureAddress) console.log(`Clients must use TLS at ${server.secureAddress}.`);
  if (server.adminAddress)
    console.log(`The admin server is at http://${server.adminAddress}${options.admin?.path}`);
  if (server.prometheusAddress) console.log(`Metrics are at http://${server.prometheusAddress}/metrics`);
  console.log(`The data is in ${resolve(data)}`);
  if (plan.isNew && options.voters.length > 1) console.log(emptyFolderAdvice);
  // Saves compiled code for a faster next start.
  module.flushCompileCache?.();
  const stop = async (): Promise<void> => {
    await server[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
    // Pending timers must not keep the process alive.
    process.exit();
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => void stop());
  host.failed.addEventListener("abort", () => {
    console.error(`coterie-zookeeper: ${(host.failed.reason as Error).message}`);
    process.exit(1);
  });
}

/** The transport's error names its own options, not the flags. */
function explain(error: Error): never {
  if (!/\binsecure\b/.test(error.message)) throw error;
  throw new ZooKeeperOptionError(
    "Other machines can reach the port for the servers' links. Encrypt the links with --secret-file FILE, or set --insecure on a trusted network.",
    { cause: error },
  );
}

async function importFrom(server: ZooKeeper, address: string, auths: readonly string[]): Promise<void> {
  const { nodes, ephemerals, hasChanged } = await server.importFrom(address, { auths });
  console.log(`Imported ${nodes} nodes from ${address}, without ${ephemerals} ephemeral nodes.`);
  if (hasChanged)
    console.error(
      `${address} was changed during the import, so nodes may be from different moments. To get a consistent copy, stop its clients, empty the folders here and import again.`,
    );
}

main(process.argv.slice(2)).catch((error) => {
  console.error(`coterie-zookeeper: ${(error as Error).message}`);
  if (error.code === "EADDRINUSE")
    console.error(
      "Stop the program that listens there, or change clientPort, secureClientPort or the admin or metrics port.",
    );
  // Resources that were opened before the error would keep the process alive.
  process.exit(2);
});
