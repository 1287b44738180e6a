import { test } from "../support/roles.ts";
import { run } from "../support/two-nodes.ts";

const bodies = ({ messages }) => messages.map(({ body }) => body);
const errorOf = (promise) =>
  promise.then(
    () => ({}),
    ({ name, code, message }) => ({ name, code, message }),
  );
const shown = ({ type, value, attempt }) => (type === "chunk" ? value : `${type} ${attempt ?? ""}`.trim());

test("a message has one life, with all attempts, through a failure and a retry", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const queue = await a.open("q", { attemptsMax: 2, backoffMs: 1_000 });
    const id = await queue.put({ to: "ada" }, { keep: true, tags: ["order:7"], key: "k" });
    const life = () => b.history.get(id);
    t.like(await life(), { id, queue: "q", state: "waiting", body: { to: "ada" }, key: "k", attempts: [] });
    const first = await queue.get();
    t.true(await first.report({ progress: { percent: 10 } }));
    t.like(await life(), { state: "held", progress: { percent: 10 }, attempts: [{ outcome: "running" }] });
    await sleep(300);
    await first.reject({ reason: "no route", cause: new RangeError("too far") });
    t.false(await first.report({ progress: 11 }));
    t.like(await life(), { state: "delayed", reason: "no route" });
    await (await queue.get()).requeue();
    const failing = b.history.waitFor(id);
    await (await queue.get()).reject({ reason: "again" });
    t.like(await failing, { state: "failed", queue: "q", reason: "again", attempt: 3 });
    await a.existing("q.dead").move([id], "q");
    t.like(await errorOf(b.history.waitFor(id, { timeoutMs: 500 })), { name: "TimeoutError" });
    const ending = b.history.waitFor(id);
    await (await queue.get()).acknowledge({ result: new Set([1]) });
    const done = await ending;
    t.deepEqual(done, await life());
    t.like(done, { state: "done", result: new Set([1]), tags: ["order:7"], progress: { percent: 10 } });
    t.deepEqual(
      done.attempts.map(({ attempt, outcome }) => `${attempt} ${outcome}`),
      ["1 failed", "2 requeued", "3 failed", "4 done"],
    );
    const [{ cause, startedAt, endedAt, worker }] = done.attempts;
    t.like(cause, { name: "RangeError", message: "too far" });
    t.regex(cause.stack, /history\.simulation/);
    t.true(done.putAt <= startedAt && endedAt - startedAt >= 300 && endedAt < done.endedAt);
    t.is(done.attempts[3].worker, worker);
    t.is(await a.inspect(id), null);
  }));

test("a queue keeps ended messages by age and count, and a plain queue keeps none", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const plain = await a.open("plain");
    const id = await plain.put("x");
    const waiting = a.history.waitFor(id);
    await (await plain.get()).acknowledge();
    t.is(await waiting, null);
    const queue = await a.open("q", { keepMs: 5_000, keepMax: 3 });
    const ids = await queue.putAll([1, 2, 3, 4]);
    await queue.put("short", { ttlMs: 100, keepMs: 2_000, keep: true });
    await queue.delete(ids);
    await sleep(500);
    const states = async () =>
      (await a.history.search()).messages.map(({ body, state }) => `${body} ${state}`);
    t.deepEqual(await states(), ["short expired", "4 cancelled", "3 cancelled"]);
    t.is(await a.history.get(ids[1]), null);
    await sleep(2_000);
    t.deepEqual(await states(), ["4 cancelled", "3 cancelled"]);
    await sleep(3_000);
    t.deepEqual(await states(), []);
    t.like(await queue.options(), { keepMs: 5_000, keepMax: 3 });
  }));

test("a search finds queued and ended messages by queue, state, tags and time, in pages", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const queue = await a.open("q", { keepMs: 60_000, attemptsMax: 1 });
    await queue.put("done", { tags: ["x"] });
    await queue.put("failed", { tags: ["x", "y"] });
    await sleep(1_000);
    const middle = (await a.history.get(await queue.put("held", { tags: ["y"] }))).putAt;
    await queue.put("delayed", { delayMs: 50_000 });
    await queue.put("waiting", { tags: ["x", "y"] });
    await (await a.open("other")).put("plain", { tags: ["x"] });
    await (await queue.get()).acknowledge();
    await (await queue.get()).reject();
    await queue.get();
    const found = async (filter) => bodies(await b.history.search(filter));
    for (const state of ["done", "failed", "held", "delayed", "waiting"])
      t.deepEqual(await found({ queue: "q", state }), [state]);
    t.deepEqual(await found({ tags: ["x"] }), ["plain", "waiting", "failed", "done"]);
    t.deepEqual(await found({ tags: ["x", "y"], state: ["failed", "done"] }), ["failed"]);
    t.deepEqual(await found({ since: middle }), ["waiting", "delayed", "held"]);
    t.deepEqual(await found({ until: middle }), ["failed", "done"]);
    const first = await b.history.search({ limit: 3 });
    const second = await b.history.search({ limit: 2, after: first.next });
    t.deepEqual([bodies(second), second.next], [["failed", "done"], undefined]);
    for (const bad of [{ state: "ready" }, { tags: "x" }, { since: 5 }, { after: "x" }, { limit: 0 }])
      t.like(await errorOf(b.history.search(bad)), { name: "OptionError" });
    t.like(await errorOf(queue.put("x", { tags: ["x".repeat(101)] })), { name: "OptionError" });
  }));

test("a reader follows a stream through a retry, and can resume it", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const queue = await a.open("q", { backoffMs: 0 });
    const id = await queue.put("x");
    const reading = Array.fromAsync(b.history.read(id));
    const first = await queue.get();
    void first.report({ chunks: ["a"] });
    void first.report({ chunks: ["b", "c"] });
    await first.reject();
    const second = await queue.get();
    await sleep(100);
    t.like(await errorOf(second.report({ chunks: [new Uint8Array(2 ** 21)] })), { name: "OptionError" });
    void second.report({ chunks: ["d"] });
    await second.acknowledge();
    const events = await reading;
    t.deepEqual(events.map(shown), ["a", "b", "c", "restart 2", "d"]);
    t.deepEqual(await Array.fromAsync(a.history.read(id, { after: events[1].cursor })), events.slice(2));
    t.like(await errorOf(Array.fromAsync(a.history.read(id, { after: "99" }))), { name: "OptionError" });
    t.like(await errorOf(Array.fromAsync(b.history.read(id + 1))), { code: "QUEUE_NO_MESSAGE" });
  }));

test("a wait ends with its signal, and when the queues close", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const id = await (await a.open("q")).put("x");
    const stop = new AbortController();
    const aborted = errorOf(b.history.waitFor(id, { signal: stop.signal }));
    const closed = errorOf(Array.fromAsync(b.history.read(id)));
    await sleep(500);
    stop.abort(new Error("enough"));
    t.like(await aborted, { message: "enough" });
    await b.close();
    t.like(await closed, { name: "StoppedError" });
  }));
