// The compiler runs these tests: a line that `@ts-expect-error` marks must be refused, and all other lines must compile.
import type { TasksHandle as Tasks } from "@coterie/tasks";
import test from "ava";
import { defineObject, type Objects, type Stub } from "../../src/index.ts";
import { defineWorkflow, type WorkflowRun, type WorkflowStep } from "../../src/workflows/index.ts";

declare const brand: unique symbol;
declare function a<Value>(): Value;
declare function overloaded(): string;
declare function overloaded(step: WorkflowStep): number;

class Account {
  balance = 0;
  close(): void {}
}
interface Order {
  readonly id: string & { readonly [brand]: "order" };
  readonly at: Date;
  readonly lines: readonly { price: bigint; tags: ReadonlySet<string>; photo: Buffer }[];
  readonly related: Map<string, Order>;
  readonly parent: Order | null;
  readonly __brand: typeof brand;
  onChange?(): void;
}
type Json = string | number | boolean | null | Json[] | { [key: string]: Json };
type Frozen<Value> = { readonly [Key in keyof Value]: Frozen<Value[Key]> };
type Growing<Value> = { value: Value; next: Growing<Value[]> };
type Loose = ReturnType<typeof JSON.parse>;

async function accepted(run: WorkflowRun, tasks: Tasks): Promise<void> {
  (await run.step("a", async () => a<Order>())) satisfies Order;
  (await run.step("a", ({ idempotencyKey: key }) => ({ key, at: new Date() }))) satisfies {
    key: string;
    at: Date;
  };
  (await run.step<"x" | "y">("a", () => "x")) satisfies "x" | "y";
  (await run.step("a", overloaded)) satisfies number;
  (await run.step("a", () => a<Loose>())).anything;
  await run.step("a", async () => {});
  await run.step("a", () => a<never>());
  await run.step("a", () => a<PromiseLike<number> & { where(): void }>());
  await run.step("a", () => ({ a: a<unknown>(), b: a<Loose>(), c: a<object>(), d: a<Json>() }));
  await run.step("a", () => ({ a: a<Frozen<Order>>(), b: a<Growing<1>>(), c: a<Iterable<string>>() }));
  await run.step("a", () => ({ a: a<string | URL>(), b: a<{ toString(): string }>(), c: [] }));
  await run.step("a", () => a<{ name: string; message: string; stack?: string; cause?: unknown }>());
  (await run.task<number>("a", a<Order>())) satisfies number;
  (await run.task("a")) satisfies unknown;
  const sum: number = await run.child("a", "b", undefined);
  await tasks.add("a", undefined);
  await tasks.add("a", null);
  await tasks.add("a", a<unknown>());
  await tasks.add("a", a<Order | undefined>());
  (await tasks.run<string>("a", { sum })) satisfies string;
  // Without a caller that waits, the output of a task is not stored.
  await tasks.work("a", () => a<Response>());
}

async function generic<Value, Row extends { id: string }, Work extends () => Promise<unknown>>(
  run: WorkflowRun,
  tasks: Tasks,
  work: () => Promise<Value>,
  [value, row, anyWork]: [Value, Row, Work],
): Promise<[Value, { row: Row; values: Value[] }, Value, Value]> {
  await run.step("a", anyWork);
  await run.step("a", () => a<Partial<Row> | Row[keyof Row] | Map<string, Value>>());
  await run.task("a", value);
  await tasks.add("a", value);
  await tasks.run("a", { ...row, value });
  tasks.every("a", "* * * * *", row);
  defineWorkflow({ run: async (_, input: Row) => ({ input, value }) });
  defineWorkflow<Row, Value>({ run: work });
  const box = defineObject({
    initial: { value },
    methods: { swap: ({ state }, next: Value) => ([state.value, next] as const)[0] },
  });
  defineObject({ initial: value, methods: {} });
  return [
    await run.step("a", work),
    await run.step("a", async () => ({ row, values: [await work()] })),
    await run.step<Value>("a", () => value),
    await a<Stub<typeof box>>().swap(value),
  ];
}

function fakes(run: WorkflowRun, tasks: Tasks): unknown {
  const step: <Result>(name: string, work: (step: WorkflowStep) => Promise<Result>) => Promise<Result> =
    run.step;
  const add: (name: string, input: unknown) => Promise<number> = tasks.add.bind(tasks);
  const forward = (...args: Parameters<Tasks["add"]>) => tasks.add(...args);
  const fakeRun: Pick<WorkflowRun, "step"> = { step: async (_, work) => work(a()) };
  const fakeTasks: Pick<Tasks, "add"> = { add: async (_, input) => (input as { id: number }).id };
  return [step, add, forward("a", 1), fakeRun, fakeTasks];
}

async function refused(run: WorkflowRun, tasks: Tasks): Promise<void> {
  // @ts-expect-error
  await run.step("a", () => fetch("/"));
  // @ts-expect-error
  await run.step("a", async ({ idempotencyKey: key }) => ({ key, accounts: [new Account()] }));
  // @ts-expect-error
  await run.step("a", async () => a<Account | null>());
  // @ts-expect-error
  await run.step("a", () => ({ forgotten: Promise.resolve(1) }));
  // @ts-expect-error
  await run.step("a", () => new Map([["a", /a/]]));
  // @ts-expect-error
  await run.step<symbol>("a", () => Symbol());
  // @ts-expect-error
  await run.task("a", new WeakMap());
  // @ts-expect-error
  await run.child("a", "b", new Float32Array());
  // @ts-expect-error
  await tasks.add("a", { link: new URL("a:b") });
  // @ts-expect-error
  await tasks.run("a", { done: () => {} });
  // @ts-expect-error
  tasks.every("a", "* * * * *", new Set([new Account()]));
  // @ts-expect-error
  defineWorkflow({ run: async (_, account: Account) => account.balance });
  // @ts-expect-error
  defineWorkflow({ run: async (run) => ({ run }) });
  // @ts-expect-error
  defineObject({ initial: { accounts: {} as Record<string, Account> }, methods: {} });
  // @ts-expect-error
  defineObject({ initial: {}, types: {} as { message: Account }, methods: {} });
  const bank = defineObject({
    initial: {},
    methods: {
      open: async () => new Account(),
      visit: (_, name: string, visitor: (name: string) => void) => visitor(name),
      sum: (_, ...amounts: bigint[]) => amounts.length,
    },
  });
  const stub = a<Objects<{ bank: typeof bank }>>().get("bank", "a");
  await stub.sum(1n, 2n);
  // @ts-expect-error
  await stub.open();
  // @ts-expect-error
  await stub.visit("ada", () => {});
}

test("TypeScript refuses values that cannot be stored, and accepts generic code", (t) => {
  t.is([accepted, generic, fakes, refused].length, 4);
});
