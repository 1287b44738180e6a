import type { DocumentServer } from "@coterie/crdt-sync";
import type { Membership } from "@coterie/gossip";
import { type Deadline, type Host, TimeoutError } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import type { Store } from "@coterie/store";
import { finishReplay } from "../backup/restore/replay.ts";
import { type ClusterRecord, founding, type RecordLog } from "../core/record.ts";
import type { ShardCounts } from "../core/shard-nodes.ts";
import { problemsOf } from "../problems/problem-watch.ts";
import { noteAdoption } from "../recovery/number-jump.ts";
import { demandKnownServices, type ServiceList } from "../services/list.ts";
import { checkOpening } from "../services/options.ts";
import { patienceMs, warnOfNoLeader } from "./founding/first-start.ts";
import type { Origin } from "./founding/origin.ts";
import type { NodeLife } from "./node-life.ts";
import type { Founding, OpenServices } from "./open-services.ts";
import type { QuotaKeeper } from "./quota/quota-keeper.ts";

export interface UsedServicesParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly origin: Origin;
  readonly record: RecordLog;
  readonly quotas: QuotaKeeper;
  readonly counts?: ShardCounts | undefined;
  readonly life: NodeLife;
  readonly serviceList: ServiceList;
  readonly services: OpenServices;
  readonly onRecord: (record: ClusterRecord) => void;
}

/** Follows the cluster's record. A service's first use adds it to the record, and every node then opens it and catches up. */
export class UsedServices {
  /** The record, as this node has read it last. */
  record: ClusterRecord = { services: {}, leaving: {} };
  hasAllDocuments = false;
  readonly #parts: UsedServicesParts;
  /** The services with which this node has caught up once. */
  readonly #caughtUp: Map<string, AsyncDisposable> = new Map();
  #hasJoined = false;

  constructor(parts: UsedServicesParts) {
    this.#parts = parts;
  }

  /** Whether this folder knows which groups it may begin. Until then, it opens no service. */
  get hasJoined(): boolean {
    return this.#hasJoined || this.#parts.origin.hasJoinedAs(this.#mark);
  }

