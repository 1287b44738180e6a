import { test, testOnNodes } from "../support/roles.ts";
import { run } from "../support/two-nodes.ts";

const codeOf = (promise) =>
  promise.then(
    () => "none",
    ({ code }) => code,
  );

test("a holder that exceeds holdMsMax is told, and its late acknowledgement is refused", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    await a.open("q", { holdMsMax: 1_000, backoffMs: 60_000 });
    for (const node of [a, b]) {
      const queue = await node.open("q");
      await queue.putAll(["late", "in time"]);
      const [late, timely] = [await queue.get(), await queue.get()];
      await timely.acknowledge();
      await sleep(1_500);
      t.is(late.signal.reason?.code, "QUEUE_DELIVERY_LOST");
      t.regex(late.signal.reason.message, /has ended: it exceeded the queue's time limit, holdMsMax/);
      t.false(timely.signal.aborted);
      t.is(await codeOf(late.acknowledge()), "QUEUE_DELIVERY_LOST");
    }
  }));

test("an acknowledgement that reaches the group after the time limit is refused", (context) =>
  run(context, async ({ t, a, b, sleep, world, member }) => {
    await (await a.open("q", { holdMsMax: 1_000, backoffMs: 60_000 })).put("x");
    const message = await (await b.open("q")).get();
    const heal = world.partition([member], ["n2"]);
    const code = codeOf(message.acknowledge({ timeoutMs: 30_000 }));
    await sleep(1_500);
    heal();
    t.is(await code, "QUEUE_DELIVERY_LOST");
  }));

test("messages behind a hung handler or in a prefetch do not fail, and other consumers get them", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const queue = await a.open("q", { holdMsMax: 1_000, attemptsMax: 1 });
    const done = [];
    const handle = async ({ body }) => {
      await sleep(body === "hangs" ? 20_000 : 600);
      done.push(body);
    };
    queue.notify(handle, { prefetch: 10 });
    await queue.putAll([1, 2, "hangs", 3, 4]);
    await sleep(5_000);
    t.deepEqual(done, [1, 2]);
    const other = (await b.open("q")).notify(handle);
    await sleep(1_500);
    t.deepEqual(done, [1, 2, 3, 4]);
    await other.close();
    await queue.put(5);
    await sleep(20_000);
    t.deepEqual(done, [1, 2, 3, 4, 5, "hangs"]);
    t.like(await queue.counts(), { acknowledged: 5, refused: 1 });
  }));

test("the other handlers of a consumer continue while one hangs", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q", { holdMsMax: 1_000, attemptsMax: 1 });
    queue.notify(({ body }) => sleep(body === "hangs" ? 50_000 : 900), { concurrency: 2 });
    await queue.putAll(["hangs", 1, 2, 3, 4, 5]);
    await sleep(8_000);
    t.like(await queue.counts(), { acknowledged: 5, refused: 1 });
  }));

test("a loop continues after a step that took too long", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q", { holdMsMax: 1_000, backoffMs: 0 });
    await queue.put("x");
    for await (const { attempt, acknowledge } of queue) {
      if (attempt === 1) await sleep(2_000);
      else {
        await acknowledge();
        break;
      }
    }
    t.like(await queue.counts(), { acknowledged: 1, refused: 1 });
  }));

test("closing waits for handlers, then interrupts the rest and requeues them without a failure", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const queue = await b.open("q");
    await queue.putAll(["taken", 1_000, 50_000, 1]);
    const taken = await queue.get();
    const signals = [];
    const handle = async ({ body, signal }) => {
      signals.push(signal);
      await sleep(body);
      await queue.put("follow-up");
    };
    queue.notify(handle, { concurrency: 2 });
    const waiting = codeOf((await b.open("empty")).get());
    await sleep(500);
    const closed = b.close({ timeoutMs: 3_000 });
    await sleep(2_900);
    t.false([taken.signal, ...signals].some(({ aborted }) => aborted));
    await closed;
    t.deepEqual(
      [taken.signal, ...signals].map(({ aborted }) => aborted),
      [true, false, true],
    );
    t.is(await waiting, "COTERIE_STOPPED");
    t.is(await codeOf(taken.acknowledge()), "QUEUE_DELIVERY_LOST");
    const { messages } = await a.existing("q").list({ state: "ready" });
    t.deepEqual(
      messages.map(({ body, failures }) => `${body}:${failures}`),
      ["taken:0", "50000:0", "1:0", "follow-up:0"],
    );
  }));

test("limits on concurrency and rate hold for all nodes together", (context) =>
  run(context, async ({ t, a, b, sleep, clock }) => {
    const queue = await a.open("q", { concurrencyMax: 3 });
    let [running, most] = [0, 0];
    const starts = [];
    const handle = async ({ body }) => {
      most = Math.max(most, ++running);
      starts.push(clock.now());
      await sleep(body);
      running--;
    };
    for (const node of [a, b]) (await node.open("q")).notify(handle, { concurrency: 2, prefetch: 10 });
    await sleep(1_000);
    await queue.putAll(Array(12).fill(500));
    await sleep(4_000);
    t.deepEqual([most, starts.splice(0).length], [3, 12]);
    await a.open("q", { concurrencyMax: Number.POSITIVE_INFINITY, rateMax: 4, rateWindowMs: 2_000 });
    await queue.putAll(Array(20).fill(0));
    await sleep(5_000);
    t.is(starts.length, 12);
    await a.open("q", { rateMax: Number.POSITIVE_INFINITY });
    await sleep(500);
    t.is(starts.length, 20);
  }));

