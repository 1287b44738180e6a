import type { Clock } from "@coterie/ports";
import type { GroupMeasurement, ListedProblem } from "@coterie/service-kit/internal/node";
import type { ClusterStatus } from "../cluster.ts";
import type { JobMeasurement } from "../metrics/job-totals.ts";

/** What the alert rules read. */
export interface Readings {
  readonly status: ClusterStatus;
  readonly metrics: Readonly<Record<string, number>>;
  readonly groups: readonly GroupMeasurement[];
  readonly jobs: readonly JobMeasurement[];
  readonly awaitsVote: boolean;
  readonly votersMax: number;
}

/** It is listed once the same `cause` has lasted for `forMs`. */
type Condition = ListedProblem & { readonly forMs?: number; readonly cause?: number };
type Counters = ReadonlyMap<string, number>;
type Increase = (counter: string, withinMs: number) => number;

const minute = 60_000;
const windowMsMax = 30 * minute;

function countersOf({ groups, jobs }: Readings): Counters {
  const counters = new Map<string, number>();
  const sum = (counts: readonly number[]): number => counts.reduce((a, b) => a + b, 0);
  for (const { group, gauges, writes } of groups) {
    // A new member learns a high term at once.
    if (gauges.has_leader) counters.set(`term ${group}`, gauges.term);
    if (writes === undefined) continue;
    counters.set(`writes ${group}`, sum(writes.counts));
    counters.set(`slow ${group}`, sum(writes.counts.filter((_, i) => (writes.bounds[i] ?? Infinity) > 1)));
  }
  for (const { name, completed, failedAttempts, failed } of jobs)
    counters
      .set(`completed ${name}`, completed)
      .set(`failed ${name}`, failedAttempts)
      .set(`died ${name}`, failed);
  return counters;
}

function* ofNode({ status, metrics, groups, awaitsVote }: Readings, increase: Increase): Iterable<Condition> {
  const { id } = status;
  const problem = (kind: string, text: string): Condition => ({ kind, about: "node", name: id, text });
  const minor = (kind: string, text: string, forMs: number): Condition => ({
    ...problem(kind, text),
    isMinor: true,
    forMs,
  });
  if (metrics.transport_certificate_expiring || metrics.listener_certificate_expiring)
    yield problem(
      "certificate",
      `A certificate of ${id} expires soon, or is not valid. The node's log names the file. Renew it.`,
    );
  if (metrics.tokens_expiring)
    yield problem(
      "token",
      `Clients of ${id} use a token that expires soon. The node's log names the token. Give its clients a new one.`,
    );

  // The node's own report has an entry, and names the cause of what follows.
  if (status.members.some((member) => member.id === id && member.problems?.length)) return;
  const { disk_free_bytes: free = 0, disk_free_bytes_min: floor = 0, disk_state_bytes: state = 0 } = metrics;
  if (free < Math.max(2 * floor, state / 2))
    yield minor(
      "disk",
      `The disk of node ${id} has little free space for the size of its data. Free some space on it, or enlarge it.`,
      0,
    );
  if (awaitsVote)
    yield {
      ...problem(
        "not-ready",
        `The node ${id} is not ready, because its vote does not count yet. Check its log, and keep the other nodes running.`,
      ),
      forMs: 5 * minute,
    };
  // A host may have this check switched off. The alert waits for a day after a day without a pass.
  if (metrics.health_scrubbed_bytes)
    yield {
      ...minor(
        "not-verified",
        `${id} has not verified its stored data for two days. Check its disk and its log.`,
        2_880 * minute,
      ),
      cause: metrics.health_scrub_passes ?? 0,
    };
  if (groups.some(({ gauges }) => gauges.pending_writes > 1_000))
    yield minor(
      "waiting-writes",
      `More than 1,000 writes are waiting on ${id}. Check the disks of the voters, or write less at a time.`,
      5 * minute,
    );
  if (
    groups.some(
      ({ group }) => increase(`slow ${group}`, 5 * minute) > 0.01 * increase(`writes ${group}`, 5 * minute),
    )
  )
    yield minor(
      "slow-writes",
      `Writes on ${id} are slow: some take more than a second. Check the disks of the voters, and the network between them.`,
      10 * minute,
    );
}

