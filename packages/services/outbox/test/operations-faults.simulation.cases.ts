// Relays in virtual time, repeated with a fault at each statement and at each call to the queues.
import { deepEqual, equal, ok } from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { createQueues } from "@coterie/queue";
import { faultAtEveryStep, outsideStep, World } from "@coterie/simulation";
import { settles, sleep, started } from "@coterie/simulation/test/waiting";
import { createTasks } from "@coterie/tasks";
import { allTrials, isShort } from "@coterie/test-support";
import test from "ava";
import { openOutbox } from "../src/outbox.ts";
import { Layout } from "../src/table.ts";

const layout = new Layout("outbox", {
  now: "now()",
  idType: "INTEGER PRIMARY KEY",
  bytesType: "BLOB",
  random: "hex(randomblob(16))",
});

/** The statement's effect, such as "UPDATE held_until attempts". */
const nameOf = (sql) =>
  /^DELETE|^SELECT [\w*]+|attempts \+|failed_at = |error = |held_until = \w+/.exec(sql)[0];

/**
 * Each node runs a relay. The database is SQLite with the world's clock. Its writers choose the ids of their rows, so rows can
 * commit out of order, as they do in PostgreSQL.
 */
async function open(nodes) {
  const sqlite = new DatabaseSync(":memory:");
  const log = new OutsideLog();
  const errors = [];
  const world = new World({
    seed: "operations",
    nodes,
    async start(host, voters) {
      const run = (sql, values = []) =>
        outsideStep(host, nameOf(sql), () => sqlite.prepare(sql).all(...values));
      const database = {
        query: ([sql, values]) => run(sql, values),
        write: (sql) => run(sql),
        text: (value) => `'${value.replaceAll("'", "''")}'`,
      };
      const queues = await createQueues(host, { log: log.on(host), voters });
      const services = { queues, tasks: createTasks(host, queues) };
      const outbox = await openOutbox(database, layout, () => {});
      const options = { batchMax: 3, leaseMs: 1_500, retryMs: 200, onError: (error) => errors.push(error) };
      const node = { host, queues, outbox, startRelay: () => outbox.relay(host, services, options) };
      return Object.assign(node, { relay: node.startRelay() });
    },
  });
  log.world = world;
  sqlite.function("now", () => 1_600_000_000_000 + Math.floor(world.now));
  sqlite.exec(layout.create);
  const commit = (id, kind, queue, body, options = {}) => {
    const [sql, values] = layout.insert(kind, queue, body, options);
    sqlite.prepare(sql.replace("(kind", "(id, kind").replace("VALUES (", `VALUES (${id}, `)).run(...values);
  };
  const rows = (where) =>
    sqlite
      .prepare(`SELECT id FROM outbox WHERE ${where}`)
      .all()
      .map(({ id }) => id);
  await started(world);
  return { world, at: "n1", sqlite, commit, rows, errors };
}

async function prepare(nodes) {
  const scene = await open(nodes);
  const { commit, sqlite } = scene;
  for (const id of [2, 3, 4, 7]) commit(id, "message", "mail", id, { key: "ann" });
  commit(5, "task", "resize", 5, { priority: 3 });
  commit(6, "message", "post", "damaged", { key: "ann" });
  commit(8, "message", "post", 8, { key: "ann" });
  sqlite.exec("UPDATE outbox SET body = substr(body, 1, 3) WHERE id = 6");
  return scene;
}

/**
 * Waits for the relays. The transaction with the lowest id commits last, and no row follows it. An operator then deletes the
 * failed row, which frees the row behind it.
 */
async function call({ host }, scene) {
  while (scene.rows("failed_at IS NULL AND id <> 8").length > 0) await sleep(host, 100);
  if (scene.blocked === undefined) {
    scene.blocked = [scene.rows("true"), scene.rows("failed_at IS NOT NULL AND error LIKE '%damaged%'")];
    scene.commit(1, "message", "mail", 1);
    scene.sqlite.exec("DELETE FROM outbox WHERE id = 6");
  }
  while (scene.rows("failed_at IS NULL").length > 0) await sleep(host, 100);
}

