import type { Consensus } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import type { GroupOptions } from "@coterie/service-kit/internal";
import type { Gateway, Methods } from "@coterie/service-kit/internal/gateway";
import type { Link } from "@coterie/service-kit/internal/remote";
import type { AnyStateMachine } from "@coterie/state-machine";
import type { ShardCounts } from "../core/shard-nodes.ts";
import type { NodeMeter } from "../metrics/node-meter.ts";
import type { ShardKeeper } from "../node/members/shard-keeper.ts";
import type { QuotaKeeper } from "../node/quota/quota-keeper.ts";
import type { NodeServicesOptions, ServicesOptions } from "./options.ts";

/** What a client needs to know about a service. */
export interface ClientDescription<Service extends AsyncDisposable = AsyncDisposable> {
  /** The name in the cluster's record and in backups, and of the service's replicated group. */
  readonly name: string;
  /** Opens the service on a client. Missing if only nodes have the service. */
  connect?(host: Host, link: Link, options: ServicesOptions): Service;
  /** Lets running handlers end when a node or a client closes. Services without this method are still open meanwhile. */
  drain?(service: Service, wait: Wait): Promise<void>;
}

/** All that a node, its gateway and its clients need to know about a service. */
export interface ServiceDescription<Service extends AsyncDisposable = AsyncDisposable>
  extends ClientDescription<Service> {
  /** Missing if the service has no replicated log. */
  readonly replication?: Replication;
  /** If true, the node's start waits until the service has opened, which can take longer than a call may wait. */
  readonly readsFiles?: boolean;
  /** Opens the service on a node. Must not wait for a majority. */
  open(node: OpeningContext): Promise<Service>;
  /** Waits until this node has the current state. Without a result, the node waits for the service's group. */
  catchUp?(node: NodeContext, wait: Wait): Promise<unknown> | undefined;
  /** Makes its last writes. A service without a log must also refuse later ones. */
  beforeLastUpload?(service: Service): Promise<void> | undefined;
  /** What the gateway serves. A client calls the method `put` under the key `store` as `store.put`. */
  readonly methods?: Readonly<Record<string, MethodsOf<Service>>>;
  /** The metrics that the service does not add to the host itself. */
  metrics?(service: Service, node: NodeContext): Readonly<Record<string, number>>;
  /** Releases what a dead process of this node's folder has held. */
  endSessions?(service: Service, former: FormerProcess): Promise<unknown>;
}

/** Declared as a method, so that descriptions of different services fit into one list. */
type MethodsOf<Service> = { of(gateway: Gateway, service: Service): Methods | Promise<Methods> }["of"];

export type ServiceMachine = AnyStateMachine<unknown, unknown, unknown, unknown>;

export interface Replication {
  /** New state machines by group, as a node with these options has them. Their version is the service's. Opens nothing. */
  machines(
    host: Host,
    options: NodeServicesOptions,
    counts: ShardCounts | undefined,
  ): ReadonlyMap<string, ServiceMachine>;
  /** A later version of the service needs a later cluster version. Until then, its groups refuse the new commands. */
  versions(hasShards: boolean): VersionTable;
  /** The command with which a leader raises the group to a version above its floor. */
  upgrade(version: number): object;
  /** The command that moves ids and revisions beyond `to`, after a restore or a recovery. It may be repeated. */
  jump?(to: number): object;
}

/** The version of a service's commands for each cluster version. */
export type VersionTable = Readonly<Record<number, number>>;

/** The parts of a node that a service may use. */
export interface NodeContext {
  readonly host: Host;
  readonly options: NodeServicesOptions;
  readonly meter: NodeMeter;
  readonly quotas: QuotaKeeper;
  readonly shards: ShardKeeper;
  /** Returns the other nodes that are up. */
  readonly peers: () => readonly NodeId[];
  /** Throws if the documents are lost for good. */
  readonly checkDocuments: () => Promise<void>;
}

export interface OpeningContext extends NodeContext {
  /** The host for a service with state files, which keeps them within the disk's budget. */
  readonly boundedHost: Host;
  /** The first voters of the service's group. */
  readonly voters: readonly NodeId[];
  /** Opens a group, whose members, repairs and backups the node then manages. */
  readonly log: <Command, Result, Query, Answer>(
    host: Host,
    options: GroupOptions<Command, Result, Query, Answer>,
  ) => Promise<Consensus<Command, Result, Query, Answer>>;
  /** Resolves once the service may hand out numbers. */
  readonly jumped: () => Promise<void>;
  /** Adds a part that closes just before the services. */
  readonly use: <Part extends Disposable>(part: Part) => Part;
}

export interface FormerProcess {
  readonly host: Host;
  /** The ids of its node and of its own client. */
  readonly ids: readonly string[];
  /** Whether this node is still running. */
  readonly isOpen: () => boolean;
}
