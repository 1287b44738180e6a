import { readFileSync } from "node:fs";
import test, { type ExecutionContext } from "ava";
import { defineObject } from "../../src/index.ts";
import { defineWorkflow } from "../../src/workflows/index.ts";
import { cursorOf, listReader, walkIndex } from "../../src/workflows/search/index-walk.ts";
import { idAt, listOf, placeOf } from "../../src/workflows/search/run-index.ts";
import { resultOf, searchRuns } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

const start = 1_800_000_000_000;
const flow = () =>
  defineWorkflow({
    keepMs: 60_000,
    async run(run, ending: string) {
      if (ending === "wait") await run.waitForEvent("go");
      if (ending === "fail") throw new Error("broken");
    },
  });

async function indexed(objects) {
  const has = async (type: string) =>
    (await objects.store.get(`$objects/runs/${type}/mark`))?.value ===
    String((await objects.store.get("$objects/reserve"))?.revision ?? 0);
  while (!((await has("order")) && (await has("mail"))))
    await new Promise((resolve) => setTimeout(resolve, 5));
}

/** Nine orders, one a second, and a mail at the time of the last one. */
async function filled(t: ExecutionContext) {
  const room = defineObject({ initial: 0, methods: {} });
  const objects = await testObjects({ order: flow(), mail: flow(), room }, { now: start });
  t.teardown(() => objects[Symbol.asyncDispose]());
  await indexed(objects);
  for (let i = 1; i <= 9; i++) {
    await objects.advance(1_000);
    const tags = [i % 2 ? "odd" : "even", ...(i > 6 ? ["läte"] : [])];
    await objects.get("order", `${i}`).start(["end", "wait", "fail"][i % 3]!, { tags, key: "acme" });
  }
  await objects.get("mail", "9").start("end");
  const ids = async (options) => (await searchRuns(objects, options)).runs.map(({ id }) => id).join("");
  const entries = async () => (await objects.store.range({ prefix: "$objects/runs/order/" })).entries;
  return { objects, ids, entries };
}

async function checkFilters(t: ExecutionContext, { objects, ids }) {
  t.is(await ids({}), "9987654321");
  t.is(await ids({ status: "failed" }), "852");
  t.is(await ids({ type: "order", status: ["running", "completed"], tags: ["odd"] }), "9731");
  t.is(await ids({ tags: ["odd", "läte"] }), "97");
  t.is(await ids({ since: start + 3_000, until: new Date(start + 6_000) }), "543");
  t.is(await ids({ since: start + 6_000, until: start }), "");
  const pages = [];
  for (let after: string | undefined; pages.length === 0 || after !== undefined;) {
    const { runs, next } = await searchRuns(objects, { after, limit: pages.length + 1 });
    pages.push(runs.map(({ type, id }) => type[0] + id).join(" "));
    after = next;
  }
  t.deepEqual(pages, ["m9", "o9 o8", "o7 o6 o5", "o4 o3 o2 o1"]);
}

test("searchRuns: finds runs by type, status, time and tags, in pages", async (t) => {
  const world = await filled(t);
  await checkFilters(t, world);
  t.like((await searchRuns(world.objects, { status: "failed", limit: 1 })).runs[0], {
    type: "order",
    id: "8",
    tags: ["even", "läte"],
    key: "acme",
    startedAt: start + 8_000,
    error: { message: "broken" },
  });
  // Only a search that uses the index misses a run without entries.
  await world.objects.store.delete({ prefix: "$objects/runs/order/failed/" });
  t.is(await world.ids({ status: "failed" }), "");
});

test("searchRuns: the entries follow a run's status, and leave with the run", async (t) => {
  const { objects, ids, entries } = await filled(t);
  await objects.get("order", "1").cancel();
  await objects.get("order", "4").send("go");
  await objects.restart({ order: defineWorkflow({ keepMs: 60_000, run: (run) => run.sleep("new", 1e9) }) });
  await objects.get("order", "2").retry();
  await objects.get("order", "7").inspect();
  const statuses = ["blocked", "running", "completed", "failed", "cancelled"];
  t.deepEqual(await Promise.all(statuses.map((status) => ids({ status }))), ["7", "2", "9643", "85", "1"]);
  t.is((await entries()).length, 9 + 9 + 3 + 1);
  await objects.advance(61_000);
  t.is((await entries()).length, 2 + 2 + 1 + 1);
});

