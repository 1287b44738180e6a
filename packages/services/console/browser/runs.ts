// Uses the pages of runs and objects in Chromium as a new operator would, and saves pictures to out/console. The node has no
// definitions, and its worker is a client. With a number, it also copies that many runs, and times the pages.
//
//   node --conditions=@coterie/source browser/runs.ts [RUNS]
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { defineObject, defineWorkflow, openCluster, runsOf } from "@coterie/cluster";
import { createConsole } from "../src/index.ts";
import { openStage } from "./stage.ts";

const copies = Number(process.argv[2] ?? 0);
const limitMs = 200;
const pictures = join(import.meta.dirname, "../../../../out/console");

let isBankDown = true;
const label = defineWorkflow({ run: async (run) => await run.step("print", () => sleep(120, "DHL-7731")) });
const order = defineWorkflow({
  async run(run, { customer, cents }: { customer: string; cents: number }) {
    await run.step("reserve stock", () => sleep(150, { shelf: "B7" }));
    await Promise.all([run.child("shipping label", label), run.step("check address", () => sleep(90, true))]);
    if (cents > 50_000) await run.waitForEvent("approved", { timeoutMs: 86_400_000 });
    const chargeCard = async (): Promise<void> => {
      await sleep(60);
      if (isBankDown && cents % 2 === 1) throw new Error(`The bank has answered 503 for ${customer}`);
    };
    await run.step("charge card", chargeCard, { attemptsMax: 3, backoffMs: 80 });
    await run.step("send receipt", () => sleep(40));
    return { paid: cents };
  },
});
const cart = defineObject({
  initial: { total: 0 },
  methods: {
    add(object, product: string, cents: number) {
      object.state.total += cents;
      object.items.add({ product, cents });
      object.setAlarm({ afterMs: 86_400_000 });
    },
  },
  onAlarm() {},
});

const directory = await mkdtemp(join(tmpdir(), "console-"));
await using _ = { [Symbol.asyncDispose]: () => rm(directory, { recursive: true }) };
await using node = await openCluster({ id: "n1", directory, exclusive: true, log() {} });
await using server = createServer().on("upgrade", (request, socket, head) =>
  node.upgrade(request, socket, head),
);
await once(server.listen(0, "127.0.0.1"), "listening");
const { token } = await node.tokens.create({
  name: "worker",
  scopes: ["objects:write"],
  ttlMs: 30 * 86_400_000,
});
await using worker = await openCluster({
  url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  token,
});
const objects = await worker.objects({ order, label, cart });
const prices = [1_200, 4_999, 90_000, 3_000, 1_501, 800];
for (const [i, cents] of prices.entries())
  await objects
    .get("order", `A-${1040 + i}`)
    .start({ customer: `c${i}@example.com`, cents }, { tags: ["web"] });
for (const product of ["tea", "<b>cups</b>"]) await objects.get("cart", "ann").add(product, 450);
await Promise.allSettled([0, 1, 3, 4, 5].map((i) => runsOf(objects).result("order", `A-${1040 + i}`)));

await using stage = await openStage(createConsole(node, { authorize: () => "write" }));
const page = await stage.browser.newPage({ viewport: { width: 1280, height: 800 } });
await mkdir(pictures, { recursive: true });
const picture = (name: string): Promise<unknown> =>
  page.screenshot({ path: join(pictures, `${name}.png`), fullPage: true });
const pages: readonly (readonly [name: string, panel: string, more?: Record<string, string>])[] = [
  ["runs", "Runs"],
  ["run-waiting", "Runs", { item: "order/A-1042" }],
  ["run-errors", "Errors of runs"],
  ["workflows", "Workflows"],
  ["object-types", "Objects"],
  ["objects", "Objects of a type", { within: "cart" }],
  ["object", "Objects of a type", { within: "cart", item: "cart/ann" }],
  ["own-keys", "Keys"],
  ["internal-keys", "Internal keys"],
  ["clients", "Clients"],
  ["tokens", "Tokens"],
];
for (const [name, panel, more] of pages) {
  assert.equal((await page.goto(stage.addressOf(panel, more)))?.status(), 200);
  await picture(name);
}

// The operator only follows what the pages say.
await page.goto(stage.addressOf());
await picture("overview-runs");
await page.getByRole("link", { name: /2 runs of order have failed/ }).click();
await page.getByRole("link", { name: "A-1041" }).click();
await page.getByText("The step “charge card” has failed.").waitFor();
assert.match(
  (await page.locator(".timeline details[open] pre").textContent())!,
  /answered 503.*\n\s+at .*chargeCard/,
);
await picture("run-failed");
await page.setViewportSize({ width: 390, height: 800 });
await picture("run-failed-phone");
await page.setViewportSize({ width: 1280, height: 800 });
isBankDown = false;
await page.getByRole("button", { name: "Retry", exact: true }).click();
await page.locator(".heading").getByText("completed").waitFor();
await picture("run-retried");
console.log("The failed step was found and retried with three clicks.");

