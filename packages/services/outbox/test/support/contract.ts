// What an outbox does on every database.
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "@coterie/cluster";
import { until } from "@coterie/test-support";
import { trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import test from "ava";
import type { Services } from "../../src/index.ts";

const cluster = await openCluster({ inMemory: true });
export const { host } = cluster;
export const services = await cluster.services(["queues", "tasks"]);
const { queues, tasks } = services;
test.after.always(() => cluster[Symbol.asyncDispose]());

let last = 0;

/** The services, with a function that runs in place of each put. */
export const withPut = (around): Services => ({
  queues: {
    log: queues.log,
    open: (...all) => queues.open(...all),
    existing: (name) => ({
      put: (body, options) => around(() => queues.existing(name).put(body, options), body),
    }),
  },
});

/** A new table and a new queue. */
export async function begin(t, database) {
  const name = `t${++last}`;
  const outbox = await database.open({ table: name });
  const queue = await queues.open(name);
  const errors = [];
  const relay = (options = {}, to: Services = services, of = outbox) => {
    const started = of.relay(host, to, {
      pollMs: 10,
      retryMs: 10,
      onError: (error) => errors.push(error),
      ...options,
    });
    t.teardown(() => started.close({ timeoutMs: 50 }));
    return started;
  };
  const write = (bodies, options = {}, to = name) =>
    database.transaction(async (client) => {
      for (const body of bodies) await outbox.put(client, to, body, options);
    });
  const arrived = async (waiting = 0) => {
    await until(async () => (await outbox.counts()).waiting === waiting);
    return (await queue.peek({ limit: 1_000 })).toSorted((a, b) => a.id - b.id).map(({ body }) => body);
  };
  const expire = () => database.run(`UPDATE ${name} SET held_until = 0`);
  return { name, outbox, queue, errors, relay, write, arrived, expire };
}

/** Checks a database whose driver returns rows in an unusual form. */
export async function checkRows(t, database): Promise<void> {
  const { name, outbox, relay, write, arrived, errors } = await begin(t, database);
  const body = Uint8Array.of(0, 92, 48, 255);
  await write([body], { key: "k" });
  await database.run(`UPDATE ${name} SET failed_at = 200, error = 'refused'`);
  t.like(await outbox.counts(), { waiting: 0, failed: 1 });
  t.like(await outbox.failed(), [{ id: 1, queue: name, key: "k", failedAt: new Date(200) }]);
  t.true(await outbox.retry(1));
  relay();
  t.deepEqual([await arrived(), errors], [[body], []]);
}

export function contract(kind, database) {
  const it = (title, run) => test.serial(`${kind}: ${title}`, async (t) => run(t, await begin(t, database)));

  it("a task continues the trace of its transaction, unless its column is missing or damaged", async (t, {
    name,
    outbox,
    relay,
  }) => {
    new NodeTracerProvider().register();
    t.teardown(() => Reflect.deleteProperty(globalThis, Symbol.for("opentelemetry.js.api.1")));
    const add = (to, input) =>
      trace.getTracer("test").startActiveSpan("request", async (span) => {
        await database.transaction((client) => to.add(client, name, input));
        return span.spanContext().traceId;
      });
    const traces = [await add(outbox, 0), await add(outbox, 1)];
    await database.run(`UPDATE ${name} SET trace_context = '{' WHERE id = 2`);
    const seen = [];
    await using _ = await tasks.work(name, ({ input }) => {
      seen[input] = trace.getActiveSpan().spanContext().traceId === traces[input];
    });
    const first = relay();
    await until(() => 0 in seen && 1 in seen);
    await first.close();

    await database.run(`ALTER TABLE ${name} DROP COLUMN trace_context`);
    const earlier = await database.open({ table: name });
    const warnings = [];
    const onWarning = ({ message }) => warnings.push(message);
    process.on("warning", onWarning);
    t.teardown(() => process.off("warning", onWarning));
    traces.push(await add(earlier, 2), await add(earlier, 3));
    relay({}, services, earlier);
    await until(() => 2 in seen && 3 in seen);
    t.deepEqual(seen, [true, false, false, false]);
    t.is(warnings.filter((text) => text.includes("ADD COLUMN trace_context")).length, 1);
  });

  it("a job is raw only if its writer has noted that it had no schema", async (t, {
    name,
    outbox,
    relay,
  }) => {
    const checked = { name, defaults: {}, input: { "~standard": { validate: (value) => ({ value }) } } };
    for (const task of [name, name, { name, defaults: {} }, checked])
      await database.transaction((client) => outbox.add(client, task, 0));
    await database.run(`UPDATE ${name} SET trace_context = NULL WHERE id = 1`);
    relay();
    await until(async () => (await outbox.counts()).waiting === 0);
    const { messages } = await services.queues.existing(name).list();
    t.deepEqual(
      messages.map(({ body }) => body.raw),
      [undefined, true, true, undefined],
    );
  });

  it("a job gets its tags, and only its id is remembered in a queue that frees ids", async (t, {
    name,
    outbox,
    relay,
  }) => {
    await tasks.configure(name, { rememberMs: 0 });
    const add = async (to, tags) => database.transaction((client) => to.add(client, name, 1, { tags }));
    await t.throwsAsync(add(outbox, [""]), { message: /^tags must be/ });
    await add(outbox, ["user:7"]);
    const seen = [];
    await using _ = await tasks.work(name, (job) => void seen.push(job));
    const first = relay();
    await until(() => seen.length > 0);
    await first.close();
    const [{ id, customId }] = seen;
    await tasks.result(id);
    t.deepEqual((await tasks.get(id)).tags, ["user:7"]);
    t.is(await tasks.add(name, 1, { id: customId }), id);
    const own = await tasks.add(name, 2, { id: "own" });
    await tasks.result(own);
    t.not(await tasks.add(name, 2, { id: "own" }), own);

    await database.run(`ALTER TABLE ${name} DROP COLUMN tags`);
    await t.throwsAsync(add(await database.open({ table: name }), ["a"]), { message: /ADD COLUMN tags/ });
  });

  it("a task arrives when its transaction commits, and never if it rolls back", async (t, {
    name,
    outbox,
    relay,
    errors,
  }) => {
    const running = relay();
    const done = [];
    await using _ = await tasks.work(name, ({ input }) => void done.push(input));
    const input = { at: new Date(5), bytes: Uint8Array.of(0, 1), text: "'; DROP TABLE t1; -- ? $1 \0" };
    for (const end of ["ROLLBACK", "COMMIT"])
      await database.transaction(async (client) => {
        await outbox.add(client, name, { ...input, end }, { key: "it's ?" });
        const { polls } = running.metrics();
        await until(() => running.metrics().polls > polls + 2);
        t.is(running.metrics().delivered, 0);
      }, end);
    await until(() => done.length > 0);
    t.deepEqual([done, errors], [[{ ...input, end: "COMMIT" }], []]);
  });

  it("several relays deliver each row once, and keep the order of a key", async (t, {
    relay,
    write,
    arrived,
    errors,
  }) => {
    let puts = 0;
    const slow = withPut((put) => sleep(++puts % 3).then(put));
    const numbers = Array.from({ length: 20 }, (_, i) => i);
    for (const key of ["a", "b"])
      await write(
        numbers.map((i) => [key, i]),
        { key },
      );
    for (const batchMax of [1, 3, 7]) relay({ batchMax }, slow);
    const bodies = await arrived();
    for (const key of ["a", "b"])
      t.deepEqual(
        bodies.filter(([of]) => of === key).map(([, i]) => i),
        numbers,
      );
    t.deepEqual([puts, errors], [40, []]);
  });

  it("equal rows of two tables, and of a table that was created again, are different work", async (t, {
    name,
    relay,
    arrived,
    errors,
  }) => {
    const task = `${name}.task`;
    for (const table of [`${name}_a`, `${name}_b`, `${name}_a`]) {
      const outbox = await database.open({ table });
      await database.transaction(async (client) => {
        await outbox.put(client, name, "order", { key: "k" });
        await outbox.add(client, task, "order", { key: "k" });
      });
      const running = relay({}, services, outbox);
      await until(async () => (await outbox.counts()).waiting === 0);
      await running.close();
      await database.run(`DROP TABLE ${table}`);
    }
    t.deepEqual([await arrived(), errors], [["order", "order", "order"], []]);
    const keys = [];
    await using _ = await tasks.work(task, ({ idempotencyKey }) => void keys.push(idempotencyKey));
    await until(() => keys.length === 3);
    t.is(new Set(keys).size, 3);
  });

  it("a relay that stops before or after any put causes no loss, no duplicate and no disorder", async (t) => {
    for (let step = 1; step <= 6; step++) {
      const { relay, write, arrived, expire } = await begin(t, database);
      await write([1, 2, 3], { key: "k" });
      const [stopped, resumed] = [Promise.withResolvers(), Promise.withResolvers()];
      let steps = 0;
      const stop = async () => {
        if (++steps !== step) return;
        stopped.resolve();
        await resumed.promise;
      };
      const first = relay(
        {},
        withPut((put) => stop().then(put).then(stop)),
      );
      await stopped.promise;
      await expire();
      const second = relay();
      t.deepEqual(await arrived(), [1, 2, 3]);
      await second.close();
      // The first relay was only suspended, and a new row must not be mistaken for one of its rows.
      await write([4], { key: "k" });
      resumed.resolve();
      t.deepEqual(await arrived(), [1, 2, 3, 4]);
      await first.close();
    }
  });

  it("a put with an unknown outcome is repeated before later rows of its key", async (t, {
    relay,
    write,
    arrived,
    errors,
  }) => {
    await write([1, 2, 3], { key: "k" });
    let calls = 0;
    const failing = withPut(async (put) => {
      if (++calls !== 1) await put();
      if (calls <= 2) throw new Error("it's lost \0");
    });
    relay({}, failing);
    t.deepEqual(await arrived(), [1, 2, 3]);
    t.deepEqual(
      errors.map(({ isFinal }) => isFinal),
      [false, false],
    );
  });

  it("rows that can never be delivered stay in the table, and rows without a key pass them", async (t, {
    name,
    outbox,
    relay,
    write,
    arrived,
    errors,
  }) => {
    await queues.open(name, { bytesMax: 5_000 });
    await write(["damaged", "x".repeat(2_000_000), "y".repeat(5_000), "good"]);
    await database.run(`UPDATE ${name} SET body = substr(body, 1, 3) WHERE id = 1`);
    relay();
    t.deepEqual(await arrived(), ["good"]);
    const failed = await outbox.failed();
    t.regex(
      failed.map(({ id, error }) => `${id} ${error}`).join(),
      /1 Its body is damaged.*2 .*limit.*3 .*is full/,
    );
    t.deepEqual(
      errors.map(({ id, isFinal }) => isFinal && id),
      [1, 2, 3],
    );
    t.like(await outbox.failed({ after: 1, limit: 1 }), [{ id: 2, queue: name }]);
    await queues.open(name, { bytesMax: 50_000 });
    t.deepEqual(
      [await outbox.retry(3), await outbox.discard(2), await outbox.discard(2)],
      [true, true, false],
    );
    t.is((await arrived()).length, 2);
    t.deepEqual(await outbox.counts(), { waiting: 0, failed: 1, oldestMs: 0 });
  });

  for (const way of ["retry", "discard", "a DELETE"])
    it(`a failed row holds back only its key, until ${way}`, async (t, {
      name,
      outbox,
      relay,
      write,
      arrived,
    }) => {
      await queues.open(name, { bytesMax: 5_000 });
      const large = "y".repeat(5_000);
      await write([1, large, 3, 4], { key: "k" });
      await write(["same key, other queue"], { key: "k" }, `${name}.other`);
      await write(["other"], { key: "other" });
      for (const batchMax of [3, 100]) relay({ batchMax });
      t.deepEqual((await arrived(2)).toSorted(), [1, "other"]);
      // The row fails again.
      t.true(await outbox.retry(2));
      await write([5], { key: "k" });
      await write(["no key"]);
      t.is((await arrived(3)).length, 3);
      await queues.open(name, { bytesMax: 50_000 });
      await (way === "a DELETE" ? database.run(`DELETE FROM ${name} WHERE id = 2`) : outbox[way](2));
      await write([6], { key: "k" });
      t.deepEqual((await arrived()).slice(3), [...(way === "retry" ? [large] : []), 3, 4, 5, 6]);
    });

  it("in a table of 1.x, other keys pass a long backlog behind a failed row, which then keeps its order", async (t, {
    name,
    outbox,
    relay,
    write,
    arrived,
  }) => {
    await database.run(`DROP INDEX ${name}_held; CREATE INDEX ${name}_held ON ${name} (held_until)`);
    await database.run(`DROP INDEX ${name}_blocked`);
    await database.open({ table: name });
    await t.throwsAsync(async () => database.run(`CREATE INDEX ${name}_blocked ON ${name} (id)`), {
      message: /exists/,
    });
    await write([1, 2, 3, "rest"], { key: "k" });
    await database.run(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 6000)
      INSERT INTO ${name} (kind, queue, key, body) SELECT kind, queue, key, body FROM n, ${name} WHERE id = 4;
      UPDATE ${name} SET failed_at = 1, error = 'refused' WHERE id IN (1, 3, 4)`);
    await write(["a", "b", "c"], { key: "other" });
    // Another relay has claimed this row, and was killed.
    await database.run(`UPDATE ${name} SET held_until = 5 WHERE id = 6006`);
    relay();
    t.deepEqual(await arrived(6_001), ["a", "b", "c"]);
    await write(["d"], { key: "other" });
    await outbox.retry(3);
    t.is((await arrived(6_002)).length, 4);
    await outbox.retry(1);
    t.deepEqual(await arrived(6_000), ["a", "b", "c", "d", 1, 2, 3]);
  });

  it("among many failed keys, each way out frees its key", async (t, {
    name,
    outbox,
    relay,
    write,
    arrived,
  }) => {
    await write(["failed"]);
    await database.run(`WITH RECURSIVE n(i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < 700)
      INSERT INTO ${name} (kind, queue, key, body) SELECT kind, queue, 'k' || i, body FROM n, ${name} ORDER BY i;
      UPDATE ${name} SET failed_at = 1, error = 'refused'`);
    for (const i of [300, 500, 700, 701]) await write([i], { key: `k${i}` });
    relay();
    t.deepEqual(await arrived(3), [701]);
    await database.run(`DELETE FROM ${name} WHERE id = 700`);
    await arrived(2);
    await outbox.discard(500);
    await arrived(1);
    await outbox.retry(300);
    t.deepEqual(await arrived(), [701, 700, 500, "failed", 300]);
  });

  it("a full queue holds back only its own rows", async (t, {
    name,
    outbox,
    relay,
    write,
    arrived,
    expire,
  }) => {
    const full = await queues.open(`${name}.full`, { bytesMax: 400 });
    await write([1, 2, 3, 4, 5, 6, 7], {}, `${name}.full`);
    await write(["other"]);
    const running = relay({ batchMax: 2, retryMs: 60_000 });
    t.deepEqual(await arrived(6), ["other"]);
    t.like(running.metrics(), { postponed: 1, failed: 0 });
    t.false(await outbox.discard(3));
    await queues.open(`${name}.full`, { bytesMax: 40_000 });
    await expire();
    await arrived();
    t.is((await full.counts()).put, 7);
  });

  it("the queue remembers ids for a day, and an older attempt is reported", async (t, {
    name,
    relay,
    write,
    arrived,
    errors,
  }) => {
    await write([1, 2]);
    // The holds also end in a year, as after the clock was set back.
    await database.run(
      `UPDATE ${name} SET attempts = 1, tried_at = created_at - 86300000 - id * 60000, held_until = created_at + 31000000000`,
    );
    relay();
    t.deepEqual(await arrived(), [1, 2]);
    t.deepEqual(
      errors.map(({ code, id }) => [code, id]),
      [["OUTBOX_DUPLICATE", 2]],
    );
    t.is((await queues.log.read({ type: "queue", queue: name })).settings.rememberMs, 86_400_000);
  });

  it("a delay counts from the write, and priorities arrive", async (t, {
    name,
    queue,
    relay,
    write,
    arrived,
  }) => {
    await write(["due"], { delayMs: 3_600_000, ttlMs: Number.POSITIVE_INFINITY });
    await write(["later"], { delayMs: 7_200_000, priority: 9 });
    await write(["urgent"], { priority: 2 ** 40 });
    await database.run(`UPDATE ${name} SET created_at = created_at - 3600000`);
    relay();
    await arrived();
    t.deepEqual(
      [(await queue.poll()).body, (await queue.poll()).body, await queue.poll()],
      ["urgent", "due", null],
    );
  });

  it("a message with a date is due at that date", async (t, { queue, relay, write, arrived }) => {
    await write(["tomorrow"], { at: new Date(Date.now() + 86_400_000) });
    await write(["past"], { at: new Date(0) });
    relay();
    await arrived();
    t.deepEqual([(await queue.poll()).body, await queue.poll()], ["past", null]);
    const { messages } = await queue.list({ state: "delayed" });
    t.is(Math.round(messages[0].dueInMs / 3_600_000), 24);
  });

  it("a batch ends at 8 MiB", async (t, { relay, write }) => {
    await write([new Uint8Array(8_388_608), 2]);
    const seen = [];
    const running = relay(
      {},
      withPut(async () => seen.push(running.metrics().polls)),
    );
    await until(() => seen.length === 2);
    t.deepEqual(seen, [1, 2]);
  });

  it("invalid names and options are refused before anything is written", async (t, {
    name,
    outbox,
    write,
  }) => {
    for (const table of ['a"; DROP TABLE t1; --', "", "Big", "1a", "a".repeat(49), "a.b.c", "a\n", 5])
      await t.throwsAsync(database.open({ table }), { name: "OptionError" });
    await t.notThrowsAsync(database.open({ table: "order" }));
    await database.run("CREATE TABLE taken (id INTEGER)");
    await t.throwsAsync(database.open({ table: "taken" }), { code: "OUTBOX_TABLE" });
    for (const options of [
      { key: "" },
      { key: "\0" },
      { priority: 0.5 },
      { delayMs: Number.NEGATIVE_INFINITY },
      { at: 5 },
      { at: new Date(Number.NaN) },
      { at: new Date(), delayMs: 1 },
      { ttlMs: 0 },
      null,
    ])
      await t.throwsAsync(write([1], options), { name: "OptionError" });
    await t.throwsAsync(write([1], {}, "q".repeat(256)), { name: "OptionError" });
    await t.throwsAsync(write([() => 1]));
    await t.throwsAsync(async () => outbox.put(name, 1), { name: "OptionError" });
    t.throws(() => outbox.relay(host, queues), { name: "OptionError" });
    t.is((await outbox.counts()).waiting, 0);
  });
}
