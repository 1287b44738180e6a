import type { Host, NodeId } from "@coterie/host";
import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createTasks, leastLoaded, type Policy, type TasksHandle } from "../../src/index.ts";

const ids = ["n1", "n2", "n3"];

interface Node {
  readonly tasks: TasksHandle;
  readonly leads: () => boolean;
}

/** Three nodes that each do two tasks at a time. `begun`: who began which, in order. */
function group(assign: (name: string) => Policy): {
  world: World<Node>;
  begun: [task: string, node: NodeId][];
} {
  const begun: [string, NodeId][] = [];
  const start = async (host: Host): Promise<Node> => {
    const queues = await createQueues(host, { log: createRaft, voters: ids, leaseMs: 3_000 });
    const tasks = createTasks(host, queues, { assign });
    const perform = ({ input }: { input: string }): Promise<void> => {
      begun.push([input, host.id]);
      return new Promise((resolve) => host.clock.wake(host.clock.now() + 500, resolve));
    };
    tasks.work("job", perform, { concurrency: 2 }).catch(() => {});
    return { tasks, leads: () => queues.log.status().leader === host.id };
  };
  return { world: new World({ seed: "assigned", nodes: 3, start }), begun };
}

const leaderOf = (world: World<Node>): NodeId | undefined => ids.find((id) => world.node(id)?.leads());

function add(world: World<Node>, at: NodeId, names: readonly string[]): void {
  world.on(at, ({ tasks }) => {
    for (const name of names) tasks.add("job", name).catch(() => {});
  });
}

test("the policy assigns tasks, and another process becomes the controller when the first one dies [slow]", async (t) => {
  let asked = 0;
  let favorite = "";
  const { world, begun } = group(() => ({
    choose(workers) {
      asked++;
      return workers.find(({ name }) => name.endsWith(favorite)) ?? workers[0];
    },
  }));
  await world.until(() => leaderOf(world) !== undefined, 10_000);
  await world.runFor(3_000);
  const first = leaderOf(world)!;
  const [other, last] = ids.filter((id) => id !== first);
  favorite = last;
  const names = Array.from({ length: 8 }, (_, i) => `job ${i}`);
  add(world, other, names);
  await world.until(() => begun.length >= 4, 10_000);
  t.deepEqual(new Set(begun.map(([, node]) => node)), new Set([favorite]));
  const before = asked;
  world.crash(first);
  await world.until(() => names.every((name) => begun.some(([task]) => task === name)), 30_000);
  t.true(asked > before);
  t.not(leaderOf(world), first);
  // The dead one had no task, and the others kept theirs.
  t.is(begun.length, names.length);
});

test("leastLoaded distributes tasks evenly [slow]", async (t) => {
  const { world, begun } = group(leastLoaded);
  await world.until(() => leaderOf(world) !== undefined, 10_000);
  await world.runFor(3_000);
  add(
    world,
    "n1",
    Array.from({ length: 30 }, (_, i) => `job ${i}`),
  );
  await world.until(() => begun.length === 30, 20_000);
  const counts = ids.map((id) => begun.filter(([, node]) => node === id).length);
  t.deepEqual(counts, [10, 10, 10]);
});

test("without a policy on the controller, any free worker takes the task", async (t) => {
  let isKnown = true;
  const { world, begun } = group(() => {
    if (!isKnown) throw new Error("no such task");
    return leastLoaded();
  });
  await world.until(() => leaderOf(world) !== undefined, 10_000);
  await world.runFor(3_000);
  isKnown = false;
  world.crash(leaderOf(world)!);
  await world.until(() => leaderOf(world) !== undefined, 10_000);
  const names = ["a", "b", "c", "d", "e"];
  add(world, leaderOf(world)!, names);
  await world.until(() => begun.length === names.length, 8_000);
  t.deepEqual(begun.map(([task]) => task).toSorted(), names);
});

test("if a policy throws or returns no worker, any free worker takes the task", async (t) => {
  const answers = [
    () => "unknown",
    () => {
      throw new Error("no idea");
    },
  ];
  const { world, begun } = group(() => ({ choose: () => answers[begun.length % 2]!() as never }));
  await world.until(() => leaderOf(world) !== undefined, 10_000);
  await world.runFor(3_000);
  const names = ["a", "b", "c"];
  add(world, "n1", names);
  await world.until(() => begun.length === names.length, 8_000);
  t.deepEqual(begun.map(([task]) => task).toSorted(), names);
});

test("a worker continues after a task that threw a value without text", async (t) => {
  const done: string[] = [];
  const start = async (host: Host): Promise<Node> => {
    const queues = await createQueues(host, { log: createRaft, voters: ids, leaseMs: 3_000 });
    const tasks = createTasks(host, queues, { assign: leastLoaded });
    const perform = ({ input }: { input: string }): void => {
      if (input === "bad") throw Object.create(null);
      done.push(input);
    };
    const onError = (error: unknown): never => {
      throw error;
    };
    if (host.id === "n1") tasks.work("job", perform, { onError }).catch(() => {});
    return { tasks, leads: () => queues.log.status().leader === host.id };
  };
  const world = new World<Node>({ seed: "no text", nodes: 3, start });
  await world.until(() => leaderOf(world) !== undefined, 10_000);
  await world.runFor(3_000);
  add(world, "n2", ["bad", "good"]);
  await world.until(() => done.length > 0, 10_000);
  t.deepEqual(done, ["good"]);
});

test("an invalid assign is refused", (t) => {
  const nothing = {} as never;
  t.throws(() => createTasks(nothing, nothing, { assign: leastLoaded() as never }), {
    name: "OptionError",
    message: /without parentheses/,
  });
});
