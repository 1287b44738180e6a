import type { Log } from "@coterie/node-kit";
import { type Chosen, chooseOptions } from "@coterie/options";
import type { Clock, NodeId } from "@coterie/ports";
import type { RaftGroupsOptions } from "@coterie/raft";
import type { OwnView, onOwnView } from "@coterie/service-kit/internal/node";
import type { BackupSource, Restore } from "../backup/restore/restore.ts";
import type { BackupSettings } from "../backup/settings.ts";
import type { ClusterHandle } from "../cluster.ts";
import type { Capacity } from "../core/quota.ts";
import { type Release, thisRelease } from "../core/release.ts";
import type { ShardCounts } from "../core/shard-nodes.ts";
import { ClusterOptionError } from "../errors.ts";
import {
  checkHistory,
  checkIds,
  checkPreferredZone,
  checkQuota,
  checkShards,
  checkZone,
  type ReportingOptions,
  reportingTable,
  type VotingOptions,
  votingTable,
} from "../options.ts";
import { nodeServices, type ServiceList } from "../services/list.ts";
import type { ServicesOptions, SnapshotOptions } from "../services/options.ts";
import { type GatewayOptions, type GatewaySettings, gatewaySettings } from "../tokens/token-options.ts";
import type { SeedAddresses } from "./founding/seed-search.ts";

/** Options of `startCluster`. */
export interface StartOptions extends VotingOptions, ReportingOptions, ServicesOptions {
  /**
   * The nodes that begin the cluster together, once all of them are up. Empty: this node joins an existing cluster. Only used at
   * the node's first start.
   */
  readonly founders: readonly NodeId[];
  /** The zone of this node. The cluster spreads its voters over the zones. Default: none. */
  readonly zone?: string | undefined;
  /** The zone whose nodes should lead. Use the same on all nodes. Default: none. */
  readonly preferredZone?: string | undefined;
  /** Measures where this node keeps its state. The services keep their limits unless all nodes have this option. */
  readonly measure?: (() => Promise<Capacity>) | undefined;
  /** Replaces the quota that follows from the disk. Needs `measure`. */
  readonly quotaBytes?: number | undefined;
  /** Tokens and limits for clients. */
  readonly gateway?: GatewayOptions | undefined;
  /** The name of the cluster in its backups. Default: `coterie`. */
  readonly cluster?: string | undefined;
  /**
   * A backup from which the cluster begins. If several founders have one, the first of them by id restores its backup, and the
   * others join. Only used at the node's first start.
   */
  readonly restore?: BackupSource | undefined;
  /** Returns the current addresses of the seeds. With it, a single founder looks there for other nodes with a backup. */
  readonly seedAddresses?: (() => Promise<SeedAddresses>) | undefined;
  /** Set this if the host's disk loses its data when the process stops. The node then does not vote next to nodes with disks. */
  readonly inMemory?: boolean | undefined;
  /** The folder for the services' state, on the host's `stateDisk` or else in the real file system. Default: they use memory. */
  readonly stateFolder?: string | undefined;
  /** If true, a single founder with an empty disk first waits 5 s for calls from a cluster that exists. Default: false. */
  readonly hasFixedAddress?: boolean | undefined;
  /** Called once, with a function that adds a problem to `status().decisions`. */
  readonly watchProblems?: (report: (text: string) => void) => void;
  /** Ends the wait for the cluster. */
  readonly signal?: AbortSignal | undefined;
}

/** What `openCluster` and `testCluster` add to the options. */
export interface NodeStartOptions extends StartOptions {
  readonly [onOwnView]?: (view: OwnView<ClusterHandle>) => void;
  readonly continuousBackup?: BackupSettings | undefined;
  /** Takes the place of `restore`. */
  readonly continuousRestore?: Restore | undefined;
  /** Like `continuousRestore`, but the cluster begins empty if there is no backup yet, and the node joins any running cluster. */
  readonly autoRestore?: Exclude<Restore, BackupSource> | undefined;
  /** Called before the node begins a cluster. */
  readonly greetSeeds?: ((signal: AbortSignal) => Promise<void>) | undefined;
  /** Returns the current addresses of the seeds. A copy of a sole node's folder goes on only once all of them have answered. */
  readonly peerAddresses?: (() => Promise<SeedAddresses>) | undefined;
  /** Called with the time of the restored data. */
  readonly onRestored?: ((time: number) => void) | undefined;
  /** The clock by which the replicated logs measure delays and leases. Default: the host's clock. */
  readonly logClock?: Clock | undefined;
  /** These let a simulation take snapshots and free its journal after a few entries. */
  readonly snapshots?: SnapshotOptions | undefined;
  readonly journal?: Pick<RaftGroupsOptions, "journalSegmentBytes" | "journalBytesMax"> | undefined;
  /** Also gets the lines of the option `log`, with their levels. */
  readonly decisionLog?: Log | undefined;
  /** Lets a test add a service. Default: the services of this release. */
  readonly serviceList?: ServiceList | undefined;
  /** Lets a test run as another release. */
  readonly release?: Release | undefined;
}

export interface StartSettings extends Chosen<ReportingOptions> {
  readonly voting: Chosen<VotingOptions>;
  readonly founders: readonly NodeId[];
  readonly zone: string | undefined;
  readonly preferredZone: string | undefined;
  readonly quotaBytes: number | undefined;
  readonly historyMs: number | undefined;
  readonly counts: ShardCounts | undefined;
  readonly gatewaySettings: GatewaySettings;
  readonly serviceList: ServiceList;
  readonly release: Release;
}

/** Checks the options, and adds their defaults. Throws `ClusterOptionError`. */
export function startSettings(options: NodeStartOptions): StartSettings {
  const { voters, steadyMs, replaceAfterMs, version, log } = options;
  const voting = { voters, steadyMs, replaceAfterMs } as VotingOptions;
  return {
    voting: chooseOptions("openCluster", voting, votingTable, ClusterOptionError),
    ...chooseOptions("openCluster", { version, log } as ReportingOptions, reportingTable, ClusterOptionError),
    founders: checkIds("founders", options.founders),
    zone: checkZone(options.zone),
    preferredZone: checkPreferredZone(options.preferredZone),
    quotaBytes: checkQuota(options.quotaBytes),
    historyMs: checkHistory(options.store?.historyMs),
    counts: checkShards(options.store),
    gatewaySettings: gatewaySettings(options.gateway),
    serviceList: options.serviceList ?? nodeServices,
    release: options.release ?? thisRelease,
  };
}
