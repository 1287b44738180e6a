import test, { type ExecutionContext } from "ava";
import { ObjectKeys } from "../../src/core/keys.ts";
import { Draft } from "../../src/core/storage/draft.ts";
import { decodeRecord, encodeRecord, noRecord } from "../../src/core/storage/record.ts";
import { defineWorkflow, eventStream } from "../../src/workflows/index.ts";
import { resultOf, streamOf } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

const shown = (event) =>
  event.type === "chunk"
    ? event.value
    : event.type === "gap"
      ? "gap"
      : `restart ${event.step} ${event.attempt}`;

async function started(t: ExecutionContext, run, options = {}) {
  const objects = await testObjects({ flow: defineWorkflow({ run, keepMs: 60_000 }) }, options);
  t.teardown(() => objects[Symbol.asyncDispose]());
  const flow = objects.get("flow", "1");
  await flow.start();
  const events = (after?: string) => Array.fromAsync(streamOf(objects, "flow", "1", { after }));
  return { objects, flow, events, read: async (after?: string) => (await events(after)).map(shown) };
}

test("streams: a reader gets chunks while the step runs, learns of a retry, and resumes at any cursor", async (t) => {
  const hasRead = Promise.withResolvers<void>();
  const { objects, read } = await started(t, async (run) => {
    const talk = async ({ write, attempt }) => {
      write(`a${attempt}`);
      write(new Date(attempt));
      await hasRead.promise;
      if (attempt === 1) throw new Error("cut off");
    };
    await run.step("talk", talk, { backoffMs: 0 });
    return run.step("talk", ({ write }) => write("b"));
  });
  const result = resultOf(objects, "flow", "1");
  const events = [];
  for await (const event of streamOf(objects, "flow", "1")) {
    events.push(event);
    hasRead.resolve();
  }
  const all = ["a1", new Date(1), "restart talk 2", "a2", new Date(2), "b"];
  t.deepEqual(events.map(shown), all);
  t.is(events.map(({ stepNumber }) => stepNumber).join(""), "000001");
  for (const [i, { cursor }] of events.entries()) t.deepEqual(await read(cursor), all.slice(i + 1));
  await result;
});

test("streams: many chunks share few commits", async (t) => {
  const { objects, read } = await started(t, (run) =>
    run.step("talk", async ({ write }) => {
      for (let i = 0; i < 5_000; i++) await write(i);
    }),
  );
  t.deepEqual(
    await read(),
    Array.from({ length: 5_000 }, (_, i) => i),
  );
  t.true(objects.metrics().objects_commits < 20);
});

test("streams: dropped chunks and the cursor of an earlier run are gaps", async (t) => {
  const { objects, flow, events, read } = await started(
    t,
    async (run) => {
      for (const chunk of "abcd") await run.step("talk", ({ write }) => write(chunk));
    },
    { broadcastsKept: 3 },
  );
  await resultOf(objects, "flow", "1");
  t.deepEqual(await read(), ["gap", "c", "d"]);
  const { cursor } = (await events()).at(-1);
  await objects.advance(60_000);
  await t.throwsAsync(read(), { code: "WORKFLOW_NOT_FOUND" });
  await flow.start();
  await resultOf(objects, "flow", "1");
  t.deepEqual(await read(cursor), ["gap", "gap", "c", "d"]);
  t.throws(() => streamOf(objects, "flow", "1", { after: "7" }), { name: "OptionError" });
});

test("streams: a retry of the run restarts the steps that it repeats, and a browser gets the end", async (t) => {
  let isBroken = true;
  const { objects, flow, read } = await started(t, async (run) => {
    for (const name of ["a", "b", "c"]) {
      const talk = ({ write }) => {
        write(name);
        if (name === "c" && isBroken) throw new Error("broken");
      };
      await run.step(name, talk, { attemptsMax: 1 });
    }
  });
  t.deepEqual(await read(), ["a", "b", "c"]);
  isBroken = false;
  await flow.retry({ from: "b" });
  t.deepEqual(await read(), ["a", "b", "c", "restart b 1", "restart c 1", "b", "c"]);
  const text = await eventStream(streamOf(objects, "flow", "1")).text();
  t.regex(
    text,
    /id: \S+\ndata: {"type":"chunk","value":"c".*\n\ndata: {"type":"end","status":"completed"}\n\n$/,
  );
});

test("streams: the end says whether the run has failed, was cancelled, or is unknown", async (t) => {
  const { objects, flow } = await started(t, (run) =>
    run.id === "1" ? run.waitForEvent("never") : Promise.reject(new Error("secret")),
  );
  const stream = streamOf(objects, "flow", "1");
  const [events] = await Promise.all([Array.fromAsync(stream), flow.cancel()]);
  t.deepEqual([events, stream.status], [[], "cancelled"]);
  const sent = () => eventStream(streamOf(objects, "flow", "2")).text();
  t.regex(await sent(), /"status":"unknown"/);
  await objects.get("flow", "2").start();
  t.is(await sent(), ':\n\ndata: {"type":"end","status":"failed"}\n\n');
});

test("streams: a run keeps its last 2 MiB, however many writes they take", (t) => {
  let record = noRecord;
  const write = (times: number): number => {
    for (let i = 0; i < times; i++) {
      const draft = new Draft(new ObjectKeys("p/", "flow", "1"), record, 1);
      const broadcasts = Array(8).fill("x".repeat(512));
      draft.apply(
        { ...record, state: "0", isAlarmNew: false, firstItem: 1, items: [], broadcasts },
        1_000,
        true,
      );
      record = decodeRecord(encodeRecord(draft.commit(0, true).record));
    }
    return record.b[2] - record.b[1] + 1;
  };
  t.is(write(512), 4_096);
  const kept = write(500);
  t.true(kept >= 4_096 && kept <= 4_608, `${kept} are kept`);
});

test("streams: a reader can leave while it waits", async (t) => {
  const { objects } = await started(t, (run) => run.waitForEvent("never"));
  const reader = streamOf(objects, "flow", "1")[Symbol.asyncIterator]();
  const next = reader.next();
  while (objects.metrics().objects_subscriptions === 0)
    await new Promise((resolve) => setTimeout(resolve, 1));
  await reader.return();
  t.deepEqual([(await next).done, objects.metrics().objects_subscriptions], [true, 0]);
});
