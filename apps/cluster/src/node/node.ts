// Composes one node of the demo. It creates a host, and opens gossip and a replicated log on it. The protocols share the host's
// transport, disk and clock. ../lab/node/extension.ts adds vector clocks, CRDTs, two-phase commit and hashing to the same host.
import { RunningNode } from "@coterie/service-kit/internal/node";
import type { Logger } from "pino";
import { listen } from "../http/bare.ts";
import { createMetrics, type Metrics } from "../http/metrics.ts";
import { createServer } from "../http/server.ts";
import { checkStored, groupName, protocols } from "./consensus.ts";
import type { NodeExtension } from "./extension.ts";
import { hostOptionsOf } from "./host.ts";
import { openKeys } from "./keys.ts";
import { followingLogs } from "./leader-tasks.ts";
import { openLocks } from "./locks.ts";
import { Members } from "./members.ts";
import { openMembership } from "./membership.ts";
import { ProtocolMismatch } from "./protocol-mismatch.ts";
import { ReplicatedStore } from "./replicated-store.ts";
import type { NodeSettings } from "./settings.ts";

/**
 * Starts one node. `RunningNode` creates the host, and repairs damaged files. Rejects if a
 * part cannot be opened, after closing the parts that are already open.
 */
export async function startNode(
  settings: NodeSettings,
  logger: Logger,
  extension?: NodeExtension,
  signal?: AbortSignal,
): Promise<RunningNode> {
  const metrics = createMetrics();
  // @coterie/host: the clock, the disk, and the links of @coterie/transport to the other nodes. --keys encrypts the links.
  const host = await hostOptionsOf(settings, metrics.synced);
  const replicated = [settings.consensus, `${settings.consensus}-groups`];
  const options = { host, group: groupName, replicated, command: "coterie", signal };
  return RunningNode.start(options, (node) => openParts(node, settings, logger, metrics, extension));
}

/** Opens the protocols on the host. Each part only uses the parts above it. Parts close in reverse order. */
async function openParts(
  parts: RunningNode,
  settings: NodeSettings,
  logger: Logger,
  metrics: Metrics,
  extension: NodeExtension | undefined,
): Promise<void> {
  const { cluster, consensus, directory, seeds } = settings;
  // @coterie/clocks: the extension wraps the host, so that the messages of the protocols below can carry vector clocks.
  const host = extension?.wrapHost(parts.host) ?? parts.host;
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

  // @coterie/crdt, @coterie/commit and @coterie/hashing: the extension's shared text and bank.
  const openLog = followingLogs(parts, parts.logs(protocols[consensus].open), keys.log, logger);
  const extended = extension && parts.use(await extension.open({ settings, host, keys, gossip, openLog }));

  // The HTTP API serves the parts above.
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
