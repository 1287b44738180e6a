import type { Membership } from "@coterie/gossip";
import { type Cancel, errorText, type Host, type NodeId, type Wait } from "@coterie/host";
import { nextInstant } from "@coterie/log-engine";
import type { Queues } from "@coterie/queue";
import type { OpenGroups } from "@coterie/service-kit/node";
import type { Store } from "@coterie/store";
import { setLimit as setStoreLimit } from "@coterie/store/face";
import type { QuotaStatus } from "../cluster.ts";
import {
  type Capacity,
  isOutdated,
  isSetByProgram,
  type Limit,
  type LimitedService,
  limitedServices,
  limitOf,
  type Sizes,
  shortageOf,
} from "../core/quota.ts";
import { ClusterOptionError } from "../errors.ts";
import { capacityOf, capacityText } from "./capacity.ts";
import type { DecisionLog } from "./decision-log.ts";
import { boundHistory } from "./history-bound.ts";
import { isUp } from "./member-keeper.ts";

const checkEveryMs = 1_000;
const measureEveryMs = 10_000;
/** The console and the log warn from this share of a limit. */
const warningShare = 0.8;
const fullShare = 0.99;
/** A failure to set a limit is usual during an election. It is reported once it has lasted this long. */
const patienceMs = 60_000;

export interface QuotaKeeperParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly groups: OpenGroups;
  readonly log: DecisionLog;
  /** Without this function, the node publishes no capacity, and the cluster keeps its limits. */
  readonly measure: (() => Promise<Capacity>) | undefined;
  readonly quotaBytes: number | undefined;
}

/** A service that is open on this node. */
interface Limited {
  usage(): Pick<QuotaStatus, "usedBytes" | "bytesMax">;
  setLimit(bytesMax: number, wait: Wait): Promise<unknown>;
  setting?: Promise<void> | undefined;
  failsSince?: number | undefined;
  /** The share of the limit of which the log has warned last. */
  warnedOf: number;
}

const sizeText = (bytes: number): string =>
  bytes < 2 ** 20
    ? `${Math.round(bytes / 2 ** 10)} KiB`
    : bytes < 2 ** 30
      ? `${(bytes / 2 ** 20).toFixed(1)} MiB`
      : `${(bytes / 2 ** 30).toFixed(1)} GiB`;

/**
 * Publishes the capacity of this node, and keeps the limits of the store and the queues at what the smallest member can take.
 * The limits are part of the replicated states, so all members refuse the same writes.
 */
export class QuotaKeeper implements Disposable {
  readonly #parts: QuotaKeeperParts;
  readonly #services: Map<LimitedService, Limited> = new Map();
  readonly #closed: AbortController = new AbortController();
  #measureAt = 0;
  #hasFailedToMeasure = false;
  #cancel: Cancel = () => {};

  constructor(parts: QuotaKeeperParts) {
    this.#parts = parts;
  }

