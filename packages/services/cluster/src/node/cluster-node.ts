import type { Coordination } from "@coterie/coordination";
import type { DocumentServer } from "@coterie/crdt-sync";
import type { Membership } from "@coterie/gossip";
import {
  allowingForLinks,
  type Chosen,
  Deadline,
  Events,
  type Host,
  type NodeId,
  StoppedError,
  TimeoutError,
  type Wait,
} from "@coterie/host";
import { createObjects, type Definitions, type Objects } from "@coterie/objects";
import { reachClients } from "@coterie/objects/remote";
import type { Queues } from "@coterie/queue";
import type { RaftGroupsHandle } from "@coterie/raft";
import { collectReports, type Group, serveGroups, statusOfAll } from "@coterie/server-shell/internal";
import type { Store } from "@coterie/store";
import type { TasksHandle } from "@coterie/tasks";
import { nodeTasks } from "@coterie/tasks/remote";
import type { Rpc } from "@coterie/transport";
import { NodeBackups } from "../backup/node-backups.ts";
import { finishReplay } from "../backup/replay.ts";
import type { BackupSettings } from "../backup/settings.ts";
import type {
  ClusterEvents,
  ClusterHandle,
  ClusterObjectsOptions,
  ClusterServices,
  ClusterStatus,
  GroupStatus,
  HandleServices,
  NodeReport,
  ReadyOptions,
  ServiceName,
  TransferOptions,
} from "../cluster.ts";
import { ClusterObjects } from "../cluster-objects.ts";
import { type ClusterRecord, founding, type RecordLog } from "../core/record.ts";
import type { ShardCounts } from "../core/shard-nodes.ts";
import { NodeGateway } from "../gateway/node-gateway.ts";
import { TokenKeeper } from "../gateway/token-keeper.ts";
import type { GatewaySettings } from "../gateway/token-options.ts";
import { closeServices, deadlineOf, defaultWaitMs, leaveMs, openServices, timeToClose } from "../handle.ts";
import type { HttpHandler } from "../http/handler.ts";
import { type UpgradeHandler, upgradeHandler } from "../http/upgrade-handler.ts";
import type { Inspector } from "../inspector.ts";
import type { NodeMeter } from "../metrics/node-meter.ts";
import { prometheusText } from "../metrics/prometheus.ts";
import type { MetricsHistory, MetricsHistoryOptions } from "../metrics-history.ts";
import type { VotingOptions } from "../options.ts";
import type { Tokens } from "../tokens.ts";
import type { DamagedLogs } from "./damaged-logs.ts";
import type { DecisionLog } from "./decision-log.ts";
import { patienceMs, warnOfNoLeader } from "./founding/first-start.ts";
import type { Origin } from "./founding/origin.ts";
import { awaitsVote, recordGroup } from "./groups.ts";
import { moveLeader } from "./members/leaders.ts";
import { MemberKeeper } from "./members/member-keeper.ts";
import { memberMetrics, membersOf, zonesOf } from "./members/member-status.ts";
import { Readiness } from "./members/readiness.ts";
import { Removal } from "./members/removal.ts";
import { ShardKeeper } from "./members/shard-keeper.ts";
import { NodeInspector } from "./node-inspector.ts";
import { ProblemWatch, problemsOf } from "./problems.ts";
import type { QuotaKeeper } from "./quota/quota-keeper.ts";
import { addGroup, demandKnownServices, Services, type ServicesOptions } from "./services.ts";

const closedError = (): Error => new StoppedError("The cluster node was closed.");

