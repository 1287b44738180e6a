import { code, KeeperException } from "./codes.ts";

export const configurationPath = "/zookeeper/config";

/** Servers by id: `host:port:election port:role;client address`, as in `/zookeeper/config`. */
export type Servers = ReadonlyMap<string, string>;

export interface Ensemble {
  readonly servers: Servers;
  /** The zxid of the transaction that has set these servers. */
  readonly version: number;
}

/** The arguments of `reconfig`: servers to add and to remove, or a whole new list. */
export interface Reconfiguration {
  readonly joining: string;
  readonly leaving: string;
  readonly members: string;
}

const hostName = String.raw`(\[[^\]]+\]|[^:;[\]]+)`;
const server = new RegExp(
  `^${hostName}:(\\d+):(\\d+)(?::(participant|observer))?(?:;(?:${hostName}:)?(\\d+))?$`,
);

export function readEnsemble(text: string): Ensemble {
  const entries = text.split("\n").map((line) => /^(?:server\.)?(\w+)=(.*)$/.exec(line) ?? []);
  const servers = new Map(
    entries.flatMap(([, id = "", spec = ""]) => (/^\d+$/.test(id) ? [[id, spec]] : [])),
  );
  const version = entries.find(([, name]) => name === "version")?.[2] ?? "0";
  return { servers, version: Number.parseInt(version, 16) };
}

export function writeEnsemble({ servers, version }: Ensemble): string {
  const inOrder = [...servers].sort(([one], [other]) => Number(one) - Number(other));
  return [...inOrder.map(([id, spec]) => `server.${id}=${spec}`), `version=${version.toString(16)}`].join(
    "\n",
  );
}

/** Returns the servers after a reconfiguration. Throws ZooKeeper's error if a list is invalid. */
export function changedServers(servers: Servers, { joining, leaving, members }: Reconfiguration): Servers {
  const after = new Map(members === "" ? servers : []);
  for (const id of leaving.split(",")) after.delete(id.trim());
  for (const entry of (members || joining).split(/[,\n]/)) {
    if (entry.trim() === "") continue;
    const [, id, spec = ""] = /^\s*server\.(\d+)\s*=\s*(\S+)\s*$/.exec(entry) ?? [];
    const [, host, port, election, role = "participant", client = "0.0.0.0", clientPort] =
      server.exec(spec) ?? [];
    if (id === undefined || host === undefined || clientPort === undefined)
      throw new KeeperException(code.badArguments);
    after.set(id, `${host}:${port}:${election}:${role};${client}:${clientPort}`);
  }
  if (votersOf(after).length === 0) throw new KeeperException(code.badArguments);
  return after;
}

export function votersOf(servers: Servers): readonly string[] {
  return [...servers].filter(([, spec]) => !/:observer\b/.test(spec)).map(([id]) => id);
}

/** The addresses at which the servers reach each other. As in ZooKeeper, a wildcard address is replaced with loopback. */
export function addressesOf(servers: Servers): Readonly<Record<string, string>> {
  const address = new RegExp(`^${hostName}:\\d+`);
  const reached = (spec: string): string =>
    (address.exec(spec)?.[0] ?? "").replace(/^0\.0\.0\.0:/, "127.0.0.1:").replace(/^\[::\]/, "[::1]");
  return Object.fromEntries([...servers].map(([id, spec]) => [id, `tcp://${reached(spec)}`]));
}
