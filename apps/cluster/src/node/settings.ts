import { isSeed } from "@coterie/gossip";
import { isLoopback } from "@coterie/node-kit/web-server";
import { type Endpoint, parseEndpoint, SettingsError } from "@coterie/server/internal";
import { isNodeId, type NodeId } from "@coterie/transport";
import { type ConsensusName, consensusNames } from "../consensus.ts";
import type { SocketsName } from "../sockets.ts";

/** The settings of one node. */
export interface NodeSettings {
  readonly id: NodeId;
  /** The cluster's name. The node does not start on the folder of another cluster. */
  readonly cluster: string;
  /** The folder with all of this node's data. */
  readonly directory: string;
  readonly http: Endpoint;
  /** The initial voters, including this node; the same on all nodes. Empty for a node that joins a running cluster. */
  readonly voters: readonly NodeId[];
  /** Where this node listens for the other nodes. */
  readonly listen: string;
  /** The address at which the other nodes reach this node, if it is not `listen`. For containers and NAT. */
  readonly advertise: string | undefined;
  /** The known addresses of nodes, possibly including this node's address. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /** Where to discover the other nodes (see `withSeedLookup`); empty when `peers` has all addresses. */
  readonly seeds: readonly string[];
  /** The folder with this node's keys; without one, links are neither encrypted nor authenticated. */
  readonly keys: string | undefined;
  /** Whether other machines may connect even if there are no keys. */
  readonly insecure: boolean;
  /** The sockets for the links to other nodes. Default: libzmq if its addon loads. */
  readonly sockets?: SocketsName | undefined;
  /** The consensus protocol. It must be the same on all nodes, and can never be changed. */
  readonly consensus: ConsensusName;
  /** The number of replicated groups that share the keys. It must be the same on all nodes. */
  readonly groups: number;
  /** Whether the node serves locks. It must be the same on all nodes. */
  readonly locks: boolean;
}

/** The options of `coterie node`, as its `--help` describes them. */
export interface NodeFlags {
  readonly id: string;
  readonly cluster: string;
  readonly directory: string;
  readonly http: string;
  readonly peers?: string;
  readonly listen?: string;
  readonly advertise?: string;
  readonly insecure?: boolean;
  readonly insecureHttp?: boolean;
  readonly join?: string | boolean;
  readonly seeds?: string;
  readonly keys?: string;
  readonly sockets?: SocketsName;
  readonly consensus?: string;
  readonly groups?: string | number;
  readonly locks?: boolean;
}

/** Throws `SettingsError` for an invalid name of a node or a cluster. */
export function checkName(flag: string, value: string): string {
  if (isNodeId(value)) return value;
  throw new SettingsError(
    `--${flag} ${JSON.stringify(value)}: use 1 to 64 of the characters A-Z a-z 0-9 . _ -`,
  );
}

function parseConsensus(name: string): ConsensusName {
  const known = consensusNames.find((one) => one === name);
  if (known !== undefined) return known;
  throw new SettingsError(`--consensus ${JSON.stringify(name)}: use ${consensusNames.join(" or ")}`);
}

/** The maximum that `@coterie/store` allows. */
const groupsMax = 64;

/** Throws `SettingsError`. */
function parseGroups(count: string | number): number {
  const groups = Number(count);
  if (Number.isInteger(groups) && groups >= 1 && groups <= groupsMax) return groups;
  throw new SettingsError(`--groups ${count}: write a whole number from 1 to ${groupsMax}`);
}

/** The kinds of seeds, where a node looks for others: an address, all addresses of a DNS name, or the addresses in a file. */
const addressPattern = /^tcp:\/\/[^,\s=]+:(?:\d{1,5}|\*)$/;
const everyInterface = /^tcp:\/\/(?:\*|0\.0\.0\.0|\[[0:]+\]):/;
const onThisMachine = /^tcp:\/\/(?:127\.\d+\.\d+\.\d+|localhost|\[::1\]):/;

function checkAddress(flag: string, text: string): string {
  if (addressPattern.test(text)) return text;
  throw new SettingsError(`--${flag} ${JSON.stringify(text)}: write tcp://HOST:PORT`);
}

function parseSeeds(flag: string, text: string): string[] {
  const seeds = text.split(",").map((part) => part.trim());
  const wrong = seeds.find((seed) => !isSeed(seed));
  if (wrong === undefined) return seeds;
  throw new SettingsError(
    `--${flag} ${JSON.stringify(wrong)}: write tcp://HOST:PORT, dns://NAME:PORT for all addresses of a name, or file:PATH for a file that lists them`,
  );
}

