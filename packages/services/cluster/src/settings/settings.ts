import { hostname } from "node:os";
import { isSeed } from "@coterie/gossip";
import { folderOwner } from "@coterie/host";
import { withoutContext } from "@coterie/node-kit";
import {
  parseDuration,
  plainValue,
  splitList,
  unexpandedVariable,
  unquote,
  warnOfSetting,
} from "@coterie/options";
import { refuseMisspelledVariables } from "@coterie/options/internal";
import type { NodeId } from "@coterie/ports";
import type { CertificateOptions } from "@coterie/transport";
import type { BackupOptions, Environment, RestoreOptions } from "../backup/settings.ts";
import { ClusterOptionError } from "../errors.ts";
import { checkHistory, checkIds, checkPreferredZone, checkQuota, checkZone } from "../options.ts";
import type { GatewayOptions } from "../tokens/token-options.ts";
import { addressesOf } from "./addresses.ts";
import { certificatesIn } from "./certificates.ts";
import { backupPathOf, checkDataFolder, dataFolderOf } from "./paths.ts";
import { checkPreviousSecret, chooseSecret, refuseGuessableSecret, secretsOf } from "./secret.ts";

/** Identifies this node, and tells it how to find the others. Each setting also has an environment variable. */
export interface NodeOptions {
  /** This node's id in the cluster. `COTERIE_ID`. Default: the id stored in the data folder, or the host name. */
  readonly id?: NodeId;
  /** The folder in which this node stores its data. `COTERIE_DATA`. Default: `data/coterie`. */
  readonly directory?: string;
  /** The name of the cluster. `COTERIE_CLUSTER`. Default: `coterie`. */
  readonly cluster?: string;
  /**
   * Where to listen for the other nodes. `COTERIE_LISTEN`. Default: port 7201 on all interfaces if `secret` or `certificates`
   * is set. Otherwise a free loopback port, which admits other nodes only if this one has `seeds`.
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
  /** The availability zone or rack of this node. The cluster spreads its voters over the zones. `COTERIE_ZONE`. Default: none. */
  readonly zone?: string;
  /** The zone whose nodes should lead. Use the same on all nodes. `COTERIE_PREFERRED_ZONE`. Default: none. */
  readonly preferredZone?: string;
  /**
   * How much data the store and the queues may hold together. Use the same on all nodes. `COTERIE_QUOTA`, such as
   * `20GB`. Default: about a third of this node's disk.
   */
  readonly quotaBytes?: number;
  /** Encrypts the connections, and admits only nodes with the same secret, of at least 16 characters. `COTERIE_SECRET`. */
  readonly secret?: string;
  /** While you rotate the secret: the old one, with which this node still connects. `COTERIE_PREVIOUS_SECRET`. */
  readonly previousSecret?: string;
  /**
   * Encrypts the connections, and admits only nodes with a certificate of your authority, or with `secret` if that is set too.
   * `COTERIE_PEER_CERT`, `COTERIE_PEER_KEY`, `COTERIE_PEER_CA` and `COTERIE_PEER_NAME`. `false` ignores these variables.
   */
  readonly certificates?: CertificateOptions | false;
  /** Whether the secret also works with CURVE, for nodes without TLS. `COTERIE_CURVE`, `on` or `off`. Default: true. */
  readonly curve?: boolean;
  /** Backs the cluster up continuously, to a bucket or a folder. `false` ignores `COTERIE_BACKUP_URL`. */
  readonly backup?: BackupOptions | false;
  /**
   * The backup from which to bootstrap a new cluster: a continuous backup, or the path of a file. `"auto"` restores that of the
   * option `backup`, unless it is empty. Only used at a node's first start. `COTERIE_RESTORE`.
   */
  readonly restore?: string | RestoreOptions;
  /** Tokens and limits for clients. */
  readonly gateway?: GatewayOptions;
}

export interface NodeSettings {
  readonly id: NodeId | undefined;
  readonly directory: string;
  readonly cluster: string;
  readonly listen: string;
  readonly advertise: string | undefined;
  /** Whether the node admits no other nodes, because no setting asks for them. */
  readonly isClosed: boolean;
  readonly seeds: readonly string[];
  readonly founders: readonly NodeId[] | undefined;
  readonly zone: string | undefined;
  readonly preferredZone: string | undefined;
  readonly quotaBytes: number | undefined;
  readonly secret: string | undefined;
  readonly previousSecret: string | undefined;
  readonly certificates: CertificateOptions | undefined;
  readonly restore: string | RestoreOptions | undefined;
}

