import type { Membership } from "@coterie/gossip";
import { type Clock, chooseOptions, type Host, type Log, type NodeId, withHost } from "@coterie/host";
import { hastenFirstElection, presumeVersion } from "@coterie/log-engine";
import {
  createRaftGroups,
  type RaftGroups,
  type RaftGroupsHandle,
  type RaftGroupsOptions,
} from "@coterie/raft";
import { placeLeaders } from "@coterie/raft/leader";
import { type Group, openCalls } from "@coterie/server-shell/internal";
import { isUnused } from "../backup/auto-restore.ts";
import { firstRevisionAt } from "../backup/policy.ts";
import { type BackupSource, type Restore, restoreBackup } from "../backup/restore.ts";
import type { BackupSettings } from "../backup/settings.ts";
import type { ClusterHandle } from "../cluster.ts";
import type { Capacity } from "../core/quota.ts";
import { clusterRecord, founding, recordVersion } from "../core/record.ts";
import { restoredCounts } from "../core/shard-nodes.ts";
import { ClusterBackupError, ClusterOptionError } from "../errors.ts";
import { type GatewayOptions, gatewaySettings } from "../gateway/token-options.ts";
import { NodeMeter } from "../metrics/node-meter.ts";
import {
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
import { ClusterNode, type ClusterNodeParts } from "./cluster-node.ts";
import { DamagedLogs } from "./damaged-logs.ts";
import { DecisionLog } from "./decision-log.ts";
import {
  type FirstStartParts,
  type Intent,
  introduce,
  introduction,
  meetOthers,
} from "./founding/first-start.ts";
import { Origin } from "./founding/origin.ts";
import { type SeedAddresses, SeedSearch } from "./founding/seed-search.ts";
import { recordGroup } from "./groups.ts";
import { raiseVersion } from "./latest-version.ts";
import { publishNoDisk, publishZone } from "./metadata.ts";
import { QuotaKeeper } from "./quota/quota-keeper.ts";
import { demandCompleteRecovery, recovered } from "./recovery.ts";
import type { ServicesOptions, SnapshotOptions } from "./services.ts";

/** Few heartbeats keep an idle node cheap. Commits are announced, so that workers and watchers do not wait for a heartbeat. */
const timing: RaftGroupsOptions = {
  heartbeatIntervalMs: 500,
  electionTimeoutMs: 1_500,
  // A read lease of 900 ms is also safe with nodes of the first release, whose election timeout is 1,000 ms.
  clockDriftMax: 0.4,
  quiesceAfterMs: 100,
  announcesCommits: true,
};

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
  readonly continuousBackup?: BackupSettings | undefined;
  /** Takes the place of `restore`. */
  readonly continuousRestore?: Restore | undefined;
  /** Like `continuousRestore`, but the cluster begins empty if there is no backup yet, and the node joins any running cluster. */
  readonly autoRestore?: Exclude<Restore, BackupSource> | undefined;
  /** Called with the time of the restored data. */
  readonly onRestored?: ((time: number) => void) | undefined;
  /** The clock by which the replicated logs measure delays and leases. Default: the host's clock. */
  readonly logClock?: Clock | undefined;
  /** These let a simulation take snapshots and free its journal after a few entries. */
  readonly snapshots?: SnapshotOptions | undefined;
  readonly journal?: Pick<RaftGroupsOptions, "journalSegmentBytes" | "journalBytesMax"> | undefined;
  /** Also gets the lines of the option `log`, with their levels. */
  readonly decisionLog?: Log | undefined;
}

/**
 * Starts this node of a cluster on a host. Resolves once the node is a member and has caught up, however long that takes.
 * `closed` is called when the node has been disposed of.
 *
 * Throws `OptionError`, `ClusterBackupError`, the signal's reason, and errors of the disk.
 */
