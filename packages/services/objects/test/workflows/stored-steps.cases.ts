// 9fe687ac has stored these runs while their work hung or failed. Each is named after the state of its last step.
import { readFileSync } from "node:fs";
import test from "ava";
import { defineWorkflow } from "../../src/workflows/index.ts";
import { readSteps, withStoredSteps } from "../../src/workflows/stored-steps.ts";
import { runsById } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

const stored: Record<string, string> = JSON.parse(
  readFileSync(new URL("../stored/open-runs.json", import.meta.url), "utf8"),
);
const storedRun = (id: string) => JSON.parse(stored[`$objects/data/flow/${id}\0`]!.split("\n")[1]!).run;

const states = {
  sleep: { state: "pending" },
  quarantined: { state: "quarantined" },
  running: { state: "running" },
  "backing-off": { state: "backing-off" },
  sending: { state: "sending" },
  sent: { state: "sent" },
  asked: { state: "running", stop: "asked" },
  cancelled: { state: "sent", stop: "cancelled" },
  overdue: { state: "pending", cleanupWait: "overdue" },
  over: { state: "running", cleanupWait: "over" },
};

test("each state of a step is read and written as flags", (t) => {
  for (const [id, expected] of Object.entries(states)) {
    const run = readSteps(storedRun(id));
    t.like(run.open.at(-1), { stop: undefined, cleanupWait: undefined, ...expected });
    run.open = run.open.map((step) =>
      Object.fromEntries(Object.entries(step).filter(([, value]) => value !== true)),
    );
    t.deepEqual(JSON.parse(JSON.stringify(withStoredSteps(run))), storedRun(id));
  }
});

test("a step whose state has not changed keeps its text, so a read needs no right to write", (t) => {
  const run = storedRun("sent");
  Object.assign(run.open[0], { mayBeSent: true, hasWarned: true, isFree: true });
  const text = JSON.stringify(run);
  t.is(readSteps(run).open[0].state, "sent");
  t.is(JSON.stringify(withStoredSteps(run)), text);
});

test("stored runs continue from each state, and repeat no step that has ended", async (t) => {
  const done: string[] = [];
  const flow = defineWorkflow({
    async run(run, how: string): Promise<unknown> {
      const step = (name: string) =>
        run.step(name, ({ attempt }) => done.push(`${how} ${name} ${attempt}`), { cleanup: name === "undo" });
      await step("first");
      if (how === "sleep") return run.sleep("pause", 500_000);
      if (how === "sent" || how === "cancelled") return run.child("child", "flow");
      if (how === "sending") return run.task("job", null, { timeoutMs: 500_000 }).catch(() => {});
      if (how === "over") return step("undo");
      return Promise.all([step("second"), how === "overdue" && step("undo")]);
    },
  });
  await using objects = await testObjects({ flow }, { now: 1_800_000_700_000, workWaitMs: 60_000 });
  await objects.store.txn({ do: Object.entries(stored).map(([put, value]) => ({ put, value })) });
  await objects.advance(10_000);
  t.deepEqual(done.sort(), [
    "backing-off second 2",
    "over undo 2",
    "overdue second 2",
    "overdue undo 1",
    "quarantined second 3",
    "running second 2",
  ]);
  const runs = await runsById(objects, "flow");
  for (const [id, step] of Object.entries(states))
    t.is(runs.find((run) => run.id === id)?.status, "stop" in step ? "cancelled" : "completed", id);
});
