import { type CoordinationOptions, createCoordination } from "@coterie/coordination";
import { type ServeOptions, serveDocuments } from "@coterie/crdt-sync";
import { realStateDisk } from "@coterie/disk-state/internal";
import {
  endsWithin,
  errorText,
  type Host,
  NewerDataError,
  type NodeId,
  type Wait,
  withHost,
} from "@coterie/host";
import { type Consensus, hastenFirstElection, presumeVersion } from "@coterie/log-engine";
import { createQueues, type Queues, type QueuesOptions } from "@coterie/queue";
import type { RaftGroups } from "@coterie/raft";
import { committedLogOf } from "@coterie/raft/leader";
import type { Group } from "@coterie/server-shell/internal";
import type { GroupOptions } from "@coterie/service-blocks/internal";
import { createStore, type Store, type StoreOptions } from "@coterie/store";
import type { TasksOptions } from "@coterie/tasks";
import { Scheduler } from "@coterie/tasks/remote";
import type { ClusterServices, ServiceName } from "../cluster.ts";
import { limitedServices } from "../core/quota.ts";
import type { ClusterRecord } from "../core/record.ts";
import { ClusterOptionError } from "../errors.ts";
import type { NodeMeter } from "../metrics/node-meter.ts";
import { provenVersion, raiseVersion } from "./latest-version.ts";
import type { ShardKeeper } from "./members/shard-keeper.ts";
import { type JumpParts, NumberJump } from "./number-jump.ts";
import type { QuotaKeeper } from "./quota/quota-keeper.ts";

/** Where a service keeps its state. */
interface StateOptions {
  /** Keeps the state in the heap, with snapshots on disk. Default: false, which keeps the state in SQLite in the node's folder. */
  readonly inMemory?: boolean | undefined;
}

/** Divides the store, so that each node holds only a part. These options count only when the store is created or restored. */
interface ShardOptions {
  /** The number of shards, up to 64. `COTERIE_SHARDS`. Default: 1, and every node then holds the whole store. */
  readonly shards?: number | undefined;
  /** The number of nodes that hold each shard: 1, 3, 5 or 7. `COTERIE_REPLICAS`. Default: 3. */
  readonly replicas?: number | undefined;
}

/** Options that are passed on to the services, for all nodes alike. */
export interface ServicesOptions {
  readonly coordination?: Omit<CoordinationOptions, "log" | "voters" | "votes" | "group" | "rights">;
  readonly store?: Omit<
    StoreOptions,
    "log" | "voters" | "votes" | "group" | "groups" | "members" | "replicas" | "servesCopies"
  > &
    StateOptions &
    ShardOptions;
  readonly queues?: Omit<QueuesOptions, "log" | "voters" | "votes" | "group" | "folder"> & StateOptions;
  readonly tasks?: TasksOptions;
  readonly documents?: Omit<ServeOptions, "peers" | "keepAll" | "forgetAfter" | "hasRoom">;
}

export interface SnapshotOptions {
  readonly snapshotEntries: number;
  readonly trailingEntries: number;
}

export interface ServicesParts extends JumpParts {
  readonly host: Host;
  readonly raft: RaftGroups;
  /** The services add their groups here. */
  readonly groups: Map<string, Group>;
  readonly meter: NodeMeter;
  readonly quotas: QuotaKeeper;
  readonly shards: ShardKeeper;
  readonly backup?: { readonly backlogBytesMax: number } | undefined;
  /** Without `stateFolder`, the services keep their state in memory by default. */
  readonly options: ServicesOptions & {
    readonly stateFolder?: string | undefined;
    readonly snapshots?: SnapshotOptions | undefined;
  };
  /** Returns the other nodes that are up. */
  readonly peers: () => readonly NodeId[];
  /** Discards a group whose files are damaged, so that it can be opened again. Otherwise throws `error`. */
  readonly discard: (group: string, error: unknown) => Promise<void>;
  /** Throws if the documents are lost for good. */
  readonly checkDocuments: () => Promise<void>;
}

const serviceNames: readonly string[] = [
  "coordination",
  "store",
  "queues",
  "documents",
] satisfies ServiceName[];

/** The first of these services that only a later release has. */
export const unknownService = (names: readonly string[]): string | undefined =>
  names.find((name) => !serviceNames.includes(name));

/** Throws `NewerDataError` if the cluster uses a service that only a later release has. */
export function demandKnownServices({ services, releases }: ClusterRecord): void {
  const name = unknownService(Object.keys(services));
  if (name !== undefined)
    throw new NewerDataError(
      `The cluster uses the service ${name}, which this release does not have`,
      releases?.[name],
    );
}

