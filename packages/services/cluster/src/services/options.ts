import type { CoordinationOptions } from "@coterie/coordination";
import type { ServeOptions } from "@coterie/crdt-sync";
import { refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { QueuesOptions } from "@coterie/queue";
import type { StoreOptions } from "@coterie/store";
import type { TasksOptions } from "@coterie/tasks";
import type { ServiceName } from "../cluster.ts";
import { ClusterOptionError } from "../errors.ts";

/** Where a service keeps its state. */
interface StateOptions {
  /** Keeps the state in the heap, with snapshots on disk. Default: false, which keeps the state in SQLite in the node's folder. */
  readonly inMemory?: boolean | undefined;
}

/** Divides the store, so that each node holds only a part. These options count only when the store is created or restored. */
interface ShardOptions {
  /**
   * The number of shards, up to 64. With several, a later change in another shard can have a lower revision, so watch from the
   * revision of a `range`. `COTERIE_SHARDS`. Default: 1, and every node then holds the whole store.
   */
  readonly shards?: number | undefined;
  /** The number of nodes that hold each shard: 1, 3, 5 or 7. `COTERIE_REPLICAS`. Default: 3. */
  readonly replicas?: number | undefined;
}

/** The options of a service that the cluster sets itself. */
type OwnOption = "log" | "voters" | "needsAllFounders" | "votes" | "group";

/** Options that are passed on to the services, for all nodes alike. */
export interface ServicesOptions {
  readonly coordination?: Omit<CoordinationOptions, OwnOption | "rights">;
  readonly store?: Omit<StoreOptions, OwnOption | "groups" | "members" | "replicas" | "servesCopies"> &
    StateOptions &
    ShardOptions & {
      /**
       * How long old revisions are kept; `Infinity` sets no bound. The cluster stores the value. `COTERIE_HISTORY_MS`, such as
       * `7d`. Default: a day, but no bound for a store that has data and no stored value.
       */
      readonly historyMs?: number | undefined;
    };
  readonly queues?: Omit<QueuesOptions, OwnOption | "folder"> & StateOptions;
  readonly tasks?: TasksOptions;
  readonly documents?: Omit<ServeOptions, "peers" | "forgetAfter" | "hasRoom">;
}

type Checked = Exclude<keyof ServicesOptions, "store">;

/** A node checks the store's options, because they include those of its log. */
const optionNames: { readonly [Name in Checked]: Record<keyof NonNullable<ServicesOptions[Name]>, true> } = {
  coordination: { leaseMs: true, clockDriftMax: true, timeoutMs: true },
  queues: { cluster: true, clusters: true, leaseMs: true, timeoutMs: true, inMemory: true },
  tasks: { assign: true },
  documents: {
    ...{ content: true, authorize: true, origins: true, onChange: true, history: true },
    ...{ idleMs: true, debounceMs: true, debounceMsMax: true, openMax: true, roomsMax: true },
    ...{ attachmentBytesMax: true, attachmentsBytesMax: true },
    ...{ messageBytesMax: true, outboxBytesMax: true, presenceBytesMax: true },
  },
};

/** A service checks its options only at its first use, which opens it on all nodes. Throws `ClusterOptionError`. */
export function checkServicesOptions(options: ServicesOptions): void {
  for (const [name, known] of Object.entries(optionNames))
    refuseUnknown(`The option ${name}`, options[name as Checked], known, ClusterOptionError);
}

/** The call that opens a service takes none of its options. Ignoring one, such as `authorize`, could open it to everyone. */
export function checkOpening(service: string, wait: Wait): void {
  const [name] =
    Object.entries(wait ?? {}).find(([key, value]) => value !== undefined && !waitNames.includes(key)) ?? [];
  if (name !== undefined)
    throw new ClusterOptionError(
      `${service}() has no option "${name}", only signal and timeoutMs. Pass the options of a service to openCluster, as in { ${service}: { ... } }.`,
    );
}

const waitNames: readonly string[] = ["signal", "timeoutMs"];

export const checkReady = (wait: Wait): void =>
  refuseUnknown("ready", wait, ["allVoters", ...waitNames], ClusterOptionError);

export interface SnapshotOptions {
  readonly snapshotEntries: number;
  readonly trailingEntries: number;
}

export interface NodeServicesOptions extends ServicesOptions {
  /** Without it, the services keep their state in memory by default. */
  readonly stateFolder?: string | undefined;
  readonly snapshots?: SnapshotOptions | undefined;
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
