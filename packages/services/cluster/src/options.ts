import type { OptionTable } from "@coterie/options";
import { parseSize } from "@coterie/options/internal";
import type { NodeId } from "@coterie/ports";
import type { ShardCounts } from "./core/shard-nodes.ts";
import { ClusterOptionError } from "./errors.ts";

/** Controls how a cluster assigns its voters. Use the same values on all nodes. Durations are in milliseconds. */
export interface VotingOptions {
  /** The number of voters once the cluster has enough nodes: 1, 3, 5 or 7. Default: 3. */
  readonly voters?: number;
  /** How long a node must be up before it can become a voter. Default: 10,000. */
  readonly steadyMs?: number;
  /** How long a voter must be down before a spare replaces it. Choose a value longer than a restart. Default: 60,000. */
  readonly replaceAfterMs?: number;
}

/** Controls what a node reports to its operators. */
export interface ReportingOptions {
  /** The version of your application, as shown by the console and `status()`. At most 64 characters. Default: none. */
  readonly version?: string;
  /** Receives a line for each membership decision and refused connection. By default, `openCluster` prints to standard error. */
  readonly log?: (line: string) => void;
}

export const reportingTable: OptionTable<ReportingOptions> = {
  version: {
    default: "",
    is: [(value) => typeof value === "string" && value.length <= 64, "be a text of at most 64 characters"],
  },
  log: { default: () => {} },
};

const isOddUpTo = (max: number) => (value: unknown) =>
  typeof value === "number" && value % 2 === 1 && value >= 1 && value <= max;

export const votingTable: OptionTable<VotingOptions> = {
  voters: { default: 3, is: [isOddUpTo(7), "be 1, 3, 5 or 7"] },
  steadyMs: { default: 10_000, min: 0 },
  replaceAfterMs: { default: 60_000, min: 1_000 },
};

export const shardsMax = 64;
const names = /^[A-Za-z0-9._-]{1,64}$/;

/** Checks a list of node ids. Throws `ClusterOptionError`. */
export function checkIds(what: string, ids: unknown): readonly NodeId[] {
  const isValid = Array.isArray(ids) && ids.every((id) => typeof id === "string" && names.test(id));
  if (isValid && new Set(ids).size === ids.length) return ids as readonly NodeId[];
  throw new ClusterOptionError(
    `${what} must be a list of different node ids, each of 1 to 64 letters, digits, dots, hyphens or underscores, not ${JSON.stringify(ids)}.`,
  );
}

export const checkPreferredZone = (zone: unknown): string | undefined =>
  checkZone(zone, "preferredZone (COTERIE_PREFERRED_ZONE)");

/** Checks the name of a zone. An empty name means no zone. Throws `ClusterOptionError`. */
export function checkZone(zone: unknown, setting: string = "zone (COTERIE_ZONE)"): string | undefined {
  if (zone === undefined || zone === "") return undefined;
  if (typeof zone === "string" && /^[A-Za-z0-9._:/-]{1,64}$/.test(zone)) return zone;
  throw new ClusterOptionError(
    `${setting} must be a name such as "eu-west-1a", of at most 64 letters, digits and the characters . _ : / -, not ${JSON.stringify(zone)}.`,
  );
}

/** Checks a quota, which may be a text such as `20GB` or `1.5 GiB`. Returns its bytes. Throws `ClusterOptionError`. */
export function checkQuota(quota: unknown): number | undefined {
  if (quota === undefined) return undefined;
  const bytes = parseSize(String(quota)) ?? 0;
  if (bytes >= 65_536) return bytes;
  throw new ClusterOptionError(
    `quotaBytes (COTERIE_QUOTA) must be a size of at least 64 KiB, such as 20GB, 1.5GiB or 500000000, not ${typeof quota === "string" ? JSON.stringify(quota) : String(quota)}.`,
  );
}

/** Checks the store's option `historyMs`. Throws `ClusterOptionError`. */
export function checkHistory(ms: unknown): number | undefined {
  if (ms === undefined || (typeof ms === "number" && ms >= 60_000)) return ms;
  throw new ClusterOptionError(
    `store.historyMs (COTERIE_HISTORY_MS) must be at least a minute, or Infinity, not ${String(ms)}.`,
  );
}

/** Checks the store's options `shards` and `replicas`. Undefined for a store without shards. Throws `ClusterOptionError`. */
export function checkShards({
  shards,
  replicas,
}: {
  readonly shards?: unknown;
  readonly replicas?: unknown;
} = {}): ShardCounts | undefined {
  if (
    shards !== undefined &&
    !(Number.isInteger(shards) && Number(shards) >= 1 && Number(shards) <= shardsMax)
  )
    throw new ClusterOptionError(
      `store.shards (COTERIE_SHARDS) must be a whole number from 1 to ${shardsMax}, not ${String(shards)}.`,
    );
  if (replicas !== undefined && !isOddUpTo(7)(replicas))
    throw new ClusterOptionError(
      `store.replicas (COTERIE_REPLICAS) must be 1, 3, 5 or 7, not ${String(replicas)}.`,
    );
  if (Number(shards ?? 1) > 1) return { shards: Number(shards), replicas: Number(replicas ?? 3) };
  if (replicas === undefined) return undefined;
  throw new ClusterOptionError(
    "store.replicas (COTERIE_REPLICAS) needs store.shards (COTERIE_SHARDS) of at least 2.",
  );
}
