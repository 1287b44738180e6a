import type { NodeId } from "@coterie/host";
import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import type { World } from "@coterie/simulation";
import test from "ava";
import { createTasks, type TasksHandle } from "../src/index.ts";
import { nodeOf, roleWorld } from "./support/through-clients.ts";

/** Three nodes in virtual time. */
class Group {
  readonly world: World<TasksHandle>;

  /** `pendingMax`: commands that wait to be committed at a node; more are refused. */
  constructor(seed: string, pendingMax = 1_000) {
    const log: typeof createRaft = (host, options) => createRaft(host, { ...options, pendingMax });
    this.world = roleWorld({
      seed,
      count: 3,
      open: (host, voters) => createQueues(host, { log, voters, leaseMs: 3_000 }),
      start: ({ tasks }) => tasks,
    });
  }

  start<Value>(id: NodeId, act: (node: TasksHandle) => Promise<Value>): { settled?: Value | Error } {
    const ending: { settled?: Value | Error } = {};
    this.world.on(id, (node) => {
      act(node).then(
        (value) => (ending.settled = value),
        (error) => (ending.settled = error),
      );
    });
    return ending;
  }

  async ask<Value>(id: NodeId, act: (node: TasksHandle) => Promise<Value>): Promise<Value> {
    await this.world.until(() => this.world.node(id) !== undefined, 10_000);
    const ending = this.start(id, act);
    await this.world.until(() => "settled" in ending, 60_000);
    if (ending.settled instanceof Error) throw ending.settled;
    return ending.settled as Value;
  }
}

test("a task on another node reports progress, and returns its output", async (t) => {
  const group = new Group("output");
  await group.ask("n2", (node) =>
    node.work("square", async ({ input, progress }: { input: number; progress: (p: unknown) => void }) => {
      progress("begun");
      return input * input;
    }),
  );
  const heard: unknown[] = [];
  const run = (n: number) => (node: TasksHandle) =>
    node.run<number>("square", n, { onProgress: (progress) => heard.push(progress) });
  t.is(await group.ask("n1", run(7)), 49);
  t.is(await group.ask("n2", run(8)), 64);
  t.deepEqual(heard, ["begun", "begun"]);
});

test("an output is retried until the log accepts it, and its task is not repeated", async (t) => {
  const group = new Group("no majority", 4);
  let tries = 0;
  const count = 20;
  let end = (): void => {};
  const ended = new Promise<void>((resolve) => (end = resolve));
  await group.ask("n2", (node) =>
    node.work<number, number>(
      "square",
      async ({ input }) => {
        tries++;
        await ended;
        return input ** 2;
      },
      { concurrency: count },
    ),
  );
  const runs: { settled?: number | Error }[] = [];
  for (let i = 0; i < count; i++) {
    runs.push(group.start("n1", (node) => node.run<number>("square", i)));
    await group.world.runFor(100);
  }
  await group.world.until(() => tries === count, 10_000);
  const [n1, n2, n3] = ["n1", "n2", "n3"].map(nodeOf);
  const heal = [group.world.partition([n1], [n2, n3]), group.world.partition([n2], [n3])];
  await group.world.runFor(1_000);
  // All at once, which is more than may wait, and without a majority.
  group.world.on("n2", () => end());
  await group.world.runFor(15_000);
  for (const one of heal) one();
  await group.world.until(() => runs.every((run) => "settled" in run), 60_000);
  t.deepEqual(
    runs.map(({ settled }) => settled),
    runs.map((_, i) => i ** 2),
  );
  t.is(tries, count);
});

test("without a worker, the caller's timeout ends, and the task is done later", async (t) => {
  const group = new Group("later");
  // Waits until there is a leader.
  await group.ask("n1", (node) => node.add("earlier", 1));
  const late = (node: TasksHandle) => node.run("later", 1, { timeoutMs: 1_000 });
  await t.throwsAsync(group.ask("n1", late), { name: "TimeoutError", message: /The job continues/ });
  const done: unknown[] = [];
  await group.ask("n2", (node) => node.work("later", ({ input }) => void done.push(input)));
  await group.world.until(() => done.length === 1, 5_000);
  t.deepEqual(done, [1]);
});

test("invalid tasks are refused at once, as are all calls after disposal", async (t) => {
  const group = new Group("refused");
  const refused: [(node: TasksHandle) => unknown, RegExp][] = [
    [(node) => node.work("x", undefined as never), /needs a handler/],
    [(node) => node.run("x", 1, 500 as never), /\{ timeoutMs: 10_000 \}/],
    [(node) => node.run("x", 1, { onProgress: 5 as never }), /onProgress must be a function/],
    [(node) => node.every("x", "* * * * * *", (() => 1) as never), /cannot be stored/],
  ];
  for (const [act, message] of refused)
    await t.throwsAsync(
      group.ask("n1", async (node) => act(node)),
      { message },
    );
  const host = { clock: { now: () => 0 } } as never;
  t.throws(() => createTasks(host, Promise.resolve() as never), { message: /is an await missing/ });

  await group.ask("n1", async (node) => node[Symbol.asyncDispose]());
  const calls: ((node: TasksHandle) => unknown)[] = [
    (node) => node.run("x", 1),
    (node) => node.add("x", 1),
    (node) => node.every("x", "* * * * *", 1),
    (node) => node.work("x", () => 1),
  ];
  for (const call of calls)
    await t.throwsAsync(
      group.ask("n1", async (node) => call(node)),
      { name: "StoppedError" },
    );
});