test("searchRuns: runs that were stored or changed without their index are found, and then indexed", async (t) => {
  const world = await filled(t);
  const { objects, entries } = world;
  const { store } = objects;
  const right = (await entries()).map(({ key }) => key);
  // In such a store, the key `reserve` is newer than the mark of the index.
  await store.put("$objects/reserve", " ".repeat(16_384));
  await store.delete({ prefix: "$objects/runs/order/failed/" });
  const failed = right.find((key) => key.includes("/failed/"));
  await store.put(failed.replace("failed", "running"), "");
  await store.put(`${failed}-deleted`, "");
  await checkFilters(t, world);
  await objects.restart();
  await indexed(objects);
  t.deepEqual(
    (await entries()).map(({ key }) => key),
    right,
  );
  await checkFilters(t, world);
});

test("searchRuns: mistakes are refused", async (t) => {
  const { objects, ids } = await filled(t);
  for (const options of [
    { status: "done" },
    { tags: "odd" },
    { after: "7" },
    { since: "today" },
    { type: "room" },
  ])
    await t.throwsAsync(ids(options), { name: "OptionError" });
  await t.throwsAsync(ids({ type: "ordre" }), { message: /There is no type ordre/ });
  for (const options of [{ tags: [""] }, { tags: Array(11).fill("a") }, { key: 7 }])
    await t.throwsAsync(objects.get("order", "x").start("end", options), { message: /must be a/ });
});

test("stored runs of the commit before the index are found, retried and continued under new limits", async (t) => {
  const stored = JSON.parse(
    readFileSync(new URL("../stored/runs-before-index.json", import.meta.url), "utf8"),
  );
  const order = defineWorkflow({
    concurrencyMax: 1,
    async run(run) {
      const paid = await run.step("charge", () => "paid twice");
      await run.step("ship", () => {});
      return `${paid} ${await run.waitForEvent("address")}`;
    },
  });
  await using objects = await testObjects({ order }, { now: start + 5_000 });
  for (const [key, value] of Object.entries(stored)) await objects.store.put(key, value);
  await objects.store.put("$objects/reserve", " ".repeat(16_384));
  const ids = async (status) => (await searchRuns(objects, { status })).runs.map(({ id }) => id);
  t.deepEqual([await ids("failed"), await ids("running")], [["failed"], ["waiting"]]);
  await objects.get("order", "failed").retry();
  for (const id of ["failed", "waiting"]) {
    await objects.get("order", id).send("address", id);
    t.is(await resultOf(objects, "order", id), `paid ${id}`);
  }
  t.deepEqual(await ids("completed"), ["waiting", "failed"]);
});

test("the walk of the index finds each run once, whenever the runs end, and continues at each cursor", async (t) => {
  // JavaScript would sort the last two the other way round.
  const ids = [..."abcdefghij\uffee\u{1f600}"];
  const isBefore = (a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)) < 0;
  const walk = (readsUntilEnd, after) => {
    const lists = { prefix: "", type: "order", tag: "", statuses: ["completed", "running"] };
    const read = listReader(lists, async ({ from, to }, limit) => {
      const haveEnded = readsUntilEnd-- <= 0;
      const keys = ids
        .map(
          (id, i) =>
            listOf("", "order", haveEnded || i % 4 === 0 ? "completed" : "running", "") + placeOf(start, id),
        )
        .filter((key) => !isBefore(key, from) && isBefore(key, to));
      return { entries: keys.slice(0, limit).map((key) => ({ key })), hasMore: keys.length > limit };
    });
    return Array.fromAsync(
      walkIndex([{ label: "order", read }], { since: 0, until: Infinity, after, firstBatch: 1 }),
    );
  };
  const idsOf = (hits) => hits.map(({ place }) => idAt(place));
  for (let reads = 0; reads < 8; reads++) {
    const hits = await walk(reads, "");
    t.deepEqual(idsOf(hits), ids);
    for (const [i, hit] of hits.entries())
      t.deepEqual(idsOf(await walk(reads, cursorOf(hit))), ids.slice(i + 1));
  }
});
