// The group's limit, and work that must not grow with the backlog.
import test from "ava";
import { limits } from "../src/core/limits.ts";
import { laggingNodes } from "./support/lagging-nodes.ts";
import { Scene } from "./support/scene.ts";

test("a full group refuses puts, still delivers and deletes, and counts remembered ids", async (t) => {
  const { a, queue, until } = await laggingNodes();
  await t.throwsAsync(a.setLimit(0.5), { name: "OptionError" });
  const ids = await until(queue.putAll(["x", "y", "z"]));
  await until(a.setLimit(400));
  const put = (id) => until(queue.put("new", { id, whenFull: "refuse" }));
  await t.throwsAsync(put(), { code: "QUEUE_FULL", message: /group is full: its limit is 400 bytes/ });
  await until((await until(queue.get())).acknowledge());
  await until(queue.delete(ids));
  await until(queue.delete([await put("a")]));
  t.like(a.metrics(), { bytes: 0, idBytes: 65, usedBytes: 65, bytesMax: 400 });
  await t.throwsAsync(put("b"), { code: "QUEUE_FULL" });
  const waiting = queue.put("new", { id: "b" });
  await until(a.setLimit(500));
  t.is(await until(waiting), 5);
});

test("a full group keeps a reserve for replies, once all members support it", async (t) => {
  const scene = new Scene();
  for (const queue of ["replies.a", "coterie.replies"]) scene.open(queue, { bytesMax: 1e9 });
  scene.put("backlog");
  scene.do({ type: "limit", version: 5, bytesMax: 1 });
  const half = "x".repeat(limits.reserveBytesMin / 2);
  const refusals = (...puts) => puts.map(([queue, text]) => scene.put(text, { id: text[0] }, queue).refused);
  t.deepEqual(refusals(["replies.a", "a"]), ["full"]);
  scene.do({ type: "upgrade", version: 6 });
  await scene.restore();
  t.deepEqual(
    refusals(["q", "a"], ["replies.a", half], ["coterie.replies", half], ["coterie.replies", "b"]),
    ["full", undefined, "full", undefined],
  );
});

test("a queue may take half of a large quota, unless a program has chosen its limit", async (t) => {
  const { a, until, state } = await laggingNodes();
  const usual = await until(a.open("usual"));
  await until(a.open("chosen"));
  const chosen = await until(a.open("chosen", { bytesMax: limits.queueBytesMax }));
  await until(a.setLimit(1e10));
  await until(a.log.barrier());
  const limitOf = async (queue) => (await until(queue.options())).bytesMax;
  t.deepEqual([await limitOf(usual), await limitOf(chosen)], [5e9, limits.queueBytesMax]);
  for (const { name } of [usual, chosen]) state.queues.get(name).bytes = limits.queueBytesMax;
  await t.notThrowsAsync(until(usual.put(1, { whenFull: "refuse" })));
  await t.throwsAsync(until(chosen.put(1, { whenFull: "refuse" })), { code: "QUEUE_FULL" });
});

test.serial("a queue remembers as many ids as a quarter of the quota allows", (t) => {
  const { idsMax } = limits;
  t.teardown(() => Object.assign(limits, { idsMax }));
  Object.assign(limits, { idsMax: 2 });
  const remembered = (...commands) => {
    const scene = new Scene({ ttlMs: 1 });
    for (const command of commands) scene.do(command);
    for (const id of "abcdefghijklmnopqrst") {
      scene.put("", { id });
      scene.pass(1);
    }
    return scene.machine.state.idBytes / 65;
  };
  const limit = { type: "limit", version: 5, bytesMax: 8 * 5 * 65 };
  t.deepEqual([remembered(limit), remembered(limit, { type: "upgrade", version: 6 })], [2, 10]);
  t.is(remembered({ ...limit, version: 11, steadyBytes: 1 }), 20, "with a steady quota, all ids stay");
});

test("a list with a key that few messages lack takes several short queries", async (t) => {
  const { a, queue, until } = await laggingNodes();
  await until(queue.putAll(Array(limits.skippedMax + 5).fill(0), { key: "k" }));
  await until(queue.put("plain"));
  const query = { type: "list-messages", queue: queue.name, key: "", limit: 1 };
  t.like(a.machine.query(query), { messages: { length: 0 }, next: { id: limits.skippedMax } });
  const bodies = async (options) => (await until(queue.list(options))).messages.map(({ body }) => body);
  t.deepEqual(await bodies({ key: "" }), ["plain"]);
  t.deepEqual(await bodies({ key: "k", state: "ready" }), [0]);
});

test("one command deletes a limited number of expired messages, and the next ones deliver what is behind them [slow]", (t) => {
  const scene = new Scene({ bytesMax: 1e9 });
  scene.do({ type: "upgrade", version: 5 });
  const session = scene.session("x");
  for (let i = 0; i < 2.5 * limits.stepMax; i++) scene.put("old", { ttlMs: 5 });
  scene.put("live");
  scene.time += 10;
  scene.consume(session, 1);
  t.deepEqual(scene.taken(), []);
  scene.pass(1);
  t.deepEqual(scene.taken(), [`live>${session}`]);
});

test("a command does not visit other limited queues", (t) => {
  const scene = new Scene();
  scene.open("slow", { rateMax: 1 });
  scene.consume(scene.session("x"), 5, "slow");
  for (const text of ["a", "b"]) scene.put(text, {}, "slow");
  t.is(scene.machine.state.nextDue, 1_000);
  Object.defineProperty(scene.machine.state.queues.get("slow"), "takers", { get: () => t.fail() });
  scene.put("c");
  t.is(scene.machine.state.nextDue, 1_000);
});
