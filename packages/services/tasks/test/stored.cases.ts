// Listing and changing stored tasks, and what happens after a refusal.
import { BusyError, TimeoutError } from "@coterie/host";
import test from "ava";
import { Replies, ReplyQueue } from "../src/legacy/replies.ts";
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
  for (const state of states) {
    const { tasks } = await call("list", "job", { state });
    t.deepEqual(tasks, [{ ...(await call("inspect", ids[state])), dueInMs: tasks[0].dueInMs }]);
    t.is(tasks[0].dueInMs > 599_000, state === "delayed");
    t.like(tasks[0], { id: ids[state], name: "job", state });
    t.deepEqual(await call("list", "none", { state }), { tasks: [], next: undefined });
  }
  t.like(await call("inspect", ids.failed), { input: "fails", attempts: 1 });
  t.regex((await call("inspect", ids.failed)).error, /no/);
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
    [(await call("inspect", ids.failed)).state, (await call("inspect", ids.foreign)).state],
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
    ["list", "job", { state: "done" }],
  ])
    await t.throwsAsync(call(name, ...parts), { name: "OptionError" });
  await t.throwsAsync(call("run", "job", "late", { timeoutMs: 300 }), {
    message: /job was not done within 300 ms/,
  });
  const cancelled = begin(({ tasks }) => tasks.run("job", "cancelled"));
  await world.runFor(100);
  const { tasks } = await call("list", "job", { state: "waiting" });
  t.deepEqual(
    tasks.map(({ input }) => input),
    ["late", "cancelled"],
  );
  await call("cancel", tasks[1].id);
  await world.runFor(100);
  t.is(cancelled.error.name, "TaskCancelledError");
});

test("an output is sent again after errors that pass, and otherwise the caller is told why it is missing", async (t) => {
  const sentAfter = async (errors) => {
    const clock = { ms: 0, now: () => clock.ms, wake: (at, act) => act(Object.assign(clock, { ms: at })) };
    const sent = [];
    const put = async (reply) => {
      const error = "output" in reply && errors();
      if (error) throw error;
      sent.push("output" in reply ? "output" : "reason");
    };
    const [host, queues] = [{ id: "a", clock }, { open: async () => ({ put }) }];
    await new Replies(host, queues, new ReplyQueue(host, queues)).sendOutput({ queue: "replies.q" }, 1, {
      id: 7,
    });
    return sent.join();
  };
  const once =
    (...errors) =>
    () =>
      errors.shift();
  const unknown = Object.assign(new Error("lost"), { mayCommit: true });
  t.is(await sentAfter(once(new TimeoutError("slow"), new BusyError("busy"), unknown)), "output");
  t.is(await sentAfter(once(new Error("too large"))), "reason");
  t.is(await sentAfter(() => new BusyError("for ever")), "reason");
});