const storeMetrics: ReadonlySet<string> = new Set([
  "store_bytes",
  "store_bytes_max",
  "store_keys",
  "store_leases",
  "store_revision",
  "store_compacted_revision",
]);

/** The services that are open on this node. */
export class Services implements AsyncDisposable {
  readonly #parts: ServicesParts;
  readonly #opening: Map<string, Promise<AsyncDisposable>> = new Map();
  readonly #names: Set<ServiceName> = new Set();
  /** Services whose failure to open was reported. */
  readonly #failed: Set<string> = new Set();
  /** Stops hastening the first election, for each group. */
  readonly #stops: Map<string, () => void> = new Map();
  readonly #jump: NumberJump;
  #store: Store | undefined;
  /** Fires the stored schedules once the queues are open, even if the program uses no tasks. */
  scheduler: Scheduler | undefined;

  constructor(parts: ServicesParts) {
    this.#parts = parts;
    this.#jump = new NumberJump(parts);
  }

  get names(): readonly ServiceName[] {
    return [...this.#names];
  }

  /** The store's own metrics. The other services add theirs to the host's metrics. */
  metrics(): Record<string, number> {
    const all = this.#store?.metrics() ?? {};
    const own = Object.fromEntries(Object.entries(all).filter(([name]) => storeMetrics.has(name)));
    if (this.#parts.shards.shards.length === 0) return own;
    // The store's own names stand for the first shard.
    const { usedBytes, bytesMax } = this.#parts.quotas.status().find(({ service }) => service === "store")!;
    const sizes = { store_bytes: usedBytes, store_bytes_max: bytesMax, store_keys: all.store_keys_held! };
    return { ...own, ...sizes, store_revision: this.#store!.revision };
  }

  /** Opens a service, unless it is open. After an error, the next call tries again. */
  open<Name extends ServiceName>(name: Name, voters: readonly NodeId[]): Promise<ClusterServices[Name]> {
    let opening = this.#opening.get(name);
    if (opening === undefined) {
      opening = this.#createOrDiscard(name, voters, []);
      this.#opening.set(name, opening);
      opening.then(
        (service) => {
          this.#names.add(name);
          if (name === "store") this.#parts.shards.start(service as Store);
          this.#parts.quotas.add(name, service, this.#parts.shards);
        },
        (error: unknown) => {
          this.#opening.delete(name);
          if (error instanceof NewerDataError) return this.#parts.host.fail(error);
          if (!this.#failed.has(name))
            this.#parts.host.warn?.(`The service ${name} did not open: ${errorText(error)}`);
          this.#failed.add(name);
        },
      );
    }
    const usable = opening.then((service) => this.#jump.complete(name).then(() => service));
    // Not every caller waits for the service.
    usable.catch(() => {});
    return usable as Promise<ClusterServices[Name]>;
  }

  /**
   * Waits while the store and the queues read their files. A conversion may take longer than the timeout of a call, and would
   * begin again if the program then gave up. Does not wait for the repair of a file. Throws the signal's reason.
   */
  async whenRead(signal: AbortSignal): Promise<void> {
    const { host } = this.#parts;
    const { id, clock, health } = host;
    const opened = Promise.allSettled(limitedServices.map((name) => this.#opening.get(name)));
    for (let seconds = 1; !(await endsWithin(clock, opened, { signal, timeoutMs: 1_000 })); seconds++) {
      signal.throwIfAborted();
      if (health?.problems.length) return;
      if (seconds === 10)
        host.warn?.(
          `Node ${id} is still reading its data. After an upgrade or a restore, this can take minutes.`,
        );
    }
  }

  /** Discards each damaged group of the service once, and then tries again. */
  async #createOrDiscard(
    name: ServiceName,
    voters: readonly NodeId[],
    discarded: readonly string[],
  ): Promise<AsyncDisposable> {
    const failed = new Map<unknown, string>();
    try {
      return await this.#create(name, voters, failed);
    } catch (error) {
      const group = failed.get(error) ?? name;
      if (name === "documents" || discarded.includes(group)) throw error;
      await this.#parts.discard(group, error);
      // The store remembers itself which shards it must not begin again.
      const isShard = this.#parts.shards.names.includes(group);
      return this.#createOrDiscard(name, isShard ? voters : [], [...discarded, group]);
    }
  }

  /** `failed` gets the group that each error is about. */
  async #create(
    name: ServiceName,
    voters: readonly NodeId[],
    failed: Map<unknown, string>,
  ): Promise<AsyncDisposable> {
    const { host, raft, groups, shards, options, peers, record, backup, quotas } = this.#parts;
    const bounds = quotas.disk.logBounds(shards.sharding?.shards ?? options.store?.shards);
    const bounded =
      bounds && !host.stateDisk
        ? withHost(host, { stateDisk: { ...realStateDisk, ...bounds.stateFile } })
        : host;
    const log = async <Command, Result, Query, Answer>(
      _: Host,
      { group, ...rest }: GroupOptions<Command, Result, Query, Answer>,
    ): Promise<Consensus<Command, Result, Query, Answer>> => {
      const kind = name === "store" && shards.sharding ? "shard" : name;
      presumeVersion(rest.stateMachine, () => provenVersion(record, kind));
      const member = await raft
        .open(group, { ...bounds?.log, ...rest, ...options.snapshots })
        .catch((error: unknown) => {
          failed.set(error, group);
          throw error;
        });
      // The group may take a snapshot before the backup has learned which entries it needs.
      if (backup) committedLogOf(member).keepAfter(0, backup.backlogBytesMax);
      // A node opens shards that it does not hold. The `ShardKeeper` adds the others to `groups`.
      addGroup(shards.names.includes(group) ? new Map() : groups, group, member);
      this.#stops.get(group)?.();
      this.#stops.set(group, hastenFirstElection(host, member));
      const { version = 0 } = rest.stateMachine;
      // The store's odd versions mean shards. A store with `folder` has one too, but nodes without that option must read its data.
      const needed = name === "store" && !shards.sharding ? version - (version % 2) : version;
      if (name === "store" || name === "coordination") raiseVersion(member, name, needed);
      return member;
    };
    try {
      switch (name) {
        case "coordination":
          return await createCoordination(host, { ...options.coordination, log, voters });
        case "store": {
          const { shards: _, replicas: __, ...own } = withFolder(name, options.store, options.stateFolder);
          const { sharding } = shards;
          const layout = sharding
            ? { groups: sharding.shards, replicas: sharding.replicas, members: () => shards.sharding!.nodes }
            : { servesCopies: options.store?.folder === undefined };
          this.#store = await createStore(bounded, { ...own, ...layout, log, voters });
          return this.#store;
        }
        case "queues": {
          const queues = await createQueues(bounded, {
            ...withFolder(name, options.queues, options.stateFolder),
            log,
            voters,
          });
          this.#parts.meter.watch(queues);
          this.scheduler = new Scheduler(host, queues, () => this.#jump.complete(name));
          return queues;
        }
        case "documents":
          await this.#parts.checkDocuments();
          return await serveDocuments(host, {
            ...options.documents,
            peers,
            keepAll: true,
            hasRoom: () => !quotas.disk.isFull,
          });
        default:
          throw new Error(`${String(name)} is unknown here: update this node`);
      }
    } catch (error) {
      this.#stops.get(name)?.();
      groups.delete(name);
      await raft.close(name);
      throw error;
    }
  }

  /** Lets the consumers of queues finish their messages, while they can still use the other services. */
  async closeQueues(wait: Wait): Promise<void> {
    if (this.#names.has("queues")) await ((await this.#opening.get("queues")) as Queues).close(wait);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#jump[Symbol.dispose]();
    const services = await Promise.allSettled(this.#opening.values());
    this.scheduler?.[Symbol.dispose]();
    for (const stop of this.#stops.values()) stop();
    await Promise.all(
      services.map((service) => service.status === "fulfilled" && service.value[Symbol.asyncDispose]()),
    );
  }
}

/** Replaces a service's option `inMemory` with the folder for its state. Throws `ClusterOptionError`. */
export function withFolder<Options extends StateOptions>(
  service: ServiceName,
  options: (Options & { readonly folder?: string }) | undefined,
  stateFolder: string | undefined,
): Omit<Options, "inMemory"> & { readonly folder?: string } {
  const { inMemory = false, ...rest } = options ?? ({} as Options);
  if (typeof inMemory !== "boolean")
    throw new ClusterOptionError(`${service}.inMemory must be true or false, not ${String(inMemory)}.`);
  const hasFolder = options?.folder !== undefined;
  if (inMemory && hasFolder)
    throw new ClusterOptionError(`${service} has both inMemory and folder. Remove one of them.`);
  return inMemory || hasFolder || stateFolder === undefined ? rest : { ...rest, folder: stateFolder };
}

export function addGroup(groups: Map<string, Group>, name: string, member: Group): void {
  groups.set(name, member);
  // The leader restores the vote of a member with an empty disk, so the member's own advice to the operator is not needed.
  member.on("lost-disk", () => {});
}
