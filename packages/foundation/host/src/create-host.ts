import { randomBytes } from "node:crypto";
import {
  type Closable,
  checkNode,
  fieldsOfError,
  type Host,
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
  reportRepair,
  seededRandom,
  systemClock,
  withoutContext,
} from "@coterie/node-kit";
import { HostRegister } from "@coterie/node-kit/internal";
import { jsonCodec } from "@coterie/node-kit/wire";
import { type AllowUndefined, refuseAsync, refuseUnknown, syncResult } from "@coterie/options";
import { type Channel, type Clock, type Disk, isNodeId, type NodeId, type Transport } from "@coterie/ports";
import { type DiskRoom, diskRoomOf, fileDisk, openCompactingJournal } from "@coterie/storage";
import {
  createZmqTransport,
  InvalidNodeIdError,
  type RefusedPeer,
  warnOfRefusal,
  type ZmqTransportOptions,
} from "@coterie/transport";
import { ChangeLog } from "./change-log.ts";
import { ClusterGuard, type ClusterGuardParts } from "./cluster-guard.ts";
import { HostOptionError, OutdatedFolderError } from "./errors.ts";
import { type Claim, claim, demandOwner } from "./folder.ts";
import { gcCredit } from "./gc-credit.ts";
import { leftoversFolder } from "./leftovers.ts";
import { RememberedAddresses, watchPeers } from "./remembered-addresses.ts";
import { withReserve } from "./reserve.ts";
import { birthsIn, closeStamp, listFilesIn } from "./stamp.ts";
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
  /**
   * Opens the folder even if its file system has no locks. A second process on that folder can then destroy the data. Default:
   * the environment variable `COTERIE_RISK_UNLOCKED_FOLDER`, or false.
   */
  readonly riskUnlockedFolder?: boolean;
  /** The name of the cluster. A folder or a peer with another name is refused. Default: `coterie`. */
  readonly cluster?: string;
  /**
   * `false` admits peers with another cluster name, such as clients and bridges, if they pass `false` too. `true` also refuses
   * peers without a name. Default: only peers with another name are refused.
   */
  readonly sameClusterOnly?: boolean;
  /** The addresses of peers. More can be added later with `host.transport.connect`. A new group begins only once all have answered. */
  readonly peers?: Readonly<Record<NodeId, string>>;
  /**
   * For a server's member that joins without being told the cluster's name. It then shows no name to its peers, and admits any.
   * @internal
   */
  readonly isNameless?: boolean;
  /** @deprecated Has no effect: every node with a new folder is undecided. */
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

const storeAgainMs = 1_000;