function* ofCluster(
  { status, metrics, groups, jobs, votersMax }: Readings,
  increase: Increase,
): Iterable<Condition> {
  const { members, quotas = [], problems = [] } = status;
  if (groups.some(({ group }) => increase(`term ${group}`, windowMsMax) > 10)) {
    const text =
      "A group has had more than ten elections of its leader in 30 minutes. Look for a slow disk, a blocked event loop or a node that restarts.";
    yield { kind: "elections", about: "cluster", text, isMinor: true };
  }
  // A cluster may be meant to have one node, or one voter.
  const hasPeers = members.some(
    ({ id, state, isLeaving }) => id !== status.id && state === "alive" && !isLeaving,
  );
  if (hasPeers && members.filter(({ votes }) => votes).length < Math.min(3, votersMax)) {
    const text = "The cluster cannot lose a voter. Run at least three nodes.";
    yield { kind: "few-voters", about: "cluster", text, isMinor: true, forMs: 5 * minute };
  }
  const { queue_fullest_ratio: ratio = 0 } = metrics;
  if (ratio > 0.8 && !quotas.some(({ service, warning }) => service === "queues" && warning)) {
    const text = `A queue is ${Math.round(100 * ratio)} % full. The console's page Queues shows which one. Add workers, or raise its bytesMax.`;
    yield { kind: "full-queue", about: "service", name: "queues", text, isMinor: true };
  }
  for (const { name } of jobs) {
    const failed = increase(`failed ${name}`, 10 * minute);
    if (failed <= 5 || problems.some((one) => one.kind === "stuck" && one.name === name)) continue;
    const share = failed / (failed + increase(`completed ${name}`, 10 * minute));
    const text = `${Math.round(100 * share)} % of the attempts of ${name} have failed in the last ten minutes. Look at their errors in the console.`;
    if (share > 0.25)
      yield { kind: "failed-attempts", about: "queue", name, text, isMinor: true, forMs: 15 * minute };
  }
}

/** Applies the rules of deploy/alerts.yaml that no other source covers. */
export class GaugeProblems {
  /** Whether a job has failed permanently in the 15 minutes before the last `read`. */
  hasFailedLately: (queue: string) => boolean = () => false;
  readonly #clock: Clock;
  readonly #readings: () => Readings;
  /** At most one for each minute, oldest first. */
  #samples: { readonly at: number; readonly counters: Counters }[] = [];
  #since: ReadonlyMap<string, number> = new Map();

  constructor(clock: Clock, readings: () => Readings) {
    this.#clock = clock;
    this.#readings = readings;
  }

  /** Must be called regularly. */
  read(): ListedProblem[] {
    const [now, readings] = [this.#clock.now(), this.#readings()];
    const counters = countersOf(readings);
    this.#samples = this.#samples.filter(({ at }) => now - at <= windowMsMax);
    // Nothing is known about a time in which the process was suspended.
    if (this.#samples.length === 0) this.#since = new Map();
    if (now - (this.#samples.at(-1)?.at ?? -Infinity) >= minute) this.#samples.push({ at: now, counters });
    const increase: Increase = (name, withinMs) => {
      // All counters but the term begin at 0.
      const first = this.#samples.find(
        (one) => now - one.at <= withinMs && (!name.startsWith("term ") || one.counters.has(name)),
      );
      return first ? Math.max(0, (counters.get(name) ?? 0) - (first.counters.get(name) ?? 0)) : 0;
    };
    this.hasFailedLately = (queue) => increase(`died ${queue}`, 15 * minute) > 0;
    const since = new Map<string, number>();
    const conditions = [...ofNode(readings, increase), ...ofCluster(readings, increase)];
    const problems = conditions.flatMap(({ forMs = 0, cause, ...problem }) => {
      const id = `${problem.kind} ${cause} ${problem.name}`;
      since.set(id, this.#since.get(id) ?? now);
      return now - since.get(id)! >= forMs ? problem : [];
    });
    this.#since = since;
    return problems;
  }
}