await page.goto(stage.addressOf("Runs", { item: "order/A-1042" }));
await page.getByRole("button", { name: "Send “approved”" }).first().click();
await page.getByRole("button", { name: "Send the event" }).click();
await page.locator(".heading").getByText("completed").waitFor();
console.log("A waiting run has got its event.");

/** Copies the record, the input and the index entry of a failed and a completed run, and an object for each tenth run. */
async function copyRuns(): Promise<void> {
  const store = await node.store();
  const read = async (key: string): Promise<string> => (await store.get(`$objects/data/${key}`))!.value;
  const input = `\0i${"1".padStart(16, "0")}`;
  const models = [await read("order/A-1044\0"), await read("order/A-1040\0")];
  const [text, object] = [await read(`order/A-1044${input}`), await read("cart/ann\0")];
  const first = Date.now() - copies - 60_000;
  for (let from = 0; from < copies; from += 250) {
    const puts = Array.from({ length: 250 }, (_, i) => from + i).flatMap((n) => {
      const [id, at, isFailed] = [`C-${String(n).padStart(7, "0")}`, first + n, n % 10 === 0];
      const value = models[isFailed ? 0 : 1]!.replace(/"startedAt":[\d.]+/, `"startedAt":${at}`);
      const place = String(8.64e15 - at).padStart(16, "0");
      return [
        { put: `$objects/data/order/${id}\0`, value },
        // No page reads the inputs of older runs.
        ...(n >= copies - 10_000 ? [{ put: `$objects/data/order/${id}${input}`, value: text }] : []),
        { put: `$objects/runs/order/${isFailed ? "failed" : "completed"}/\0${place}${id}`, value: "" },
        ...(isFailed ? [{ put: `$objects/data/cart/${id}\0`, value: object }] : []),
      ];
    });
    await store.txn({ do: puts }, { timeoutMs: 600_000 });
  }
}

/** Stores a run with as many steps as a run may have by default. */
async function storeLongRun(): Promise<void> {
  const store = await node.store();
  const record = (await store.get("$objects/data/order/A-1040\0"))!.value;
  const key = "$objects/data/order/long\0";
  await store.put(key, record.replace(/"i":\[[\d,]+\]/, '"i":[1,1,10002]'));
  for (let from = 0; from < 10_000; from += 250) {
    const puts = Array.from({ length: 250 }, (_, i) => from + i).map((n) => {
      const step = { name: `step ${n - 1}`, kind: "step", attempts: 1, status: "completed", endedAt: n };
      const cause = n === 0 ? { type: "start" } : { type: "end", number: n - 1, value: { n }, step };
      const value = JSON.stringify({ cause, at: n, started: [`step "step ${n}"`] });
      return { put: `${key}i${String(n + 2).padStart(16, "0")}`, value };
    });
    await store.txn({ do: puts });
  }
}

if (copies > 0) {
  await page.close();
  await copyRuns();
  await storeLongRun();
  const timed: typeof pages = [
    ["overview", ""],
    ...pages,
    ["run with 10,000 steps", "Runs", { item: "order/long" }],
    ["failed runs", "Runs", { "filter.status": "failed" }],
    ["search without a result", "Runs", { search: "nothing" }],
    ["search for the oldest id", "Runs", { search: "C-0000000" }],
  ];
  const median = (values: number[]): number => Math.round(values.sort((a, b) => a - b)[values.length >> 1]!);
  const table: Record<string, { "answered ms": number; "CPU ms": number }> = {};
  for (const [name, panel, more] of timed) {
    const [walls, cpus]: [number[], number[]] = [[], []];
    for (let round = 0; round < 5; round++) {
      const [start, cpu] = [performance.now(), process.threadCpuUsage()];
      const response = await fetch(stage.addressOf(panel, more));
      assert.doesNotMatch(await response.text(), /no answer/i);
      const { user, system } = process.threadCpuUsage(cpu);
      walls.push(performance.now() - start);
      cpus.push((user + system) / 1_000);
    }
    table[name] = { "answered ms": median(walls), "CPU ms": median(cpus) };
  }
  console.table(table);
  if (Object.values(table).some((row) => row["answered ms"] > limitMs)) process.exitCode = 1;
}
