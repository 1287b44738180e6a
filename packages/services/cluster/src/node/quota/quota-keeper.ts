import { nextInstant } from "@coterie/log-engine";
import { errorText } from "@coterie/node-kit";
import type { Cancel, NodeId, Wait } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import type { QueuesNode } from "@coterie/queue/internal";
import type { OpenGroups } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";
import { type AgedGroup, reportFullness } from "@coterie/store/internal";
import { heldGroupsOf, nextChangeOf } from "@coterie/store/internal/face";
import type { QuotaStatus } from "../../cluster.ts";
import {
  bytesOf,
  historyOfGroup,
  historyOfNode,
  initialBytesMax,
  isOutdated,
  isSetByProgram,
  type Limit,
  type LimitedService,
  limitOfNode,
  limitsOf,
  type Offer,
  type Sizes,
  type Survey,
  sizesOn,
  steadyQuotaOf,
  steadyShareOf,
  warningShare,
} from "../../core/quota.ts";
import { isUp, offerOf } from "../../peers/metadata.ts";
import type { ShardKeeper } from "../members/shard-keeper.ts";
import { DiskWatch, type DiskWatchParts } from "./disk-watch.ts";
import { boundNewStore, defaultHistoryMs, HistoryBound } from "./history-bound.ts";
import { groupsOfQueues, groupsOfStore, type LimitedGroup } from "./limited-groups.ts";
import {
  adviceFor,
  type Contents,
  excessText,
  fullShare,
  remedyFor,
  sizeText,
  warningOf,
} from "./quota-texts.ts";

const checkEveryMs = 1_000;
/** A failure to set a limit is usual during an election. It is reported once it has lasted this long. */
const patienceMs = 60_000;
const remindAfterMs = 86_400_000;

export interface QuotaKeeperParts extends DiskWatchParts {
  readonly groups: OpenGroups;
  readonly historyMs?: number | undefined;
}

type Limits = readonly (Limit | undefined)[];

/**
 * Keeps the limits of the store and the queues at what a majority of each group can take. The limits
 * are part of the replicated states, so all members refuse the same writes. Only the steady quota and the age shorten a history.
 */
export class QuotaKeeper implements Disposable {
  readonly disk: DiskWatch;
  readonly #parts: QuotaKeeperParts;
  readonly #services: Map<LimitedService, readonly LimitedGroup[]> = new Map();
  /** The services that have not caught up since they opened, with the barrier that is running. Their sizes may be old. */
  readonly #behind: Map<string, Promise<unknown> | undefined> = new Map();
  /** The proposals of limits that are running, by group. */
  readonly #setting: Map<string, Promise<void>> = new Map();
  readonly #failsSince: Map<string, number> = new Map();
  /** The share of its limit of which the log has warned last, by service. */
  readonly #warnedOf: Map<LimitedService, number> = new Map();
  /** When the log last had a line about each lasting condition. */
  readonly #remindedAt: Map<string, number> = new Map();
  readonly #closed: AbortController = new AbortController();
  #store: Store | undefined;
  #queues: QueuesNode | undefined;
  #deletedJobs = 0;
  #histories: readonly HistoryBound[] = [];
  /** The size from which each shard needs a new limit before the next check. */
  #divideAt: readonly number[] = [];
  #cancel: Cancel = () => {};

  constructor(parts: QuotaKeeperParts) {
    this.#parts = parts;
    this.disk = new DiskWatch(parts);
  }

