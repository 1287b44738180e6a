import { seededRandom, systemClock } from "@coterie/host";
import { type Delivery, NoQueueError, type Queue } from "@coterie/queue";
import test from "ava";
import { AssignedWorker } from "../../src/assignment/assigned-worker.ts";
import { Controller, checkedPolicy, type Report, silenceMs } from "../../src/assignment/controller.ts";
import { oneQueue } from "../../src/index.ts";

const idle: Report = {
  number: 1,
  concurrency: 2,
  weight: 1,
  reign: 0,
  heard: 0,
  used: 0,
  busy: 0,
  asks: true,
};

/** A controller, and its latest message to each worker. */
function controller(): { ours: Controller; told: Map<string, readonly [reign: number, turns: number]> } {
  const told = new Map<string, readonly [number, number]>();
  let reign = 0;
  const give = (name: string, reign: number, turns: number): void => void told.set(name, [reign, turns]);
  return { ours: new Controller(oneQueue(), seededRandom(1), () => ++reign, give), told };
}

test("a lost turn is repeated, and no additional one is given", (t) => {
  const { ours, told } = controller();
  ours.receive("a", idle, 0);
  ours.update(1);
  t.deepEqual(told.get("a"), [1, 1]);
  told.clear();
  ours.update(1);
  t.is(told.size, 0);
  ours.receive("a", { ...idle, number: 2 }, 1_000);
  t.deepEqual(told.get("a"), [1, 1]);
  // Reports that were overtaken change nothing.
  ours.receive("a", { ...idle, number: 4, reign: 1, heard: 1, used: 1, busy: 1 }, 2_000);
  ours.receive("a", { ...idle, number: 3, reign: 1, heard: 1, used: 0, busy: 1 }, 2_000);
  ours.update(1);
  t.deepEqual(told.get("a"), [1, 2]);
});

test("the turns of a silent worker go to others, and a returning worker starts from zero", (t) => {
  const { ours, told } = controller();
  ours.receive("a", idle, 0);
  ours.update(2);
  ours.receive("b", idle, silenceMs);
  ours.advance(silenceMs + 1);
  ours.update(2);
  t.deepEqual(told.get("b"), [2, 2]);
  ours.receive("a", { ...idle, number: 9, reign: 1, heard: 2, used: 2, busy: 2 }, silenceMs + 2);
  ours.update(3);
  t.deepEqual(told.get("a"), [3, 0]);
  // It has followed another controller meanwhile, and is done with all.
  ours.receive("a", { ...idle, number: 10, reign: 3 }, silenceMs + 3);
  ours.receive("a", { ...idle, number: 11, reign: 77 }, silenceMs + 4);
  t.is(told.get("a")![0], 4);
});

test("a new controller counts the running tasks of workers", (t) => {
  const { ours, told } = controller();
  ours.receive("a", { ...idle, busy: 2 }, 0);
  ours.update(3);
  t.deepEqual(told.get("a"), [1, 0]);
  ours.receive("a", { ...idle, number: 2, reign: 1, busy: 1 }, 1);
  t.deepEqual(told.get("a"), [1, 1]);
});

test("two controllers in succession do not overload a worker", async (t) => {
  let running = 0;
  const poll = async (): Promise<Delivery> => ({}) as Delivery;
  const handler = (): Promise<never> => {
    running++;
    return new Promise(() => {});
  };
  const queue = { poll } as unknown as Queue;
  const reports: Report[] = [];
  const worker = new AssignedWorker(systemClock(), queue, handler, { concurrency: 2 }, (report) =>
    reports.push(report),
  );
  worker.receive(1, 2);
  worker.receive(2, 2);
  await new Promise((resolve) => setImmediate(resolve));
  t.is(running, 2);
  worker.report();
  t.like(reports.at(-1), { reign: 2, heard: 2, busy: 4 });
});

test("a worker fails if its queue is removed, and takes no more turns", async (t) => {
  const poll = async (): Promise<never> => {
    throw new NoQueueError("job");
  };
  const reports: Report[] = [];
  const queue = { poll } as unknown as Queue;
  const worker = new AssignedWorker(
    systemClock(),
    queue,
    () => t.fail(),
    {},
    (report) => reports.push(report),
  );
  worker.receive(1, 1);
  await t.throwsAsync(worker.closed, { instanceOf: NoQueueError });
  await worker[Symbol.asyncDispose]();
  t.is(reports.at(-1)!.concurrency, 0);
  t.true(worker.isOver);
});

test("a worker that is disposed of does not wait for its next task", async (t) => {
  const poll = ({ signal }: { signal: AbortSignal }): Promise<never> =>
    new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  const worker = new AssignedWorker(
    systemClock(),
    { poll } as unknown as Queue,
    () => t.fail(),
    { concurrency: 2 },
    () => {},
  );
  worker.receive(1, 2);
  await worker[Symbol.asyncDispose]();
  await worker.closed;
  t.true(worker.isOver);
  worker.receive(1, 5);
  t.true(worker.isOver);
});

test("a policy that fails causes one warning, and the first free worker is used", (t) => {
  const told: string[] = [];
  const policy = checkedPolicy({ choose: () => ({ name: "unknown" }) as never }, (what) => told.push(what));
  const workers = [1, 0].map((load) => ({ name: `w${load}`, weight: 1, concurrency: 1, load }));
  for (let i = 0; i < 2; i++) t.is(policy.choose(workers, seededRandom(1))?.name, "w0");
  t.is(told.length, 1);
  t.regex(told[0]!, /returned none of the given workers/);
});
