import { randomBytes } from "node:crypto";
import {
  type Closable,
  checkNode,
  fieldsOfError,
  type Host,
  isNodeId,
  type Log,
  type LogFields,
  type Logger,
  type MeasuredPart,
  type MetricsDescription,
  MetricsRegistry,
  type MetricsSource,
  NodeHealth,
  openLog,
  type Random,
  refuseAsync,
  refuseUnknown,
  reportRepair,
  seededRandom,
  syncResult,
  systemClock,
  withoutContext,
} from "@coterie/node-kit";
import type { AllowUndefined } from "@coterie/options";
import { type Disk, diskRoomOf, fileDisk } from "@coterie/storage";
import {
  type Channel,
  type Clock,
  createZmqTransport,
  InvalidNodeIdError,
  jsonCodec,
  type NodeId,
  type RefusedPeer,
  type Transport,
  warnOfRefusal,
  type ZmqTransportOptions,
} from "@coterie/transport";
import { ChangeLog } from "./change-log.ts";
import { ClusterGuard, type ClusterGuardParts } from "./cluster-guard.ts";
import { mayHaveReplaced } from "./cluster-identity.ts";
import { ClusterNames } from "./cluster-names.ts";
import { HostOptionError, OutdatedFolderError } from "./errors.ts";
import { birthOf, type Claim, claim, demandOwner } from "./folder.ts";
import { Namesakes } from "./namesakes.ts";
import { RememberedAddresses, watchPeers } from "./remembered-addresses.ts";
import { withReserve } from "./reserve.ts";
import { measureSyncs } from "./sync-times.ts";
import { takeFolder } from "./take-folder.ts";
import { WriteFence } from "./write-fence.ts";

export interface HostOptions {
  /** The id of this node in its cluster. 1 to 64 characters of `[A-Za-z0-9._-]`. */
  readonly id: NodeId;
  /** The address to listen on: `tcp://127.0.0.1:7101`, or `tcp://127.0.0.1:*` for a free port. */
  readonly listen: string;
  /** The folder for all durable data of this node. Created if it does not exist; nothing else may use it. */
  readonly directory: string;
  /** The name of the cluster. A folder that belongs to another cluster is rejected. Default: `coterie`. */
  readonly cluster?: string;
  /**
   * Refuses all peers that have another cluster name or none, including clients and bridges with a name of their own. Set it where
   * addresses are reused. Default: false.
   */
  readonly sameClusterOnly?: boolean;
  /** The addresses of peers. More can be added later with `host.transport.connect`. */
  readonly peers?: Readonly<Record<NodeId, string>>;
  /**
   * Set this if a node with a new folder first finds out whether to found a cluster or to join one. Such nodes do not count as
   * a cluster of their own when they meet each other. Founders must then call `foundCluster` or `beginCluster`. Default: false.
   */
  readonly undecided?: boolean;
  /**
   * Returns the disk that protocols use instead of the files of the folder, usually a layer on top of them: `(files) =>
   * encrypted(files)`. The node's identity and lock are always stored directly in the folder.
   */
  readonly disk?: (files: Disk) => Disk;
  /** Whether the host's timers and sockets keep the process running. Default: true. */
  readonly keepAlive?: boolean;
  /**
   * Gets changes of leaders and members, the host's warnings, and those that concern the whole process. Default: none, so the
   * warnings are process warnings, and changes are not shown.
   */
  readonly logger?: Logger | undefined;
  /** Additional transport options, including `security`. */
  readonly transport?: Omit<ZmqTransportOptions, "id" | "listen" | "greeting">;
}

const optionNames: Readonly<Record<keyof HostOptions, true>> = {
  id: true,
  listen: true,
  directory: true,
  cluster: true,
  sameClusterOnly: true,
  peers: true,
  undecided: true,
  disk: true,
  keepAlive: true,
  logger: true,
  transport: true,
};

