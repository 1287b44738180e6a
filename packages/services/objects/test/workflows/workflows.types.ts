// The package does not depend on @coterie/tasks, so only this file checks that the types fit.
import { defineTask, type TasksHandle } from "@coterie/tasks";
import { z } from "zod";
import type { Objects } from "../../src/index.ts";
import {
  defineWorkflow,
  runsOf,
  type WorkflowDefinition,
  type WorkflowFunction,
  type WorkflowOptions,
  type WorkflowRun,
  type WorkflowStep,
  type WorkflowTasks,
} from "../../src/workflows/index.ts";

export const fit = (tasks: TasksHandle): WorkflowTasks => tasks;

const email = defineTask<{ to: string }, number>("email");
const greet = defineWorkflow({
  input: z.object({ name: z.string(), times: z.number().default(2) }),
  run: async (_, { name, times }) => name.repeat(times),
  onFailure: ({ input }) => input.times.toFixed(),
});
const idle = defineWorkflow({ run: async (run) => run.continueAsNew() });

const counter = defineWorkflow({
  async run(run, count: number) {
    const sent: number = await run.task(email, { to: "ada" });
    const text: string = await run.child("greet", greet, { name: "ada" }, { key: "acme" });
    await run.child("idle", idle);
    await run.task<string>("resize", "rome.jpg");
    // @ts-expect-error The input has another field.
    await run.task(email, { too: "ada" });
    // @ts-expect-error The input is missing.
    await run.task(email);
    // @ts-expect-error The result is a string.
    (await run.child("greet", greet, { name: "ada" })).toFixed();
    // @ts-expect-error The name is a string.
    await run.child("greet", greet, { name: 5 });
    // @ts-expect-error The input is a number.
    if (count < 0) await run.continueAsNew("1");
    const answer: number = await run.step("ask", ({ postpone }) => (sent > 0 ? sent : postpone(1_000)));
    return count > 9 ? `${text} ${answer}` : run.continueAsNew(count + 1);
  },
});

const pause = (run: WorkflowRun): Promise<string> => run.waitForEvent("any");
const order = defineWorkflow({
  types: {} as { events: { paid: number; closed: undefined } },
  async run(run, _: string) {
    await pause(run);
    // @ts-expect-error There is no such event.
    await run.waitForEvent("payed");
    return (await run.waitForEvent("paid")).toFixed();
  },
});

export async function read(objects: Objects<{ order: typeof order; idle: typeof idle }>): Promise<string> {
  await objects.get("idle", "1").send("any", 5);
  await objects.get("order", "1").send("paid", 5);
  await objects.get("order", "1").send("closed");
  // @ts-expect-error There is no such event.
  await objects.get("order", "1").send("payed", 5);
  // @ts-expect-error The value is a number.
  await objects.get("order", "1").send("paid", "5");
  const runs = runsOf(objects);
  // @ts-expect-error There is no such workflow.
  runs.stream<string>("odrer", "1");
  // @ts-expect-error The output is a string.
  (await runs.get("order", "1"))?.output?.toFixed();
  return (await runs.result("order", "1")).trim();
}

const mail = defineTask("mail", { input: z.string(), onFailure: ({ input }) => input.trim() });
export const work = (tasks: TasksHandle): unknown =>
  tasks.work({ ...mail, onFailure() {} }, ({ input }) => tasks.add(mail, input.trim()));

const earlier: WorkflowFunction<string, number> = async (run: WorkflowRun, text) =>
  run.step("count", (_: WorkflowStep) => text.length);
const options: WorkflowOptions = { version: 2, earlier: { 1: earlier } };
export const kept: WorkflowDefinition<string, number> = defineWorkflow({ ...options, run: earlier });

export async function use(
  objects: Objects<{ greet: typeof greet; counter: typeof counter }>,
): Promise<string> {
  await objects.get("greet", "1").start({ name: "ada" }, { tags: ["new"] });
  // @ts-expect-error The name is missing.
  await objects.get("greet", "1").start({ times: 1 });
  // @ts-expect-error There is no such type.
  await runsOf(objects).search({ type: "gret" });
  const [found] = (await runsOf(objects).search({ status: "failed" })).runs;
  await objects.get(found!.type, found!.id).retry({ from: "ask" });
  for await (const event of runsOf(objects).stream<string>("counter", "1"))
    if (event.type === "chunk") return event.value;
  return runsOf(objects).result("counter", "1");
}