test("with ageing, a message of low priority is reached although urgent ones keep coming", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q");
    await queue.put("ordinary");
    await a.open("q", { ageingMs: 1_000 });
    const seen = [];
    for (let i = 0; i < 5; i++) {
      await queue.put("urgent", { priority: 2 });
      const message = await queue.get();
      seen.push(message.body);
      await message.acknowledge();
      await sleep(700);
    }
    t.deepEqual(seen, ["urgent", "urgent", "urgent", "ordinary", "urgent"]);
  }));

test("a parent waits for its children, and gets their outcomes in order", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const [parts, sums] = [await a.open("parts", { attemptsMax: 1 }), await b.open("sums")];
    const part = (body, more) => ({ queue: "parts", body, ...more });
    const children = [
      part(7, { delayMs: 2_000 }),
      part("fails"),
      part("odd"),
      part("large"),
      part(0, { delayMs: 50_000 }),
    ];
    const flow = { queue: "sums", body: "sum", key: "k", children };
    const ids = await b.putFlow(flow, { id: "once" });
    t.deepEqual(await a.putFlow([{ ...flow, id: "once" }]), ids);
    t.is(await codeOf(a.putFlow([part(1), { queue: "none", body: 1 }])), "QUEUE_NONE");
    const results = { odd: () => {}, large: "x".repeat(300_000) };
    parts.notify(
      ({ body }) => (body === "fails" ? Promise.reject(new Error("no")) : (results[body] ?? body)),
      { onError() {} },
    );
    await sums.put("same key", { key: "k" });
    await (await sums.get()).acknowledge();
    await sleep(3_000);
    t.like(await a.inspect(ids[0]), { state: "blocked", childrenLeft: 1 });
    t.is(await sums.poll(), null);
    await parts.delete([ids.at(-1)]);
    const outcomes = (await sums.get()).children;
    t.deepEqual(
      outcomes.map(({ id }) => id),
      ids.slice(1),
    );
    t.like(outcomes, [
      { isDone: true, result: 7, reason: undefined },
      { isDone: false, reason: "no" },
      { isDone: true, result: undefined },
      { isDone: true, result: undefined },
      { isDone: false, reason: "deleted" },
    ]);
    t.true(outcomes[2].reason.length > 0 && outcomes[3].reason.includes("bytes"));
    t.like(await parts.counts(), { put: 5, acknowledged: 3 });
  }));

test("an id is remembered while its message waits, and for rememberMs after the put", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    await a.open("q", { rememberMs: 100 });
    const queue = await b.open("q");
    const first = await queue.put("x", { id: "x" });
    for (const id of ["y", "z"]) {
      await sleep(1_000);
      await queue.put(id, { id });
    }
    t.is(await queue.put("x", { id: "x" }), first);
    await (await queue.get()).acknowledge();
    t.not(await queue.put("x", { id: "x" }), first);
  }));

test("with keyOrder due, a delayed message holds back no others of its key, and overlaps with none", (context) =>
  run(context, async ({ t, a, sleep, clock }) => {
    const queue = await a.open("q");
    await queue.put("reminder", { key: "k", at: new Date(clock.wall() + 2_000), keyOrder: "due" });
    const postponed = await queue.put("postponed", { key: "k" });
    await queue.put("password", { key: "k" });
    await queue.put("other", { key: "l", delayMs: 50_000 });
    await queue.put("behind the other", { key: "l" });
    await queue.reschedule(postponed, 40_000, { keyOrder: "due" });
    const password = await queue.poll();
    await sleep(3_000);
    t.is(await queue.poll(), null);
    await password.acknowledge();
    t.deepEqual([password.body, (await queue.poll()).body], ["password", "reminder"]);
    t.deepEqual(
      (await queue.list({ key: "k" })).messages.map(({ state }) => state),
      ["held", "delayed"],
    );
  }));

test("many calls that open a new queue share one command", (context) =>
  run(context, async ({ t, a }) => {
    // The group upgrades itself after its first command.
    for (const name of ["first", "second"]) await a.open(name);
    const before = a.log.status().lastIndex;
    await Promise.all(Array.from({ length: 50 }, (_, i) => a.open("q", i % 2 ? {} : { timeoutMs: 5_000 })));
    t.is(a.log.status().lastIndex, before + 1);
  }));

testOnNodes("an acknowledgement shares its disk write with the next put or get", (context) =>
  run(context, async ({ t, a }) => {
    const queue = await a.open("q");
    const syncsOf = async (act) => {
      const before = a.metrics().disk_syncs_total;
      await act();
      return a.metrics().disk_syncs_total - before;
    };
    for (const body of [1, 2, 3]) await queue.put(body);
    for (const next of [() => queue.put(4), () => queue.get()]) {
      const acknowledged = (await queue.get()).acknowledge();
      // The next call comes later in the same turn of the event loop.
      for (let i = 0; i < 20; i++) await null;
      const syncs = await syncsOf(() => Promise.all([acknowledged, next()]));
      t.is(syncs, 1);
    }
    t.like(await queue.counts(), { acknowledged: 2 });
  }),
);
