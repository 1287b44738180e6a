import type { IncomingMessage, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import type { Coordination } from "@coterie/coordination";
import type { DocumentOpener, DocumentServer } from "@coterie/crdt-sync";
import type { Membership } from "@coterie/gossip";
import type { Host } from "@coterie/node-kit";
import type { Definitions, Objects, ObjectsOptions } from "@coterie/objects";
import type { NodeId, Wait } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import type { GroupStatus, NodeReport } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";
import type { TasksHandle } from "@coterie/tasks";
import type { Change } from "./core/next-change.ts";
import type { Inspector } from "./inspector.ts";
import type { MetricsHistory, MetricsHistoryOptions } from "./metrics-history.ts";
import type { Tokens } from "./tokens/tokens.ts";

export type { GroupStatus, NodeReport };

export type ServiceName = "coordination" | "store" | "queues" | "documents";

/** The services of a cluster, by the names of their methods. */
export interface ClusterServices {
  readonly coordination: Coordination;
  readonly store: Store;
  readonly queues: Queues;
  readonly tasks: TasksHandle;
  readonly documents: DocumentServer & DocumentOpener;
}

/** One node, as this node sees it. */
export interface ClusterMember {
  readonly id: NodeId;
  /** Empty if this node has not heard of the member since its own start. */
  readonly address: string;
  readonly state: "alive" | "suspect" | "failed" | "left";
  /** Whether the node is a voter. The cluster is available while a majority of the voters are up. */
  readonly votes: boolean;
  /** The node's option `version`. */
  readonly version: string;
  /** The release of Coterie that the node runs. Missing if this node has not heard of the member. */
  readonly release?: string;
  /** The node's option `zone`. Missing if the node names none, or if this node has not heard of the member. */
  readonly zone?: string;
  /** Whether `leave` or `remove` was called for the node. */
  readonly isLeaving: boolean;
  /**
   * Why the node cannot do its work although it runs, such as a disk that hangs. Missing if there is no problem. Of other nodes,
   * only the beginning of the first problem is known; `decisions` has the whole text.
   */
  readonly problems?: readonly string[];
}

/** The nodes that name the same zone. */
export interface ZoneStatus {
  readonly name: string;
  readonly nodes: readonly NodeId[];
  /** Whether the loss of this zone would stop the cluster, because too few voters are up in the other zones. */
  readonly isCritical: boolean;
}

/** How much of its limit a service uses. */
export interface QuotaStatus {
  readonly service: "store" | "queues";
  readonly usedBytes: number;
  /** The size from which the service refuses to grow. */
  readonly bytesMax: number;
  /** Says what to do. Missing while the service uses less than 80 % of its limit. */
  readonly warning?: string;
}

/** A line of the log that a node has written about the cluster's members. */
export interface DecisionLine {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** The node that has decided. */
  readonly leader: NodeId;
  readonly text: string;
  /** Whether the line is about something that the cluster cannot do yet. */
  readonly isProblem: boolean;
  /** Set if the line is about damaged data, its repair, or a node that another node refuses. */
  readonly kind?: "damage" | "repair" | "refusal";
}

/** The state of the continuous backup. */
export interface BackupStatus {
  readonly url: string;
  /** The backup can restore all writes that are older than this. */
  readonly ageMs: number;
  /** Set while the backup is failing or stale. The node stays ready. */
  readonly problem?: string;
}

/** Work that is stuck or was lost. The nodes stay ready. */
export interface WorkProblem {
  /** docs/operations/monitoring.md says when each kind begins and ends. Later releases may add kinds. */
  readonly kind: "no-worker" | "stuck" | "backlog" | "expired" | "worker-lost" | "stranded" | "blocked";
  /** The queue, worker, workflow or type of objects. `(other)` stands for all names after the first 50 of a kind. */
  readonly name: string;
  /** The number of jobs, runs or alarms. For a problem with a key, the jobs behind all keys of the queue. */
  readonly count: number;
  /** Says what has happened, and what to do. */
  readonly text: string;
  /** The prefixes and internal queues that the text is about. Missing if `name` alone decides which tokens may read it. */
  readonly places?: readonly { readonly prefix?: string; readonly target?: string }[];
}

/** The cluster version says which formats the cluster writes. Until it rises, an upgrade of Coterie can be undone. */
export interface ClusterVersionStatus {
  readonly current: number;
  /** The highest version that this node's release has. */
  readonly latest: number;
  /** Whether a release with a lower `latest` can still run this cluster. */
  readonly canRollBack: boolean;
  /** The earliest time at which the version rises by itself, in milliseconds since 1970. Missing while a member is not upgraded. */
  readonly risesAt?: number;
  /** Says to which release you can roll back, and until when. */
  readonly text: string;
}

export interface ClusterStatus {
  readonly id: NodeId;
  readonly members: readonly ClusterMember[];
  readonly clusterVersion: ClusterVersionStatus;
  /** Missing if no node names a zone. */
  readonly zones?: readonly ZoneStatus[];
  /** Missing until the store or the queues are open on this node. */
  readonly quotas?: readonly QuotaStatus[];
  /** The replicated groups on this node, by name. */
  readonly groups: Readonly<Record<string, GroupStatus>>;
  /** The services that are open on this node. */
  readonly services: readonly ServiceName[];
  /** Missing if this node has no option `backup`. */
  readonly backup?: BackupStatus;
  /** The work of the whole cluster that is stuck or was lost. Missing if this node knows of none. */
  readonly problems?: readonly WorkProblem[];
  /** The last 100 decisions of all nodes since this node's start, oldest first. */
  readonly decisions: readonly DecisionLine[];
}

/** A change of the members that this node has made, or has tried to make, as the leader of a group. */
export interface Decision {
  readonly group: string;
  readonly change: Change;
  /** The reason why the change was not possible. The leader tries again. */
  readonly error?: Error;
}

export interface ClusterEvents {
  /** As the leader of a group, this node has changed its members, or could not. */
  readonly decision: Decision;
  /** This node is no longer a member, after `leave` or `remove`. Its calls fail from now on, so stop the process. */
  readonly removed: undefined;
}

/** Options of `ready`. */
export interface ReadyOptions extends Wait {
  /** Also waits until all other voters are up. Use this before you stop a node, but not for a load balancer. Default: false. */
  readonly allVoters?: boolean | undefined;
}

/** Options of `transferLeadership`. */
export interface TransferOptions extends Wait {
  /** Default: all groups. */
  readonly group?: string | undefined;
  /** The voter that should lead. Default: another voter. */
  readonly to?: NodeId | undefined;
}

/** Options of `objects`. `signal` and `timeoutMs` also limit the wait for the start. */
export interface ClusterObjectsOptions extends ObjectsOptions, Pick<Wait, "signal"> {}

/**
 * A node of a cluster that serves locks, data, queues, jobs and documents. Each service opens on all nodes when any node first
 * uses it. The first call for a service waits until this node has caught up, by default for 30 s; later calls resolve at once.
 *
 * What `openCluster` resolves with. Only the library creates a handle, and a release may add members to it. For a parameter or a
 * fake, name the members that you use: `Pick<ClusterHandle, "store" | "tasks">`.
 */
export interface ClusterHandle extends AsyncDisposable {
  readonly host: Host;
  /** The other nodes and their health. */
  readonly membership: Membership;
  /** Locks, leader election, small files. */
  coordination(wait?: Wait): Promise<Coordination>;
  /** The replicated key-value store. Disposing of it ends its open watches and lease renewals, but later calls still work. */
  store(wait?: Wait): Promise<Store>;
  queues(wait?: Wait): Promise<Queues>;
  /** Background jobs, on the queues. */
  tasks(wait?: Wait): Promise<TasksHandle>;
  /** Collaborative documents for browsers and for this program. */
  documents(wait?: Wait): Promise<DocumentServer & DocumentOpener>;
  /** Opens several services at once: `const { store, tasks } = await cluster.services(["store", "tasks"])`. */
  services<Name extends keyof ClusterServices>(
    names: readonly Name[],
    wait?: Wait,
  ): Promise<Pick<ClusterServices, Name>>;
  /** What this node knows, without asking other nodes. */
  status(): ClusterStatus;
  /** Asks all nodes for their status. Nodes that do not answer within `timeoutMs` (default: 1,000) are missing in the result. */
  reports(wait?: Wait): Promise<ReadonlyMap<NodeId, NodeReport>>;
  /**
   * Resolves once this node has caught up with all services and its vote counts, so that the next node may be restarted. A spare
   * that has not been ready before also waits until it has taken the vote of a voter that is missing. For readiness probes, use a
   * short `timeoutMs`. Throws `TimeoutError`, and `StoppedError` if the node was closed or removed.
   */
  ready(options?: ReadyOptions): Promise<void>;
  /**
   * Permanently removes this node from the cluster. Resolves once other nodes have its votes and data, so that it can be stopped. A
   * node that is only restarted must not leave. Throws `ClusterMemberError` for the last node, and `TimeoutError`, by default
   * after two minutes.
   */
  leave(wait?: Wait): Promise<void>;
  /**
   * Like `leave`, for any node, whether it is running or not. Throws `ClusterMemberError` if the node is not a member, unless it
   * was removed recently.
   */
  remove(id: NodeId, wait?: Wait): Promise<void>;
  /** Makes another voter the leader. Works on any node. Throws `ClusterMemberError` and `TimeoutError`. */
  transferLeadership(options?: TransferOptions): Promise<void>;
  /**
   * Returns a backup of all services, while they run. `wait` limits the time until the backup begins, by default to 30 s; its
   * signal also ends the reading. Throws `TimeoutError` when the first chunk is read.
   */
  backup(wait?: Wait): AsyncIterable<Uint8Array>;
  metrics(): Readonly<Record<string, number>>;
  /** The metrics in the text format of Prometheus. */
  prometheus(): string;
  /** Returns a function that removes the listener. */
  on<Name extends keyof ClusterEvents>(
    name: Name,
    listener: (event: ClusterEvents[Name]) => void,
  ): () => void;
  /**
   * Stops this node within about `timeoutMs`, by default 8,000. Running jobs, steps and methods get all but the last three
   * seconds of it, and at least half. Then their signal is aborted, and other nodes run them again. Disposing of the node does
   * the same. Throws `ClusterBackupError` after closing if the backup lacks writes that no other node will upload.
   */
  close(wait?: Wait): Promise<void>;
  /**
   * Throughput, waiting time, run time and failures of jobs, and the duration of writes, over the last hour, day or week. Each node
   * keeps its own history, and a client reads that of its node. Throws `ClusterOptionError`.
   */
  metricsHistory(options?: MetricsHistoryOptions): Promise<MetricsHistory>;
  /**
   * Completes an upgrade of Coterie: the cluster begins to use the formats of this node's release, and **cannot be rolled back**.
   * Does nothing if it uses them already. Throws `MembersBehindError` if a member is down or not upgraded, and `TimeoutError`.
   */
  raiseVersion(wait?: Wait): Promise<void>;
  /** Creates, lists and revokes the tokens of clients. */
  readonly tokens: Tokens;
  /** What `@coterie/console` shows of workflows, objects and clients. */
  readonly inspector: Inspector;
  /**
   * Durable objects and workflows, in the cluster's store. This node runs its share of the objects of these types. A later call
   * returns the same objects, and throws `ClusterOptionError` if its definitions differ.
   */
  objects<Types extends Definitions>(
    definitions: Types,
    options?: ClusterObjectsOptions,
  ): Promise<Objects<Types>>;
  /**
   * Serves clients from your HTTP server: `server.on("upgrade", cluster.upgrade)`. A request that only offers HTTP/2 or TLS goes
   * to the server's request handler. Returns false, and leaves the socket alone, if the upgrade may be for your own listener.
   */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): boolean;
  /**
   * Serves the HTTP routes below `/coterie/v1/` from your HTTP server. A client passes the requests on to its node. Returns false,
   * and leaves the request alone, if it has another path.
   */
  handle(request: IncomingMessage, response: ServerResponse): boolean;
}
