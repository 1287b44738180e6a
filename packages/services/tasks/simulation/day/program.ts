import type { Host, NodeId } from "@coterie/host";
import { createQueues, type Queues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { createTasks, type ScheduleOptions, type TaskContext, type TasksHandle } from "../../src/index.ts";
import type { Attempt, History, Job, Life } from "./history.ts";

/** The size of a simulated day. The durations of tasks and faults follow from `leaseMs`. */
export interface DaySettings {
  readonly processes: number;
  readonly durationMs: number;
  /** How long before the clocks change the day begins. */
  readonly eveningMs: number;
  readonly leaseMs: number;
  readonly heartbeatMs: number;
  /** The mean time between two calls that add tasks, and between two faults. */
  readonly addEveryMs: number;
  readonly faultEveryMs: number;
  /** The interval of the frequent schedules. */
  readonly scheduleMinutes: number;
  /** Reports progress. */
  readonly onHour?: (hour: number, events: number) => void;
}

export interface Process {
  readonly life: Life;
  readonly queues: Queues;
  readonly tasks: TasksHandle;
  readonly schedules: readonly Disposable[];
}

export interface Surroundings {
  readonly settings: DaySettings;
  readonly voters: readonly NodeId[];
  readonly history: History;
  /** The world's time. */
  readonly now: () => number;
}

export const timeZone = "Europe/Vienna";

/** The schedules of each process, by the name of their job. 2:55 is left out in spring, and occurs twice in autumn. */
export function schedulesOf(settings: DaySettings): Record<string, [pattern: string, ScheduleOptions]> {
  const often = `*/${settings.scheduleMinutes} * * * *`;
  return {
    "night ann": ["55 2 * * *", { catchUp: "latest" }],
    "night bob": ["55 2 * * *", { catchUp: "latest" }],
    ledger: [often, { catchUp: "all", overlap: "wait" }],
    poll: [often, {}],
  };
}

/** The program that all processes run. */
export async function startProcess(host: Host, life: Life, around: Surroundings): Promise<Process> {
  const { settings, voters } = around;
  const { leaseMs, heartbeatMs } = settings;
  const queues = await createQueues(host, {
    log: (on, options) =>
      createRaft(on, {
        ...options,
        heartbeatIntervalMs: heartbeatMs,
        electionTimeoutMs: 4 * heartbeatMs,
        snapshotEntries: 2_000,
        trailingEntries: 200,
      }),
    voters,
    votes: voters.includes(host.id),
    leaseMs,
    timeoutMs: leaseMs / 3,
  });
  const tasks = createTasks(host, queues);
  const schedules = Object.entries(schedulesOf(settings)).map(([name, [pattern, options]]) => {
    const job: Job = { name, takesMs: leaseMs / 4, fails: 0, heedsSignal: true };
    return tasks.every("job", pattern, job, { ...options, timeZone });
  });
  const process = { life, queues, tasks, schedules };
  void startWorkers(host, process, around);
  return process;
}

/** Tries until there is a majority. */
async function startWorkers(host: Host, { life, tasks }: Process, around: Surroundings): Promise<void> {
  const { leaseMs } = around.settings;
  const retries = { attemptsMax: 100, lostAttemptsMax: 100, backoffMs: leaseMs / 10, backoffMsMax: leaseMs };
  for (const [name, options] of Object.entries({ job: retries, ranked: { ...retries, concurrencyMax: 1 } }))
    for (let isWorking = false; !isWorking;)
      try {
        await tasks.configure(name, options);
        await tasks.work<Job, string>(name, (task) => perform(host, life, task, around), {
          concurrency: 2,
          onError: () => {},
        });
        isWorking = true;
      } catch (error) {
        if ((error as Error).name === "StoppedError") return;
        await new ChangeWaiter(host.clock).next([], host.clock.now() + leaseMs / 30);
      }
}

/** Each version of the handler takes its own time, and returns its own output. */
async function perform(
  { clock }: Host,
  life: Life,
  task: TaskContext<Job>,
  around: Surroundings,
): Promise<string> {
  const { history, now } = around;
  const { id, input, signal, children } = task;
  const attempt: Attempt = { task, life, startedAt: now() };
  history.onStart(attempt);
  if (children.some((child) => !String(child.output).startsWith(`${child.id} by version`)))
    history.violations.push(`task ${id} has not got the outputs of its children`);
  const takesMs = input.takesMs * (1 + life.version / 10);
  await new ChangeWaiter(clock).next([input.heedsSignal ? signal : undefined], clock.now() + takesMs);
  const how = signal.aborted ? "aborted" : task.attempt <= input.fails ? "threw" : "done";
  attempt.end = { at: now(), how };
  if (how === "threw") throw new Error("x".repeat(id % 10 === 0 ? 2_000_000 : 10));
  if (how === "done") history.count(`done by version ${life.version}`);
  return `${id} by version ${life.version}`;
}