/** Checks the options before anything is written, because a folder permanently belongs to the first node that uses it. */
function checkOptions(options: HostOptions): void {
  if (typeof options !== "object" || options === null)
    throw new HostOptionError(
      'createHost takes an object of options: { id: "a", listen: "tcp://127.0.0.1:*", directory: "data/a" }.',
    );
  refuseUnknown("createHost", options, optionNames, HostOptionError);
  const { id, directory, cluster = "coterie", sameClusterOnly = false, peers = {} } = options;
  if (!isNodeId(id)) throw new InvalidNodeIdError(id);
  if (typeof directory !== "string" || directory === "")
    throw new HostOptionError("directory must name the folder for everything durable of this node.");
  if (typeof cluster !== "string" || cluster.length === 0 || cluster.length > 64)
    throw new HostOptionError(`cluster must have 1 to 64 characters, not ${String(cluster)}.`);
  if (typeof sameClusterOnly !== "boolean")
    throw new HostOptionError(
      `sameClusterOnly must be true or false, not ${JSON.stringify(sameClusterOnly)}.`,
    );
  if (typeof peers !== "object" || peers === null || Array.isArray(peers))
    throw new HostOptionError('peers must map node ids to addresses: { b: "tcp://10.0.0.2:7101" }.');
  refuseAsync("disk", options.disk, HostOptionError);
}

/** The disk for protocols. A function that returns nothing may have changed `files` in place. */
function diskOf(options: HostOptions, files: Disk): Disk {
  const disk = syncResult("disk", options.disk?.(files), HostOptionError) ?? files;
  if (Object(disk) !== disk)
    throw new HostOptionError("disk must return a Disk: (files) => encrypted(files).");
  return disk;
}

/** What `createHost` resolves with. */
export type HostHandle = Host & Closable;

/**
 * Creates a host on this machine: ZeroMQ, the files of one folder, the monotonic clock. Throws `HostOptionError`,
 * `InvalidNodeIdError`, `FolderInUseError`, `ForeignFolderError`, `NewerDataError`, and errors of the transport (such as `AddressInUseError`) and
 * the disk. If it throws, nothing stays open.
 */
export async function createHost(
  options: AllowUndefined<HostOptions, "transport" | "security" | "certificates">,
): Promise<HostHandle> {
  checkNode();
  const log = openLog(options?.logger, { node: options?.id });
  try {
    checkOptions(options as HostOptions);
    return await openHost(options as HostOptions, log);
  } catch (error) {
    log.close();
    throw error;
  }
}

async function openHost(options: HostOptions, log: Log): Promise<HostHandle> {
  const { id, directory, cluster = "coterie", peers = {}, undecided, sameClusterOnly, logger } = options;
  const warn = (text: string): void => log.write("warn", text);
  const health = new NodeHealth({ clock: systemClock({ keepAlive: false }), warn });
  const onStall = (text: string): (() => void) => health.impair(`The disk of node ${id} hangs: ${text}.`);
  const fence = new WriteFence(fileDisk(directory, { onStall }), directory);
  const files = fence.disk;
  const syncs = measureSyncs(files);
  await files.createFolder("host");
  let host: RealHost | undefined;
  const lock = await takeFolder(
    directory,
    (error) => host?.fail(error),
    () => demandOwner(directory, { cluster, id }),
  );
  try {
    const drawn = randomBytes(8).toString("base64url");
    const claimant = { cluster, id, born: await birthOf(directory), drawn };
    const folder = await withReserve(files, () =>
      claim(files, directory, claimant, reportRepair(id, health)),
    );
    host = new RealHost(
      { id, cluster, undecided, sameClusterOnly, logger },
      systemClock({ keepAlive: options.keepAlive ?? true }),
      folder,
      diskOf(options, files),
      fence,
      lock,
      health,
      log,
    );
    host.measure("host:syncs", () => ({}), syncs);
    await host.listen(options);
    for (const [peer, address] of Object.entries(peers))
      if (peer !== id) host.transport.connect(peer, address);
    // A copy accepts no connection until a peer has admitted it, and its protocols may have no reason to dial one.
    if (folder.lineage.copied) host.contactPeers();
    return host;
  } catch (error) {
    await (host ?? lock)[Symbol.asyncDispose]();
    throw error;
  }
}

