import type { Coordination } from "@coterie/coordination";
import type { DocumentOpener, DocumentServer } from "@coterie/crdt-sync";
import type { Membership } from "@coterie/gossip";
import { allowingForLinks, type Host } from "@coterie/node-kit";
import type { Definitions, Objects } from "@coterie/objects";
import { reachJobs } from "@coterie/objects/internal";
import type { NodeId, Wait } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { collectReports, type OwnView, statusOfAll } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";
import type { StoreNode } from "@coterie/store/internal";
import type { TasksHandle } from "@coterie/tasks";
import { nodeTasks } from "@coterie/tasks/internal/remote";
import type {
  ClusterEvents,
  ClusterHandle,
  ClusterObjectsOptions,
  ClusterServices,
  ClusterStatus,
  GroupStatus,
  NodeReport,
  ReadyOptions,
  ServiceName,
  TransferOptions,
} from "../cluster.ts";
import type { NodeGateway } from "../gateway/node-gateway.ts";
import { leaveMs, openServices, timeToClose } from "../handle.ts";
import type { HttpHandler } from "../http/handler.ts";
import { type UpgradeHandler, upgradeHandler } from "../http/upgrade-handler.ts";
import type { Inspector } from "../inspector.ts";
import { prometheusText } from "../metrics/prometheus.ts";
import type { MetricsHistory, MetricsHistoryOptions } from "../metrics-history.ts";
import { awaitsVote } from "../peers/groups.ts";
import { moveLeader } from "../peers/move-leader.ts";
import { checkReady } from "../services/options.ts";
import { schedulerOf } from "../services/queues.ts";
import type { TokenKeeper } from "../tokens/token-keeper.ts";
import { hashOf, type Tokens } from "../tokens/tokens.ts";
import { assemble, type BaseParts, type NodeParts } from "./assemble.ts";
import { memberMetrics, membersOf, zonesOf } from "./members/member-status.ts";
import { closedError } from "./node-life.ts";

/** The handle that a program gets for its node. It passes each call to the node's parts. */
export class ClusterNode implements ClusterHandle {
  readonly host: Host;
  readonly membership: Membership;
  readonly tokens: Tokens;
  readonly inspector: Inspector;
  readonly handle: HttpHandler;
  readonly upgrade: UpgradeHandler = upgradeHandler((...offer) => this.gateway.upgrade(...offer));
  readonly gateway: NodeGateway;
  readonly tokenKeeper: TokenKeeper;
  readonly #parts: NodeParts;
  #tasks: TasksHandle | undefined;
  #hasJoined = false;
  #closed: Promise<void> | undefined;