const variables = [
  "ID",
  "DATA",
  "CLUSTER",
  "LISTEN",
  "ADVERTISE",
  "SEEDS",
  "FOUNDERS",
  "ZONE",
  "PREFERRED_ZONE",
  "QUOTA",
  "HISTORY_MS",
  "SHARDS",
  "REPLICAS",
  "SECRET",
  "PREVIOUS_SECRET",
  "PEER_CERT",
  "PEER_KEY",
  "PEER_CA",
  "PEER_NAME",
  "RESTORE",
  "RESTORE_AT",
  "RESTORE_PAUSED",
  "RESTORE_KEY",
  "RESTORE_BRANCH",
  "BACKUP_URL",
  "BACKUP_KEY",
  "BACKUP_INTERVAL_MS",
  "BACKUP_RETENTION_MS",
  "URL",
  "TOKEN",
  "TOKEN_FILE",
  "METRICS_TOKEN",
  "TOKENS",
] as const;
type Variable = (typeof variables)[number];

/** `docker run --env-file` keeps the quotes of an empty value. An existing cluster or folder may have them as its name. */
function literalIn(env: Environment, name: Variable): string | undefined {
  const text = env[`COTERIE_${name}`]?.trim() ?? "";
  return (name === "CLUSTER" || name === "DATA" ? text : unquote(text)) === "" ? undefined : text;
}

type GivenSettings = {
  readonly [Name in
    | "id"
    | "cluster"
    | "listen"
    | "advertise"
    | "seeds"
    | "zone"
    | "preferredZone"
    | "secret"
    | "certificates"]: NodeOptions[Name];
};

/** What the options and the variables say about the node, without defaults. */
export function givenSettings(options: NodeOptions, env: Environment = process.env): GivenSettings {
  // Only for values that are invalid with quotes or a comment, so that no running node depends on the literal text.
  const plain = (name: Variable): string | undefined => plainValue(literalIn(env, name) ?? "") || undefined;
  const seeds = literalIn(env, "SEEDS");
  return {
    id: options.id ?? plain("ID"),
    cluster: options.cluster ?? literalIn(env, "CLUSTER"),
    listen: options.listen ?? plain("LISTEN"),
    advertise: options.advertise ?? plain("ADVERTISE"),
    seeds: options.seeds ?? (seeds === undefined ? undefined : seedsIn(seeds)),
    zone: options.zone ?? plain("ZONE"),
    preferredZone: options.preferredZone ?? plain("PREFERRED_ZONE"),
    secret: options.secret ?? literalIn(env, "SECRET"),
    certificates: options.certificates ?? certificatesIn((name) => literalIn(env, name)),
  };
}

/** Completes the options with environment variables and defaults, and warns about doubtful values. Throws `ClusterOptionError`. */
export function settingsOf(options: NodeOptions, env: Environment = process.env): NodeSettings {
  const literal = (name: Variable): string | undefined => literalIn(env, name);
  checkVariables(options, env);
  const {
    id,
    cluster = "coterie",
    listen,
    advertise,
    seeds = [],
    zone,
    preferredZone,
    secret,
    certificates,
  } = givenSettings(options, env);
  const founderIds = splitList(literal("FOUNDERS") ?? "");
  const founders = options.founders ?? (literal("FOUNDERS") === undefined ? undefined : founderIds);
  return {
    id,
    directory: dataFolderOf(options.directory, literal("DATA")),
    cluster,
    ...addressesOf({ listen, advertise, hasSecret: Boolean(secret || certificates) }),
    seeds: checkSeeds(seeds),
    isClosed: listen === undefined && seeds.length === 0 && !secret && !certificates,
    founders: founders && checkIds("founders", founders),
    zone: checkZone(zone),
    preferredZone: checkPreferredZone(preferredZone),
    quotaBytes: checkQuota(options.quotaBytes ?? (plainValue(literal("QUOTA") ?? "") || undefined)),
    secret,
    previousSecret: checkPreviousSecret(options.previousSecret ?? literal("PREVIOUS_SECRET"), secret),
    certificates: certificates || undefined,
    restore: options.restore ?? backupPathOf(literal("RESTORE")),
  };
}

export interface SettingsAtStart extends NodeSettings {
  readonly id: NodeId;
  readonly secrets: readonly string[];
  readonly isFirstStart: boolean;
  /** Call this once the node holds its folder, and also before a first start creates it. */
  readonly store: () => Promise<void>;
}

