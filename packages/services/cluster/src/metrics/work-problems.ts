import type { Host } from "@coterie/host";
import type { JobWatch } from "@coterie/queue/remote";
import { workSubjects } from "@coterie/server-shell/internal";
import { type InternalQueue, internalQueueOf } from "@coterie/service-blocks/internal";
import type { WorkProblem } from "../cluster.ts";
import { isReserved } from "../gateway/reserved-queues.ts";
import { expiryProblem, ownerProblem, runProblems, waitProblem, workerProblem } from "./problem-texts.ts";
import type { RunCount } from "./run-counts.ts";
import { otherName } from "./samples.ts";

export const namesPerKindMax = 50;
const lossesMax = 10_000;
const expiredMs = 3_600_000;
/** The process that replaces a worker has another id, so only time can end this problem. */
const workerLostMs = 600_000;
const repeatMs = 3_600_000;
/** A problem that returns within this time gets no new warning. */
const returnMs = 60_000;

/** Counts by name, each until nothing has been added for a while. Each loss is listed at least once. */
class Losses {
  readonly #losses: Map<string, { readonly count: number; listedAt?: number }> = new Map();

  add(given: string, count: number): void {
    const name = this.#losses.has(given) || this.#losses.size < lossesMax ? given : otherName;
    this.#losses.set(name, { count: count + (this.#losses.get(name)?.count ?? 0) });
  }

  list(now: number, isOver: (name: string, listedMs: number) => boolean): [name: string, count: number][] {
    for (const [name, loss] of this.#losses)
      if (loss.listedAt === undefined) loss.listedAt = now;
      else if (isOver(name, now - loss.listedAt)) this.#losses.delete(name);
    return Array.from(this.#losses, ([name, { count }]) => [name, count]);
  }
}

/** Sums up the problems of one kind that get no entry of their own. */
function shortened(problems: readonly WorkProblem[]): WorkProblem[] {
  // Two names with half a character would become the same label.
  const named = new Set(
    problems.filter(({ name }) => name !== otherName && name.isWellFormed()).slice(0, namesPerKindMax),
  );
  const others = problems.filter((problem) => !named.has(problem));
  const [first] = others;
  if (first === undefined) return [...named];
  const count = others.reduce((sum, one) => sum + one.count, 0);
  const more = others.length > 1 ? ` Other names with this problem: ${others.length - 1}.` : "";
  return [...named, { kind: first.kind, name: otherName, count, text: first.text + more }];
}

export const internalIn = (timing: JobWatch | undefined, queue: string): InternalQueue | undefined =>
  internalQueueOf(queue, (name) => timing?.failureQueueOf?.(name));

/** A wait in an internal queue counts for its job or workflow. The metrics allow one entry for each kind and name. */
function waitProblems(
  timing: JobWatch | undefined,
  places: Map<string, string>,
  assignsJobs: boolean,
): WorkProblem[] {
  const problems = (timing?.longWaits() ?? []).flatMap((wait) => {
    const internal = internalIn(timing, wait.queue);
    // An assigned worker is unknown to its queue until a job is ready. Runs have a check of their own.
    if (wait.cause === "not-due" && (assignsJobs || internal)) return [];
    if (internal === undefined) return waitProblem(wait);
    if (internal.owner) places.set(`${wait.kind} ${internal.owner.name}`, wait.queue);
    return internal.owner ? ownerProblem(wait, internal.owner) : [];
  });
  return Array.from(Map.groupBy(problems, ({ kind, name }) => `${kind} ${name}`).values(), (same) =>
    same.reduce((a, b) => ({
      kind: a.kind,
      name: a.name,
      count: a.count + b.count,
      text: `${a.text} ${b.text}`,
    })),
  );
}

/** The list of work that is stuck or lost. The log, the metrics and the console all show this list. */
export class WorkProblems {
  list: readonly WorkProblem[] = [];
  /** The internal queue in which the work waits, by the kind and the name of its problem. */
  readonly places: Map<string, string> = new Map();
  readonly #host: Host;
  readonly #assignsJobs: boolean;
  readonly #expired: Losses = new Losses();
  readonly #workers: Losses = new Losses();
  /** By name, because a queue with long jobs alternates between two kinds. */
  readonly #warned: Map<string, { seenAt: number; readonly times: Map<string, number> }> = new Map();

  constructor(host: Host, assignsJobs = false) {
    this.#assignsJobs = assignsJobs;
    this.#host = host;
  }

  onExpired(queue: string): void {
    if (!isReserved(queue)) this.#expired.add(queue, 1);
  }

  onConsumerLost(client: string, queues: readonly string[], held: number): void {
    // A process that only waits for replies is no worker.
    if (held > 0 || !queues.every(isReserved)) this.#workers.add(client, held);
  }

  /** Without `timing`, the state of the queues is unknown. */
  update(timing: JobWatch | undefined, runs: readonly RunCount[]): void {
    const now = this.#host.clock.now();
    const isWorkerOver = (name: string, ms: number): boolean =>
      ms >= workerLostMs || !!timing?.hasSession(name);
    this.places.clear();
    const all = [
      ...waitProblems(timing, this.places, this.#assignsJobs),
      ...runs.flatMap(runProblems),
      ...this.#expired.list(now, (_, ms) => ms >= expiredMs).map((loss) => expiryProblem(...loss)),
      ...this.#workers.list(now, isWorkerOver).map((loss) => workerProblem(...loss)),
    ];
    this.list = [...Map.groupBy(all, ({ kind }) => kind).values()].flatMap(shortened);
    for (const problem of this.list) this.#warn(problem, now);
    for (const [id, { seenAt }] of this.#warned) if (now - seenAt >= returnMs) this.#warned.delete(id);
  }

  #warn({ kind, name, text }: WorkProblem, now: number): void {
    const subject = workSubjects[kind]!;
    const id = `${subject} ${name}`;
    const times = this.#warned.get(id)?.times ?? new Map<string, number>();
    this.#warned.set(id, { seenAt: now, times });
    if (now - (times.get(kind) ?? Number.NEGATIVE_INFINITY) < repeatMs) return;
    times.set(kind, now);
    this.#host.warn?.(text, { kind, [subject === "workflow" ? "objectType" : subject]: name });
  }
}
