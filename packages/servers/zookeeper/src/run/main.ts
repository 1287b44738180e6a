import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import * as module from "node:module";
import { hostname } from "node:os";
import { join, resolve } from "node:path";
import * as raft from "@coterie/raft";
import {
  authorizeLocal,
  guardConsole,
  linkOptions,
  refuseConsole,
  runServer,
  type ServerProcess,
} from "@coterie/service-kit/internal/node";
import * as zab from "@coterie/zab";
import { ZooKeeperOptionError } from "../errors.ts";
import { createZooKeeper } from "../node/create-zookeeper.ts";
import type { Server, ZooKeeper } from "../node/server.ts";
import { settingsOf } from "../options.ts";
import { zooKeeperPanels } from "../panels.ts";
import { parseFlags, usage } from "./flags.ts";
import { hasAcls, hasLogins } from "./logins.ts";
import { withObservers } from "./observers.ts";
import { planOf } from "./plan.ts";

const protocols = {
  raft: { log: raft.createRaft, epochs: false },
  zab: { log: zab.createZab, epochs: true },
} as const;

async function main(args: readonly string[], { warn, start }: ServerProcess): Promise<void> {
  const flags = parseFlags(args);
  if (flags === null) return console.log(usage);
  const plan = await planOf(flags, {
    variables: process.env,
    hostName: hostname(),
    read: (file) => readFile(file),
  });
  const { id, data, peers, listen, advertise, observers, ignored } = plan;
  for (const notice of plan.notices) warn(notice);
  if (ignored.length > 0)
    console.error(`${flags.file ?? "coterie-zookeeper"}: ignored keys: ${ignored.join(", ")}`);
  if (existsSync(join(data, "version-2")))
    throw new ZooKeeperOptionError(
      `${data} has files of ZooKeeper, which cannot be read. Use another folder, and import the nodes with --import while that ZooKeeper is running.`,
    );
  const options = { ...plan.options, ...protocols[flags.protocol] };
  // Checks the options before the folder is created.
  settingsOf(options);
  const guard = { flag: "--console", isInsecure: flags.insecureConsole };
  if (flags.consolePort !== undefined && hasLogins(options)) refuseConsole(guard);
  const transport = await linkOptions({ ...flags, listen, advertise });
  let server!: ZooKeeper;
  const node = await start({ id, listen, directory: data, peers, transport }, async (node) => {
    const open = node.logs(options.log);
    const log = observers.size > 0 ? withObservers(open, observers.has(id)) : open;
    server = node.use(await createZooKeeper(node.host, { ...options, log }));
  });
  if (flags.importFrom !== undefined) await importFrom(server, flags.importFrom, flags.auths);
  console.log(`ZooKeeper clients can connect to ${server.address}.`);
  if (server.secureAddress) console.log(`Clients must use TLS at ${server.secureAddress}.`);
  if (server.adminAddress)
    console.log(`The admin server is at http://${server.adminAddress}${options.admin?.path}`);
  if (server.prometheusAddress) console.log(`Metrics are at http://${server.prometheusAddress}/metrics`);
  if (flags.consolePort !== undefined) {
    const { createConsole } = await import("@coterie/console");
    const pages = createConsole({
      title: "ZooKeeper",
      panels: zooKeeperPanels(server),
      authorize: authorizeLocal,
    });
    const guarded = guardConsole(pages, guard, {
      catchUp: ({ timeoutMs }) => (server as Server).catchUp(timeoutMs),
      hasLogins: () => hasAcls(server as Server),
    });
    console.log(`The console is at ${await node.serve(guarded, flags.consolePort)}`);
  }
  console.log(`The data is in ${resolve(data)}`);
  // Saves compiled code for a faster next start.
  module.flushCompileCache?.();
}

async function importFrom(server: ZooKeeper, address: string, auths: readonly string[]): Promise<void> {
  const { nodes, ephemerals, hasChanged } = await server.importFrom(address, { auths });
  console.log(`Imported ${nodes} nodes from ${address}, without ${ephemerals} ephemeral nodes.`);
  if (hasChanged)
    console.error(
      `${address} was changed during the import, so nodes may be from different moments. To get a consistent copy, stop its clients, empty the folders here and import again.`,
    );
}

void runServer(
  {
    name: "coterie-zookeeper",
    group: "zookeeper",
    replicated: Object.keys(protocols),
    ports: "clientPort, secureClientPort or the admin, metrics or console port",
    recoverQuorum: async (disk, options) =>
      ((await disk.list("zab")).length > 0 ? zab : raft).recoverQuorum(disk, options),
    main,
  },
  process.argv.slice(2),
);
