import { nextInstant } from "@coterie/log-engine";
import { endsWithin, type Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import type { Queues } from "@coterie/queue";
import { type JobWatch, type QueueLoad, timeJobs } from "@coterie/queue/internal/remote";
import {
  type GroupMeasurement,
  measureGroup,
  measureRoundTrips,
  type OpenGroups,
} from "@coterie/service-kit/internal/node";
import type { WorkProblem } from "../cluster.ts";
import { ClusterOptionError } from "../errors.ts";
import type { Inspector } from "../inspector.ts";
import type { MetricsHistory, MetricsHistoryOptions, MetricsPeriod } from "../metrics-history.ts";
import { recordGroup } from "../peers/groups.ts";
import { labelsOfProblems, type ProblemLabels } from "../problems/labels.ts";
import type { ProblemList } from "../problems/problem-list.ts";
import { internalIn, WorkProblems } from "../problems/work-problems.ts";
import { type JobMeasurement, JobTotals } from "./job-totals.ts";
import { type RunCount, RunCounts } from "./run-counts.ts";
import type { NodeSample } from "./samples.ts";
import { StoredHistory } from "./stored-history.ts";

/** The clock of a test cluster skips timers of up to this length while nothing happens. */
const lookMs = 10_000;
const sampleMs = 60_000;
/** After a longer pause between two samples, the process must have been suspended. */
const pauseMsMax = 2 * sampleMs;
const closeMs = 1_000;

/** The metrics that have labels, as plain data. */
export interface Measurements {
  readonly groups: readonly GroupMeasurement[];
  readonly jobs: readonly JobMeasurement[];
  /** Whether the backlogs and workers in `jobs` are known. */
  readonly knowsLoads: boolean;
  readonly runs: readonly RunCount[];
  readonly problems: readonly WorkProblem[];
  /** The list of all problems. */
  readonly attention: readonly ProblemLabels[];
  /** In seconds, by peer. */
  readonly roundTrips: Readonly<Record<string, number>>;
}

/** Measures the cluster's jobs and this node's writes, keeps their history, and looks for stuck work. */
export class NodeMeter {
  readonly #host: Host;
  readonly #groups: OpenGroups;
  readonly #histories: ReadonlyMap<MetricsPeriod, StoredHistory>;
  readonly #totals: JobTotals = new JobTotals((queue) => internalIn(this.#timing, queue) !== undefined);
  readonly #problems: WorkProblems;
  #cancelLook: Cancel | undefined;
  #timing: JobWatch | undefined;
  /** The write times of each group at the last sample. */
  readonly #writes: WeakMap<object, NonNullable<GroupMeasurement["writes"]>> = new WeakMap();
  #list: ProblemList | undefined;
  #runs: RunCounts | undefined;
  #sampledAt: number;
  #wasInContact = false;
  #cancel: Cancel | undefined;
  #isClosed = false;

  /** With `isStored`, the history is kept on the host's disk. */
  static async open(
    host: Host,
    groups: OpenGroups,
    isStored: boolean,
    assignsJobs = false,
  ): Promise<NodeMeter> {
    return new NodeMeter(
      host,
      groups,
      await StoredHistory.openAll(host, isStored ? host.disk : undefined),
      assignsJobs,
    );
  }

  private constructor(
    host: Host,
    groups: OpenGroups,
    histories: ReadonlyMap<MetricsPeriod, StoredHistory>,
    assignsJobs: boolean,
  ) {
    this.#host = host;
    this.#groups = groups;
    this.#problems = new WorkProblems(host, assignsJobs);
    this.#histories = histories;
    this.#sampledAt = host.clock.now();
  }

  /** Must be called when the node has joined its cluster. Without `hasTimer`, only reading the history takes a sample. */
  start(inspector: Pick<Inspector, "health">, hasTimer: boolean): void {
    this.#runs = new RunCounts(this.#host.clock, inspector);
    this.#sampledAt = this.#host.clock.now();
    this.#wasInContact = true;
    this.#list?.start();
    if (hasTimer) this.#sampleLater();
    this.#lookLater();
  }

  /** Keeps the list up to date, and adds it to the measurements. */
  show(list: ProblemList): void {
    this.#list = list;
  }

  watch(queues: Queues): void {
    const [totals, problems] = [this.#totals, this.#problems];
    this.#timing = timeJobs(queues, {
      onStarted: totals.onStarted.bind(totals),
      onEnded: totals.onEnded.bind(totals),
      onDied: totals.onDied.bind(totals),
      onConsumerLost: problems.onConsumerLost.bind(problems),
      onExpired(queue) {
        totals.onExpired(queue);
        problems.onExpired(queue);
      },
    });
  }

  get problems(): readonly WorkProblem[] {
    return this.#problems.list;
  }

  get plannedWaits(): readonly WorkProblem[] {
    return this.#problems.planned;
  }

  /** The counts of attempts, without the backlogs. */
  get jobTotals(): readonly JobMeasurement[] {
    return this.#totals.measure([]);
  }

  /** The internal queue that a problem is about, if any. */
  placeOf(kind: string, name: string): string | undefined {
    return this.#problems.places.get(`${kind} ${name}`);
  }

  #lookLater(): void {
    const { clock, failed } = this.#host;
    this.#cancelLook = clock.wake(nextInstant(clock.now(), lookMs), async () => {
      if (failed.aborted) return;
      this.#lookLater();
      if (this.#isInContact) await this.#runs?.refresh();
      if (this.#isClosed || failed.aborted) return;
      if (this.#isInContact) this.#problems.update(this.#timing, this.#runs?.latest ?? []);
      else this.#problems.update(undefined, []);
      await this.#list?.refresh();
    });
  }

  /** Samples are taken at full minutes, so that each belongs to one step. */
  #sampleLater(): void {
    const { clock, failed } = this.#host;
    this.#cancel = clock.wake(clock.now() + sampleMs - (clock.wall() % sampleMs), () => {
      if (failed.aborted) return;
      this.#sampleLater();
      this.#sample();
      if (this.#timing) this.#totals.forgetRemoved(this.#timing.loads());
      for (const history of this.#histories.values()) void history.saveIfDue();
    });
  }

  get #isInContact(): boolean {
    const group = this.#groups.get("queues") ?? this.#groups.get(recordGroup);
    return (this.#timing?.isCounting ?? true) && group !== undefined && group.status().leader !== null;
  }

  /** A node that is not in contact would report an outdated backlog, whose age keeps growing. */
  get #loads(): readonly QueueLoad[] | undefined {
    return this.#isInContact && !this.#isClosed ? this.#timing?.loads() : undefined;
  }

  #sample(): void {
    const { clock } = this.#host;
    const now = clock.now();
    const passedMs = now - this.#sampledAt;
    const isInContact = this.#isInContact;
    const isSeen = (isInContact || this.#wasInContact) && passedMs <= pauseMsMax;
    const sample = {
      node: { seenMs: isSeen ? Math.min(passedMs, sampleMs) : 0, ...this.#takeWrites() },
      jobs: this.#totals.takeSample(this.#loads),
    };
    [this.#sampledAt, this.#wasInContact] = [now, isInContact];
    const time = clock.wall() - Math.min(passedMs, sampleMs) / 2;
    for (const history of this.#histories.values()) history.add(time, sample);
  }

  #takeWrites(): Omit<NodeSample, "seenMs"> {
    const sample = { writes: 0, writeSumMs: 0, writeMaxMs: 0 };
    for (const group of this.#groups.values()) {
      const [before, times] = [this.#writes.get(group), group.writeTimes?.()];
      if (times === undefined) continue;
      this.#writes.set(group, times);
      const counts = times.counts.map((count, i) => count - (before?.counts[i] ?? 0));
      const sumMs = (times.sum - (before?.sum ?? 0)) * 1_000;
      const highest = counts.findLastIndex((count) => count > 0);
      if (highest < 0) continue;
      sample.writes += counts.reduce((sum, count) => sum + count);
      sample.writeSumMs += sumMs;
      // The last bucket has no bound, but none of its writes took longer than all writes together.
      sample.writeMaxMs = Math.max(
        sample.writeMaxMs,
        Math.min(sumMs, (times.bounds[highest] ?? sumMs) * 1_000),
      );
    }
    return sample;
  }

  measure(): Measurements {
    const loads = this.#loads;
    return {
      groups: [...this.#groups.values()].map(measureGroup),
      jobs: this.#totals.measure(loads ?? []),
      knowsLoads: loads !== undefined,
      runs: (this.#isInContact && !this.#isClosed && this.#runs?.read()) || [],
      problems: this.problems,
      attention: labelsOfProblems(this.#list?.latest() ?? []),
      roundTrips: measureRoundTrips(this.#host, this.#groups.values()),
    };
  }

  /** Throws `ClusterOptionError`. */
  history({ period = "hour", queue }: MetricsHistoryOptions): MetricsHistory {
    const table = this.#histories.get(period)?.table;
    if (table === undefined)
      throw new ClusterOptionError(`period must be "hour", "day" or "week", not ${String(period)}.`);
    if (queue !== undefined && typeof queue !== "string")
      throw new ClusterOptionError(`queue must be the name of a queue, not ${String(queue)}.`);
    this.#sample();
    table.moveTo(this.#host.clock.wall());
    const { stepMs } = table;
    return { node: this.#host.id, period, stepMs, steps: table.steps(queue), queues: table.queues() };
  }

  /** Saves the history, unless the disk takes too long. */
  async close(): Promise<void> {
    const { clock, failed } = this.#host;
    const wasRunning = this.#cancel !== undefined && !this.#isClosed;
    this.#isClosed = true;
    this.#cancel?.();
    this.#cancelLook?.();
    if (!wasRunning || failed.aborted) return;
    this.#sample();
    const saving = Promise.all([...this.#histories.values()].map((history) => history.close()));
    await endsWithin(clock, saving, { timeoutMs: closeMs });
  }
}
