import { test } from "../support/roles.ts";
import { run } from "../support/two-nodes.ts";

const codeOf = (call) => call.catch(({ code, name }) => code ?? name);

test("a cancelled message aborts its handler, keeps its key until the handler ends, and is not retried", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const queue = await a.open("q");
    const events = [];
    const handle = async ({ body, signal }) => {
      events.push(`${body} starts`);
      if (body !== "long") return;
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      await sleep(2_000);
      events.push(signal.reason.code);
      throw signal.reason;
    };
    (await b.open("q")).notify(handle, { concurrency: 2, onError: () => events.push("error") });
    const [long, , waiting] = await queue.putAll(["long", "next", "waiting"], { key: "k" });
    await sleep(3_000);
    t.deepEqual([await queue.cancel(waiting), await queue.cancel(long)], [true, true]);
    await sleep(10_000);
    t.deepEqual(events, ["long starts", "QUEUE_DELIVERY_CANCELLED", "next starts"]);
    t.like(await queue.counts(), { acknowledged: 1, refused: 0, died: 0, bytes: 0 });
    t.false(await queue.cancel(long));
  }));

test("a postponed message has no failure, even in a group that has just started", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q", { attemptsMax: 1 });
    await queue.put("x");
    for (let i = 0; i < 3; i++) {
      const message = await queue.get();
      t.is(await codeOf(message.requeue({ delayMs: Number.NaN })), "COTERIE_OPTION");
      await message.requeue({ delayMs: 5_000 });
      await sleep(4_000);
      t.is(await queue.poll(), null);
    }
    const { attempt, failures } = await queue.get();
    t.deepEqual([attempt, failures], [4, 0]);
  }));

test("a put replaces the waiting message with its id, but not one that has started", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const [queue, other] = [await a.open("q"), await b.open("q")];
    const debounced = { id: "save", replace: true, delayMs: 3_000 };
    const ids = [];
    for (const body of [1, 2, 3]) {
      ids.push(await queue.put(body, debounced));
      await sleep(2_000);
      t.is(await other.poll(), null);
    }
    const first = await other.get();
    t.deepEqual([first.body, ...ids], [3, first.id, first.id, first.id]);
    const second = await queue.put(4, debounced);
    await first.acknowledge();
    t.deepEqual(await a.putFlow({ queue: "q", body: 5, ...debounced }), [second]);
    t.like(await a.inspect(second), { body: 5 });
    t.not(second, first.id);
    t.is(await codeOf(queue.put(6, { replace: true })), "COTERIE_OPTION");
  }));

test("keys take turns, within their limits", (context) =>
  run(context, async ({ t, a, b, sleep, clock }) => {
    const queue = await a.open("q", { keyConcurrencyMax: 2 });
    await queue.putAll(Array(20).fill(0), { key: "big" });
    await queue.putAll([0, 0, 0]);
    await queue.putAll([0, 0, 0], { key: "small" });
    const order = [];
    for (let i = 0; i < 9; i++) {
      const message = await queue.get();
      order.push(message.key ?? "none");
      await message.acknowledge();
    }
    t.is(order.join(" "), "none big small none big small none big small");
    const held = [await queue.get(), await queue.get(), await queue.poll()];
    t.deepEqual(
      held.map((message) => message?.key),
      ["big", "big", undefined],
    );
    // A message that waits for its retry leaves its place to another.
    await held[0].reject({ retryAfterMs: 600_000 });
    t.is((await queue.poll()).key, "big");
    await a.open("q", { keyConcurrencyMax: 3 });
    t.is((await queue.poll()).key, "big");

    const limited = await a.open("limited", { keyRateMax: 2, keyRateWindowMs: 5_000 });
    for (const key of ["a", "b"]) await limited.putAll([0, 0, 0, 0, 0], { key });
    const [starts, since] = [{ a: [], b: [] }, clock.now()];
    (await b.open("limited")).notify(
      ({ key }) => void starts[key].push(Math.floor((clock.now() - since) / 5_000)),
    );
    await sleep(15_000);
    t.deepEqual(starts, { a: [0, 0, 1, 1, 2], b: [0, 0, 1, 1, 2] });
  }));
