import { test } from "./support/roles.ts";
import { run } from "./support/two-nodes.ts";

const bodies = ({ messages }) => messages.map(({ body }) => body);

test("a paused queue delivers nothing on any node until it is resumed", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const queue = await a.open("q");
    const seen = [];
    (await b.open("q")).notify(({ body }) => void seen.push(body));
    await queue.pause();
    await queue.put("x");
    await sleep(2_000);
    const counts = await b.existing("q").counts();
    t.like(counts, { isPaused: true, ready: 1, consumers: 1 });
    const { oldestAgeMs } = await queue.counts();
    t.true(oldestAgeMs >= 2_000 && oldestAgeMs < 3_000);
    t.deepEqual(seen, []);
    await queue.resume();
    await sleep(500);
    t.deepEqual(seen, ["x"]);
    t.like(await queue.counts(), { isPaused: false, oldestAgeMs: undefined });
  }));

test("single messages can be listed, inspected, rescheduled, retried and deleted", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q", { attemptsMax: 2, backoffMs: 60_000 });
    const [held, ...blocked] = await queue.putAll(["k1", "k2", "k3"], { key: "a:b\n" });
    const bad = await queue.put("bad", { priority: -1 });
    await queue.get();
    await (await queue.get()).reject({ reason: "no such address" });
    // The estimate of the log time lags by the duration of the last commit.
    await sleep(2_100);
    t.like(await a.inspect(held), { state: "held", heldBy: a.log.status().id, body: "k1" });
    const { dueInMs, ...info } = await a.inspect(bad);
    t.like(info, { state: "delayed", failures: 1, reason: "no such address" });
    t.true(dueInMs > 57_000 && dueInMs <= 58_000);
    const first = await queue.list({ state: ["blocked", "delayed"], limit: 2 });
    t.deepEqual(bodies(first), ["bad", "k2"]);
    t.deepEqual(await queue.delete([held, blocked[0], 99]), [blocked[0]]);
    t.deepEqual(bodies(await queue.list({ state: ["blocked", "delayed"], after: first.next })), ["k3"]);
    t.false(await queue.reschedule(held, 0));
    t.true(await queue.reschedule(bad, 0));
    await (await queue.poll()).reject({ reason: "still bad" });
    t.like(await a.inspect(bad), { queue: "q.dead", reason: "still bad" });
    t.deepEqual(await a.existing("q.dead").move([bad], "q"), [bad]);
    t.like(await a.inspect(bad), { queue: "q", state: "ready", failures: 0, death: undefined });
    for (const call of [
      () => queue.list({ after: "nonsense" }),
      () => queue.list({ state: "dead" }),
      () => queue.list({ limit: 1_001 }),
      () => queue.delete(bad),
      () => queue.delete(["1"]),
      () => queue.reschedule(bad, Number.NaN),
    ])
      t.is(await call().catch(({ name }) => name), "OptionError");
  }));

test("queues are listed in pages, and reading creates none", (context) =>
  run(context, async ({ t, a }) => {
    for (const name of ["e1", "d1", "x", "c1", "b1", "f1", "a1"]) await a.open(name, { attemptsMax: 2 });
    const none = a.existing("none1");
    for (const call of [() => none.counts(), () => none.list(), () => none.pause()])
      t.is(await call().catch(({ code }) => code), "QUEUE_NONE");
    const pages = [];
    for (let after = ""; after !== undefined;) {
      const { queues, next } = await a.list({ after, limit: 2, search: "1" });
      pages.push(queues.map(({ name }) => name).join());
      after = next;
    }
    t.deepEqual(pages, ["a1,b1", "c1,d1", "e1,f1"]);
    t.like(await a.existing("x").options(), { attemptsMax: 2, deadLetters: "x.dead", subjects: [] });
  }));

test("a consumer that closes within a limit interrupts its handlers, and their messages do not fail", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q", { attemptsMax: 1 });
    const [, slow] = await queue.putAll([500, 50_000]);
    const reasons = [];
    const handle = async ({ body, signal }) => {
      await new Promise((resolve, reject) => {
        sleep(body).then(resolve);
        signal.addEventListener("abort", () => reasons.push(signal.reason.name) && reject(signal.reason));
      });
    };
    const consumer = queue.notify(handle, { concurrency: 2, onError: () => t.fail() });
    await sleep(300);
    await consumer.close({ timeoutMs: 1_000 });
    await sleep(100);
    t.deepEqual(reasons, ["StoppedError"]);
    t.like(await queue.counts(), { acknowledged: 1, refused: 0, ready: 1, held: 0, consumers: 0 });
    t.like(await a.inspect(slow), { state: "ready", failures: 0 });
  }));