export interface ClusterNodeParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly raft: RaftGroupsHandle;
  readonly rpc: Rpc;
  readonly origin: Origin;
  readonly damagedLogs: DamagedLogs;
  readonly log: DecisionLog;
  readonly record: RecordLog;
  /** Empty at first. The node adds the groups that it opens. */
  readonly groups: Map<string, Group>;
  readonly meter: NodeMeter;
  readonly quotas: QuotaKeeper;
  /** The shards that this node's options ask for. */
  readonly counts?: ShardCounts | undefined;
  readonly gateway: GatewaySettings;
  readonly options: ServicesOptions & Partial<Record<"cluster" | "preferredZone", string | undefined>>;
  readonly voting: Chosen<VotingOptions>;
  readonly version: string;
  readonly backup?: BackupSettings | undefined;
  /** Closes the groups, and everything below them. */
  readonly release: () => Promise<void>;
}

export class ClusterNode implements ClusterHandle {
  readonly host: Host;
  readonly membership: Membership;
  readonly tokens: Tokens;
  readonly inspector: Inspector;
  readonly handle: HttpHandler;
  readonly upgrade: UpgradeHandler = upgradeHandler((...offer) => this.gateway.upgrade(...offer));
  readonly gateway: NodeGateway;
  readonly tokenKeeper: TokenKeeper;
  readonly #parts: ClusterNodeParts;
  readonly #groups: Map<string, Group>;
  readonly #services: Services;
  readonly #objects: ClusterObjects;
  readonly #keeper: MemberKeeper;
  readonly #shards: ShardKeeper;
  readonly #readiness: Readiness;
  readonly #problems: ProblemWatch;
  readonly #removal: Removal;
  readonly #backups: NodeBackups;
  readonly #events: Events<ClusterEvents> = new Events();
  /** The services with which this node has caught up once. */
  readonly #caughtUp: Map<ServiceName, AsyncDisposable> = new Map();
  #record: ClusterRecord = { services: {}, leaving: {} };
  #tasks: TasksHandle | undefined;
  #documents: DocumentServer | undefined;
  #hasAllDocuments = false;
  #closed: Promise<void> | undefined;
  /** A node that is shared still serves its machine while its own jobs end. Any other node stops when it begins to close. */
  #isStopping = false;

