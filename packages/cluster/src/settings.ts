import { hostname, networkInterfaces } from "node:os";
import { isSeed } from "@coterie/gossip";
import { folderOwner, type NodeId } from "@coterie/host";
import { ClusterOptionError } from "./errors.ts";
import { checkIds } from "./options.ts";

/** Identifies this node, and tells it how to find the others. Each setting also has an environment variable. */
export interface NodeOptions {
  /** This node's id in the cluster. `COTERIE_ID`. Default: the id stored in the data folder, or the host name. */
  readonly id?: NodeId;
  /** The folder in which this node stores its data. `COTERIE_DATA`. Default: `data/coterie`. */
  readonly directory?: string;
  /** The name of the cluster. `COTERIE_CLUSTER`. Default: `coterie`. */
  readonly cluster?: string;
  /**
   * Where to listen for the other nodes. `COTERIE_LISTEN`. Default: a free loopback port, or port 7201 on all interfaces
   * if `secret` is set.
   */
  readonly listen?: string;
  /** The address at which the others reach this node. `COTERIE_ADVERTISE`. Default: `listen`, or this machine's first address. */
  readonly advertise?: string;
  /**
   * Where to find other nodes: `tcp://HOST:PORT`, `dns://NAME:PORT` for all addresses of a name, or `file:PATH` for a file that
   * lists addresses. `COTERIE_SEEDS`, separated by commas. Default: none.
   */
  readonly seeds?: readonly string[];
  /**
   * The nodes that bootstrap the cluster once all of them are up. Give each of them the same list of one, three or five ids.
   * Only used at a node's first start. `COTERIE_FOUNDERS`. Default: none with seeds, otherwise this node.
   */
  readonly founders?: readonly NodeId[];
  /** Encrypts the connections, and admits only nodes with the same secret, of at least 16 characters. `COTERIE_SECRET`. */
  readonly secret?: string;
  /** The path of a backup from which to bootstrap a new cluster. Only used at a node's first start. `COTERIE_RESTORE`. */
  readonly restore?: string;
}

export interface NodeSettings {
  readonly id: NodeId | undefined;
  readonly directory: string;
  readonly cluster: string;
  readonly listen: string;
  readonly advertise: string | undefined;
  readonly seeds: readonly string[];
  readonly founders: readonly NodeId[] | undefined;
  readonly secret: string | undefined;
  readonly restore: string | undefined;
}

type Environment = Readonly<Record<string, string | undefined>>;

const defaultPort = 7201;
const everyInterface = /^tcp:\/\/(?:\*|0\.0\.0\.0|\[[0:]+\]):(\d+|\*)$/;

/** Completes the options with environment variables and defaults. Throws `ClusterOptionError`. */
export function settingsOf(options: NodeOptions, env: Environment = process.env): NodeSettings {
  const text = (name: string): string | undefined => env[`COTERIE_${name}`]?.trim() || undefined;
  const list = (name: string): readonly string[] | undefined =>
    text(name)
      ?.split(",")
      .map((part) => part.trim())
      .filter(Boolean);
  const secret = options.secret ?? text("SECRET");
  const seeds = options.seeds ?? list("SEEDS") ?? [];
  const wrong = seeds.find((seed) => typeof seed !== "string" || !isSeed(seed));
  if (wrong !== undefined)
    throw new ClusterOptionError(
      `The seed ${JSON.stringify(wrong)} is not valid: write tcp://HOST:PORT, dns://NAME:PORT or file:PATH.`,
    );
  const founders = options.founders ?? list("FOUNDERS");
  const listen =
    options.listen ?? text("LISTEN") ?? (secret ? `tcp://0.0.0.0:${defaultPort}` : "tcp://127.0.0.1:*");
  if (typeof listen !== "string" || !listen.includes("://"))
    throw new ClusterOptionError(
      `listen (COTERIE_LISTEN) must be an address such as tcp://127.0.0.1:7201, not ${JSON.stringify(listen)}.`,
    );
  return {
    id: options.id ?? text("ID"),
    directory: options.directory ?? text("DATA") ?? "data/coterie",
    cluster: options.cluster ?? text("CLUSTER") ?? "coterie",
    listen,
    advertise: options.advertise ?? text("ADVERTISE") ?? ownAddress(listen),
    seeds,
    founders: founders && checkIds("founders", founders),
    secret,
    restore: options.restore ?? text("RESTORE"),
  };
}

/** The settings of a node that is about to start. Throws `ClusterOptionError`, and errors of the disk. */
export async function settingsAtStart(
  options: NodeOptions & { readonly inMemory?: boolean; readonly log: (line: string) => void },
): Promise<NodeSettings & { readonly id: NodeId }> {
  const settings = settingsOf(options);
  const owner = options.inMemory ? undefined : await folderOwner(settings.directory);
  return { ...settings, id: settings.id ?? owner?.id ?? idOfMachine() };
}

/** The host name as a node id. */
export function idOfMachine(): NodeId {
  return (
    hostname()
      .replaceAll(/[^A-Za-z0-9._-]/g, "-")
      .slice(0, 64) || "node"
  );
}

/** The first address of this machine that others can reach, if the node listens on all interfaces. */
function ownAddress(listen: string): string | undefined {
  const port = everyInterface.exec(listen)?.[1];
  if (port === undefined || port === "*") return undefined;
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  const found = all.find(({ family, internal }) => family === "IPv4" && !internal);
  return found && `tcp://${found.address}:${port}`;
}
