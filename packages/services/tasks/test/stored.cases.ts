// Listing and changing stored tasks, and what happens after a refusal.
import test from "ava";
import { start } from "./support/small-world.ts";

const states = ["waiting", "delayed", "running", "failed"];

/** One task of the name job in each state, and a failed task of another name in the same dead-letter queue. */
async function withAllStates() {
  const { world, ask } = await start();
  const ids = await ask(async ({ queues, tasks }) => {
    for (const name of ["job", "other"]) {
      await queues.open(name, { attemptsMax: 1, deadLetters: "dead" });
      const handle = ({ input }) =>
        input === "fails" ? Promise.reject(new Error("no")) : new Promise(() => {});
      await tasks.work(name, handle, { concurrency: 1 });
    }
    const [failed, foreign] = [await tasks.add("job", "fails"), await tasks.add("other", "fails")];
    const [running, waiting] = [await tasks.add("job", "hangs"), await tasks.add("job", "waits")];
    return {
      failed,
      foreign,
      running,
      waiting,
      delayed: await tasks.add("job", "later", { delayMs: 600_000 }),
    };
  });
  await world.runFor(500);
  const call = (name, ...parts) => ask(({ tasks }) => tasks[name](...parts));
  const counts = async (name = "job") => {
    const all = await call("counts", name);
    return states.map((state) => all[state]).join("");
  };
  return { world, ask, ids, call, counts };
}

test("each task is listed in its state only, and a name without a queue has no tasks", async (t) => {
  const { ids, call, counts } = await withAllStates();
  for (const status of states) {
    const { tasks } = await call("search", { name: "job", status });
    t.like(tasks, [{ id: ids[status], name: "job", status }, undefined]);
    t.is(tasks[0].dueInMs > 599_000, status === "delayed");
    t.deepEqual(await call("search", { name: "none", status }), { tasks: [], next: undefined });
  }
  t.like(await call("get", ids.failed), { input: "fails", attempts: [{ outcome: "failed" }, undefined] });
  t.regex((await call("get", ids.failed)).error, /no/);
  t.deepEqual(
    [await counts("none"), await call("retryAll", "none"), await call("resume", "none")],
    ["0000", 0, undefined],
  );
});

test("cancel, reschedule and retry change only the tasks that they are for", async (t) => {
  const accepted = {
    cancel: ["waiting", "delayed", "failed"],
    reschedule: ["waiting", "delayed"],
    retry: ["failed"],
  };
  const expected = { cancel: "0011", reschedule: "0212", retry: "2111" };
  for (const [name, wanted] of Object.entries(accepted)) {
    const { ids, call, counts } = await withAllStates();
    const change = (id) => (name === "reschedule" ? call(name, id, 900_000) : call(name, id));
    for (const state of states) t.is(await change(ids[state]), wanted.includes(state), `${name} ${state}`);
    t.false(await change(999_999));
    t.is(await counts(), expected[name]);
  }
});

test("retrying all failed tasks of a name leaves those of another name in the same queue", async (t) => {
  const { ids, call } = await withAllStates();
  t.deepEqual([await call("retryAll", "job"), await call("retryAll", "job")], [1, 0]);
  t.deepEqual(
    [(await call("get", ids.failed)).status, (await call("get", ids.foreign)).status],
    ["waiting", "failed"],
  );
});

test("a caller learns that its task was cancelled or is late, and invalid arguments add no task", async (t) => {
  const { world, ask, begin } = await start();
  const call = (name, ...parts) => ask(({ tasks }) => tasks[name](...parts));
  for (const [name, ...parts] of [
    ["work", "job", {}],
    ["run", "job", 1, { onProgress: 1 }],
    ["run", "job", 1, null],
    ["search", { status: "done" }],
  ])
    await t.throwsAsync(call(name, ...parts), { name: "OptionError" });
  await t.throwsAsync(call("run", "job", "late", { timeoutMs: 300 }), {
    message: /job was not done within 300 ms/,
  });
  const cancelled = begin(({ tasks }) => tasks.run("job", "cancelled"));
  await world.runFor(100);
  const { tasks } = await call("search", { name: "job", status: "waiting" });
  t.deepEqual(
    tasks.map(({ input }) => input),
    ["cancelled", "late"],
  );
  await call("cancel", tasks[0].id);
  await world.runFor(100);
  t.is(cancelled.error.name, "TaskCancelledError");
});

test("a stored job that names a queue for replies runs, and stored replies expire", async (t) => {
  const { world, ask } = await start();
  const id = await ask(async ({ queues, tasks }) => {
    const replies = await queues.open("replies.n1", { ttlMs: 5_000, deadLetters: null });
    await replies.put({ epoch: 1, call: 1, output: "unread" });
    await tasks.work("job", ({ input, progress }) => progress(1) ?? input + 1);
    const put = (queue) =>
      queues.existing("job").put({ input: 1, replyTo: { queue, epoch: 1, call: 2 } }, { keep: true });
    await put("coterie.replies");
    return put("replies.n1");
  });
  t.is(await ask(({ tasks }) => tasks.result(id)), 2);
  await world.runFor(6_000);
  t.like(await ask(({ queues }) => queues.existing("replies.n1").counts()), { put: 1, ready: 0 });
  t.deepEqual((await ask(({ queues }) => queues.names())).toSorted(), ["job", "replies.n1"]);
});