  constructor(base: BaseParts) {
    this.host = base.host;
    this.membership = base.membership;
    this.#parts = assemble(base, {
      cluster: this,
      ready: (options = {}) => this.#ready(options),
      tasks: () => this.#tasks,
    });
    reachJobs(this.host, (wait) => this.tasks(wait));
    this.gateway = this.#parts.gateway;
    this.inspector = this.#parts.inspector;
    this.tokenKeeper = this.#parts.tokenKeeper;
    this.tokens = this.gateway.tokens;
    this.handle = this.gateway.handle;
  }

  get ownView(): OwnView<ClusterHandle> {
    return {
      cluster: this,
      checkReader: async (token) => {
        const { access, isConfirmed } = await this.#parts.readers.check(
          token === undefined ? token : hashOf(token),
        );
        return { name: access.name, scopes: access.token.scopes, isConfirmed };
      },
    };
  }

  get isLeaving(): boolean {
    return this.#parts.life.isRemoved || this.#parts.keeper.isLeaving(this.host.id);
  }

  /** Waits until this node is a member of the cluster and has its record. */
  async join(signal: AbortSignal): Promise<void> {
    await this.#parts.used.join(signal);
    await this.#parts.versions.start(signal);
    await this.#parts.backups.continuous?.start(signal);
    this.#hasJoined = true;
  }

  /** Called when the cluster's record has changed. */
  onRecord(): void {
    void this.#parts.used
      .update()
      .then(() => this.#parts.keeper.prepareLeavers())
      .catch(() => {});
  }

  /** Releases what the dead process that had this folder has held, as a node and through its own client. */
  releaseFormerProcess(client: string | undefined): void {
    this.#parts.used.endSessions([this.host.id, ...(client === undefined ? [] : [client])]);
  }

  coordination(wait: Wait = {}): Promise<Coordination> {
    return this.#parts.used.use("coordination", wait);
  }

  async store(wait: Wait = {}): Promise<Store> {
    return (await this.#parts.used.use<StoreNode>("store", wait)).borrow();
  }

  queues(wait: Wait = {}): Promise<Queues> {
    return this.#parts.used.use("queues", wait);
  }

  documents(wait: Wait = {}): Promise<DocumentServer & DocumentOpener> {
    return this.#parts.used.use("documents", wait);
  }

  async tasks(wait: Wait = {}): Promise<TasksHandle> {
    const queues = await this.queues(wait);
    this.#parts.life.demandOpen();
    if (this.#closed && !this.#tasks) throw closedError();
    this.#tasks ??= nodeTasks(this.host, queues, this.#parts.options.tasks, schedulerOf(queues));
    return this.#tasks;
  }

  async objects<Types extends Definitions>(
    definitions: Types,
    options: ClusterObjectsOptions = {},
  ): Promise<Objects<Types>> {
    const store = await this.store({ signal: options.signal, timeoutMs: options.timeoutMs });
    this.#parts.life.demandOpen();
    return this.#parts.objects.open(store, definitions, options);
  }

  services<Name extends keyof ClusterServices>(
    names: readonly Name[],
    wait: Wait = {},
  ): Promise<Pick<ClusterServices, Name>> {
    const { serviceList, used } = this.#parts;
    return openServices(this, [...serviceList.keys()], (name) => used.use(name, wait), names, wait);
  }

  status(): ClusterStatus {
    const { host, membership, record, quotas: keeper, log, meter } = this.#parts;
    const members = membersOf(host, membership, record.status(), (id) => this.#parts.keeper.isLeaving(id));
    const groups = { ...statusOfAll(this.#parts.groups), ...this.#parts.shards.elsewhere() };
    const [zones, quotas, backup] = [
      zonesOf(members, groups),
      keeper.status(),
      this.#parts.backups.continuous?.status(),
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
      clusterVersion: this.#parts.versions.status(),
      ...optional,
      groups,
      services: this.#parts.services.names as readonly ServiceName[],
      decisions: log.lines,
    };
  }

  async reports(wait: Wait = {}): Promise<ReadonlyMap<NodeId, NodeReport>> {
    const alive = this.membership.alive().map(({ id }) => id);
    const defaultMs = allowingForLinks(this.host.transport, alive, 1_000, 2);
    return collectReports(this.#parts.rpc, alive, this.#parts.life.begin(wait, defaultMs).rest());
  }

  ready(options: ReadyOptions = {}): Promise<void> {
    return this.#closed ? Promise.reject(closedError()) : this.#ready(options);
  }

  async #ready({ allVoters = false, ...wait }: ReadyOptions): Promise<void> {
    checkReady(wait);
    const { life, groups, problems, used, readiness } = this.#parts;
    const deadline = life.begin(wait);
    const { id } = this.host;
    life.demandMember();
    const counts = (): boolean => ![...groups.values()].some(awaitsVote);
    // The vote must count before the barriers too, because they tell the leaders so.
    for (;;) {
      await problems.ended(deadline);
      const [counted, size] = [counts(), groups.size];
      await used.catchUpWithAll(deadline);
      const hasCounted = counted && size === groups.size && counts();
      if (hasCounted && !(await readiness.waitForVoters(deadline, allVoters))) break;
      if (!counts()) await deadline.pause(`Node ${id} has caught up, but its vote does not count yet.`);
    }
    if (!used.hasAllDocuments) await used.synchronizeDocuments(deadline);
    await problems.ended(deadline);
  }

  leave(wait: Wait = {}): Promise<void> {
    return this.remove(this.host.id, wait);
  }

  async remove(id: NodeId, wait: Wait = {}): Promise<void> {
    await this.#parts.removal.remove(id, this.#parts.life.begin(wait, leaveMs));
  }

  async transferLeadership({ group, to, ...wait }: TransferOptions = {}): Promise<void> {
    const deadline = this.#parts.life.begin(wait, 10_000);
    let leader = to;
    const { names, shards } = this.#parts.shards;
    const all = new Map<string, { status(): Pick<GroupStatus, "leader" | "voters"> }>(this.#parts.groups);
    for (const shard of shards) all.set(shard.name, { status: () => shard });
    // No node holds all shards, so they keep their leaders.
    for (const name of group === undefined ? [...all.keys()].filter((one) => !names.includes(one)) : [group])
      leader = await moveLeader(this.#parts.rpc, all, name, leader, deadline);
  }

  async raiseVersion(wait: Wait = {}): Promise<void> {
    const { life, versions } = this.#parts;
    const deadline = life.begin(wait);
    life.demandMember();
    await versions.raise(deadline);
  }

  backup(wait: Wait = {}): AsyncIterable<Uint8Array> {
    return this.#parts.backups.take(wait);
  }

  metrics(): Readonly<Record<string, number>> {
    const { groups, services, quotas, backups, life, readiness, meter, used } = this.#parts;
    const ofGroups = [...groups].flatMap(([name, group]) =>
      Object.entries(group.metrics()).map(([metric, value]) => [`raft_${name}_${metric}`, value] as const),
    );
    return {
      ...this.host.metrics(),
      ...Object.fromEntries(ofGroups),
      ...services.metrics(),
      ...quotas.disk.metrics(),
      ...backups.continuous?.metrics(),
      cluster_ready: Number(
        this.#hasJoined && !this.#closed && !life.isRemoved && used.areOpen && readiness.isWorking(),
      ),
      cluster_work_problems: meter.problems.length,
      ...memberMetrics(this.status()),
    };
  }

  prometheus(): string {
    return prometheusText(this.metrics(), [...this.#parts.groups.keys()], this.#parts.meter.measure());
  }

  async metricsHistory(options: MetricsHistoryOptions = {}): Promise<MetricsHistory> {
    this.#parts.life.begin(options);
    return this.#parts.meter.history(options);
  }

  on<Name extends keyof ClusterEvents>(
    name: Name,
    listener: (event: ClusterEvents[Name]) => void,
  ): () => void {
    return this.#parts.events.on(name, listener);
  }

  async close(wait: Wait = {}): Promise<void> {
    const deadline = timeToClose(this.host.clock, wait, this.#parts.objects);
    this.#parts.life.closing ??= { deadline, signal: wait.signal };
    this.#closed ??= this.#parts.stack[Symbol.asyncDispose]();
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
