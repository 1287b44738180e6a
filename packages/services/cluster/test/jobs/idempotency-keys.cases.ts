import { defineWorkflow } from "@coterie/objects/workflows";
import { defineTask } from "@coterie/tasks";
import test from "ava";
import { testCluster } from "../../src/testing/index.ts";

const start = () => testCluster({ now: Date.UTC(2030, 0, 1, 0, 30), onWarning() {} });

test("two clusters that do the same at the same time have different idempotency keys [slow]", async (t) => {
  const keys: string[] = [];
  const note = ({ idempotencyKey }): void => void keys.push(idempotencyKey);
  for (let i = 0; i < 2; i++) {
    await using cluster = await start();
    const tasks = await cluster.tasks();
    await tasks.work("job", note);
    await tasks.add("job", null);
    await tasks.run("job", null);
    await tasks.addAll([{ name: "job", input: null, children: [{ name: "job", input: null }] }]);
    tasks.every("job", "0 * * * *", null);
    const objects = await cluster.objects({
      order: defineWorkflow({ run: (run) => run.step("charge", note) }),
    });
    await objects.get("order", "1").start(null);
    await cluster.advance(3_600_000);
  }
  t.is(new Set(keys).size, 12);
  for (const key of keys) t.regex(key, /^[0-9a-f]{32}$/);
});

for (const hasKey of [true, false])
  test(`a job ${hasKey ? "with" : "without"} a stored key keeps its key in attempts, retries and its hook, but not if it is replaced`, async (t) => {
    await using cluster = await start();
    const tasks = await cluster.tasks();
    const queue = await (await cluster.queues()).open("job", { attemptsMax: 2, backoffMs: 1_000 });
    const options = { id: "one", replace: true };
    const add = (input) => (hasKey ? tasks.add("job", input, options) : queue.put({ input }, options));
    const keys: string[] = [];
    const note = ({ idempotencyKey }): void => void keys.push(idempotencyKey);
    const fail = (task): never => {
      note(task);
      throw new Error("declined");
    };
    await tasks.work(defineTask("job", { onFailure: note }), fail);
    const id = await add(1);
    await cluster.advance(100);
    t.is(await add(2), id);
    await cluster.advance(10_000);
    await tasks.retry(id);
    await cluster.advance(10_000);
    t.not(keys[0], keys[1]);
    t.deepEqual(keys.slice(1), Array(6).fill(keys[1]));
  });