export async function startCluster(
  host: Host,
  membership: Membership,
  options: StartOptions,
  closed: () => Promise<void> = async () => {},
): Promise<ClusterHandle> {
  const {
    continuousBackup: backup,
    continuousRestore,
    autoRestore,
    logClock,
    snapshots,
    journal,
    decisionLog,
  } = options as NodeStartOptions;
  const { voters, steadyMs, replaceAfterMs } = options;
  const given = { voters, steadyMs, replaceAfterMs } as VotingOptions;
  const voting = chooseOptions("startCluster", given, votingTable, ClusterOptionError);
  const reporting = { version: options.version, log: options.log } as ReportingOptions;
  const { version, log: write } = chooseOptions(
    "startCluster",
    reporting,
    reportingTable,
    ClusterOptionError,
  );
  const founders = checkIds("founders", options.founders);
  const zone = checkZone(options.zone);
  const preferredZone = checkPreferredZone(options.preferredZone);
  const quotaBytes = checkQuota(options.quotaBytes);
  const counts = checkShards(options.store);
  const gateway = gatewaySettings(options.gateway);
  const signal = AbortSignal.any([host.failed, ...(options.signal ? [options.signal] : [])]);
  if (options.inMemory) publishNoDisk(membership);
  if (zone !== undefined) publishZone(membership, zone);
  await demandCompleteRecovery(host.disk);
  const origin = await Origin.open(host);
  const groups = new Map<string, Group>();
  const meter = await NodeMeter.open(host, groups, options.stateFolder !== undefined);
  const rpc = openCalls(host);
  const log = new DecisionLog(host, membership, write, decisionLog);
  const tell = (text: string, isProblem = true, kind?: "damage" | "repair"): void => {
    log.write(text, isProblem, kind);
    if (options.log === undefined) host.warn?.(text);
  };
  const damagedLogs = new DamagedLogs({ host, membership, rpc, origin, warn: tell });
  const quotas = new QuotaKeeper({ host, membership, groups, log, measure: options.measure, quotaBytes });
  const endScrub = origin.scrub(host.health);
  const stopWatching = host.health?.watch((text, isProblem) =>
    tell(
      text,
      isProblem,
      !isProblem ? "repair" : host.health!.problems.includes(text) ? undefined : "damage",
    ),
  );
  let opened: RaftGroups | undefined;
  let stopHastening = (): void => {};
  const release = async (): Promise<void> => {
    stopHastening();
    quotas[Symbol.dispose]();
    endScrub?.();
    await meter.close();
    await opened?.[Symbol.asyncDispose]();
    stopWatching?.();
    log[Symbol.dispose]();
    rpc[Symbol.dispose]();
  };
  let node: ClusterNode | undefined;
  try {
    const { hasFixedAddress = false, seedAddresses, inMemory = false } = options;
    const restore = continuousRestore ?? options.restore;
    const intent: Intent = { founders, restores: (restore ?? autoRestore) !== undefined, inMemory };
    const search = restore && seedAddresses && new SeedSearch(host, seedAddresses);
    rpc.serve(introduce, () => ({ ...introduction(origin, intent), sizes: quotas.sizesForNewNode }));
    options.watchProblems?.((text) => log.write(text, true, "refusal"));
    const logHost = logClock ? withHost(host, { clock: logClock }) : host;
    if (options.measure) await quotas.disk.measure();
    const raft = await damagedLogs.openAll(
      () => createRaftGroups(logHost, { ...timing, ...quotas.disk.logBounds()?.journal, ...journal }),
      signal,
    );
    opened = raft;
    placeLeaders(raft, {
      isPreferred: zone !== undefined && zone === preferredZone,
      isLeaving: () => node?.isLeaving === true,
      log: (text, isProblem) => (isProblem ? tell(text) : log.write(text)),
    });
    if (restore && origin.isDecided)
      log.write(`${host.id} does not restore the backup, because its folder is not empty.`);
    if (!origin.isDecided)
      await decide(
        { host, membership, rpc, origin, intent, quotas, search, hasFixedAddress, signal },
        raft,
        log,
        options,
      );
    // For folders of the first release, whose identity is not fixed yet.
    else if (origin.firstVoters.length === 1) await host.beginCluster?.();
    intent.restores = restore !== undefined;
    await quotas.start();
    const openRecord = async (): Promise<ClusterNodeParts["record"]> => {
      const stateMachine = clusterRecord(() => node?.onRecord());
      const member = await raft.open(recordGroup, { ...snapshots, voters: origin.firstVoters, stateMachine });
      // A founder may fail before the first leader has asked for its version.
      presumeVersion(stateMachine, (id) => (origin.firstVoters.includes(id) ? origin.foundersVersion : 0));
      return member;
    };
    const record = await openRecord().catch((error: unknown) =>
      damagedLogs.discard(raft, recordGroup, error, undefined, { signal }).then(openRecord),
    );
    stopHastening = hastenFirstElection(host, record);
    raiseVersion(record, "record", recordVersion);
    if (origin.restored || origin.afterReplay || (await recovered.isSet(host.disk))) {
      const to = firstRevisionAt(Math.max(host.clock.wall(), origin.restoredTime ?? 0));
      await record.propose({ type: "jump", to }, { signal, timeoutMs: 2 ** 30 });
      await recovered.clear(host.disk);
    }
    // Before other nodes are added, because this node must be the only first voter of the restored groups.
    for (const service of origin.restored ?? [])
      await record.propose(founding(service, [host.id], restoredCounts(origin.restoredCounts, counts)), {
        signal,
        timeoutMs: 2 ** 30,
      });
    const table = origin.restoredTokens;
    if (table) await record.propose({ type: "restoreTokens", table }, { signal, timeoutMs: 2 ** 30 });
    if (origin.restored)
      await origin.update({ restored: undefined, restoredTokens: undefined, restoredCounts: undefined });
    const parts = { host, membership, raft, rpc, origin, damagedLogs, log, record, options, voting, version };
    node = new ClusterNode({
      ...parts,
      backup: backup && quotas.withBacklogShare(backup),
      groups,
      meter,
      quotas,
      counts,
      gateway,
      release: () => release().finally(closed),
    });
    await node.join(signal);
    // A test cluster skips days at once, which a timer for each minute would slow down.
    meter.start(node.inspector, logClock === undefined);
    return node;
  } catch (error) {
    await (node?.close() ?? release());
    throw error;
  }
}

