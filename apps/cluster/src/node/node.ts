// Frozen: the demo's node and its backup get fixes, but no new features. Add those to @coterie/cluster.
import { RunningNode } from "@coterie/server-shell/internal";
import type { Logger } from "pino";
import { listen } from "../http/bare.ts";
import { createMetrics, type Metrics } from "../http/metrics.ts";
import { createServer } from "../http/server.ts";
import { checkStored, groupName } from "./consensus.ts";
import type { NodeExtension } from "./extension.ts";
import { afterFirstGroup } from "./founding.ts";
import { hostOptionsOf } from "./host.ts";
import { openKeys } from "./keys.ts";
import { openLocks } from "./locks.ts";
import { Members } from "./members.ts";
import { openMembership } from "./membership.ts";
import { ProtocolMismatch } from "./protocol-mismatch.ts";
import { ReplicatedStore } from "./replicated-store.ts";
import type { NodeSettings } from "./settings.ts";

/**
 * Starts one node. This function combines Coterie's packages. Start reading here if you want to build your own node. Each part
 * only uses the parts above it. The comment on a part names the flag that disables it. Parts close in reverse order.
 *
 * `RunningNode` guards the founding of the cluster, and repairs damaged files, as it does for the servers. Rejects if a part cannot
 * be opened, after closing the parts that are already open.
 */
export async function startNode(
  settings: NodeSettings,
  logger: Logger,
  extension?: NodeExtension,
  signal?: AbortSignal,
): Promise<RunningNode> {
  const metrics = createMetrics();
  // @coterie/host: the clock, the disk and the links to the other nodes. --keys encrypts the links.
  const host = await hostOptionsOf(settings, metrics.synced);
  const replicated = [settings.consensus, `${settings.consensus}-groups`];
  const options = { host, group: groupName, replicated, recovery: "run coterie recover", signal };
  return RunningNode.start(options, async (node) => {
    const voters = await node.founders(settings.voters);
    await openParts(node, { ...settings, voters }, logger, metrics, extension);
  });
}

async function openParts(
  parts: RunningNode,
  settings: NodeSettings,
  logger: Logger,
  metrics: Metrics,
  extension: NodeExtension | undefined,
): Promise<void> {
  const { cluster, consensus, directory, seeds } = settings;
  const host = afterFirstGroup(extension?.wrapHost(parts.host) ?? parts.host, parts, consensus);
  await checkStored(host, consensus, directory);

  // @coterie/gossip: the other nodes' addresses and health. Disabled by --no-gossip, or if there are no --seeds.
  const gossip = seeds.length > 0 ? parts.use(openMembership(host, settings, logger)) : undefined;

  // @coterie/store: the keys, on @coterie/raft or, with --consensus paxos, on @coterie/paxos. On several groups with --groups.
  const keys = parts.use(await openKeys(parts, host, settings, logger));
  const mismatch = parts.use(
    new ProtocolMismatch(host, consensus, (advice) =>
      logger.error(`another node uses a different consensus protocol: ${advice}`),
    ),
  );
  const members = parts.use(new Members(settings, host, keys.log, gossip));

  // @coterie/coordination: locks, in a separate replicated log. Disabled by --no-locks.
  const locks = settings.locks
    ? parts.use(await openLocks(parts, host, settings, keys.log, logger))
    : undefined;

  metrics.watch(parts.groups, host);
  const extended = extension && parts.use(await extension.open({ settings, host, keys, gossip }));
  const server = createServer(new ReplicatedStore({ host, consensus, keys, mismatch }), {
    cluster,
    logger,
    failure: () => (host.failed.aborted ? (host.failed.reason as Error) : undefined),
    members,
    locks: locks && { locks, host },
    metrics,
    extension: extended,
  });
  parts.defer(() => server.close());
  await listen(server, settings.http, "http");

  logger.info({ http: settings.http, listen: host.transport.address, directory }, "serving");
}
