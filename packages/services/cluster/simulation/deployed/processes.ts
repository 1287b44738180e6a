// The programs that run on the machines of a world.

import { createMembership } from "@coterie/gossip";
import type { Host, NodeId } from "@coterie/host";
import type { Link } from "@coterie/service-kit/internal/remote";
import { simulatedDialer } from "@coterie/service-kit/internal/testing";
import { simulatedAddress } from "@coterie/simulation";
import { openClient } from "../../src/client/connect.ts";
import * as library from "../../src/index.ts";
import { inStep } from "../../src/node/aligned-clock.ts";
import type { ClusterNode } from "../../src/node/cluster-node.ts";
import { measureMachine } from "../../src/node/quota/capacity.ts";
import { startCluster } from "../../src/node/start-cluster.ts";
import type { NodeStartOptions } from "../../src/node/start-options.ts";
import { type Application, type Effect, openApplication } from "../workload/application.ts";
import type { SimulatedBucket } from "./bucket.ts";
import { linkTo, serveClients } from "./connections.ts";
import {
  backupKey,
  clients,
  type DeployedSettings,
  isWorker,
  quotaBytes,
  retentionOf,
  shortPeriodMs,
} from "./settings.ts";
import type { Windows } from "./windows.ts";

/** A process has its members as far as it has started. */
export interface Process {
  readonly host: Host;
  cluster?: library.ClusterHandle;
  application?: Application;
  /** Only on a node. */
  node?: ClusterNode;
  /** Only on a client's machine. Opens another client. */
  connect?(token: string): Promise<{ client: library.ClusterHandle; link: Link }>;
  cutConnections?(): void;
  isClosing?: boolean;
}

/** What a process learns from its deployment. */
export interface Environment {
  readonly settings: DeployedSettings;
  readonly bucket: SimulatedBucket;
  readonly windows: Windows;
  readonly nodes: readonly NodeId[];
  readonly isCalm: boolean;
  readonly hasSchedule: boolean;
  readonly staging: NodeId | undefined;
  /** Frees what a crashed process has left in the real process. */
  readonly cleanup: DisposableStack;
  note(id: NodeId, text: string): void;
  track<Value>(process: Process, effect: Effect, act: () => Promise<Value>): Promise<Value>;
}

/** Puts a node together as `openNode` does. */
export async function startNode(
  process: Process,
  environment: Environment,
  own: Pick<NodeStartOptions, "founders" | "restore" | "continuousRestore">,
): Promise<void> {
  const { settings, bucket, nodes } = environment;
  const { shards, voters, replaceAfterMs, snapshotEntries, trailingEntries, backlogBytesMax } = settings;
  const log = (text: string): void => environment.note(process.host.id, text);
  const host = inStep(Object.assign(process.host, { warn: log }));
  serveClients(process.host, () => process.node?.gateway);
  const seeds = (host.id === environment.staging ? [] : nodes).map(simulatedAddress);
  const membership = createMembership(host, {
    seeds,
    seedsAtOnce: 4,
    settings: { probeIntervalMs: 2_000 },
  });
  const followsDisk = ["crowd a disk", "overwrite"].includes(settings.procedure);
  const options: NodeStartOptions = {
    ...{ ...own, voters, replaceAfterMs, log },
    steadyMs: 1_000,
    peerAddresses: async () => ({ fixed: seeds }),
    stateFolder: "state",
    measure: () => measureMachine({ data: ".", store: "state", queues: "state" }, host),
    store: { shards },
    gateway: { tokens: Object.values(clients) },
    snapshots: { snapshotEntries, trailingEntries },
    ...(!followsDisk && { quotaBytes, journal: { journalSegmentBytes: 65_536, journalBytesMax: 524_288 } }),
    continuousBackup: {
      bucket: bucket.at(process.host),
      key: backupKey,
      retentionMs: retentionOf(settings),
      intervalMs: 500,
      // With a tiny backlog, even a healthy backup has gaps.
      get backlogBytesMax() {
        return environment.isCalm ? 2 ** 24 : backlogBytesMax;
      },
    },
  };
  process.node = (await startCluster(host, membership, options, async () =>
    membership[Symbol.asyncDispose](),
  )) as ClusterNode;
  process.cluster = process.node;
}

export async function startClient(process: Process, environment: Environment): Promise<void> {
  const { host } = process;
  const dialer = simulatedDialer(host);
  const write = (_: unknown, text: string): void => environment.note(host.id, text);
  let links = 0;
  process.cutConnections = dialer.cut;
  process.connect = async (token) => {
    const random = host.random.fork(`link ${links++}`);
    const link = environment.cleanup.use(linkTo(() => environment.nodes, token, { host, dialer, random }));
    return { link, client: await openClient(link, { logger: { info: write, warn: write, error: write } }) };
  };
  process.cluster = (await process.connect(clients[host.id as keyof typeof clients].token)).client;
}

export async function startApplication(process: Process, environment: Environment): Promise<void> {
  const { attempts, periods } = environment.settings;
  process.application = await openApplication(process.cluster!, {
    library,
    isWorker: isWorker(environment.settings, process.host.id),
    hasSchedule: environment.hasSchedule,
    hasDefaultAttempts: attempts === "default",
    periodMs: periods === "short" ? shortPeriodMs : undefined,
    track: (effect, act) => environment.track(process, effect, act),
    mayLackHistory: (error) => environment.windows.allow(process.host.id, error),
  });
}
