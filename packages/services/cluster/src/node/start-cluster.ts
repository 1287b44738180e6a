import type { Membership } from "@coterie/gossip";
import { PartStack } from "@coterie/host/internal";
import { type Host, requireHost, withHost } from "@coterie/node-kit";
import { createRaftGroups, type RaftGroupsOptions } from "@coterie/raft";
import { placeLeaders } from "@coterie/replication/internal";
import { type Group, onOwnView, openCalls } from "@coterie/service-kit/internal/node";
import type { ClusterHandle } from "../cluster.ts";
import { NodeMeter } from "../metrics/node-meter.ts";
import { publishNoDisk, publishZone } from "../peers/metadata.ts";
import { DamagedLogs } from "../recovery/damaged-logs.ts";
import { demandCompleteRecovery } from "../recovery/recovery.ts";
import { ClusterNode } from "./cluster-node.ts";
import { clusterRegister } from "./founding/cluster-register.ts";
import { type Intent, introduce, introduction } from "./founding/first-start.ts";
import { foundOrJoin } from "./founding/found-or-join.ts";
import { inOperatorWords } from "./founding/operator-words.ts";
import { Origin } from "./founding/origin.ts";
import { SeedSearch } from "./founding/seed-search.ts";
import { DecisionLog } from "./members/decision-log.ts";
import { withoutMemberLines } from "./members/without-member-lines.ts";
import { openRecord } from "./open-record.ts";
import { QuotaKeeper } from "./quota/quota-keeper.ts";
import { type NodeStartOptions, type StartOptions, startSettings } from "./start-options.ts";

/** Few heartbeats keep an idle node cheap. Commits are announced, so that workers and watchers do not wait for a heartbeat. */
const timing: RaftGroupsOptions = {
  heartbeatIntervalMs: 500,
  electionTimeoutMs: 1_500,
  // A read lease then lasts 900 ms.
  clockDriftMax: 0.4,
  quiesceAfterMs: 100,
  announcesCommits: true,
};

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
  requireHost("startCluster", host);
  return startNode(new PartStack(), host, membership, options, closed);
}

/** Like `startCluster`, on top of the caller's parts. The node closes the whole stack, also if its start fails. */
export async function startNode(
  stack: PartStack,
  host: Host,
  membership: Membership,
  options: NodeStartOptions,
  closed?: () => Promise<void>,
): Promise<ClusterNode> {
  let node: ClusterNode | undefined;
  stack.defer(() => node && closed?.());
  try {
    // 1. Check the options, and read what the folder says about the node's cluster.
    const settings = startSettings(options);
    const { founders, zone, quotaBytes, historyMs } = settings;
    const {
      measure,
      logClock,
      seedAddresses,
      greetSeeds,
      hasFixedAddress = false,
      inMemory = false,
    } = options;
    const signal = AbortSignal.any([host.failed, ...(options.signal ? [options.signal] : [])]);
    if (inMemory) publishNoDisk(membership);
    if (zone !== undefined) publishZone(membership, zone);
    await demandCompleteRecovery(host.disk);
    const origin = await Origin.open(host);

    // 2. Open the calls between nodes, and the parts that measure and report.
    const groups = new Map<string, Group>();
    const meter = await NodeMeter.open(
      host,
      groups,
      options.stateFolder !== undefined,
      !!options.tasks?.assign,
    );
    const rpc = stack.use(openCalls(host));
    const log = stack.use(new DecisionLog(host, membership, settings.log, options.decisionLog));
    const tell: Tell = (text, isProblem = true, kind = undefined) => {
      log.write(text, isProblem, kind);
      if (options.log === undefined) host.warn(text);
    };
    const damagedLogs = new DamagedLogs({ host, membership, rpc, origin, warn: tell });
    const quotas = stack.use(
      new QuotaKeeper({ host, membership, groups, log, measure, quotaBytes, historyMs }),
    );
    watchHealth(stack, host, origin, tell);
    options.watchProblems?.((text) => log.write(text, true, "refusal"));

    // 3. Answer other nodes that look for a cluster.
    const restore = options.continuousRestore ?? options.restore;
    const intent: Intent = {
      founders,
      restores: (restore ?? options.autoRestore) !== undefined,
      inMemory,
      version: settings.release.latest,
    };
    const search = restore && seedAddresses && new SeedSearch(host, seedAddresses);
    rpc.serve(introduce, () => ({ ...introduction(host, origin, intent), sizes: quotas.sizesForNewNode }));

    // 4. Open the journal that all groups share.
    const register = clusterRegister({
      ...{ host, membership, rpc, origin, intent, groups, hasFixedAddress },
      search: options.peerAddresses && new SeedSearch(host, options.peerAddresses),
    });
    const logHost = withoutMemberLines(
      withHost(host, { register, inOperatorWords, ...(logClock && { clock: logClock }) }),
    );
    if (measure) await quotas.disk.measure();
    const raft = await damagedLogs.openAll(
      () => createRaftGroups(logHost, { ...timing, ...quotas.disk.logBounds()?.journal, ...options.journal }),
      signal,
    );
    stack.use(raft);
    // The meter's last sample reads the groups.
    stack.defer(() => meter.close());
    placeLeaders(raft, {
      isPreferred: zone !== undefined && zone === settings.preferredZone,
      isLeaving: () => node?.isLeaving === true,
      log: (text, isProblem) => (isProblem ? tell(text) : log.write(text)),
    });

    // 5. Begin a cluster or find one, and open its record.
    const opened = { origin, groups, meter, rpc, log, damagedLogs, quotas, raft };
    const parts = { ...settings, ...opened, stack, host, membership, options };
    await foundOrJoin({ ...parts, intent, search, greetSeeds, hasFixedAddress, signal });
    await quotas.start();
    const record = await openRecord({ ...parts, signal }, () => node?.onRecord());

    // 6. Assemble the parts above the record, and open the services that the cluster uses.
    const backup = options.continuousBackup && quotas.withBacklogShare(options.continuousBackup);
    node = new ClusterNode({ ...parts, record, backup });
    options[onOwnView]?.(node.ownView);
    await node.join(signal);
    // A test cluster skips days at once, which a timer for each minute would slow down.
    meter.start(node.inspector, logClock === undefined);
    return node;
  } catch (error) {
    await (node ?? stack)[Symbol.asyncDispose]();
    throw error;
  }
}

type Tell = (text: string, isProblem?: boolean, kind?: "damage" | "repair") => void;

/** Has the origin's file checked regularly, and reports all damage and repairs. */
function watchHealth(stack: PartStack, { health }: Host, origin: Origin, tell: Tell): void {
  const endScrub = origin.scrub(health);
  if (endScrub) stack.defer(endScrub);
  const stopWatching = health?.watch((text, isProblem) =>
    tell(text, isProblem, !isProblem ? "repair" : health.problems.includes(text) ? undefined : "damage"),
  );
  if (stopWatching) stack.defer(stopWatching);
}