  /** Begins to publish the capacity. A node that is too small must not get here, because it would lower the cluster's limits. */
  async start(): Promise<void> {
    if (this.#parts.measure === undefined) return;
    await this.#measure();
    this.#check();
  }

  /** Begins to keep the limit of a service that has opened. Other services than the store and the queues have none. */
  add(name: string, service: object): void {
    if (name === "store") {
      const store = service as Store;
      const usage = (): ReturnType<Limited["usage"]> => {
        const { store_bytes: usedBytes = 0, store_bytes_max: bytesMax = 0 } = store.metrics();
        return { usedBytes, bytesMax };
      };
      const setLimit: Limited["setLimit"] = (bytesMax, wait) => setStoreLimit(store, bytesMax, wait);
      this.#services.set(name, { usage, setLimit, warnedOf: 0 });
      const { host, membership } = this.#parts;
      const space = capacityOf(membership.self)?.store;
      // It throws only when this node stops.
      if (space?.kind === "heap")
        boundHistory(store, space.bytes, host.clock, this.#closed.signal).catch(() => {});
    } else if (name === "queues") {
      const queues = service as Queues;
      const usage = (): ReturnType<Limited["usage"]> => {
        const { usedBytes = 0, bytesMax = 0 } = queues.metrics();
        return { usedBytes, bytesMax };
      };
      this.#services.set(name, { usage, setLimit: queues.setLimit!.bind(queues), warnedOf: 0 });
    }
  }

  /** Sets the limit before the program gets the service, because the program could fill a small node before the next check. */
  async prepare(name: string, wait: Wait): Promise<void> {
    const service = this.#services.get(name as LimitedService);
    const limit = service && this.#wanted(name as LimitedService);
    if (limit) await this.#set(name, service, limit, wait);
  }

  get sizes(): Sizes {
    return Object.fromEntries([...this.#services].map(([name, { usage }]) => [name, usage().usedBytes]));
  }

  /** Throws `ClusterOptionError` if this node cannot hold data of these sizes. */
  async demandRoom(sizes: Sizes): Promise<void> {
    // `start` reports a failure.
    const capacity = await this.#parts.measure?.().catch(() => undefined);
    const shortage = capacity && shortageOf(capacity, sizes);
    if (shortage === undefined) return;
    const advice =
      shortage.kind === "disk"
        ? "Free some space, or give it a larger disk."
        : "Let it keep the data on a disk, or raise --max-old-space-size.";
    throw new ClusterOptionError(
      `Node ${this.#parts.host.id} is too small for the cluster's data. It needs ${sizeText(shortage.neededBytes)} of ${shortage.kind} space, and has ${sizeText(shortage.bytes)}. ${advice}`,
    );
  }

  status(): QuotaStatus[] {
    return [...this.#services].map(([name, service]) => this.#statusOf(name, service));
  }

  #statusOf(service: LimitedService, { usage }: Limited): QuotaStatus {
    const { usedBytes, bytesMax } = usage();
    if (usedBytes < warningShare * bytesMax) return { service, usedBytes, bytesMax };
    const [subject, remedy] =
      service === "store"
        ? ["The store is", "Delete keys"]
        : ["The queues are", "Add consumers, purge queues"];
    const state = usedBytes < fullShare * bytesMax ? "almost full" : "full";
    const limit = isSetByProgram(bytesMax) ? undefined : this.#wanted(service);
    const warning = `${subject} ${state}: ${sizeText(usedBytes)} of ${sizeText(bytesMax)} are in use. ${remedy}, or ${adviceFor(limit)}.`;
    return { service, usedBytes, bytesMax, warning };
  }

  /** A limit does not rise while a member that is up has published no capacity, because that member may be of an earlier release. */
  #wanted(name: LimitedService): Limit | undefined {
    const { host, membership, groups } = this.#parts;
    const { voters = [], learners = [] } = groups.get(name)?.status() ?? {};
    const capacities = new Map<NodeId, Capacity>();
    let isComplete = true;
    for (const id of [host.id, ...voters, ...learners]) {
      const member = membership.member(id);
      const capacity = capacityOf(member);
      if (capacity) capacities.set(id, capacity);
      else if (isUp(member)) isComplete = false;
    }
    const limit = limitOf(name, capacities, this.sizes);
    return isComplete || (limit && limit.bytesMax <= this.#services.get(name)!.usage().bytesMax)
      ? limit
      : undefined;
  }

  #check(): void {
    const { id, clock } = this.#parts.host;
    if (this.#closed.signal.aborted) return;
    this.#cancel = clock.wake(nextInstant(clock.now(), checkEveryMs), () => this.#check());
    if (clock.now() >= this.#measureAt) void this.#measure();
    for (const [name, service] of this.#services) {
      if (this.#parts.groups.get(name)?.inspect().leader !== id) continue;
      this.#warn(name, service);
      const limit = this.#wanted(name);
      if (limit) void this.#set(name, service, limit, {});
    }
  }

  async #set(name: string, service: Limited, { bytesMax }: Limit, wait: Wait): Promise<void> {
    const { host, log, groups } = this.#parts;
    const set = async (): Promise<void> => {
      // This node may not have applied a limit that a program has set.
      await groups.get(name)!.barrier(wait);
      if (isOutdated(service.usage().bytesMax, bytesMax)) await service.setLimit(bytesMax, wait);
      service.failsSince = undefined;
    };
    const failed = (error: unknown): void => {
      service.failsSince ??= host.clock.now();
      if (this.#closed.signal.aborted || host.clock.now() < service.failsSince + patienceMs) return;
      log.write(`Group ${name}: the limit cannot be set to ${sizeText(bytesMax)}. ${errorText(error)}`, true);
      service.failsSince = Number.POSITIVE_INFINITY;
    };
    if (!isOutdated(service.usage().bytesMax, bytesMax)) return;
    service.setting ??= set()
      .catch(failed)
      .finally(() => {
        service.setting = undefined;
      });
    await service.setting;
  }

  /** Warns once when the service is almost full, and once when it is full. */
  #warn(name: LimitedService, service: Limited): void {
    const { usedBytes, bytesMax, warning } = this.#statusOf(name, service);
    const share = usedBytes / bytesMax;
    if (share < warningShare - 0.1) service.warnedOf = 0;
    const reached = share < fullShare ? warningShare : fullShare;
    if (warning === undefined || reached <= service.warnedOf) return;
    service.warnedOf = reached;
    this.#parts.log.write(warning);
  }

  async #measure(): Promise<void> {
    const { host, membership, log, measure, quotaBytes } = this.#parts;
    // A disk that hangs gets no further call.
    this.#measureAt = Number.POSITIVE_INFINITY;
    try {
      const capacity = { ...(await measure!()), quotaBytes };
      const published = capacityOf(membership.self);
      const hasChanged = (name: LimitedService): boolean =>
        !published || Math.abs(capacity[name].bytes - published[name].bytes) > published[name].bytes / 50;
      if (!this.#closed.signal.aborted && limitedServices.some(hasChanged))
        membership.update({ ...membership.self.metadata, capacity: capacityText(capacity) });
    } catch (error) {
      if (!this.#hasFailedToMeasure)
        log.write(
          `${host.id} cannot measure its disk, so the quota does not follow it: ${errorText(error)}`,
          true,
        );
      this.#hasFailedToMeasure = true;
    }
    this.#measureAt = host.clock.now() + measureEveryMs;
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#cancel();
  }
}

function adviceFor(limit: Limit | undefined): string {
  if (limit === undefined) return "raise the limit";
  return {
    disk: `give node ${limit.node} more disk space`,
    heap: `give node ${limit.node} a disk or a larger heap`,
    quotaBytes: `raise quotaBytes (COTERIE_QUOTA) of node ${limit.node}`,
  }[limit.by];
}