  /** Begins to publish the capacity. */
  async start(): Promise<void> {
    if (this.#parts.measure === undefined) return;
    await this.#measure();
    this.#check();
  }

  /** Begins to keep the limit of the queues. */
  addQueues(queues: Queues): void {
    this.#behind.set("queues", undefined);
    this.#queues = queues as QueuesNode;
    this.#services.set("queues", groupsOfQueues(this.#queues, this.#parts.groups));
  }

  /** Begins to keep the limits of the store and of its history. */
  addStore(store: Store, shards: ShardKeeper): void {
    const { host, groups, measure, historyMs } = this.#parts;
    const all = groupsOfStore(store, groups, shards);
    this.#store = store;
    this.#behind.set("store", undefined);
    this.#services.set("store", all);
    this.#histories = all.map(() => new HistoryBound(host.clock, this.#closed.signal, historyMs));
    if (!measure) return;
    const isFixed = ({ use }: LimitedGroup): boolean => isSetByProgram(use().bytesMax ?? initialBytesMax);
    reportFullness(
      store,
      () => (all.some(isFixed) ? undefined : this.#storeShare()),
      () => this.#explainStore(),
    );
    // It throws only when the store stops.
    this.#follow(store).catch(() => {});
  }

  #storeShare(): number {
    const survey = this.#survey();
    // The queues may be replaying a time when they were full.
    return steadyShareOf(
      this.#behind.has("queues") ? { ...survey, groups: { store: survey.groups.store! } } : survey,
    );
  }

  #explainStore(): string {
    const survey = this.#survey();
    const limit = fullestOf("store", survey, this.#wanted("store", survey));
    // The error may reach a caller that may not list the members.
    return remedyFor("store", this.#contents(survey), limit && { ...limit, nodes: [] });
  }

  #contents({ groups: { store = [], queues = [] } }: Survey): Contents {
    const held = this.#store ? heldGroupsOf(this.#store) : [];
    const history = held.reduce((sum, group) => sum + (group?.state.keyspace.historyBytes ?? 0), 0);
    return { store: bytesOf(store), queues: bytesOf(queues), history };
  }

  /**
   * Sets the limit of a service that has caught up, before the program gets it. The program could otherwise fill a small node
   * before the next check.
   */
  async prepare(name: string, wait: Wait): Promise<void> {
    this.#behind.delete(name);
    if (name !== "store" && name !== "queues") return;
    const survey = this.#survey();
    const limits = this.#wanted(name, survey);
    if (name === "store") this.#planStore(survey, limits);
    await Promise.all(limits.map((limit, i) => limit && this.#set(name, i, limit, wait)));
    const { host, measure, historyMs: keepMs = defaultHistoryMs } = this.#parts;
    if (name !== "store" || !measure) return;
    await boundNewStore(this.#store!, { keepMs, wall: host.clock.wall(), marks: [] }, wait);
    this.#checkAges();
  }

  /** A new node gets all of a service without shards. Its share of the shards is not known yet. */
  get sizesForNewNode(): Sizes {
    const whole = [...this.#services].filter(([, all]) => all.length === 1);
    return Object.fromEntries(whole.map(([name, [group]]) => [name, group!.use().usedBytes]));
  }

  /** The settings of a backup, with a backlog that follows its share of the disk. */
  withBacklogShare<Settings extends { readonly backlogBytesMax: number }>(settings: Settings): Settings {
    const share = (): number | undefined => this.disk.backlogBytesMax(this.#histories.length);
    return {
      ...settings,
      get backlogBytesMax() {
        return Math.min(settings.backlogBytesMax, share() ?? Number.POSITIVE_INFINITY);
      },
    };
  }

  status(): QuotaStatus[] {
    const survey = this.#survey();
    return [...this.#services.keys()].map((name) =>
      statusOf(name, survey, this.#wanted(name, survey), this.#contents(survey)),
    );
  }

  #survey(): Survey {
    const [offers, up] = [new Map<NodeId, Offer>(), new Set<NodeId>()];
    for (const member of this.#parts.membership.members()) {
      const offer = offerOf(member);
      if (offer) offers.set(member.id, offer);
      if (isUp(member)) up.add(member.id);
    }
    const groups = [...this.#services].map(([name, all]) => [name, all.map(({ use }) => use())]);
    return { offers, up, groups: Object.fromEntries(groups) };
  }

  /**
   * The limit for each group of a service. It does not rise above the initial one while a member that is up has published no
   * capacity, because that member may be small.
   */
  #wanted(name: LimitedService, survey: Survey): Limits {
    const uses = survey.groups[name] ?? [];
    // The other service may be replaying a time when it was full, so its size must not lower the limit.
    const isOtherBehind = [...this.#behind.keys()].some((one) => one !== name);
    const alone = isOtherBehind ? limitsOf(name, { ...survey, groups: { [name]: uses } }) : undefined;
    const learners = this.#parts.groups.get(name)?.status().learners ?? [];
    return limitsOf(name, survey).map((limit, i) => {
      const { bytesMax: current, voters } = uses[i]!;
      if (limit === undefined || current === undefined) return limit;
      if (limit.bytesMax > current) {
        const isUnknown = [...voters, ...learners].some((id) => survey.up.has(id) && !survey.offers.has(id));
        if (!isUnknown || limit.bytesMax <= initialBytesMax) return limit;
        return { ...limit, bytesMax: Math.max(current, initialBytesMax) };
      }
      return alone ? alone[i] && { ...alone[i], bytesMax: Math.min(alone[i].bytesMax, current) } : limit;
    });
  }

  /** After a failure, the next check tries again. */
  #catchUp(name: LimitedService, all: readonly LimitedGroup[]): void {
    if (!this.#behind.has(name) || this.#behind.get(name) !== undefined) return;
    const barriers = Promise.all(all.map((group) => this.#parts.groups.get(group.name)?.barrier())).then(
      () => this.#behind.delete(name),
      () => this.#behind.has(name) && this.#behind.set(name, undefined),
    );
    this.#behind.set(name, barriers);
  }

  #leads({ name }: LimitedGroup): boolean {
    return this.#parts.groups.get(name)?.inspect().leader === this.#parts.host.id;
  }

  #check(): void {
    const { clock } = this.#parts.host;
    if (this.#closed.signal.aborted) return;
    this.#cancel = clock.wake(nextInstant(clock.now(), checkEveryMs), () => this.#check());
    if (this.disk.isDue) void this.#measure();
    const survey = this.#survey();
    const limits = [...this.#services].flatMap(([name, all]) => {
      this.#catchUp(name, all);
      return this.#keep(name, survey);
    });
    this.disk.report(limits.some(Boolean) && !limits.some((limit) => limit?.by === "full"));
    this.#checkStore();
    this.#checkAges();
    this.#warnOfJobs();
  }

  #checkAges(): void {
    if (this.#store === undefined || this.#behind.has("store")) return;
    for (const [i, group] of heldGroupsOf(this.#store).entries())
      if (group)
        this.#histories[i]!.checkAge(group as AgedGroup, this.#leads(this.#services.get("store")![i]!));
  }

  async #measure(): Promise<void> {
    await this.disk.measure();
    if (!this.#closed.signal.aborted) this.disk.publish();
  }

  /** Sets the limits of the groups that this node leads. */
  #keep(name: LimitedService, survey: Survey): Limits {
    const [all, limits] = [this.#services.get(name)!, this.#wanted(name, survey)];
    for (const [i, limit] of limits.entries())
      if (limit && this.#leads(all[i]!)) void this.#set(name, i, limit, {});
    if (name === "store") this.#planStore(survey, limits);
    if (all[0] && this.#leads(all[0])) this.#warn(statusOf(name, survey, limits, this.#contents(survey)));
    const hasMajorityRoom = limits.every((limit) => limit && limit.share < warningShare);
    if (hasMajorityRoom && this.#behind.size === 0) this.#warnIfSmall(name, survey);
    return limits;
  }

  /** Decides at which sizes of the store this node acts between two checks. */
  #planStore(survey: Survey, limits: Limits): void {
    const { id } = this.#parts.host;
    const [all, uses] = [this.#services.get("store") ?? [], survey.groups.store ?? []];
    // A full heap ends the process, so such a node does not leave its history to the majority.
    const none = Number.POSITIVE_INFINITY;
    const own = survey.offers.get(id)?.store.kind === "heap" ? historyOfNode(id, survey) : none;
    for (const [i, history] of this.#histories.entries())
      history.bytesMax = Math.min(own, this.#leads(all[i]!) ? historyOfGroup(uses[i]!, survey) : none);
    this.#divideAt = uses.map(({ usedBytes }, i) => {
      const partBytes = (all.length > 1 ? limits[i]?.partBytes : undefined) ?? Number.POSITIVE_INFINITY;
      return usedBytes + Math.max((partBytes - usedBytes) / 4, partBytes / 100, 4_096);
    });
  }

  async #follow(store: Store): Promise<void> {
    while (!this.#closed.signal.aborted) {
      this.#checkStore();
      await nextChangeOf(store);
    }
  }

  #checkStore(): void {
    let hasGrown = false;
    for (const [i, group] of (this.#store ? heldGroupsOf(this.#store) : []).entries()) {
      if (group === undefined) continue;
      this.#histories[i]?.checkSize(group as AgedGroup, this.#warnOfHistory.bind(this));
      hasGrown ||= group.state.keyspace.bytes > (this.#divideAt[i] ?? Number.POSITIVE_INFINITY);
    }
    if (hasGrown) this.#keep("store", this.#survey());
  }

  async #set(service: LimitedService, index: number, limit: Limit, wait: Wait): Promise<void> {
    const { host, log, groups } = this.#parts;
    const all = this.#services.get(service)!;
    const { name, use, setLimit } = all[index]!;
    const plan = (): Limit & { steadyBytes?: number } =>
      service === "queues" ? this.#forQueues(limit) : limit;
    const isNeeded = ({ steadyBytes, ...wanted } = plan()): boolean =>
      isOutdated(use(), wanted, all.length > 1) ||
      (steadyBytes !== undefined && steadyBytes !== this.#queues!.machine.state.steadyBytes);
    const set = async (): Promise<void> => {
      // This node may not have applied a limit that a program has set.
      await groups.get(name)?.barrier(wait);
      const wanted = plan();
      if (isNeeded(wanted)) await setLimit(wanted.bytesMax, wait, wanted.steadyBytes);
      this.#failsSince.delete(name);
    };
    const failed = (error: unknown): void => {
      const since = this.#failsSince.get(name) ?? host.clock.now();
      const isReported = !this.#closed.signal.aborted && host.clock.now() >= since + patienceMs;
      this.#failsSince.set(name, isReported ? Number.POSITIVE_INFINITY : since);
      if (isReported)
        log.write(
          `Group ${name}: the limit cannot be set to ${sizeText(limit.bytesMax)}. ${errorText(error)}`,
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

  /** Keeps a low limit from deleting finished jobs and ids. */
  #forQueues(limit: Limit): Limit & { steadyBytes?: number } {
    const [survey, { state }] = [this.#survey(), this.#queues!.machine];
    if (isSetByProgram(state.bytesMax)) return limit;
    const quota = Math.max(
      ...survey.groups.queues![0]!.voters.map((id) => steadyQuotaOf(id, "queues", survey)),
    );
    const steadyBytes = Number.isFinite(quota)
      ? quota
      : Math.max(state.steadyBytes ?? state.bytesMax, limit.bytesMax);
    return { ...limit, steadyBytes };
  }

  /** Warns once when the service is almost full, and once when it is full. */
  #warn({ service, usedBytes, bytesMax, warning }: QuotaStatus): void {
    const share = usedBytes / bytesMax;
    if (warning === undefined && share < warningShare - 0.1) this.#warnedOf.delete(service);
    const reached = share < fullShare ? warningShare : fullShare;
    if (warning === undefined || reached <= (this.#warnedOf.get(service) ?? 0)) return;
    this.#warnedOf.set(service, reached);
    this.#parts.log.write(warning, true, undefined, { service });
  }

  /** A node in the minority gets more data than it has offered to take. */
  #warnIfSmall(service: LimitedService, survey: Survey): void {
    const { id } = this.#parts.host;
    const [offer, sizes] = [survey.offers.get(id), sizesOn(id, survey)];
    const own = offer && limitOfNode(offer, service, sizes);
    if (own === undefined || sizes[service] <= own.bytesMax) return;
    this.#remind(
      service,
      `Node ${id} is too small: ${excessText(service, sizes[service], own.bytesMax)}. The cluster does not wait for it, so ${adviceFor({ ...own, nodes: [id] })}.`,
    );
  }

  #warnOfHistory(bytesMax: number, revision: number): void {
    this.#remind(
      "history",
      `The store keeps only ${sizeText(bytesMax * this.#histories.length)} of history, and has deleted the revisions before ${revision}. Watches and reads that are further behind get STORE_COMPACTED. For a longer history, give the nodes more space, and raise quotaBytes (COTERIE_QUOTA) if it is set.`,
    );
  }

  #warnOfJobs(): void {
    const { deletedEarly = 0, bytesMax = 0 } = this.#queues?.machine.state.history.archive ?? {};
    if (deletedEarly > this.#deletedJobs && !this.#behind.has("queues"))
      this.#remind(
        "jobs",
        `Finished jobs have filled their ${sizeText(bytesMax)}, so the oldest are deleted before their keepMs ends: ${deletedEarly} so far. Lower keepMs of the jobs that need no history, or raise the quota.`,
      );
    this.#deletedJobs = deletedEarly;
  }

  #remind(condition: string, text: string): void {
    const { host, log } = this.#parts;
    const last = this.#remindedAt.get(condition);
    if (last !== undefined && host.clock.now() < last + remindAfterMs) return;
    this.#remindedAt.set(condition, host.clock.now());
    log.write(text, true);
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#cancel();
    this.disk[Symbol.dispose]();
  }
}

/** The limit of the fullest group. Undefined if a program has set the limit. */
function fullestOf(service: LimitedService, { groups }: Survey, limits: Limits): Limit | undefined {
  if (groups[service]!.some(({ bytesMax = initialBytesMax }) => isSetByProgram(bytesMax))) return undefined;
  return limits.flatMap((limit) => limit ?? []).sort((a, b) => b.share - a.share)[0];
}

function statusOf(service: LimitedService, survey: Survey, limits: Limits, contents: Contents): QuotaStatus {
  const uses = survey.groups[service]!;
  const usedBytes = bytesOf(uses);
  const current = uses.find((use) => use.bytesMax !== undefined)?.bytesMax ?? initialBytesMax;
  const managed = isSetByProgram(current) ? [] : limits;
  const fullest = fullestOf(service, survey, limits);
  const parts = uses.map((use, i) => managed[i]?.partBytes ?? use.bytesMax ?? current);
  let bytesMax = uses.length === 1 ? current : parts.reduce((sum, bytes) => sum + bytes, 0);
  // The store refuses keys as soon as the nodes of one shard are full.
  if (uses.length > 1 && fullest && fullest.share >= warningShare)
    bytesMax = Math.min(bytesMax, usedBytes / fullest.share);
  const status = { service, usedBytes, bytesMax: Math.max(1, Math.round(bytesMax)) };
  const warning = warningOf(status, fullest, contents);
  return warning === undefined ? status : { ...status, warning };
}
