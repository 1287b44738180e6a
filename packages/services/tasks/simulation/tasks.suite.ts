import { type Invariant, pick, type Suite } from "@coterie/simulation";
import { faultsWithRunningClocks } from "@coterie/test-support/faults";
import { concurrency, type Job, type Member, readStream, restartWorker, startMember } from "./member.ts";

export interface Call extends Job {
  readonly op: "add" | "run" | "flow" | "restart" | "doom" | "stream";
  readonly key?: string;
  readonly delayMs?: number;
}

/** A process that had stood still sees to its timers within that time. */
const lateMs = 50;

/** What was handed over and done in one world, by processes that may be gone. */
const worlds = new WeakMap<Member, Set<Member>>();

function invariants(): Invariant<Member>[] {
  const members = new Set<Member>();
  /** The latest attempt at each task that was seen to begin. */
  const latest = new Map<number, number>();
  const ticks = new Map<number, number>();
  return [
    {
      name: "a stream ends with the whole output of one attempt, after a restart",
      check: ({ wrongStreams }) => wrongStreams[0],
    },
    {
      name: "a schedule adds one task for each time",
      check(member) {
        for (const [at, id] of member.ticks.splice(0)) {
          if ((ticks.get(at) ?? id) !== id) return `tasks ${ticks.get(at)} and ${id} are for the same time`;
          ticks.set(at, id);
        }
        return undefined;
      },
    },
    {
      name: "no process has more tasks than it does at a time",
      check(member) {
        members.add(member);
        worlds.set(member, members);
        // The handlers of a worker that was closed may still run.
        const size = [...member.running].filter(({ signal }) => !signal.aborted).length;
        return size > concurrency ? `${size} tasks run` : undefined;
      },
    },
    {
      name: "no worker continues with a task that was given to another one",
      check({ running, host: { clock } }) {
        for (const task of running) {
          const { id, attempt, signal } = task;
          latest.set(id, Math.max(attempt, latest.get(id) ?? 0));
          if (latest.get(id) === attempt || signal.aborted) continue;
          task.doubledAt ??= clock.now();
          if (clock.now() - task.doubledAt > lateMs) return `task ${id} is done at two places`;
        }
        return undefined;
      },
    },
  ];
}

/** A task is done even if its output was too large. */
function unlessDone(error: { readonly isDone?: boolean }): void {
  if (!error.isDone) throw error;
}

/** Tasks that five processes take, or get from a controller, two of them without a vote, while any may die: the controller above all. */
export const suite: Suite<Member, Call> = {
  name: "tasks",
  nodes: [3, 5],
  settings: { policy: ["none", "oneQueue", "leastLoaded", "workStealing", "twoChoices"] },
  node: startMember,
  workload: {
    draw: (random, { index }) => ({
      op: random.float() < 0.7 ? "add" : pick(random, ["run", "flow", "restart", "doom", "stream"] as const),
      isLarge: random.float() < 0.02,
      ...(random.float() < 0.1 && { key: "shared" }),
      ...(random.float() < 0.1 && { delayMs: random.between(0, 3_000) }),
      name: `job ${index}`,
      takesMs: random.float() < 0.9 ? random.between(0, 200) : random.between(0, 4_000),
      fails: random.float() < 0.9 ? 0 : random.between(1, 3),
    }),
    async perform(member, { op, key, delayMs, ...job }, wait) {
      const { tasks, added } = member;
      if (op === "restart") return void restartWorker(member);
      if (op === "doom") {
        await tasks.add(
          "job",
          { ...job, fails: 1_000 },
          { ...wait, id: job.name, attemptsMax: 1, priority: 1 },
        );
        return void added.push(`failure of ${job.name}`);
      }
      const options = { key, delayMs, id: job.name };
      if (op === "add") await tasks.add("job", job, { ...wait, ...options });
      else if (op === "stream")
        void readStream(
          member,
          await tasks.add("job", { ...job, writes: true, fails: 1 }, { ...wait, ...options }),
        );
      else if (op === "run") await tasks.run("job", job, wait).catch(unlessDone);
      else {
        const child = { ...job, name: `child of ${job.name}` };
        await tasks.addFlow(
          { name: "job", input: job, ...options, children: [{ name: "job", input: child, key }] },
          wait,
        );
        added.push(child.name);
      }
      added.push(job.name);
    },
    hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
    probe: { op: "add", name: "probe", takesMs: 0, fails: 0, isLarge: false },
  },
  invariants,
  // A machine that stands still with its clock cannot know that others have its tasks by now.
  faults: faultsWithRunningClocks,
  isChief: ({ queues, host }) => queues.log.status().leader === host.id,
  livenessMs: 240_000,
  // Only three of five nodes vote, so a majority of the nodes may have just one voter.
  heals: "all",
  // In the end all that was handed over is done, onFailure has run for each task that cannot succeed, and all streams have ended.
  converged: (members) => {
    const all = [...worlds.get(members[0]!)!];
    const done = new Set(all.flatMap((member) => member.done));
    return (
      members.every(({ reading }) => reading === 0) &&
      all.every(({ added }) => added.every((name) => done.has(name)))
    );
  },
};
