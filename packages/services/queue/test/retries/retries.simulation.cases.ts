import { test } from "../support/roles.ts";
import { run } from "../support/two-nodes.ts";

const codeOf = (call) => call.catch(({ code, name }) => code ?? name);

test("the consumer's function chooses each retry delay, and its own failures affect no other message", (context) =>
  run(context, async ({ t, a, sleep, clock }) => {
    const queue = await a.open("q", { attemptsMax: 9, backoffMs: 250 });
    const starts = [];
    const delays = [5_000, "soon", undefined, Number.POSITIVE_INFINITY];
    queue.notify(
      () => {
        starts.push(clock.now());
        throw new Error("no");
      },
      {
        onError: ({ message }, { failures }) => (failures === 0 ? Promise.reject(message) : undefined),
        retryAfterMs: (_, { failures }) => delays[failures],
      },
    );
    const id = await queue.put("x");
    await sleep(10_000);
    t.deepEqual(
      starts.slice(1).map((at, i) => Math.floor((at - starts[i]) / 250) * 250),
      [5_000, 500, 1_000],
    );
    t.like(await a.inspect(id), { queue: "q.dead", reason: "no" });
  }));

test("a message has its own attempts, and its failure leaves a copy", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q", { attemptsMax: 2, backoffMs: 1, failureQueue: "failures" });
    const ids = [await queue.put("once", { attemptsMax: 1 }), await queue.put("often", { attemptsMax: 4 })];
    queue.notify(({ body }) => Promise.reject(new Error(`${body} fails`)), { onError() {} });
    await sleep(2_000);
    const { messages } = await a.existing("failures").list();
    t.deepEqual(
      messages.map(({ body, death, cause }) => [body, death.id, death.attempts, cause.message]),
      [
        ["once", ids[0], 1, "once fails"],
        ["often", ids[1], 4, "often fails"],
      ],
    );
    // The limit of the message would delete the dead letter.
    await (await a.existing("q.dead").get()).reject();
    t.like(await a.inspect(ids[0]), { queue: "q.dead", failures: 1 });
    for (const call of [queue.put("x", { attemptsMax: 0 }), a.open("q", { failureQueue: "q" })].map(codeOf))
      t.is(await call, "COTERIE_OPTION");
  }));

test("a flow continues when its failed child is retried", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q", { attemptsMax: 1 });
    let isMended = false;
    const done = [];
    const handle = ({ body, children }) => {
      if ((body === "bad" && !isMended) || children.some(({ isDone }) => !isDone)) throw new Error("fails");
      done.push([body, ...children.map(({ result }) => result)].join());
      return body;
    };
    queue.notify(handle, { onError() {} });
    const node = (body, ...children) => ({ queue: "q", body, key: "k", children });
    const ids = await a.putFlow(node("root", node("middle", node("good"), node("bad"))));
    await sleep(3_000);
    t.deepEqual(
      (await a.existing("q.dead").list()).messages.map(({ body }) => body),
      ["root", "middle", "bad"],
    );
    isMended = true;
    await a.existing("q.dead").move([ids[3]], "q");
    await sleep(3_000);
    t.deepEqual(done, ["good", "bad", "middle,good,bad", "root,middle"]);
  }));
