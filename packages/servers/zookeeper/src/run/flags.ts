import { parseArgs } from "node:util";
import { refuseRepeatedFlags } from "@coterie/options/internal";
import { ZooKeeperOptionError } from "../errors.ts";

export const usage = `coterie-zookeeper [zoo.cfg] [--port PORT] [--address ADDRESS] [--data FOLDER] [-Dzookeeper.KEY=VALUE]...
                  [--id N --servers 1=HOST:PORT,2=HOST:PORT,3=HOST:PORT] [--secret-file FILE | --insecure]
                  [--listen-peers HOST:PORT] [--advertise HOST:PORT] [--join] [--protocol raft|zab]
                  [--admin-port PORT] [--metrics-port PORT] [--console PORT] [--jaas FILE]
                  [--import HOST:PORT [--auth USER:PASSWORD]...]
coterie-zookeeper recover FOLDER [--accept-loss]
coterie-zookeeper adopt FOLDER

Runs a server for ZooKeeper's clients. A single server needs only a data folder. In an ensemble, start each server
with its own --id and the same --servers, the addresses that the servers use among themselves.

Without zoo.cfg, the server listens on 127.0.0.1. The ports in a zoo.cfg are served on all interfaces, as in
ZooKeeper, unless the file or --address names an address.

--secret-file   encrypts the links between servers with a secret that all of them share
--insecure      turns off encryption between servers; use it only on a trusted network
--listen-peers  where to listen for the other servers, such as 0.0.0.0:2888; default: this server's entry in --servers
--advertise     where the other servers reach this one, if its entry is 0.0.0.0; default: this machine's name
--join          starts a server that clients will add to a running ensemble with reconfig
--protocol      how the servers replicate; it must be the same on all servers, and cannot be changed later
--admin-port    serves ZooKeeper's commands as JSON, and the probes /livez and /readyz
--metrics-port  serves /metrics for Prometheus
--console       serves pages with the nodes and sessions on 127.0.0.1; a server with logins or ACLs refuses them,
                unless --insecure-console lets every user of the machine bypass those
--jaas          ZooKeeper's file with the users for SASL
--import        first imports the tree of a running ZooKeeper; --auth names users who may read all of it`;

const text = { type: "string" } as const;

const options = {
  port: text,
  address: text,
  data: text,
  id: text,
  servers: text,
  join: { type: "boolean" },
  insecure: { type: "boolean" },
  "secret-file": text,
  "listen-peers": text,
  advertise: text,
  "admin-port": text,
  "metrics-port": text,
  console: text,
  "insecure-console": { type: "boolean" },
  jaas: text,
  protocol: text,
  import: text,
  auth: { type: "string", multiple: true },
  help: { type: "boolean", short: "h" },
} as const;

export interface Flags {
  readonly file: string | undefined;
  readonly jvmFlags: readonly string[];
  readonly port: number | undefined;
  readonly adminPort: number | undefined;
  readonly metricsPort: number | undefined;
  readonly consolePort: number | undefined;
  readonly insecureConsole: boolean;
  readonly address: string | undefined;
  readonly data: string | undefined;
  readonly id: string | undefined;
  readonly servers: ReadonlyMap<string, string> | undefined;
  readonly listenPeers: string | undefined;
  readonly advertise: string | undefined;
  readonly secretFile: string | undefined;
  readonly insecure: boolean;
  readonly join: boolean;
  readonly protocol: "raft" | "zab";
  readonly jaas: string | undefined;
  readonly importFrom: string | undefined;
  readonly auths: readonly string[];
}

/** Returns null for `--help`. Throws `ZooKeeperOptionError`, and errors of `parseArgs`. */
export function parseFlags(args: readonly string[]): Flags | null {
  const isJvmFlag = (arg: string): boolean => arg.startsWith("-D");
  const own = args.filter((arg) => !isJvmFlag(arg));
  const { values, positionals, tokens } = parseArgs({
    args: own,
    options,
    allowPositionals: true,
    tokens: true,
  });
  refuseRepeatedFlags(tokens, values, ZooKeeperOptionError);
  if (values.help) return null;
  const { protocol = "raft" } = values;
  if (protocol !== "raft" && protocol !== "zab")
    throw new ZooKeeperOptionError(`--protocol must be raft or zab, not ${JSON.stringify(protocol)}.`);
  const servers = values.servers ? serversOf(values.servers) : undefined;
  if (servers && new Set(servers.values()).size < values.servers!.split(",").length)
    throw new ZooKeeperOptionError("--servers repeats an id or an address. Each server needs its own.");
  if (positionals.length > 1)
    throw new ZooKeeperOptionError(
      `Only the configuration file is given without a flag. Remove ${positionals[1]}, or put its flag before it.`,
    );
  for (const name of ["data", "servers"] as const)
    if (values[name] === "")
      throw new ZooKeeperOptionError(`--${name} is empty. Give it a value, or leave it out.`);
  return {
    file: positionals[0],
    jvmFlags: args.filter(isJvmFlag),
    port: portOf("--port", values.port),
    adminPort: portOf("--admin-port", values["admin-port"]),
    metricsPort: portOf("--metrics-port", values["metrics-port"]),
    consolePort: portOf("--console", values.console),
    insecureConsole: values["insecure-console"] ?? false,
    address: values.address || undefined,
    data: values.data,
    id: values.id,
    servers,
    listenPeers: endpointOf("--listen-peers", values["listen-peers"]),
    advertise: endpointOf("--advertise", values.advertise),
    secretFile: values["secret-file"],
    insecure: values.insecure ?? false,
    join: values.join ?? false,
    protocol,
    jaas: values.jaas,
    importFrom: values.import,
    auths: values.auth ?? [],
  };
}

function serversOf(list: string): ReadonlyMap<string, string> {
  return new Map(
    list.split(",").map((entry) => {
      const [, id, at] = /^(\d+)=(.+:\d+)$/.exec(entry.trim()) ?? [];
      if (id === undefined || at === undefined)
        throw new ZooKeeperOptionError(
          `--servers must be like 1=HOST:PORT,2=HOST:PORT, and ${JSON.stringify(entry)} is wrong.`,
        );
      return [id, at] as const;
    }),
  );
}

function portOf(name: string, value: string | undefined): number | undefined {
  if (!value) return undefined;
  const port = Number(value);
  if (Number.isInteger(port) && port >= 0 && port <= 65_535) return port;
  throw new ZooKeeperOptionError(`${name} must be a port, not ${JSON.stringify(value)}.`);
}

function endpointOf(name: string, value: string | undefined): string | undefined {
  if (value === undefined || /^[^/]+:\d+$/.test(value)) return value;
  throw new ZooKeeperOptionError(`${name} must be HOST:PORT, not ${JSON.stringify(value)}.`);
}