/** The first start on an empty disk: begins a cluster, possibly from a backup, or finds one to join. */
async function decide(
  parts: FirstStartParts,
  raft: RaftGroupsHandle,
  log: DecisionLog,
  options: NodeStartOptions,
): Promise<void> {
  const { host, origin, intent, signal } = parts;
  const { autoRestore } = options;
  const tell = (text: string, isProblem = false): void => {
    log.write(text, isProblem);
    if (isProblem && options.log === undefined) host.warn?.(text);
  };
  let restore = options.continuousRestore ?? options.restore;
  if (origin.restored && !intent.restores)
    throw new ClusterBackupError(
      "The restore of a backup into this folder was interrupted. Start the node with the backup again, or with an empty folder.",
    );
  const step = await meetOthers(parts, (text) => log.write(text));
  const voters = step.type === "found" ? Object.keys(step.charter) : [];
  if (autoRestore && intent.restores && voters.length === 1) {
    intent.restores =
      origin.restored !== undefined || !(await isUnused(autoRestore.settings(), host.clock, signal, tell));
    if (!intent.restores)
      log.write(`${host.id} has nothing to restore, because the continuous backup is still empty.`);
    // The founders look in turn, and begin together if none finds a backup.
    if (!intent.restores && intent.founders.length > 1) return decide(parts, raft, log, options);
  }
  // Another cluster may have connected to this node, although this node has no seeds.
  const isTaken = voters.length === 1 && (await host.beginCluster?.()) === false;
  if (isTaken && restore) {
    log.write(
      `${host.id} does not restore the backup, because it has met another cluster, and waits for that cluster. To restore the backup here, stop all nodes and start them with empty folders.`,
      true,
    );
    intent.founders = [];
    return decide(parts, raft, log, options);
  }
  if (step.type === "join" || isTaken) {
    const isFromBackup = step.type === "join" && step.restores;
    if ((restore && !isFromBackup) || origin.restored)
      throw new ClusterBackupError(
        `A backup can only begin a new cluster, but ${host.id} has found a cluster that is running. To restore the backup, stop all nodes of that cluster. To join it, start this node without restore. In both cases, empty this node's folder first.`,
      );
    if (restore)
      log.write(`${host.id} does not restore the backup, because it has found a cluster that is running.`);
    else if (intent.founders.includes(host.id))
      log.write(`${host.id} has an empty disk and does not begin a cluster, because it has found one.`);
    if (isFromBackup) await origin.update({ isFromBackup });
    return origin.decide(undefined);
  }
  if (intent.restores && voters.length === 1) restore ??= autoRestore;
  if (restore) {
    const { cluster, takenAt } = await restoreBackup(restore, { host, raft, origin, options, signal, tell });
    options.onRestored?.(takenAt);
    log.write(
      `${host.id} has restored the backup of cluster ${cluster} from ${new Date(takenAt).toISOString()}.`,
    );
    const [wanted, stored] = [options.store?.shards, origin.restoredCounts?.shards ?? 1];
    if (wanted !== undefined && wanted < stored)
      host.warn?.(
        `The restored store keeps its ${stored} shards, although store.shards (COTERIE_SHARDS) is ${wanted}. A restore can only add shards. For fewer, copy the keys to a new cluster.`,
      );
  } else if (intent.founders.length > 1)
    log.write(`${intent.founders.join(", ")} begin a new cluster, because all their disks are empty.`);
  await origin.decide(step.charter, step.version);
}
