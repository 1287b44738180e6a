import { ZooKeeperOptionError } from "../errors.ts";
import type { ZooKeeperOptions } from "../options.ts";
import { Properties } from "./properties.ts";

const defaultData = "zookeeper-data";

export interface Configuration {
  readonly data: string;
  /** Options of `createZooKeeper`. */
  readonly options: Partial<ZooKeeperOptions>;
  /** The addresses at which the servers reach each other, by id: `host:port`. Empty for a single server. */
  readonly servers: ReadonlyMap<string, string>;
  /** The servers without a vote. */
  readonly observers: ReadonlySet<string>;
  /** The client port and the secure client port in the server list, which override `clientPort` and `secureClientPort`. */
  readonly clientPorts: ReadonlyMap<string, readonly (Endpoint | undefined)[]>;
}

export interface Endpoint {
  readonly port: number;
  readonly address: string | undefined;
}

/** Keys that can be ignored without a warning. The server list already contains the role that `peerType` sets. */
const ignoredKeys =
  /^(initLimit|syncLimit|peerType|preAllocSize|snapCount|standaloneEnabled|dataLogDir|autopurge\..*|serverCnxnFactory|version)$/;

/** Reads the text of a `zoo.cfg`, without other sources of settings. */
export const readZooCfg = (text: string): Configuration =>
  configurationOf(new Properties().parse(text, "zoo.cfg"));

/** Reads the servers, the folder and the limits. Throws `ZooKeeperOptionError`. */
export function configurationOf(properties: Properties): Configuration {
  const servers = new Map<string, string>();
  const observers = new Set<string>();
  const clientPorts = new Map<string, (Endpoint | undefined)[]>();
  const lines: string[] = [];
  for (const key of properties.keys(ignoredKeys)) properties.text(key);
  for (const key of properties.keys(/^server\.\d+$/)) {
    const [id, value] = [key.replace("server.", ""), properties.text(key)!];
    servers.set(id, addressOf(key, value));
    const hasRole = /:(participant|observer)\b/.test(value);
    const shown = value.replace(/;(\d+)$/, ";0.0.0.0:$1");
    lines.push(`${key}=${hasRole ? shown : shown.replace(/^[^;]*/, "$&:participant")}`);
    if (/:observer\b/.test(value)) observers.add(id);
    clientPorts.set(id, value.split(";").slice(1).map(endpointOf));
  }
  const groups = properties.keys(/^group\.\d+$/).map((key) =>
    properties
      .text(key)!
      .split(":")
      .map((id) => id.trim()),
  );
  const weights = new Map(
    properties.keys(/^weight\.\d+$/).map((key) => [key.replace("weight.", ""), properties.whole(key)!]),
  );
  const voters = [...servers.keys()].filter((id) => !observers.has(id));
  // In ZooKeeper, -1 selects the default.
  const timeout = (key: string) => (properties.text(key) === "-1" ? undefined : properties.whole(key));
  const words = properties.list("4lw.commands.whitelist");
  const options = {
    tickMs: properties.whole("tickTime"),
    sessionMsMin: timeout("minSessionTimeout"),
    sessionMsMax: timeout("maxSessionTimeout"),
    connectionsPerAddressMax: properties.whole("maxClientCnxns"),
    requestBytesMax: /^0x[\da-f]+$/i.test(properties.text("jute.maxbuffer") ?? "")
      ? Number(properties.text("jute.maxbuffer"))
      : properties.whole("jute.maxbuffer"),
    // ZooKeeper always enables `srvr`, which its own scripts use.
    words: words && [...new Set(["srvr", ...words])],
    ttls: properties.flag("extendedTypesEnabled"),
    sweepMs: properties.whole("znode.container.checkIntervalMs"),
    quotas: properties.flag("enforceQuota"),
    reconfig: properties.flag("reconfigEnabled"),
    readOnly: properties.flag("readonlymode.enabled"),
    superDigest: properties.text("DigestAuthenticationProvider.superDigest"),
    configuration: lines.length > 0 ? [...lines, "version=0"].join("\n") : undefined,
    weights: weigh(groups, weights, voters),
  };
  return {
    data: properties.text("dataDir") ?? defaultData,
    options: Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)),
    servers,
    observers,
    clientPorts,
  };
}

/** Parses `port` or `address:port`. */
function endpointOf(text: string): Endpoint | undefined {
  const [, address, port] = /^\s*(?:\[?(.*?)\]?:)?(\d+)\s*$/.exec(text) ?? [];
  // A wildcard does not widen `clientPortAddress`.
  return port === undefined
    ? undefined
    : { port: Number(port), address: address === "0.0.0.0" ? undefined : address };
}

/** As in ZooKeeper, weights require groups, each voter is in exactly one group, and the default weight is 1. */
function weigh(
  groups: readonly (readonly string[])[],
  weights: ReadonlyMap<string, number>,
  voters: readonly string[],
): readonly Readonly<Record<string, number>>[] {
  if (groups.length === 0) return [];
  const named = groups.flat();
  const wrong = voters.find((voter) => named.filter((id) => id === voter).length !== 1);
  if (wrong !== undefined)
    throw new ZooKeeperOptionError(`Each server must be in one line group.N, but ${wrong} is not.`);
  const voting = groups.map((ids) => ids.filter((id) => voters.includes(id)));
  return voting
    .filter((ids) => ids.length > 0)
    .map((ids) => Object.fromEntries(ids.map((id) => [id, weights.get(id) ?? 1])));
}

/** The host and the quorum port of `host:quorum port:election port:role;client port`. */
function addressOf(key: string, value: string): string {
  const [, host, port] = /^(\[[^\]]+\]|[^:;]+):(\d+)/.exec(value) ?? [];
  if (host === undefined)
    throw new ZooKeeperOptionError(`${key} must be host:port, not ${JSON.stringify(value)}.`);
  return `${host}:${port}`;
}
