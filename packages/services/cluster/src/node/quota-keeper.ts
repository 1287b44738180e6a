import type { Membership } from "@coterie/gossip";
import { type Cancel, errorText, type Host, type NodeId, type Wait } from "@coterie/host";
import { nextInstant } from "@coterie/log-engine";
import type { Queues } from "@coterie/queue";
import type { OpenGroups } from "@coterie/service-kit/node";
import type { Store } from "@coterie/store";
import type { QuotaStatus } from "../cluster.ts";
import {
  type Capacity,
  initialBytesMax,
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
import { groupsOfQueues, groupsOfStore, type LimitedGroup, type LimitedGroups } from "./limited-groups.ts";
import { isUp, publish } from "./metadata.ts";
import type { ShardKeeper } from "./shard-keeper.ts";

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
  readonly #services: Map<LimitedService, LimitedGroups> = new Map();
  /** The services that have not caught up since they opened, with the barrier that is running. Their sizes may be old. */
  readonly #behind: Map<string, Promise<unknown> | undefined> = new Map();
  /** The proposals of limits that are running, by group. */
  readonly #setting: Map<string, Promise<void>> = new Map();
  readonly #failsSince: Map<string, number> = new Map();
  /** The share of its limit of which the log has warned last, by service. */
  readonly #warnedOf: Map<LimitedService, number> = new Map();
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
  add(name: string, service: object, shards: ShardKeeper): void {
    const { host, membership, groups } = this.#parts;
    if (name === "queues" || name === "store") this.#behind.set(name, undefined);
    if (name === "queues") this.#services.set(name, groupsOfQueues(service as Queues, groups));
    if (name !== "store") return;
    this.#services.set(name, groupsOfStore(service as Store, groups, shards));
    const space = capacityOf(membership.self)?.store;
    // It throws only when this node stops.
    if (space?.kind === "heap" && shards.sharding === undefined)
      boundHistory(service as Store, space.bytes, host.clock, this.#closed.signal).catch(() => {});
  }

  /**
   * Sets the limit of a service that has caught up, before the program gets it. The program could otherwise fill a small node
   * before the next check.
   */
  async prepare(name: string, wait: Wait): Promise<void> {
    this.#behind.delete(name);
    const service = this.#services.get(name as LimitedService);
    const limit = service && this.#wanted(name as LimitedService);
    if (limit) await Promise.all(service.all.map((group) => this.#set(group, limit, wait)));
  }

  /** How much data one node holds. */
  get #sizes(): Sizes {
    const sizeOf = (service: LimitedGroups): number =>
      Math.round((usageOf(service).usedBytes * service.perNode()) / service.all.length);
    return Object.fromEntries([...this.#services].map(([name, service]) => [name, sizeOf(service)]));
  }

  /** A new node gets all of a service without shards. Its share of the shards is not known yet. */
  get sizesForNewNode(): Sizes {
    const isWhole = ([name]: [string, number]): boolean =>
      this.#services.get(name as LimitedService)!.all.length === 1;
    return Object.fromEntries(Object.entries(this.#sizes).filter(isWhole));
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

  #statusOf(service: LimitedService, groups: LimitedGroups): QuotaStatus {
    const { usedBytes, ofGroup = this.#wanted(service)?.bytesMax ?? initialBytesMax } = usageOf(groups);
    const bytesMax = ofGroup * groups.all.length;
    if (usedBytes < warningShare * bytesMax) return { service, usedBytes, bytesMax };
    const [subject, remedy] =
      service === "store"
        ? ["The store is", "Delete keys"]
        : ["The queues are", "Add consumers, purge queues"];
    const state = usedBytes < fullShare * bytesMax ? "almost full" : "full";
    const limit = isSetByProgram(ofGroup) ? undefined : this.#wanted(service);
    const warning = `${subject} ${state}: ${sizeText(usedBytes)} of ${sizeText(bytesMax)} are in use. ${remedy}, or ${adviceFor(limit)}.`;
    return { service, usedBytes, bytesMax, warning };
  }

  /**
   * The limit for each group of a service. It does not rise while a member that is up has published no capacity, because that
   * member may be of an earlier release.
   */
  #wanted(name: LimitedService): Limit | undefined {
    const service = this.#services.get(name)!;
    const capacities = new Map<NodeId, Capacity>();
    let isComplete = true;
    for (const id of service.nodes()) {
      const member = this.#parts.membership.member(id);
      const capacity = capacityOf(member);
      if (capacity) capacities.set(id, capacity);
      else if (isUp(member)) isComplete = false;
    }
    const { ofGroup: current = 0 } = usageOf(service);
    const limit = limitOf(name, capacities, this.#sizes, service.perNode());
    if (limit === undefined || limit.bytesMax > current) return isComplete ? limit : undefined;
    if ([...this.#behind.keys()].every((one) => one === name)) return limit;
    // The other service may be replaying a time when it was full, so its size must not lower the limit.
    const alone = limitOf(name, capacities, {}, service.perNode())!;
    return { ...alone, bytesMax: Math.min(alone.bytesMax, current) };
  }

  /** After a failure, the next check tries again. */
  #catchUp(name: LimitedService, { all }: LimitedGroups): void {
    if (!this.#behind.has(name) || this.#behind.get(name) !== undefined) return;
    const barriers = Promise.all(all.map((group) => this.#parts.groups.get(group.name)?.barrier())).then(
      () => this.#behind.delete(name),
      () => this.#behind.has(name) && this.#behind.set(name, undefined),
    );
    this.#behind.set(name, barriers);
  }

  #check(): void {
    const { host, groups } = this.#parts;
    const { id, clock } = host;
    if (this.#closed.signal.aborted) return;
    this.#cancel = clock.wake(nextInstant(clock.now(), checkEveryMs), () => this.#check());
    if (clock.now() >= this.#measureAt) void this.#measure();
    for (const [name, service] of this.#services) {
      this.#catchUp(name, service);
      const led = service.all.filter((group) => groups.get(group.name)?.inspect().leader === id);
      if (led[0] === service.all[0]) this.#warn(name, service);
      const limit = led.length > 0 && this.#wanted(name);
      if (limit) for (const group of led) void this.#set(group, limit, {});
    }
  }

  async #set({ name, usage, setLimit }: LimitedGroup, { bytesMax }: Limit, wait: Wait): Promise<void> {
    const { host, log, groups } = this.#parts;
    const isNeeded = (): boolean => isOutdated(usage().bytesMax ?? bytesMax, bytesMax);
    const set = async (): Promise<void> => {
      // This node may not have applied a limit that a program has set.
      await groups.get(name)?.barrier(wait);
      if (isNeeded()) await setLimit(bytesMax, wait);
      this.#failsSince.delete(name);
    };
    const failed = (error: unknown): void => {
      const since = this.#failsSince.get(name) ?? host.clock.now();
      const isReported = !this.#closed.signal.aborted && host.clock.now() >= since + patienceMs;
      this.#failsSince.set(name, isReported ? Number.POSITIVE_INFINITY : since);
      if (isReported)
        log.write(
          `Group ${name}: the limit cannot be set to ${sizeText(bytesMax)}. ${errorText(error)}`,
          true,
        );
    };
    if (!this.#setting.has(name) && isNeeded())
      this.#setting.set(
        name,
        set()
          .catch(failed)
          .finally(() => this.#setting.delete(name)),
      );
    await this.#setting.get(name);
  }

  /** Warns once when the service is almost full, and once when it is full. */
  #warn(name: LimitedService, service: LimitedGroups): void {
    const { usedBytes, bytesMax, warning } = this.#statusOf(name, service);
    const share = usedBytes / bytesMax;
    if (share < warningShare - 0.1) this.#warnedOf.delete(name);
    const reached = share < fullShare ? warningShare : fullShare;
    if (warning === undefined || reached <= (this.#warnedOf.get(name) ?? 0)) return;
    this.#warnedOf.set(name, reached);
    this.#parts.log.write(warning, true, undefined, { service: name });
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
      if (limitedServices.some(hasChanged))
        publish(membership, { ...membership.self.metadata, capacity: capacityText(capacity) });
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

/** The size of all groups, and the limit of one group that this node holds. */
function usageOf({ all }: LimitedGroups): {
  readonly usedBytes: number;
  readonly ofGroup: number | undefined;
} {
  const usages = all.map(({ usage }) => usage());
  return {
    usedBytes: usages.reduce((sum, { usedBytes }) => sum + usedBytes, 0),
    ofGroup: usages.find(({ bytesMax }) => bytesMax !== undefined)?.bytesMax,
  };
}

function adviceFor(limit: Limit | undefined): string {
  if (limit === undefined) return "raise the limit";
  return {
    disk: `give node ${limit.node} more disk space`,
    heap: `give node ${limit.node} a disk or a larger heap`,
    quotaBytes: `raise quotaBytes (COTERIE_QUOTA) of node ${limit.node}`,
  }[limit.by];
}
