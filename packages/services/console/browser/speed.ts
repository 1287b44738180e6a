// Fills a cluster in memory with many entries of each kind, and measures how long each page takes in Chromium.
//
//   npm run nx -- speed @coterie/console [ENTRIES]      default: 100,000
import { cpus, loadavg } from "node:os";
import { type ClusterHandle, openCluster } from "@coterie/cluster";
import { createText, Writer } from "@coterie/crdt";
import { openJournal } from "@coterie/storage";
import { createConsole } from "../src/index.ts";
import { openStage } from "./stage.ts";

const count = Number(process.argv[2] ?? 100_000);
const limitMs = 200;
const rounds = 5;
const step = 1_000;
const wait = { timeoutMs: 600_000 };

const nameOf = (i: number): string => `item-${String(i).padStart(7, "0")}`;
const median = (values: readonly number[]): number =>
  Math.round(values.toSorted((a, b) => a - b)[values.length >> 1]!);

/** Calls `fill` with the numbers of one batch after the other. */
async function inBatches(what: string, fill: (numbers: number[]) => Promise<unknown>): Promise<void> {
  const start = process.cpuUsage();
  for (let from = 0; from < count; from += step)
    await fill(Array.from({ length: Math.min(step, count - from) }, (_, i) => from + i));
  const { user, system } = process.cpuUsage(start);
  console.log(`${count} ${what}: ${((user + system) / 1e6).toFixed(1)} s of processor time`);
}

async function fill(cluster: ClusterHandle): Promise<void> {
  const store = await cluster.store();
  await inBatches("keys", (all) =>
    store.txn({ do: all.map((i) => ({ put: nameOf(i), value: `{"stock":${i}}` })) }, wait),
  );

  const queues = await cluster.queues();
  const jobs = (all: readonly number[]): object[] =>
    all.map((order) => ({ input: { order, to: `${nameOf(order)}@example.com` } }));
  const [waiting, delayed] = [await queues.open("waiting"), await queues.open("delayed")];
  await inBatches("waiting jobs", (all) => waiting.putAll(jobs(all), wait));
  await inBatches("delayed jobs", (all) => delayed.putAll(jobs(all), { ...wait, delayMs: 86_400_000 }));
  const failing = await queues.open("failing", { attemptsMax: 1 });
  await using _ = failing.notify((message) => message.reject({ reason: "550 Mailbox unavailable" }), {
    prefetch: step,
    concurrency: step,
  });
  await inBatches("failed jobs", async (all) => {
    await failing.putAll(jobs(all), wait);
    while ((await failing.counts()).died <= all.at(-1)!)
      await new Promise((resolve) => setTimeout(resolve, 10));
  });

  // A session holds at most 1,024 locks, so the sessions of many nodes are opened directly in the log.
  const { log } = await cluster.coordination();
  await inBatches("locks", async (all) => {
    const { session } = (await log.propose(
      { type: "open", client: `app-${all[0]! / step}`, ttlMs: 3_600_000 },
      wait,
    )) as { session: number };
    const claim = { type: "acquire", session, places: 1, delayMs: 0, mayWait: false } as const;
    await Promise.all(all.map((i) => log.propose({ ...claim, request: i + 1, name: nameOf(i) }, wait)));
  });

  const text = createText({ replica: "a" });
  text.insert(0, "Orders are shipped within two days.");
  const bytes = text.updateSince(new Map());
  // An import opens each document, which takes minutes. So the documents are written to the journal before the service opens.
  const journal = await openJournal(cluster.host.disk, {
    folder: "crdt-sync/journal",
    identity: "crdt-sync",
    replay() {},
  });
  const recordOf = (i: number): Uint8Array => {
    const writer = new Writer();
    writer.text(nameOf(i));
    writer.raw(bytes);
    return writer.bytes();
  };
  await inBatches("documents", (all) => journal.append(all.map(recordOf)));
  await journal[Symbol.asyncDispose]();
  const { total } = await (await cluster.documents(wait)).list();
  if (total !== count) throw new Error(`There are ${total} documents.`);
}

await using cluster = await openCluster({ id: "a", inMemory: true });
await fill(cluster);
await using stage = await openStage(createConsole(cluster, { authorize: () => "write" }));
const page = await stage.browser.newPage();
const session = await page.context().newCDPSession(page);
await session.send("Performance.enable", { timeDomain: "threadTicks" });

/** Loads a page. `shown`: from the start of the navigation until the page is painted. */
async function load(
  address: string,
): Promise<Record<"answer" | "shown" | "server" | "browser" | "rows", number>> {
  const start = process.threadCpuUsage();
  // Only the request is counted for the server. The rest of this process drives the browser.
  await (await fetch(address)).text();
  const { user, system } = process.threadCpuUsage(start);
  if ((await page.goto(address))?.status() !== 200) throw new Error(`${address} has failed.`);
  const times = await page.evaluate(async () => {
    const [paint] = await new Promise<PerformanceEntryList>((resolve) =>
      new PerformanceObserver((list) => resolve(list.getEntries())).observe({
        type: "paint",
        buffered: true,
      }),
    );
    const [{ responseEnd, loadEventStart }] = performance.getEntriesByType("navigation") as [
      PerformanceNavigationTiming,
    ];
    const rows = document.querySelectorAll("[data-rows] > :not(.more)").length;
    return { answer: responseEnd, shown: Math.max(paint!.startTime, loadEventStart), rows };
  });
  const { metrics } = await session.send("Performance.getMetrics");
  return {
    ...times,
    server: (user + system) / 1_000,
    browser: 1_000 * metrics.find(({ name }) => name === "TaskDuration")!.value,
  };
}

const late = nameOf(count - 150);
const pages: readonly (readonly [string, Record<string, string>?])[] = [
  [""],
  ["Failed jobs"],
  ["Failed jobs", { after: String(2 * count + 150) }],
  ["Failed jobs", { search: "example.com" }],
  ["Errors of jobs"],
  ["All jobs"],
  ["Waiting jobs"],
  ["Delayed jobs"],
  ["Queues"],
  ["Messages", { within: "waiting" }],
  ["Messages", { within: "waiting", after: `ready:${count - 150}:0:` }],
  ...["Locks", "Keys", "Documents"].flatMap((panel) => [[panel], [panel, { after: late }]] as const),
  ["Sessions"],
  ["Members"],
  ["Groups"],
];
const table: Record<string, object> = {};
let slowest = 0;
for (const [panel, more] of pages) {
  const loads: Awaited<ReturnType<typeof load>>[] = [];
  for (let round = 0; round < rounds; round++) loads.push(await load(stage.addressOf(panel, more)));
  const of = (name: keyof (typeof loads)[number]): number => median(loads.map((one) => one[name]));
  if (of("rows") === 0) throw new Error(`The page ${panel} has no rows.`);
  slowest = Math.max(slowest, of("answer"));
  table[`${panel || "Overview"}${more?.after ? ", near the end" : more?.search ? ", searched" : ""}`] = {
    rows: of("rows"),
    "answered ms": of("answer"),
    "shown ms": of("shown"),
    "server CPU ms": of("server"),
    "page CPU ms": of("browser"),
  };
}
console.table(table);
console.log(
  `Medians of ${rounds} loads. ${cpus().length} × ${cpus()[0]?.model}, load ${loadavg()[0]!.toFixed(1)}.`,
);
console.log(`The slowest answer took ${slowest} ms; the limit is ${limitMs} ms.`);
process.exitCode = slowest <= limitMs ? 0 : 1;
