// A page that moves to a gateway with another store sees the same as after a restore.
import { StoreLimitError } from "@coterie/store";
import { apiOf } from "@coterie/store/internal/face";
import { until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { historyId, type SubscribeOptions } from "../../src/index.ts";
import { defineWorkflow, runsOf } from "../../src/workflows/index.ts";
import { client, definitions, served } from "../support/gateway.ts";
import { testObjects } from "../support/memory-objects.ts";

async function started(t: ExecutionContext, counts: Record<string, number> = {}) {
  const objects = await testObjects(definitions, { now: 0 });
  t.teardown(() => objects[Symbol.asyncDispose]());
  for (const [name, count] of Object.entries(counts)) await objects.get("counter", name).add(count);
  const errors: unknown[] = [];
  return { objects, errors, ...(await served(t, objects, { onError: (error) => errors.push(error) })) };
}

function listeners(events: string[]) {
  return {
    onGap: () => events.push("gap"),
    onLoad: (count: unknown) => events.push(`load ${count}`),
    onMessage: (message: unknown) => events.push(`message ${message}`),
  };
}

test("after a restore, each open object gets one gap and loads again, however many broadcasts it has [slow]", async (t) => {
  const before = { fewer: 2, same: 2, more: 2, none: 2, silent: 0 };
  const after = { fewer: 1, same: 2, more: 3, none: 0, silent: 0 };
  const [lost, restored] = [await started(t, before), await started(t, after)];
  const pages = client(t, [lost.url, restored.url]);
  const opened = (Object.keys(before) as (keyof typeof before)[]).flatMap((name) =>
    [true, false].map((loads) => {
      const events: string[] = [];
      const page = pages.open("counter", name, { ...listeners(events), ...(loads && { load: "count" }) });
      return { name, loads, events, page };
    }),
  );
  const allAt = async ({ objects }: typeof lost): Promise<void> => {
    const id = await historyId(objects);
    await until(() => opened.every(({ page }) => page.history === id && page.status === "online"));
  };
  await allAt(lost);
  lost.cut(true);
  await allAt(restored);
  // An ordinary restart follows, which must not cause another gap.
  await restored.objects.restart();
  restored.cut();
  for (const name of Object.keys(after)) await restored.objects.get("counter", name).add(1);
  await until(() => opened.every(({ page, name }) => page.sequence === after[name] + 1));
  for (const { name, loads, events } of opened) {
    const all = [`load ${before[name]}`, "gap", `load ${after[name]}`, `message ${after[name] + 1}`];
    t.deepEqual(events, loads ? all : all.filter((event) => !event.startsWith("load")), name);
  }
});

test("a call that is pending during a restore runs once in the restored object, after the load [slow]", async (t) => {
  const [lost, restored] = [await started(t), await started(t, { a: 5 })];
  const events: string[] = [];
  const page = client(t, [lost.url, restored.url]).open("counter", "a", {
    ...listeners(events),
    load: "count",
  });
  await page.call("count");
  for (const socket of lost.sockets) socket.write = () => true;
  const pending = page.call("add", 1);
  await until(async () => (await lost.objects.get("counter", "a").count()) === 1);
  lost.cut(true);
  t.is(await pending, 6);
  await until(() => page.sequence === 6);
  t.deepEqual(events, ["load 0", "gap", "load 5", "message 6"]);
});

test("a saved sequence number is used only with the history that it belongs to", async (t) => {
  const { objects, url } = await started(t, { a: 2 });
  const pages = client(t, url);
  const eventsWith = async (history: string): Promise<string[]> => {
    const events: string[] = [];
    const page = pages.open("counter", "a", { ...listeners(events), load: "count", after: 1, history });
    await until(() => page.sequence === 2);
    return events;
  };
  t.deepEqual(await eventsWith(await historyId(objects)), ["message 2"]);
  t.deepEqual(await eventsWith("earlier"), ["gap", "load 2"]);
  t.throws(() => pages.open("counter", "a", { history: 7 as never }), { code: "invalid" });
  await t.throwsAsync(historyId(objects.store as never), { code: "STORE_OPTION" });
});

test("pages can open objects while the store is too full for a history id", async (t) => {
  const { objects, errors, url } = await started(t, { a: 2 });
  const txn = objects.store.txn.bind(objects.store);
  objects.store.txn = (given, wait) =>
    JSON.stringify(given).includes("history")
      ? Promise.reject(new StoreLimitError("Full."))
      : txn(given, wait);
  t.is(await client(t, url).open("counter", "a").call("count"), 2);
  t.like(errors, [{ code: "STORE_LIMIT" }]);
});

/** Objects whose counter `a` has sent two broadcasts before a restore, and two after it. */
async function restored(t: ExecutionContext) {
  const scene = await started(t, { a: 2, unchanged: 2 });
  await apiOf(scene.objects.store).propose({ type: "advance", revision: 5e13 });
  await scene.objects.get("counter", "a").add(2);
  return { ...scene, history: await historyId(scene.objects) };
}

test("after a restore, a subscription continues only with the current history", async (t) => {
  const { objects, history } = await restored(t);
  const first = async (name: string, options: SubscribeOptions) => {
    await using subscription = objects.subscribe("counter", name, options);
    return (await subscription.next()).value?.sequence;
  };
  await t.throwsAsync(first("a", { after: 3 }), { code: "OBJECTS_OPTION", message: /restored.*historyId/ });
  for (const after of [0, 3])
    await t.throwsAsync(first("a", { after, history: "earlier" }), { code: "OBJECTS_BROADCASTS_LOST" });
  await t.throwsAsync(first("a", { after: 3, history: 7 as never }), { code: "OBJECTS_OPTION" });
  t.is(await first("a", { after: 3, history }), 4);
  t.is(await first("a", { after: 0 }), 1);
  t.is(await first("unchanged", { after: 1 }), 2);
});

test("after a restore, a page that has saved no history gets one gap", async (t) => {
  const { objects, url, cut, history, errors } = await restored(t);
  const pages = client(t, url);
  const opened = [{ after: 3 }, { after: 3, history }, {}].map((position) => {
    const events: string[] = [];
    return { events, page: pages.open("counter", "a", { ...listeners(events), load: "count", ...position }) };
  });
  await until(() => opened.every(({ page }) => page.sequence === 4 && page.status === "online"));
  cut();
  await objects.get("counter", "a").add(1);
  await until(() => opened.every(({ page }) => page.sequence === 5));
  t.deepEqual(
    [...opened.map(({ events }) => events.join()), errors],
    ["gap,load 4,message 5", "message 4,message 5", "load 4,message 5", []],
  );
});

test("after a restore, the stream of a run needs no history", async (t) => {
  const talk = defineWorkflow({ run: (run) => run.step("talk", ({ write }) => write("hello")) });
  await using objects = await testObjects({ talk });
  await apiOf(objects.store).propose({ type: "advance", revision: 5e13 });
  await objects.get("talk", "a").start();
  const [event] = await Array.fromAsync(runsOf(objects).stream("talk", "a"));
  t.like(event, { value: "hello" });
  await using rest = objects.subscribe("talk", "a", { after: 1 });
  t.is(await rest.ready, 1);
});
