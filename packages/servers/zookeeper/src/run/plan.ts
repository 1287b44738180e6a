import { join } from "node:path";
import { dataFolderOf } from "@coterie/host";
import { decodeTextFile, unquote } from "@coterie/options";
import { ZooKeeperOptionError } from "../errors.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { configurationOf } from "./configuration.ts";
import type { Flags } from "./flags.ts";
import { refuseClusterVariables } from "./ignored-variables.ts";
import { portsOf } from "./ports.ts";
import { authenticationOf, refuseUnsupported } from "./security.ts";
import { type Machine, readSources } from "./sources.ts";

/** Everything that the flags, the variables and the files say about a server. */
export interface Plan {
  readonly id: string;
  readonly data: string;
  /** Addresses of the transport, such as `tcp://10.0.0.1:2888`. */
  readonly peers: Readonly<Record<string, string>>;
  readonly listen: string;
  readonly advertise: string | undefined;
  readonly observers: ReadonlySet<string>;
  readonly options: Omit<ZooKeeperOptions, "log">;
  /** Keys that have no effect. */
  readonly ignored: readonly string[];
  /** Warnings about settings that are probably not meant as they are read. */
  readonly notices: readonly string[];
}

const wildcard = /^(0\.0\.0\.0|\[::\]):/;

/** Opens no port and writes nothing. Throws `ZooKeeperOptionError`, and errors of files that cannot be read. */
export async function planOf(flags: Flags, machine: Machine): Promise<Plan> {
  const { properties, isZooCfg } = await readSources(flags.file, flags.jvmFlags, machine);
  const written = configurationOf(properties);
  const servers = flags.servers ?? written.servers;
  refuseClusterVariables(machine.variables, {
    COTERIE_DATA: flags.data !== undefined || properties.text("dataDir") !== undefined,
    COTERIE_SECRET: flags.secretFile !== undefined || flags.insecure,
    COTERIE_SEEDS: servers.size > 0,
  });
  const { path: data } = dataFolderOf(flags.data ?? written.data, (text) => properties.notices.add(text));
  const id = servers.size === 0 ? "1" : (flags.id ?? (await idOf(data, machine)));
  const own = servers.get(id);
  if (servers.size > 0 && own === undefined)
    throw new ZooKeeperOptionError(
      `The servers must include this one, ${id}: they are ${[...servers.keys()].join(", ")}.`,
    );
  const ports = await portsOf(
    { flags, properties, isZooCfg, listed: written.clientPorts.get(id) ?? [] },
    machine,
  );
  const authentication = await authenticationOf(properties, flags.jaas, machine);
  const onAll = properties.flag("quorumListenOnAllIPs") ? own?.replace(/^.*:/, "0.0.0.0:") : undefined;
  const listen = flags.listenPeers ?? onAll ?? own;
  // The other servers connect to the address in their own lists, so this name only needs to be a good guess.
  const advertise = flags.advertise ?? own?.replace(wildcard, `${machine.hostName}:`);
  const { observers } = written;
  const voters = servers.size === 0 ? [id] : [...servers.keys()].filter((one) => !observers.has(one));
  return {
    id,
    data,
    peers: Object.fromEntries([...servers].map(([other, at]) => [other, `tcp://${at}`])),
    listen: `tcp://${listen ?? "127.0.0.1:*"}`,
    advertise: advertise === undefined || advertise === listen ? undefined : `tcp://${advertise}`,
    observers,
    options: {
      ...(isZooCfg && { tickMs: 3_000 }),
      ...written.options,
      ...ports,
      ...authentication,
      ...(flags.join ? { voters: [], weights: [] } : { voters }),
    },
    ignored: refuseUnsupported(properties, ports.tls !== null),
    notices: [...properties.notices],
  };
}

/** The id of this server, from the file `myid` as in ZooKeeper, or else from the variable of ZooKeeper's image. */
async function idOf(data: string, machine: Machine): Promise<string> {
  const file = join(data, "myid");
  try {
    const id = unquote(decodeTextFile(await machine.read(file)));
    if (id === "") throw new Error(`${file} is empty.`);
    return id;
  } catch (cause) {
    if (machine.variables.ZOO_MY_ID) return unquote(machine.variables.ZOO_MY_ID);
    throw new ZooKeeperOptionError(`The id of this server is missing: set --id N, or write N into ${file}.`, {
      cause,
    });
  }
}