async function check(_, { world, rows, errors, blocked }) {
  deepEqual(blocked, [[6, 8], [6]]);
  ok(world.now < 6_000, "the rows have waited much longer than a lease and a slow step");
  const isDelivered = async ({ queues }) => {
    const [mail, resize] = ["mail", "resize"].map((name) => queues.existing(name));
    const listed = async (queue) =>
      (await queue.list()).messages
        .toSorted((a, b) => a.id - b.id)
        .map(({ body, key, priority }) => [body, key, priority]);
    deepEqual(await listed(mail), [...[2, 3, 4, 7].map((id) => [id, "ann", 0]), [1, undefined, 0]]);
    const tasks = await listed(resize);
    deepEqual(tasks, [[{ input: 5, idempotencyKey: tasks[0]?.[0].idempotencyKey }, undefined, 3]]);
    for (const queue of [mail, resize]) equal((await queue.options()).rememberMs, 86_400_000);
    deepEqual([await listed(queues.existing("post")), rows("true")], [[[8, "ann", 0]], []]);
  };
  // A relay that was held back may still act.
  await settles(world, "n1", isDelivered, { withinMs: 0, idleMs: 2_600 });
  for (const { code, isFinal, id } of errors) ok(code !== "OUTBOX_DUPLICATE" && (!isFinal || id === 6), code);
}

const usual = { call, check, faults: ["kill", "error", "slow"], slowMs: 2_500 };
const isStep = ({ text }) => !/barrier|upgrade/.test(text);

test.serial("a relay delivers each row once, in the order of its key, also if it commits late", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...usual,
    prepare: () => prepare(1),
    meanwhile: ({ world }) =>
      world.on("n1", async (node) => {
        await node.relay.close({ timeoutMs: 0 });
        node.startRelay();
      }),
    only: isStep,
    repeats: 1,
  });
  t.true(isShort || counts.unknown > 0);
});

test.serial(
  "a second relay takes over the rows of one that is held back, without duplicates or disorder [slow]",
  async (t) => {
    const counts = await faultAtEveryStep({
      ...usual,
      prepare: () => prepare(2),
      faults: ["error", "slow"],
      only: (step) => isStep(step) && /put|DELETE|attempts|SELECT id/.test(step.text),
      repeats: 2,
      trialsMax: 30,
    });
    t.true(counts.trials > 20);
  },
);

const bodiesIn = (world, name) =>
  world.call("n1", async ({ queues }) =>
    (await queues.existing(name).list()).messages.toSorted((a, b) => a.id - b.id).map(({ body }) => body),
  );

test.serial(
  "a relay that closes at any moment leaves no row held, and none that it has delivered",
  async (t) => {
    const sizes = new Set();
    for (const count of [0, 1, 2, 3, 4]) {
      const { world, commit, rows } = await open(1);
      for (const id of [1, 2, 3, 4]) commit(id, "message", "mail", id, { key: "ann" });
      const { queues } = world.node("n1");
      await world.until(() => rows("held_until > 0").length > 0 && queues.metrics().messages >= count, 5_000);
      await world.call("n1", ({ relay }) => relay.close().then(() => queues.open("mail")));
      t.deepEqual(rows("held_until > 0"), []);
      t.deepEqual([...(await bodiesIn(world, "mail")), ...rows("true")], [1, 2, 3, 4]);
      sizes.add(rows("true").length);
    }
    t.true(sizes.has(2) || sizes.has(3), "a relay has closed in the middle of a batch");
  },
);

test.serial("rows that must wait keep their own errors, and are delivered once there is a way", async (t) => {
  const { world, commit, sqlite, rows } = await open(1);
  await world.call("n1", async ({ queues }) => {
    await (await queues.open("full", { bytesMax: 400 })).put(0);
    await queues.open("long", { rememberMs: 1e9 });
  });
  commit(1, "message", "full", 1, { key: "ann" });
  commit(2, "newer", "mail", 2);
  commit(3, "message", "long", 3, { key: "ann", ttlMs: 60_000 });
  await world.runFor(1_000);
  t.deepEqual(
    ["true", "error LIKE '%is full%'", "error LIKE '%upgrade the relay%'", "failed_at IS NOT NULL"].map(rows),
    [[1, 2], [1], [2], []],
  );
  sqlite.exec("UPDATE outbox SET kind = 'message'");
  await world.call("n1", ({ queues }) => queues.existing("full").purge());
  await world.runFor(1_000);
  for (const [i, name] of ["full", "mail", "long"].entries())
    t.deepEqual(await bodiesIn(world, name), [i + 1]);
  t.like(await world.call("n1", ({ queues }) => queues.existing("long").options()), { rememberMs: 1e9 });
  await world.runFor(60_000);
  t.deepEqual(await bodiesIn(world, "long"), []);
});