class RealHost implements Host, Closable {
  readonly id: NodeId;
  readonly epoch: number;
  readonly restoredAt: number;
  readonly clock: Clock;
  readonly random: Random = seededRandom(randomBytes(16).toString("hex"));
  readonly disk: Disk;
  readonly health: NodeHealth;
  readonly info?: (text: string, fields?: LogFields) => void;
  readonly clusterNames: ClusterNames;
  readonly #namesakes: Namesakes;
  readonly #changes: ChangeLog;
  readonly #failure: AbortController = new AbortController();
  readonly #fence: WriteFence;
  #hasWarnedOfRefusal = false;
  readonly #holds: Set<object> = new Set();
  #isClosed = false;
  readonly #lock: AsyncDisposable;
  readonly #log: Log;
  readonly #folder: Claim;
  readonly #guard: ClusterGuard;
  readonly #remembered: RememberedAddresses;
  #transport: Transport | undefined;
  /** The last write of the cluster's identity. */
  #storing: Promise<void> = Promise.resolve();
  #announcements: Channel<string> | undefined;
  readonly #metrics: MetricsRegistry = new MetricsRegistry();

  constructor(
    {
      id,
      cluster,
      undecided,
      sameClusterOnly,
      logger,
    }: Pick<ClusterGuardParts, "id" | "cluster" | "undecided" | "sameClusterOnly"> &
      Pick<HostOptions, "logger">,
    clock: Clock,
    folder: Claim,
    disk: Disk,
    fence: WriteFence,
    lock: AsyncDisposable,
    health: NodeHealth,
    log: Log,
  ) {
    this.id = id;
    this.clock = clock;
    this.epoch = folder.epoch;
    this.restoredAt = folder.restoredAt;
    this.disk = disk;
    this.#fence = fence;
    this.#lock = lock;
    this.#log = log;
    this.#changes = new ChangeLog(log, systemClock({ keepAlive: false }));
    if (logger) this.info = (text, fields) => this.#changes.write(text, fields);
    this.#folder = folder;
    this.health = health;
    this.#metrics.add("health", () => health.metrics());
    health.scrub(async function* () {
      yield await folder.verify();
    });
    this.#remembered = new RememberedAddresses(this.clock, folder.moved);
    const warn = (text: string, fields?: LogFields): void => this.warn(text, fields);
    this.clusterNames = new ClusterNames(id, cluster, warn);
    this.#namesakes = new Namesakes({
      id,
      clock,
      warn,
      discover: (address) => this.transport.discover(address),
    });
    this.#guard = new ClusterGuard({
      id,
      cluster,
      epoch: folder.epoch,
      start: randomBytes(6).toString("base64url"),
      lineage: folder.lineage,
      undecided,
      sameClusterOnly,
      names: this.clusterNames,
      namesakes: this.#namesakes,
      met: () => this.#remembered.met(),
      // If the write fails, the node learns the identity again from its peers after the next start.
      learned: (lineage) => {
        this.#storing = folder.learn(lineage);
        this.#storing.catch((error: Error) =>
          this.warn(
            `Node ${id} cannot store its cluster's identity. Check its disk, and restart it. ${error.message}`,
            fieldsOfError(error),
          ),
        );
      },
      announce: (peers, said) => {
        for (const peer of peers) this.#announcements?.send(peer, said);
      },
    });
  }

  get transport(): Transport {
    return this.#transport!;
  }

  async listen({ listen, transport, directory, keepAlive = true }: HostOptions): Promise<void> {
    const { id } = this;
    const guard = this.#guard;
    const onRefused = (refused: RefusedPeer): void => {
      if (refused.isOutdated) guard.metOldRelease(refused.peer, refused.address);
      if (refused.by === "there" && guard.provesOutdated(refused.reason))
        this.#stopAsOutdated(new OutdatedFolderError(directory, refused.peer));
      if (refused.by === "there" && mayHaveReplaced(guard.lineage, refused.peer))
        this.#namesakes.refusedBy(refused.peer, refused.address);
      (transport?.onRefused ?? warnOfRefusal)(refused);
    };
    this.#transport = await createZmqTransport({
      ...transport,
      keepAlive: transport?.keepAlive ?? keepAlive,
      id,
      listen,
      greeting: guard,
      onRefused,
    });
    this.#metrics.add("transport", () => this.transport.metrics());
    watchPeers(this.#transport, guard, this.#remembered);
    this.#announcements = this.#transport.open("host/lineage", jsonCodec<string>());
    this.#announcements.receive((peer, said) => guard.onAnnouncement(peer, said));
  }

  /** The ids that this start has used may repeat earlier ones, so only a new start with a higher epoch can go on. */
  #stopAsOutdated(error: OutdatedFolderError): void {
    if (this.failed.aborted) return;
    this.#storing = this.#folder.markOutdated().then(
      () => {
        if (!this.failed.aborted) this.health.damaged(error.message);
        this.#failure.abort(error);
      },
      (cause: Error) => this.fail(cause),
    );
  }

  get failed(): AbortSignal {
    return this.#failure.signal;
  }

  fail(error: Error): void {
    if (this.failed.aborted) return;
    // Programs exit when `failed` aborts, and a newer host may be running in this process.
    if (this.#fence.refusal) {
      if (!this.#hasWarnedOfRefusal) this.warn(this.#fence.refusal.message, fieldsOfError(error));
      this.#hasWarnedOfRefusal = true;
      return;
    }
    // A process that only waits for jobs makes no call that could report the failure.
    const text = `Node ${this.id} has stopped. Remove the cause, then start it again: ${error?.message}`;
    const cause = error?.cause === undefined ? undefined : { cause: fieldsOfError(error.cause).stack };
    this.#log.write("error", text, { ...fieldsOfError(error), ...cause });
    withoutContext(() => this.#failure.abort(error));
  }

  settle(electors: readonly NodeId[]): void {
    this.#guard.settle(electors);
  }

  async beginCluster(): Promise<boolean> {
    const obstacle = this.foundingObstacle();
    if (obstacle !== undefined) this.warn(obstacle);
    const isFounder = this.#guard.begin();
    await this.#storing;
    return isFounder;
  }

  foundCluster(founders: readonly NodeId[]): boolean {
    return this.#guard.found(founders);
  }

  foundingObstacle(): string | undefined {
    return this.#guard.foundingObstacle();
  }

  /** For a founder that listens for its former group. It is not part of the public `Host`. */
  contactPeers(): void {
    this.#guard.contactPeers();
  }

  /** For a founder that would begin a group without this voter. It is not part of the public `Host`. */
  isRefusedAsNamesakeBy(voter: NodeId): boolean {
    return this.#namesakes.holdsBack(voter);
  }

  /**
   * Keeps the folder locked, even after the host has closed, until the result is called. It is for SQLite files, whose writes do
   * not pass the fence, and is not part of the public `Host`.
   */
  holdFolder(): () => void {
    const release = (): void => {
      if (this.#holds.delete(release)) void this.#unlockIfUnused();
    };
    this.#holds.add(release);
    return release;
  }

  async #unlockIfUnused(): Promise<void> {
    if (this.#isClosed && this.#holds.size === 0) await this.#lock[Symbol.asyncDispose]();
  }

  founderMarks(): readonly string[] {
    return this.#guard.lineage.founders;
  }

  recall(): Promise<void> {
    return this.#remembered.allowed;
  }

  warn(text: string, fields?: LogFields): void {
    this.#log.write("warn", text, fields);
  }

  reach(_point: string): void {}

  metrics(): Readonly<Record<string, number>> {
    return this.#metrics.read();
  }

  measure(name: string, source: MetricsSource, description?: MetricsDescription): () => void {
    return this.#metrics.add(name, source, description);
  }

  measured(): readonly MeasuredPart[] {
    return this.#metrics.parts();
  }

  close(): Promise<void> {
    return this[Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.health[Symbol.dispose]();
    diskRoomOf(this)?.[Symbol.dispose]();
    this.#remembered[Symbol.dispose]();
    await this.#transport?.[Symbol.asyncDispose]();
    await this.#storing.catch(() => {});
    await this.#fence[Symbol.asyncDispose]();
    this.#changes[Symbol.dispose]();
    this.#log.close();
    this.#isClosed = true;
    await this.#unlockIfUnused();
  }
}