  get #mark(): number {
    return this.#parts.record.inspect().folder.mark;
  }

  /** Whether all services that any node has used are open here. */
  get areOpen(): boolean {
    return this.names.every((name) => this.#parts.services.get(name) !== undefined);
  }

  /** The services that any node has used. */
  get names(): string[] {
    return Object.keys(this.record.services);
  }

  has(name: string): boolean {
    return Object.hasOwn(this.record.services, name);
  }

  /** Waits until this node is a member of the cluster and has its record. */
  async join(signal: AbortSignal): Promise<void> {
    const { host, membership, record, origin, services, life } = this.#parts;
    for (let tries = 0; ; tries++) {
      try {
        await record.barrier({ signal, timeoutMs: patienceMs });
        break;
      } catch (error) {
        if (!(error instanceof TimeoutError)) throw error;
        if (tries % 6 === 0) warnOfNoLeader(host, membership, record);
      }
    }
    // A second jump would turn a recovery into a move, which may not lack the backup's writes.
    if (!origin.hasJumped) await noteAdoption(host, record, signal);
    await this.update();
    demandKnownServices(this.record, this.#parts.serviceList);
    if (!this.hasJoined) await origin.join(this.#mark, this.names);
    this.#hasJoined = true;
    await this.update();
    await services.whenRead(signal);
    if (origin.afterReplay) {
      await this.catchUpWithAll(life.begin({ signal, timeoutMs: 2 ** 30 }));
      const [queues, store] = [services.get<Queues>("queues"), services.get<Store>("store")];
      await finishReplay(origin.afterReplay, { host, record, queues, store }, signal);
      await origin.update({ afterReplay: undefined });
    }
  }

  /** Reads the record, and opens the services that are new. */
  async update(): Promise<void> {
    const { record, onRecord, life } = this.#parts;
    this.record = await record.read(null, { consistency: "stale" });
    onRecord(this.record);
    if (life.isStopping || !this.hasJoined) return;
    for (const name of this.names) void this.#open(name);
  }

  /** Resolves with a service once this node has caught up with it. */
  async use<Service extends AsyncDisposable>(name: string, wait: Wait): Promise<Service> {
    checkOpening(name, wait);
    const { record, life, counts } = this.#parts;
    const deadline = life.begin(wait);
    life.demandMember();
    if (this.#caughtUp.has(name)) return this.#caughtUp.get(name) as Service;
    if (!this.hasJoined) await this.#awaitJoin(deadline);
    if (!this.has(name)) {
      await record.propose(founding(name, record.status().voters, counts), deadline.rest());
      await this.update();
    }
    return this.#catchUp(name, deadline) as Promise<Service>;
  }

  /** Catches up with the record, and with all services in it. With `whileStopping`, open services also serve a node that stops. */
  async catchUpWithAll(deadline: Deadline, whileStopping = false): Promise<string[]> {
    // Open services need not wait for the record. That saves a follower two round trips.
    const open = [...this.#caughtUp.keys()];
    const catchUp = (name: string): Promise<unknown> => this.#catchUp(name, deadline, whileStopping);
    await Promise.all([this.#parts.record.barrier(deadline.rest()), ...open.map(catchUp)]);
    await this.update();
    demandKnownServices(this.record, this.#parts.serviceList);
    const { names } = this;
    await Promise.all(names.filter((name) => !open.includes(name)).map(catchUp));
    return names;
  }

  /**
   * Exchanges all documents with the other nodes, if the cluster has documents. Does not wait for nodes with a problem, unless
   * this node leaves and no other node could take its documents.
   */
  async synchronizeDocuments(
    deadline: Deadline,
    leaves = false,
    whileStopping = false,
  ): Promise<DocumentServer | undefined> {
    if (!this.has("documents")) return undefined;
    const { host, membership } = this.#parts;
    const documents = (await this.#catchUp("documents", deadline, whileStopping)) as DocumentServer;
    const isHealthy = (id: NodeId): boolean =>
      id !== host.id && problemsOf(membership.member(id)?.metadata ?? {}).length === 0;
    const except = (id: NodeId): boolean =>
      !isHealthy(id) && (!leaves || membership.alive().some((other) => isHealthy(other.id)));
    await documents.synchronize({ ...deadline.rest(), except });
    this.hasAllDocuments = true;
    return documents;
  }

  /** Releases the locks and messages of a process that is known to be dead. If this fails, their leases still end. */
  endSessions(ids: readonly string[]): void {
    const { host, life, serviceList } = this.#parts;
    const former = { host, ids, isOpen: () => !life.closing };
    for (const { name, endSessions } of serviceList.values())
      if (endSessions && former.isOpen() && this.has(name))
        this.use(name, {})
          .then((service) => endSessions(service, former))
          .catch(() => {});
  }

  async #awaitJoin(deadline: Deadline): Promise<void> {
    while (!this.hasJoined)
      await deadline.pause(`Node ${this.#parts.host.id} has not joined its cluster yet.`);
  }

  #open(name: string): Promise<AsyncDisposable> {
    return this.#parts.services.open(name, this.#foundingOf(name));
  }

  /** A majority of the first folders begins a service, so that a voter may be down. Any later folder waits for a leader. */
  #foundingOf(name: string): Founding {
    const { host, origin } = this.#parts;
    const voters = this.record.services[name]!;
    if (!voters.includes(host.id)) return { voters: [] };
    if (origin.mayFound(name, this.#mark)) return { voters, needsAllFounders: false };
    // The folders may have been copied after the service entered the record, and before its group began.
    const replacesAll = host.isAdopted || (voters.length === 1 && Boolean(host.restoredAt));
    return { voters: replacesAll ? voters : [] };
  }

  async #catchUp(name: string, deadline: Deadline, whileStopping = false): Promise<AsyncDisposable> {
    const { life, services, quotas } = this.#parts;
    life.demandOpen(whileStopping && services.get(name) !== undefined);
    if (!this.hasJoined) await this.#awaitJoin(deadline);
    const service = await deadline.race(this.#open(name), `The service ${name} is still reading its data.`);
    await services.catchUp(name, deadline.rest());
    if (!this.#caughtUp.has(name)) await quotas.prepare(name, deadline.rest());
    this.#caughtUp.set(name, service);
    return service;
  }
}