/** The settings of a node that is about to start. Changes no file. Throws `ClusterOptionError`, the signal's reason, and errors of the disk. */
export async function settingsAtStart(
  options: NodeOptions & {
    readonly inMemory?: boolean;
    readonly signal?: AbortSignal;
    readonly log: (line: string) => void;
  },
): Promise<SettingsAtStart> {
  const settings = settingsOf(options);
  const directory = options.inMemory ? undefined : settings.directory;
  const owner = directory === undefined ? undefined : await folderOwner(directory);
  const isFirstStart = owner === undefined;
  const id = settings.id ?? owner?.id ?? idOfMachine();
  refuseGuessableSecret(settings);
  if (directory !== undefined) {
    const path = checkDataFolder(directory, isFirstStart);
    if (isFirstStart) withoutContext(() => options.log(`${id} starts with a new data folder: ${path}`));
  }
  const { secret, store } = await chooseSecret({
    ...settings,
    directory,
    isFirstStart,
    signal: options.signal,
  });
  if (settings.previousSecret !== undefined)
    withoutContext(() =>
      options.log(
        `${id} also accepts the previous secret. Remove COTERIE_PREVIOUS_SECRET once all nodes have the new one.`,
      ),
    );
  const secrets = secretsOf(secret, settings);
  const cluster = clusterNameOf(settings, owner?.cluster);
  return { ...settings, id, secret, secrets, cluster, isFirstStart, store };
}

/** The variables for the store's options `shards` and `replicas`. */
export function shardVariables(env: Environment = process.env): { shards?: number; replicas?: number } {
  const entries = (["SHARDS", "REPLICAS"] as const).flatMap((name) => {
    const text = plainValue(literalIn(env, name) ?? "");
    // The check of the options names a text that is not a number.
    return text === "" ? [] : [[name.toLowerCase(), Number(text) || text]];
  });
  return Object.fromEntries(entries);
}

/** The variable for the store's option `historyMs`. Throws `ClusterOptionError`. */
export function historyVariable(env: Environment = process.env): number | undefined {
  const text = plainValue(literalIn(env, "HISTORY_MS") ?? "");
  return text === "" ? undefined : checkHistory(parseDuration(text) ?? (Number(text) || text));
}

/** The host name as a node id. */
function idOfMachine(): NodeId {
  return (
    hostname()
      .replaceAll(/[^A-Za-z0-9._-]/g, "-")
      .slice(0, 64) || "node"
  );
}

function checkVariables(options: NodeOptions, env: Environment): void {
  refuseMisspelledVariables("openCluster", env, variables, ClusterOptionError);
  // `coterie node` has other names for these settings, and may share this environment.
  for (const [name, meant, option] of [
    ["COTERIE_DIRECTORY", "COTERIE_DATA", options.directory],
    ["COTERIE_PEERS", "COTERIE_SEEDS", options.seeds],
    ["COTERIE_JOIN", "COTERIE_SEEDS", options.seeds],
  ] as const)
    if (env[name] && !env[meant] && option === undefined)
      warnOfSetting(`openCluster ignores ${name}, which only "coterie node" reads. Did you mean ${meant}?`);
}

function seedsIn(text: string): readonly string[] {
  const items = splitList(text);
  if (items.every(isSeed)) return items;
  // The path of a file may contain spaces.
  return plainValue(text).split(",").map(plainValue).filter(Boolean);
}

function checkSeeds(seeds: readonly string[]): readonly string[] {
  if (!Array.isArray(seeds))
    throw new ClusterOptionError(
      `seeds must be an array such as ["tcp://10.0.0.1:7201"], not ${JSON.stringify(seeds)}.`,
    );
  for (const seed of seeds) {
    if (typeof seed !== "string" || !isSeed(seed))
      throw new ClusterOptionError(
        `The seed ${JSON.stringify(seed)} (COTERIE_SEEDS) is not valid: write tcp://HOST:PORT, dns://NAME:PORT or file:PATH.`,
      );
    const variable = unexpandedVariable(seed);
    if (variable !== undefined)
      throw new ClusterOptionError(
        `The seed ${seed} (COTERIE_SEEDS) contains ${variable}, which was not replaced with its value.`,
      );
  }
  return seeds;
}

/** A cluster or a backup that exists may have a name with quotes. So only a new cluster refuses it, and only the folder replaces it. */
function clusterNameOf({ cluster: given, seeds, restore }: NodeSettings, stored: string | undefined): string {
  if (typeof given !== "string") return given;
  const name = stored !== undefined && plainValue(stored) === plainValue(given) ? stored : given;
  if (name === plainValue(name) && unexpandedVariable(name) === undefined) return name;
  const text = `The cluster's name (COTERIE_CLUSTER) is ${name} with all of these characters.`;
  if (stored === undefined && seeds.length === 0 && restore === undefined)
    throw new ClusterOptionError(`${text} Give a name without quotes, comments or variables.`);
  warnOfSetting(`${text} Every new node needs exactly this name.`);
  return name;
}