  constructor(parts: ClusterNodeParts) {
    const { host, membership, raft, rpc, record, options, voting, version, log, damagedLogs } = parts;
    const { voters: votersMax, steadyMs, replaceAfterMs } = voting;
    const { groups } = parts;
    const { preferredZone } = options;
    this.#groups = groups;
    this.host = host;
    this.membership = membership;
    this.#parts = parts;
    this.tokenKeeper = new TokenKeeper(host, record, parts.gateway.declared);
    this.gateway = new NodeGateway({
      cluster: this,
      barrier: async (wait) => {
        this.#demandMember();
        await this.tokenKeeper.catchUp(wait);
      },
      catchUp: async (wait) => this.#catchUpWithAll(this.#begin(wait)),
      ready: (given = {}) => this.#ready(given),
      tokens: this.tokenKeeper,
      inspector: () => this.inspector,
      usesStore: () => this.#used().includes("store"),
      scheduler: () => this.#services.scheduler!,
      meter: parts.meter,
      limits: parts.gateway.limits,
    });
    this.tokens = this.gateway.tokens;
    this.handle = this.gateway.handle;
    addGroup(groups, recordGroup, record);
    const sharding = (): ClusterRecord["sharding"] => this.#record.sharding;
    const shards = new ShardKeeper({ ...parts, wanted: parts.counts, sharding });
    this.#shards = shards;
    serveGroups(rpc, groups, () => shards.elsewhere());
    const peers = (): NodeId[] => this.#alive().filter((id) => id !== host.id);
    const discard = (group: string, error: unknown): Promise<void> =>
      damagedLogs.discard(raft, group, error, record.inspect().members.all, {
        isShard: shards.names.includes(group),
      });
    const checkDocuments = (): Promise<void> => damagedLogs.checkDocuments(record.inspect().members.all);
    this.#services = new Services({ ...parts, shards, peers, discard, checkDocuments });
    reachClients(host, peers);
    this.inspector = new NodeInspector({
      ...{ host, rpc, peers, clients: () => this.gateway.clients() },
      store: (wait) => (this.#used().includes("store") ? this.store(wait) : undefined),
    });
    this.#objects = new ClusterObjects((...args) => createObjects(host, ...args));
    const demandOpen = (): void => this.#demandOpen();
    this.#removal = new Removal({
      ...{ cluster: this, groups, shards, record, log, demandOpen },
      leaving: () => this.#record.leaving,
      synchronizeDocuments: (deadline, leaves) => this.#synchronizeDocuments(deadline, leaves),
      removed: () => {
        this.#backups.continuous?.[Symbol.dispose]();
        this.#events.emit("removed", undefined);
      },
    });
    this.#keeper = new MemberKeeper({
      ...{ host, membership, groups, shards, version, log },
      settings: { votersMax, steadyMs, replaceAfterMs, preferredZone, forgetAfterMs: 10 * replaceAfterMs },
      leaving: () => this.#record.leaving,
      forget: (node) => record.propose({ type: "leave", node, epoch: -1 }),
      isPaused: () => parts.origin.afterReplay !== undefined,
      decided: (decision) => this.#events.emit("decision", decision),
      left: (group) => this.#removal.onLeft(group),
    });
    const isLeaving = (id: NodeId): boolean => this.#keeper.isLeaving(id);
    this.#readiness = new Readiness({ host, membership, rpc, groups, shards, voting, isLeaving, demandOpen });
    this.#problems = new ProblemWatch({
      ...{ host, membership, groups, damagedLogs },
      isLeaving: () => this.isLeaving,
      // Until the node has joined, it does not know which groups it may begin.
      catchUp: async () => parts.origin.earlierServices && this.#catchUpWithAll(this.#begin({})),
    });
    this.#backups = new NodeBackups({
      ...{ host, membership, rpc, raft, groups, record, settings: parts.backup },
      cluster: options.cluster ?? "coterie",
      knownRecord: () => this.#record,
      documents: () => this.#documents,
      begin: (wait) => this.#begin(wait),
      catchUp: (deadline) => this.#catchUpWithAll(deadline),
      allDocuments: (deadline) => this.#synchronizeDocuments(deadline),
      tell: (text, isProblem) => log.write(text, isProblem),
    });
  }

  get isLeaving(): boolean {
    return this.#removal.isRemoved || this.#keeper.isLeaving(this.host.id);
  }

  /** Waits until this node is a member of the cluster and has its record. */
  async join(signal: AbortSignal): Promise<void> {
    const { record, origin } = this.#parts;
    for (let tries = 0; ; tries++) {
      try {
        await record.barrier({ signal, timeoutMs: patienceMs });
        break;
      } catch (error) {
        if (!(error instanceof TimeoutError)) throw error;
        if (tries % 6 === 0) warnOfNoLeader(this.host, this.membership, record.status().voters);
      }
    }
    await this.#update();
    demandKnownServices(this.#record);
    if (origin.earlierServices === undefined) {
      await origin.update({ earlierServices: Object.keys(this.#record.services) });
      await this.#update();
    }
    await this.#services.whenRead(signal);
    if (origin.afterReplay) {
      await this.#catchUpWithAll(this.#begin({ signal, timeoutMs: 2 ** 30 }));
      const queues = this.#caughtUp.get("queues") as Queues | undefined;
      await finishReplay(origin.afterReplay, { record, queues }, signal);
      await origin.update({ afterReplay: undefined });
    }
    this.#backups.continuous?.start();
  }

  /** Called when the cluster's record has changed. */
  onRecord(): void {
    void this.#update().catch(() => {});
  }

  /** Reads the record, and opens the services that are new. */
  async #update(): Promise<void> {
    this.#record = await this.#parts.record.read(null, { consistency: "stale" });
    this.tokenKeeper.update(this.#record);
    if (this.#isStopping || this.#parts.origin.earlierServices === undefined) return;
    for (const name of this.#used()) void this.#open(name);
  }

  /** The services that any node has used. */
  #used(): ServiceName[] {
    return Object.keys(this.#record.services) as ServiceName[];
  }

  #open<Name extends ServiceName>(name: Name): Promise<ClusterServices[Name]> {
    const opening = this.#services.open(
      name,
      this.#parts.origin.firstVotersOf(name, this.#record.services[name]!),
    );
    if (name === "documents")
      opening.then(
        (server) => (this.#documents = server as DocumentServer),
        () => {},
      );
    return opening;
  }

  #alive(): NodeId[] {
    return this.membership.alive().map(({ id }) => id);
  }

  #demandOpen(): void {
    if (this.#isStopping) throw closedError();
    if (this.host.failed.aborted) throw new StoppedError(undefined, { cause: this.host.failed.reason });
  }

  #demandMember(): void {
    if (this.#removal.isRemoved)
      throw new StoppedError(
        `Node ${this.host.id} has left the cluster. Stop it, or restart it to join again.`,
      );
  }

  /** Throws `StoppedError`, `ClusterOptionError`, or the signal's reason. */
  #begin(wait: Wait, defaultMs: number = defaultWaitMs): Deadline {
    const deadline = deadlineOf(this.host.clock, wait, defaultMs);
    this.#demandOpen();
    return deadline;
  }

  async #service<Name extends ServiceName>(name: Name, wait: Wait): Promise<ClusterServices[Name]> {
    const deadline = this.#begin(wait);
    this.#demandMember();
    if (this.#caughtUp.has(name)) return this.#caughtUp.get(name) as ClusterServices[Name];
    const { record } = this.#parts;
    // A node that gets its vote back may not know the voters yet.
    while (!this.#used().includes(name) && record.status().voters.length === 0)
      await deadline.pause(`Node ${this.host.id} has not learned the cluster's voters in time.`);
    if (!this.#used().includes(name)) {
      await record.propose(founding(name, record.status().voters, this.#parts.counts), deadline.rest());
      await this.#update();
    }
    return this.#catchUp(name, deadline);
  }

  async #catchUp<Name extends ServiceName>(name: Name, deadline: Deadline): Promise<ClusterServices[Name]> {
    this.#demandOpen();
    const service = await deadline.race(this.#open(name), `The service ${name} is still reading its data.`);
    if (name === "store" && this.#shards.sharding) await this.#shards.catchUp(deadline.rest());
    else await this.#groups.get(name)?.barrier(deadline.rest());
    if (!this.#caughtUp.has(name)) await this.#parts.quotas.prepare(name, deadline.rest());
    this.#caughtUp.set(name, service);
    return service;
  }

  /** Catches up with the record, and with all services in it. */
  async #catchUpWithAll(deadline: Deadline): Promise<ServiceName[]> {
    // Open services need not wait for the record. That saves a follower two round trips.
    const open = [...this.#caughtUp.keys()];
    const catchUp = (name: ServiceName): Promise<unknown> => this.#catchUp(name, deadline);
    await Promise.all([this.#parts.record.barrier(deadline.rest()), ...open.map(catchUp)]);
    await this.#update();
    demandKnownServices(this.#record);
    const names = this.#used();
    await Promise.all(names.filter((name) => !open.includes(name)).map(catchUp));
    return names;
  }

  /**
   * Exchanges all documents with the other nodes, if the cluster has documents. Does not wait for nodes with a problem, unless
   * this node leaves and no other node could take its documents.
   */
  async #synchronizeDocuments(deadline: Deadline, leaves = false): Promise<DocumentServer | undefined> {
    if (!this.#used().includes("documents")) return undefined;
    const documents = await this.#catchUp("documents", deadline);
    const isHealthy = (id: NodeId): boolean =>
      id !== this.host.id && problemsOf(this.membership.member(id)?.metadata ?? {}).length === 0;
    const except = (id: NodeId): boolean => !isHealthy(id) && (!leaves || this.#alive().some(isHealthy));
    await documents.synchronize({ ...deadline.rest(), except });
    this.#hasAllDocuments = true;
    return documents;
  }

  coordination(wait: Wait = {}): Promise<Coordination> {
    return this.#service("coordination", wait);
  }

  store(wait: Wait = {}): Promise<Store> {
    return this.#service("store", wait);
  }

  queues(wait: Wait = {}): Promise<Queues> {
    return this.#service("queues", wait);
  }

  documents(wait: Wait = {}): Promise<DocumentServer> {
    return this.#service("documents", wait);
  }

  async tasks(wait: Wait = {}): Promise<TasksHandle> {
    const queues = await this.queues(wait);
    this.#demandOpen();
    if (this.#closed && !this.#tasks) throw closedError();
    this.#tasks ??= nodeTasks(this.host, queues, this.#parts.options.tasks, this.#services.scheduler);
    return this.#tasks;
  }

  async objects<Types extends Definitions>(
    definitions: Types,
    options: ClusterObjectsOptions = {},
  ): Promise<Objects<Types>> {
    const store = await this.store({ signal: options.signal, timeoutMs: options.timeoutMs });
    this.#demandOpen();
    return this.#objects.open(store, definitions, options);
  }

  services<Name extends keyof ClusterServices>(
    names: readonly Name[],
    wait: Wait = {},
  ): Promise<Pick<HandleServices, Name>> {
    return openServices(this, names, wait);
  }

  /** Whether the node is running, and any node has used this service. */
  uses(name: ServiceName): boolean {
    return !this.#closed && this.#used().includes(name);
  }

  status(): ClusterStatus {
    const { host, membership, record, quotas: keeper, log, meter } = this.#parts;
    const members = membersOf(host, membership, record.status(), (id) => this.#keeper.isLeaving(id));
    const groups = { ...statusOfAll(this.#groups), ...this.#shards.elsewhere() };
    const [zones, quotas, backup] = [
      zonesOf(members, groups),
      keeper.status(),
      this.#backups.continuous?.status(),
    ];
    const optional = {
      ...(zones.length > 0 && { zones }),
      ...(quotas.length > 0 && { quotas }),
      ...(backup && { backup }),
      ...(meter.problems.length > 0 && { problems: meter.problems }),
    };
    return {
      id: host.id,
      members,
      ...optional,
      groups,
      services: this.#services.names,
      decisions: log.lines,
    };
  }

  async reports(wait: Wait = {}): Promise<ReadonlyMap<NodeId, NodeReport>> {
    const defaultMs = allowingForLinks(this.host.transport, this.#alive(), 1_000, 2);
    return collectReports(this.#parts.rpc, this.#alive(), this.#begin(wait, defaultMs).rest());
  }

  ready(options: ReadyOptions = {}): Promise<void> {
    return this.#closed ? Promise.reject(closedError()) : this.#ready(options);
  }

  async #ready({ allVoters = false, ...wait }: ReadyOptions): Promise<void> {
    const deadline = this.#begin(wait);
    const { id } = this.host;
    this.#demandMember();
    const counts = (): boolean => ![...this.#groups.values()].some(awaitsVote);
    // The vote must count before the barriers too, because they tell the leaders so.
    for (;;) {
      await this.#problems.ended(deadline);
      const [counted, groups] = [counts(), this.#groups.size];
      await this.#catchUpWithAll(deadline);
      const hasCounted = counted && groups === this.#groups.size && counts();
      if (hasCounted && !(await this.#readiness.waitForVoters(deadline, allVoters))) break;
      if (!counts()) await deadline.pause(`Node ${id} has caught up, but its vote does not count yet.`);
    }
    if (!this.#hasAllDocuments) await this.#synchronizeDocuments(deadline);
    await this.#problems.ended(deadline);
  }

  leave(wait: Wait = {}): Promise<void> {
    return this.remove(this.host.id, wait);
  }

  async remove(id: NodeId, wait: Wait = {}): Promise<void> {
    await this.#removal.remove(id, this.#begin(wait, leaveMs));
  }

  async transferLeadership({ group, to, ...wait }: TransferOptions = {}): Promise<void> {
    const deadline = this.#begin(wait, 10_000);
    let leader = to;
    const { names, shards } = this.#shards;
    const all = new Map<string, { status(): Pick<GroupStatus, "leader" | "voters"> }>(this.#groups);
    for (const shard of shards) all.set(shard.name, { status: () => shard });
    // No node holds all shards, so they keep their leaders.
    for (const name of group === undefined ? [...all.keys()].filter((one) => !names.includes(one)) : [group])
      leader = await moveLeader(this.#parts.rpc, all, name, leader, deadline);
  }

  backup(wait: Wait = {}): AsyncIterable<Uint8Array> {
    return this.#backups.take(wait);
  }

  metrics(): Readonly<Record<string, number>> {
    const ofGroups = [...this.#groups].flatMap(([name, group]) =>
      Object.entries(group.metrics()).map(([metric, value]) => [`raft_${name}_${metric}`, value] as const),
    );
    return {
      ...this.host.metrics?.(),
      ...Object.fromEntries(ofGroups),
      ...this.#services.metrics(),
      ...this.#parts.quotas.disk.metrics(),
      ...this.#backups.continuous?.metrics(),
      cluster_ready: Number(!this.#closed && !this.#removal.isRemoved && this.#readiness.isWorking()),
      cluster_work_problems: this.#parts.meter.problems.length,
      ...memberMetrics(this.status()),
    };
  }

  prometheus(): string {
    return prometheusText(this.metrics(), [...this.#groups.keys()], this.#parts.meter.measure());
  }

  async metricsHistory(options: MetricsHistoryOptions = {}): Promise<MetricsHistory> {
    this.#begin(options);
    return this.#parts.meter.history(options);
  }

  on<Name extends keyof ClusterEvents>(
    name: Name,
    listener: (event: ClusterEvents[Name]) => void,
  ): () => void {
    return this.#events.on(name, listener);
  }

  async close(wait: Wait = {}): Promise<void> {
    const deadline = timeToClose(this.host.clock, wait, this.#objects);
    this.#closed ??= this.#close(deadline, wait.signal);
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** `signal` ends the time for running jobs. */
  async #close(deadline: Deadline, signal: AbortSignal | undefined): Promise<void> {
    const backup = this.#backups.continuous;
    this.gateway.refuseRemote();
    const flush = (): Promise<void> => backup!.flush({ ...deadline.rest(deadline.timeoutMs / 3), signal });
    // A base needs a node that still serves.
    if (backup?.lacksBase) await flush();
    if (!this.gateway.isShared) this.#stopServing();
    this.tokenKeeper[Symbol.dispose]();
    this.#keeper[Symbol.dispose]();
    this.#parts.quotas[Symbol.dispose]();
    this.#problems[Symbol.dispose]();
    this.#parts.damagedLogs[Symbol.dispose]();
    try {
      await closeServices(this.host, deadline, signal, {
        tasks: this.#tasks,
        objects: this.#objects,
        closeQueues: async (wait) => {
          // The queues close their log.
          const rest = new Deadline(this.host.clock, wait);
          if (backup) await flush();
          await this.#services.closeQueues(rest.left);
          this.#backups[Symbol.dispose]();
        },
        closeOthers: () => {
          this.#stopServing();
          this.#shards[Symbol.dispose]();
          return this.#services[Symbol.asyncDispose]();
        },
      });
    } finally {
      this.#stopServing();
      this.#backups[Symbol.dispose]();
      await this.#parts.release();
    }
  }

  #stopServing(): void {
    this.#isStopping = true;
    this.gateway[Symbol.dispose]();
  }
}
