// The compiler runs these tests: a line that `@ts-expect-error` marks must be refused, and all other lines must compile.
import * as v from "valibot";
import { z } from "zod";
import {
  defineTask,
  type HandlerOf,
  type TaskContext,
  type TaskDefinition,
  type TaskInput,
  type TasksHandle,
} from "../src/index.ts";

type Mail = { to: string; format?: "text" | "html" };
const email = defineTask<Mail, { sent: boolean }>("email", { attemptsMax: 3, priority: 1 });
const remind = defineTask("remind", {
  input: z.object({ at: z.string().transform((text) => new Date(text)), times: z.number().default(1) }),
  output: z.number(),
});
const resize = defineTask("resize", { input: v.object({ width: v.number() }), output: v.string() });

export async function accepted(tasks: TasksHandle): Promise<void> {
  await tasks.add(email, { to: "ada", format: "html" }, { delayMs: 5 });
  (await tasks.run(email, { to: "ada" })).sent satisfies boolean;
  (await tasks.run(remind, { at: "2030-01-01" })) satisfies number;
  (await tasks.runFlow(resize.with({ width: 1 }, { children: [email.with({ to: "ada" })] }))).length;
  await tasks.addAll([email.with({ to: "ada" }, { key: "a" }), { name: "other", input: 1 }]);
  tasks.every(email, "* * * * *", { to: "ada" });
  await tasks.work(email, async ({ input }) => ({ sent: input.to !== "" }));
  await tasks.work(remind, ({ input }) => input.at.getTime() * input.times);
  const handler: HandlerOf<typeof resize> = ({ input }) => input.width.toFixed();
  await tasks.work(resize, handler);
  await tasks.work(defineTask<null, void>("clean"), async () => {});
  (await tasks.search({ name: email, status: "failed" })).tasks[0]?.input satisfies Mail | undefined;
  await Promise.all([tasks.configure(email), tasks.pause(email), tasks.counts(remind)]);
  (await tasks.result(remind, 1)) satisfies number;
  (await tasks.get(email, 1))?.output?.sent satisfies boolean | undefined;
  (await tasks.search({ name: resize, tags: ["a"] })).tasks[0]?.input.width satisfies number | undefined;
  await tasks.search({ name: "resize" });
  await tasks.work(remind, new URL("file:///remind.js"), { onCompleted: ({ input }) => input.at.length });
  await tasks.work(remind, ({ attempt, postpone }) => (attempt > 1 ? 1 : postpone(1_000)));
  ({ width: 1 }) satisfies TaskInput<typeof resize>;
}

export async function generic<In, Out>(
  tasks: TasksHandle,
  task: TaskDefinition<In, Out>,
  input: In,
): Promise<Out> {
  await tasks.add(task, input);
  return tasks.run(task, input);
}

export async function byName<Name extends string, Value>(tasks: TasksHandle, name: Name, value: Value) {
  await tasks.add(name, value);
  await tasks.add<Mail>("email", { to: "ada" });
  await tasks.work("email", ({ input }: TaskContext<Mail>) => input.to);
  await tasks.work(name, ({ input }: TaskContext<Mail>) => input.to);
  await tasks.work<Mail, string>("email", ({ input }) => input.to);
  const claimed: number = await tasks.run("count", null);
  const claimedByName: number = await tasks.run(name, null);
  const add: (name: string, input: unknown) => Promise<number> = tasks.add.bind(tasks);
  const forward = (...args: Parameters<typeof tasks.add>) => tasks.add(...args);
  const fake: Pick<TasksHandle, "add"> = { add: async () => 1 };
  return [claimed, claimedByName, add, forward("a", 1), fake];
}

export async function refused(tasks: TasksHandle): Promise<void> {
  // @ts-expect-error A wrong name.
  await tasks.add(emial, { to: "ada" });
  // @ts-expect-error Not a definition.
  await tasks.add({ name: "emial" }, { to: "ada" });
  // @ts-expect-error A wrong field.
  await tasks.add(email, { too: 5 });
  // @ts-expect-error A missing field.
  await tasks.add(email, {});
  // @ts-expect-error A misspelled optional field.
  await tasks.add(email, { to: "ada", fromat: "text" });
  // @ts-expect-error The caller passes the schema's input, not its output.
  await tasks.run(remind, { at: new Date() });
  // @ts-expect-error A wrong input in a flow.
  resize.with({ width: "1" });
  // @ts-expect-error A wrong input of a schedule.
  tasks.every(email, "* * * * *", null);
  // @ts-expect-error A wrong use of the output.
  (await tasks.run(email, { to: "ada" })).id;
  // @ts-expect-error A wrong use of a result.
  (await tasks.result(remind, 1)).length;
  // @ts-expect-error Without a definition, the result is unknown.
  (await tasks.result(1)).length;
  // @ts-expect-error The caller cannot claim another output.
  const _claimed: string = await tasks.run(remind, { at: "" });
  // @ts-expect-error Nor that of a flow.
  const _ofFlow: number = await tasks.runFlow(resize.with({ width: 1 }));
  // @ts-expect-error A wrong output of the handler.
  await tasks.work(email, () => "sent");
  // @ts-expect-error The handler of another task.
  await tasks.work(email, ({ input }: TaskContext<{ width: number }>) => ({ sent: input.width > 0 }));
  // @ts-expect-error The schema contradicts the type.
  defineTask<Mail>("email", { input: z.object({ to: z.number() }) });
  // @ts-expect-error A function cannot be stored.
  await tasks.add(defineTask<{ done(): void }>("call"), { done() {} });
  // @ts-expect-error Nor by name.
  await tasks.add("call", { done() {} });
}

export function schedulesWithoutInput(handle: TasksHandle): void {
  handle.every(defineTask<void>("sweep"), "* * * * *");
  handle.every("sweep", "* * * * *");
  // @ts-expect-error This job needs an input.
  handle.every(defineTask<{ to: string }>("mail"), "* * * * *");
}
