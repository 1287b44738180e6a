import { join } from "node:path";
import { makeKeys } from "../../keys/keyring.ts";
import type { NodeSettings } from "../../node/settings.ts";
import type { SocketsName } from "../../sockets.ts";
import type { LabParts } from "../node/extension.ts";
import { freePorts } from "./ports.ts";

/** The settings of a node that the supervisor starts. */
export interface LabNodeSettings extends NodeSettings, LabParts {
  /** Whether the nodes of the cluster alternate between both kinds of sockets. */
  readonly isMixed: boolean;
}

type Optional<Settings> = { readonly [Name in keyof Settings]?: Settings[Name] | undefined };

export interface LayoutOptions
  extends Optional<Pick<NodeSettings, "consensus" | "groups" | "locks">>,
    Optional<Pick<LabParts, "documents" | "bank">> {
  readonly nodes: number;
  readonly cluster: string;
  /** The folder with a subfolder for each node. */
  readonly directory: string;
  /** The first node's HTTP port; 0 selects free ports. The ports for links between nodes follow the last node's HTTP port. */
  readonly port: number;
  /** Whether to encrypt and authenticate the links, with keys in the subfolder `keys`. Default: false. */
  readonly secure?: boolean | undefined;
  /** The sockets of all nodes, or `mixed` for both kinds. Default: each node's default. */
  readonly sockets?: SocketsName | "mixed" | undefined;
  /** Whether the nodes discover each other by gossip. Otherwise, each node gets the addresses of all nodes. Default: true. */
  readonly gossip?: boolean | undefined;
  /** False: the nodes serve no page. Default: true. */
  readonly page?: string | boolean | undefined;
  /** Puts a proxy between two nodes, and returns the address at which `from` reaches `to`. Default: no proxies. */
  readonly between?: (from: string, to: string, address: string) => Promise<string>;
}

export const host = "127.0.0.1";
/** The number of seeds. If the first node is down, the other nodes can use the second seed. */
export const seedCount = 2;

/** A node's sockets in a mixed cluster: libzmq for n1, n3 and so on. */
export const mixedSockets = (id: string): SocketsName => (Number(id.slice(1)) % 2 === 1 ? "libzmq" : "net");

/** The settings of all nodes, which listen on loopback. */
export async function layOut(options: LayoutOptions): Promise<LabNodeSettings[]> {
  const {
    nodes,
    cluster,
    directory,
    port,
    secure = false,
    sockets,
    consensus = "raft",
    groups = 1,
    locks = true,
    documents = true,
    gossip = true,
    page,
    bank = false,
  } = options;
  const ports =
    port === 0 ? await freePorts(2 * nodes, host) : Array.from({ length: 2 * nodes }, (_, i) => port + i);
  const ids = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const peers = new Map(ids.map((id, i) => [id, `tcp://${host}:${ports[nodes + i]}`]));
  const keys = secure ? join(directory, "keys") : undefined;
  if (keys !== undefined) await makeKeys(keys, ids);
  return await Promise.all(
    ids.map(async (id, i) => ({
      id,
      cluster,
      directory: join(directory, id),
      http: { host, port: ports[i]! },
      voters: ids,
      listen: peers.get(id)!,
      advertise: undefined,
      insecure: false,
      peers: gossip ? await peersOf(id, peers, options.between) : peers,
      // Gossip would announce the nodes' own addresses, which bypass the proxies.
      seeds: gossip && options.between === undefined ? [...peers.values()].slice(0, seedCount) : [],
      keys,
      sockets: sockets === "mixed" ? mixedSockets(id) : sockets,
      isMixed: sockets === "mixed",
      consensus,
      groups,
      locks,
      documents,
      page: page !== false,
      bank,
    })),
  );
}

/** The addresses with which a node is started: its own address and, if there are proxies, the proxies' addresses. */
async function peersOf(
  id: string,
  listens: ReadonlyMap<string, string>,
  between: LayoutOptions["between"],
): Promise<ReadonlyMap<string, string>> {
  if (between === undefined) return new Map([[id, listens.get(id)!]]);
  const peers = new Map<string, string>();
  for (const [peer, address] of listens)
    peers.set(peer, peer === id ? address : await between(id, peer, address));
  return peers;
}
