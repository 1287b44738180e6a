import type { Host } from "@coterie/node-kit";
import type { JobWatch, LongWait } from "@coterie/queue/internal/remote";
import { type InternalQueue, internalQueueOf, isReservedQueue } from "@coterie/service-kit/internal";
import { workSubjects } from "@coterie/service-kit/internal/node";
import type { WorkProblem } from "../cluster.ts";
import type { RunCount } from "../metrics/run-counts.ts";
import { namesPerKindMax, otherName } from "./labels.ts";
import {
  expiryProblem,
  type Finding,
  ownerProblem,
  runProblems,
  waitProblem,
  workerProblem,
} from "./problem-texts.ts";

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
  return [...named, { ...first, name: otherName, count, text: first.text + more }];
}

export const internalIn = (timing: JobWatch | undefined, queue: string): InternalQueue | undefined =>
  internalQueueOf(queue, (name) => timing?.failureQueueOf?.(name));

const idOf = ({ kind, name }: WorkProblem): string => `${kind} ${name}`;

/** The metrics allow one entry for each kind and name. */
function entriesOf(findings: readonly Finding[]): WorkProblem[] {
  const merged = Array.from(Map.groupBy(findings, idOf).values(), (same) => ({
    kind: same[0]!.kind,
    name: same[0]!.name,
    count: same.reduce((sum, { count }) => sum + count, 0),
    text: same.map(({ text }) => text).join(" "),
    ...(same.some(({ places }) => places) && { places: same.flatMap(({ places = [{}] }) => places) }),
  }));
  return [...Map.groupBy(merged, ({ kind }) => kind).values()].flatMap(shortened);
}

/** The list of work that is stuck or lost. The log, the metrics and the console all show this list. */
export class WorkProblems {
  list: readonly WorkProblem[] = [];
  /** The waits that the program's own delays and limits explain. Only the list of problems shows them, as minor. */
  planned: readonly WorkProblem[] = [];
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
    if (!isReservedQueue(queue)) this.#expired.add(queue, 1);
  }

  onConsumerLost(client: string, queues: readonly string[], held: number): void {
    // A process that only waits for replies is no worker.
    if (held > 0 || !queues.every(isReservedQueue)) this.#workers.add(client, held);
  }

  /** Without `timing`, the state of the queues is unknown. */
  update(timing: JobWatch | undefined, runs: readonly RunCount[]): void {
    const now = this.#host.clock.now();
    const isWorkerOver = (name: string, ms: number): boolean =>
      ms >= workerLostMs || !!timing?.hasSession(name);
    this.places.clear();
    const waits = timing?.longWaits() ?? [];
    this.planned = entriesOf(waits.flatMap((wait) => (wait.isPlanned ? this.#ofWait(wait, timing) : [])));
    const all: Finding[] = [
      ...waits.flatMap((wait) => (wait.isPlanned ? [] : this.#ofWait(wait, timing))),
      ...runs.flatMap(runProblems),
      ...this.#expired.list(now, (_, ms) => ms >= expiredMs).map((loss) => expiryProblem(...loss)),
      ...this.#workers.list(now, isWorkerOver).map((loss) => workerProblem(...loss)),
    ];
    this.list = entriesOf(all);
    const findings = Map.groupBy(all, idOf);
    for (const problem of this.list) this.#warn(problem, findings.get(idOf(problem)) ?? [problem], now);
    for (const [id, { seenAt }] of this.#warned) if (now - seenAt >= returnMs) this.#warned.delete(id);
  }

  /** A wait in an internal queue counts for its job or workflow. */
  #ofWait(wait: LongWait, timing: JobWatch | undefined): Finding[] {
    const internal = internalIn(timing, wait.queue);
    // An assigned worker is unknown to its queue until a job is ready. Runs have a check of their own.
    if (wait.cause === "not-due" && (this.#assignsJobs || internal)) return [];
    if (internal === undefined) return [{ ...waitProblem(wait), cause: wait.cause }];
    if (!internal.owner) return [];
    this.places.set(`${wait.kind} ${internal.owner.name}`, wait.queue);
    return [{ ...ownerProblem(wait, internal.owner), cause: wait.queue }];
  }

  /** A new cause gets its warning at once. */
  #warn({ kind, name, text }: WorkProblem, findings: readonly Finding[], now: number): void {
    const subject = workSubjects[kind]!;
    const id = `${subject} ${name}`;
    const times = this.#warned.get(id)?.times ?? new Map<string, number>();
    this.#warned.set(id, { seenAt: now, times });
    const causes = findings.flatMap(({ cause = "", isQuiet }) =>
      isQuiet ? [] : [cause].flat().map((one) => `${kind} ${one}`),
    );
    if (causes.every((cause) => now - (times.get(cause) ?? Number.NEGATIVE_INFINITY) < repeatMs)) return;
    for (const cause of causes) times.set(cause, now);
    this.#host.warn(text, { kind, [subject === "workflow" ? "objectType" : subject]: name });
  }
}
