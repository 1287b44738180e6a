import { type Host, type NodeId, sleep } from "@coterie/host";
import { type Consumer, createQueues, type Queues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import type { Settings } from "@coterie/simulation";
import * as policies from "../src/index.ts";
import { defineTask, type Policy, type TaskContext, type TasksHandle } from "../src/index.ts";
import { nodeTasks } from "../src/remote.ts";
import { connect, serve } from "./clients.ts";

/** What a task asks for. `fails`: how many attempts do. */
export interface Job {
  readonly name: string;
  readonly takesMs: number;
  readonly fails: number;
  /** Whether the task's errors, progress and output are too large to be sent. */
  readonly isLarge: boolean;
  readonly writes?: boolean;
}

/** A running task. */
export interface Running extends Pick<TaskContext<Job>, "id" | "attempt" | "signal"> {
  /** When this process, by its own clock, was first seen to do what another one does too. */
  doubledAt?: number;
}

export interface Member {
  readonly host: Host;
  readonly queues: Queues;
  readonly tasks: TasksHandle;
  readonly running: Set<Running>;
  /** What was handed over from here, and what was done here. */
  readonly added: string[];
  readonly done: string[];
  /** Undefined until the queues have answered, and while the worker restarts. */
  worker: Consumer | undefined;
  /** The times of the schedule that have run here, with the ids of their tasks. */
  readonly ticks: [at: number, id: number][];
  /** How many runs of the schedule have started here. */
  runs: number;
  /** How many streams this process still reads, and what was wrong with the others. */
  reading: number;
  readonly wrongStreams: string[];
}

export const concurrency = 2;

const tick: Job = { name: "tick", takesMs: 0, fails: 0, isLarge: false };
const large = "x".repeat(1_100_000);

/** More nodes than these have no vote. */
const votersMax = 3;

const made: Readonly<Record<string, () => Policy>> = {
  oneQueue: policies.oneQueue,
  leastLoaded: policies.leastLoaded,
  workStealing: policies.workStealing,
  twoChoices: policies.twoChoices,
};

async function open(
  host: Host,
  nodes: readonly NodeId[],
  { policy, others }: Settings,
): Promise<Pick<Member, "queues" | "tasks">> {
  const voters = nodes.slice(0, votersMax);
  const votes = voters.includes(host.id);
  if (others === "clients" && !votes) return connect(host, voters, { cutEveryMs: 3_700 });
  const queues = await createQueues(host, {
    log: (on, options) => createRaft(on, { ...options, snapshotEntries: 50, trailingEntries: 10 }),
    voters,
    votes,
    leaseMs: 3_000,
  });
  const scheduler = others === "clients" ? serve(host, queues) : undefined;
  return { queues, tasks: nodeTasks(host, queues, { assign: made[String(policy)] ?? null }, scheduler) };
}

export async function startMember(host: Host, nodes: readonly NodeId[], settings: Settings): Promise<Member> {
  const { queues, tasks } = await open(host, nodes, settings);
  const member: Member = {
    host,
    queues,
    tasks,
    running: new Set(),
    added: [],
    done: [],
    ticks: [],
    runs: 0,
    reading: 0,
    wrongStreams: [],
    worker: undefined,
  };
  const options = { timeZone: "UTC", catchUp: "latest" } as const;
  if (settings.others !== "clients") tasks.every("job", "*/10 * * * * *", tick, options);
  else if (nodes.indexOf(host.id) >= votersMax) tasks.every("job", "*/2 * * * * *", tick, options);
  void begin(member);
  return member;
}

/** Works once there is a majority. */
async function begin(member: Member): Promise<void> {
  const { host, queues, tasks } = member;
  while (member.worker === undefined)
    try {
      await queues.open("job", { attemptsMax: 100, lostAttemptsMax: 100, backoffMs: 100, backoffMsMax: 400 });
      // The hook is not the cause of these crashes either.
      await queues.open("job.failures", { lostAttemptsMax: 100 });
      const job = defineTask<Job, string>("job", {
        async onFailure({ input }) {
          // Long enough that crashes interrupt the hook.
          await sleep(host.clock, 2_000);
          member.done.push(`failure of ${input.name}`);
        },
      });
      member.worker = await tasks.work(job, (task) => perform(member, task), { concurrency });
    } catch {
      await new Promise<void>((resolve) => host.clock.wake(host.clock.now() + 100, resolve));
    }
}

/** Stops the worker within a limit, as a process does before it ends, and starts another one. */
export async function restartWorker(member: Member): Promise<void> {
  const { worker } = member;
  if (worker === undefined) return;
  member.worker = undefined;
  await worker.close({ timeoutMs: 100 });
  await begin(member);
}

/** Reads a task's stream, and resumes it after errors. What follows the last restart must be the output of one whole attempt. */
export async function readStream(member: Member, id: number): Promise<void> {
  let chunks: string[] = [];
  let after: string | undefined;
  member.reading++;
  for (;;)
    try {
      for await (const event of member.tasks.stream<string>(id, { after })) {
        chunks = event.type === "chunk" ? [...chunks, event.value] : [];
        after = event.cursor;
      }
      break;
    } catch {
      await sleep(member.host.clock, 500);
    }
  member.reading--;
  if (!/^(\d+) begins,\1 ends$/.test(chunks.join()))
    member.wrongStreams.push(`task ${id} has streamed [${chunks}]`);
}

/** Runs to its end even if its signal is aborted, as most handlers do. */
async function perform(member: Member, task: TaskContext<Job>): Promise<string> {
  const {
    host: { clock },
    running,
    done,
    ticks,
  } = member;
  const { id, attempt, signal, input, scheduledAt, progress } = task;
  const text = input.isLarge ? large : "as it was told to";
  if (scheduledAt) ticks.push([scheduledAt.getTime(), id]);
  if (scheduledAt) member.runs++;
  progress(text);
  const here: Running = { id, attempt, signal };
  running.add(here);
  if (input.writes) void task.write(`${attempt} begins`);
  await new Promise<void>((resolve) => clock.wake(clock.now() + input.takesMs, resolve));
  running.delete(here);
  if (input.writes) void task.write(`${attempt} ends`);
  if (attempt <= input.fails) throw new Error(text);
  done.push(input.name);
  return text;
}