const optionNames: Readonly<Record<keyof HostOptions, true>> = {
  id: true,
  listen: true,
  directory: true,
  riskUnlockedFolder: true,
  cluster: true,
  sameClusterOnly: true,
  peers: true,
  isNameless: true,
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
  const { id, directory, cluster = "coterie", sameClusterOnly, riskUnlockedFolder, peers = {} } = options;
  if (!isNodeId(id)) throw new InvalidNodeIdError(id);
  if (typeof directory !== "string" || directory === "")
    throw new HostOptionError("directory must name the folder for everything durable of this node.");
  if (typeof cluster !== "string" || cluster.length === 0 || cluster.length > 64)
    throw new HostOptionError(`cluster must have 1 to 64 characters, not ${String(cluster)}.`);
  for (const [name, value] of Object.entries({ sameClusterOnly, riskUnlockedFolder }))
    if (value !== undefined && typeof value !== "boolean")
      throw new HostOptionError(`${name} must be true or false, not ${JSON.stringify(value)}.`);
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
 * `InvalidNodeIdError`, `FolderInUseError`, `FolderLockError`, `ForeignFolderError`, `NewerDataError`, and errors of the transport (such as `AddressInUseError`) and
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
  const { id, directory, cluster = "coterie", sameClusterOnly, logger } = options;
  const warn = (text: string): void => log.write("warn", text);
  const health = new NodeHealth({ clock: systemClock({ keepAlive: false }), warn });
  const onStall = (text: string): (() => void) => health.impair(`The disk of node ${id} hangs: ${text}.`);
  const unfenced = fileDisk(directory, { onStall });
  const fence = new WriteFence(unfenced, directory);
  const files = fence.disk;
  const syncs = measureSyncs(files);
  await files.createFolder("host");
  let host: RealHost | undefined;
  const lock = await takeFolder(
    directory,
    (error) => host?.fail(error),
    () => demandOwner(directory, { cluster, id }),
    options.riskUnlockedFolder,
  );
  try {
    const drawn = randomBytes(8).toString("base64url");
    const claimant = { cluster, id, birthOf: birthsIn(directory), drawn };
    const folder = await withReserve(files, () =>
      claim(files, directory, claimant, reportRepair(id, health)),
    );
    if (folder.isNewlyUntimed)
      warn(
        `Node ${id} cannot tell ${directory} from a copy of it, because the file system reports no creation times. After restoring a backup, call adoptFolder on all folders of the cluster, or empty the restored one.`,
      );
    if (folder.leftovers > 0)
      warn(
        `${directory} was copied over an earlier copy. Node ${id} has moved the files that only the earlier one had to its folder "${leftoversFolder}", which you can delete.`,
      );
    const release = async (): Promise<void> => {
      // After a failure, another process may have written to the folder.
      if (!host?.failed.aborted) listFilesIn(directory, folder.stamp);
      // If this fails, the stamp stays valid, as after a crash.
      await closeStamp(unfenced, folder.stamp).catch(() => {});
      await lock[Symbol.asyncDispose]();
    };
    host = new RealHost(
      { id, cluster: options.isNameless ? undefined : cluster, sameClusterOnly, logger },
      systemClock({ keepAlive: options.keepAlive ?? true }),
      folder,
      diskOf(options, files),
      fence,
      release,
      health,
      log,
    );
    host.measure("host:syncs", () => ({}), syncs);
    await host.listen(options);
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
  readonly isAdopted: boolean;
  readonly acceptsReplay: string | undefined = process.env.COTERIE_ACCEPT_REPLAY?.trim() || undefined;
  readonly clock: Clock;
  readonly random: Random = seededRandom(randomBytes(16).toString("hex"));
  readonly disk: Disk;
  readonly health: NodeHealth;
  readonly info?: (text: string, fields?: LogFields) => void;
  readonly #changes: ChangeLog;
  readonly #failure: AbortController = new AbortController();
  readonly #fence: WriteFence;
  #hasWarnedOfRefusal = false;
  readonly #holds: Set<object> = new Set();
  #isClosed = false;
  readonly #unlock: () => Promise<void>;
  #unlocked: Promise<void> | undefined;
  readonly #log: Log;
  readonly #folder: Claim;
  readonly #guard: ClusterGuard;
  readonly #remembered: RememberedAddresses;
  #transport: Transport | undefined;
  #register: HostRegister<DiskRoom> | undefined;
  /** The transport's own `suggest`, which is not delayed on a copy. */
  #suggest: Transport["suggest"];
  /** The nodes that the program has named. */
  readonly #peers: Set<NodeId> = new Set();
  /** The last write of the cluster's identity. */
  #storing: Promise<void> = Promise.resolve();
  /** Set from a failure of that write until it has succeeded. Cancels the next try. */
  #cancelStoring: (() => void) | undefined;
  #isClosing = false;
  #announcements: Channel<string> | undefined;
  readonly #metrics: MetricsRegistry = new MetricsRegistry();

  constructor(
    {
      id,
      cluster,
      sameClusterOnly,
      logger,
    }: Pick<ClusterGuardParts, "id" | "cluster" | "sameClusterOnly"> & Pick<HostOptions, "logger">,
    clock: Clock,
    folder: Claim,
    disk: Disk,
    fence: WriteFence,
    unlock: () => Promise<void>,
    health: NodeHealth,
    log: Log,
  ) {
    this.id = id;
    this.clock = clock;
    this.epoch = folder.epoch;
    this.restoredAt = folder.restoredAt;
    this.isAdopted = folder.isAdopted;
    this.disk = disk;
    this.#fence = fence;
    this.#unlock = unlock;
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
    this.#guard = new ClusterGuard({
      id,
      cluster,
      epoch: folder.epoch,
      start: randomBytes(6).toString("base64url"),
      lineage: folder.lineage,
      sameClusterOnly,
      dialBack: (peer, address) => this.#dialBack(peer, address),
      met: () => this.#remembered.met(),
      learned: () => this.#storeIdentity(),
      announce: (peers, said) => {
        for (const peer of peers) this.#announcements?.send(peer, said);
      },
    });
  }

  /** Repeats a write that fails. If the node stops first, it learns the identity again from its peers. */
  #storeIdentity(): void {
    this.#cancelStoring?.();
    const storing = this.#folder.learn(this.#guard.lineage);
    this.#storing = storing;
    storing.then(
      () => {
        this.#cancelStoring?.();
        this.#cancelStoring = undefined;
      },
      (error: Error) => {
        if (!this.#cancelStoring)
          this.warn(
            `Node ${this.id} cannot store its cluster's identity, and keeps trying. Check its disk. ${error.message}`,
            fieldsOfError(error),
          );
        this.#cancelStoring?.();
        const clock = systemClock({ keepAlive: false });
        this.#cancelStoring = clock.wake(clock.now() + storeAgainMs, () => {
          if (!this.#isClosing && !this.failed.aborted && !this.#fence.refusal) this.#storeIdentity();
        });
      },
    );
  }

  get transport(): Transport {
    return this.#transport!;
  }

  get register(): NonNullable<Host["register"]> {
    return this.#register!;
  }

  async listen({ listen, transport, directory, peers = {}, keepAlive = true }: HostOptions): Promise<void> {
    const { id } = this;
    const guard = this.#guard;
    const onRefused = (refused: RefusedPeer): void => {
      if (refused.isOutdated) guard.metOldRelease(refused.peer, refused.address);
      if (refused.by === "there" && guard.provesOutdated(refused.reason))
        this.#stopAsOutdated(new OutdatedFolderError(directory, refused.peer));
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
    this.#suggest = this.#transport.suggest!.bind(this.#transport);
    watchPeers(this.#transport, guard, this.#remembered, this.#peers);
    this.#announcements = this.#transport.open("host/lineage", jsonCodec<string>());
    this.#announcements.receive((peer, said) => guard.onAnnouncement(peer, said));
    this.#register = new HostRegister(this, {
      peers: () => [...this.#peers].filter((peer) => !guard.lacksHost(peer)),
      openJournal: openCompactingJournal,
      roomOf: diskRoomOf,
    });
    for (const [peer, address] of Object.entries(peers))
      if (peer !== id) this.#transport.connect(peer, address);
    // A copy accepts no connection until a peer has admitted it, and its protocols may have no reason to dial one.
    if (guard.lineage.copied) guard.contact([...this.#peers]);
  }

  #dialBack(peer: NodeId, address: string): void {
    try {
      this.#suggest?.(peer, address);
    } catch {
      // The peer has announced an address that cannot be dialed. Another one may be known.
    }
    this.#guard.contact([peer]);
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

  settle(electors: readonly NodeId[], leader?: NodeId): void {
    this.#guard.settle(electors, leader);
  }

  goOnAlone(how: "recovered" | "adopted-itself"): void {
    this.#guard.goOn(how);
  }

  async beginCluster(): Promise<boolean> {
    const obstacle = this.foundingObstacle();
    if (obstacle !== undefined) this.warn(obstacle);
    const isFounder = this.#guard.begin();
    if (this.#cancelStoring) this.#storeIdentity();
    await this.#storing;
    return isFounder;
  }

  foundCluster(founders: readonly NodeId[]): boolean {
    return this.#guard.found(founders);
  }

  foundingObstacle(): string | undefined {
    return this.#guard.foundingObstacle();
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
    if (this.#isClosed && this.#holds.size === 0) this.#unlocked ??= this.#unlock();
    await this.#unlocked;
  }

  founderMarks(): readonly string[] {
    return this.#guard.founders;
  }

  recall(): Promise<void> {
    return this.#remembered.allowed;
  }

  warn(text: string, fields?: LogFields): void {
    this.#log.write("warn", text, fields);
  }

  reach(_point: string): void {}

  noteLargeBuffers(bytes: number): void {
    gcCredit().spend(bytes);
  }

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
    await this.#register?.[Symbol.asyncDispose]();
    await this.#transport?.[Symbol.asyncDispose]();
    if (this.#cancelStoring && !this.#isClosing && !this.failed.aborted) this.#storeIdentity();
    this.#isClosing = true;
    await this.#storing.catch(() => {});
    this.#cancelStoring?.();
    await this.#fence[Symbol.asyncDispose]();
    gcCredit().release();
    this.#changes[Symbol.dispose]();
    this.#log.close();
    this.#isClosed = true;
    await this.#unlockIfUnused();
  }
}