interface Peers {
  readonly ids: readonly NodeId[];
  readonly peers: ReadonlyMap<NodeId, string>;
}

function parsePeers(text: string, needsAddress: (id: NodeId) => boolean): Peers {
  const ids: NodeId[] = [];
  const peers = new Map<NodeId, string>();
  for (const part of text.split(",")) {
    const [named = "", address] = part.trim().split("=");
    if (address === undefined ? needsAddress(named) : !addressPattern.test(address))
      throw new SettingsError(`--peers: ${JSON.stringify(part)} is not ID=tcp://HOST:PORT`);
    const id = checkName("peers", named);
    if (ids.includes(id)) throw new SettingsError(`--peers names ${id} twice`);
    if (address !== undefined && [...peers.values()].includes(address))
      throw new SettingsError(`--peers gives ${address} to two nodes: each needs its own`);
    ids.push(id);
    if (address !== undefined) peers.set(id, address);
  }
  return { ids, peers };
}

/** Returns where this node listens, and where the other nodes reach it. `named` is this node's address in `--peers`. */
function parseOwnAddress(
  id: NodeId,
  flags: NodeFlags,
  named: string | undefined,
): Pick<NodeSettings, "listen" | "advertise" | "insecure"> {
  const listen = flags.listen === undefined ? named : checkAddress("listen", flags.listen);
  if (listen === undefined)
    throw new SettingsError(
      `--peers has no address for this node: add ${id}=tcp://HOST:PORT to it, or give --listen tcp://HOST:PORT`,
    );
  const advertise =
    flags.advertise === undefined
      ? named !== listen
        ? named
        : undefined
      : checkAddress("advertise", flags.advertise);
  const { insecure = false, keys } = flags;
  if (everyInterface.test(advertise ?? listen))
    throw new SettingsError(
      `${advertise ?? listen} means every address of this machine: add --advertise tcp://HOST:PORT with the one where the other nodes reach ${id}`,
    );
  if (keys === undefined && !insecure && !onThisMachine.test(listen))
    throw new SettingsError(
      `${listen} can be reached from other machines, and without keys any process that connects can act as a node: give --keys FOLDER (made by coterie keygen), or --insecure where the network is safe`,
    );
  return { listen, advertise, insecure };
}

/** Throws `SettingsError`, whose message names the wrong option. */
export function parseSettings(flags: NodeFlags): NodeSettings {
  const id = checkName("id", flags.id);
  const cluster = checkName("cluster", flags.cluster);
  const { directory, keys, sockets, join = false } = flags;
  const seeds = [
    ...(flags.seeds === undefined ? [] : parseSeeds("seeds", flags.seeds)),
    ...(typeof join === "string" ? parseSeeds("join", join) : []),
  ];
  const isFirst = join === false;
  if (isFirst && flags.peers === undefined)
    throw new SettingsError(
      "--peers must name every initial node of the cluster, this one included; to join a running cluster, give --join tcp://HOST:PORT of one of its nodes",
    );
  const { ids, peers } =
    flags.peers === undefined
      ? { ids: [], peers: new Map<NodeId, string>() }
      : parsePeers(
          flags.peers,
          (named) => seeds.length === 0 && !(named === id && flags.listen !== undefined),
        );
  if (isFirst && !ids.includes(id))
    throw new SettingsError(`--peers has no address for this node: add ${id}=tcp://HOST:PORT to it`);
  if (!isFirst && seeds.length === 0 && [...peers.keys()].every((peer) => peer === id))
    throw new SettingsError(
      "--join: write tcp://HOST:PORT of a node of the cluster, or give the addresses of the other nodes with --peers",
    );
  const own = parseOwnAddress(id, flags, peers.get(id));
  const http = parseEndpoint("http", flags.http);
  if (!isLoopback(http.host) && !flags.insecureHttp)
    throw new SettingsError(
      `--http: the API has no login, so anyone who reaches ${flags.http} could read and change all data; use 127.0.0.1, or accept that with --insecure-http`,
    );
  const consensus = parseConsensus(flags.consensus ?? "raft");
  const groups = parseGroups(flags.groups ?? 1);
  const { locks = true } = flags;
  const voters = isFirst ? ids : [];
  return {
    id,
    cluster,
    directory,
    http,
    voters,
    ...own,
    peers,
    seeds,
    keys,
    sockets,
    consensus,
    groups,
    locks,
  };
}
