// A user's program. The release check also compiles it against the tarballs of the client and of the cluster.
import {
  AccessDeniedError,
  type Client,
  defineObject,
  defineTask,
  defineWorkflow,
  LockTimeoutError,
  openCluster,
  runsOf,
  type Store,
  type TaskContext,
  TaskFailedError,
  type TasksHandle,
  TimeoutError,
  type WorkflowRun,
} from "@coterie/client";

const counter = defineObject({
  initial: { count: 0 },
  methods: { add: (object, by: number) => (object.state.count += by) },
});
const order = defineWorkflow({
  run: async (run: WorkflowRun, id: string) => run.step("pay", () => id.length),
});

export async function main(): Promise<void> {
  const client: Client = await openCluster({ url: "http://127.0.0.1:7200" });
  const { tasks, store }: { tasks: TasksHandle; store: Store } = await client.services(["tasks", "store"]);
  await tasks.work("email", ({ input }: TaskContext<{ to: string }>) => input.to);
  (await store.get("key"))?.revision satisfies number | undefined;

  const length = defineTask<string, number>("length");
  (await (await client.tasks()).run(length, "a")) satisfies number;
  // @ts-expect-error The task takes a string.
  await (await client.services(["tasks"])).tasks.add(length, 1);

  const objects = await client.objects({ counter, order });
  (await objects.get("counter", "a").add(1)) satisfies number;
  // @ts-expect-error The method takes a number.
  await objects.get("counter", "a").add("1");
  (await runsOf(objects).result("order", "a")) satisfies number;

  try {
    await tasks.run("email", { to: "ada@example.com" });
  } catch (error) {
    if (error instanceof TimeoutError || error instanceof AccessDeniedError)
      error.mayCommit satisfies boolean;
    if (error instanceof TaskFailedError || error instanceof LockTimeoutError) error.code satisfies string;
  }
  // @ts-expect-error Only a node can leave.
  await client.leave();
}
