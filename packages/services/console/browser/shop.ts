import { setTimeout as sleep } from "node:timers/promises";
import { type ClusterHandle, defineWorkflow, openCluster } from "@coterie/cluster";
import { createText } from "@coterie/crdt";

export interface Shop extends AsyncDisposable {
  readonly nodes: readonly ClusterHandle[];
}

/** A cluster of five nodes in memory, with the data of a web shop and some trouble. */
export async function openShop(): Promise<Shop> {
  const common = { inMemory: true, listen: "tcp://127.0.0.1:*", steadyMs: 0, version: "2.4.1" };
  const first = await openCluster({ ...common, id: "app-0" });
  const nodes = [first];
  const seeds = [first.host.transport.address];
  for (let i = 1; i < 5; i++) nodes.push(await openCluster({ ...common, id: `app-${i}`, seeds }));
  while (first.status().members.filter(({ votes }) => votes).length < 3) await sleep(100);
  const closing = new AbortController();
  await Promise.all([
    addJobs(first, closing.signal),
    addRuns(first),
    addData(first),
    holdLocks(nodes, closing.signal),
  ]);
  return {
    nodes,
    async [Symbol.asyncDispose]() {
      closing.abort();
      await Promise.all(nodes.map((node) => node[Symbol.asyncDispose]()));
    },
  };
}

const aborted = (signal: AbortSignal): Promise<unknown> =>
  new Promise((resolve) => signal.addEventListener("abort", resolve));

async function addJobs(cluster: ClusterHandle, closing: AbortSignal): Promise<void> {
  const [queues, tasks] = [await cluster.queues(), await cluster.tasks()];
  for (const name of ["mails", "payments"]) await queues.open(name, { attemptsMax: 3, backoffMs: 100 });
  const failing = {
    mails: [
      "550 Mailbox unavailable",
      "connect ETIMEDOUT smtp.example.com:587",
      "552 Message size exceeds the limit",
    ],
    payments: ["The card has expired", "502 Bad Gateway from the payment provider"],
  };
  for (const [name, errors] of Object.entries(failing)) {
    await tasks.work<{ order: number }, void>(
      name,
      async ({ input: { order } }) => {
        await sleep(30);
        if (errors[order - 4_810]) throw new Error(errors[order - 4_810]);
      },
      { onError: () => {} },
    );
    for (let order = 4_810; order < 4_830; order++)
      await tasks.add(
        name,
        name === "mails"
          ? { order, to: `customer${order}@example.com`, template: "receipt" }
          : { order, cents: (order * 37) % 9_000, currency: "EUR" },
        { tags: [`order:${order}`] },
      );
  }
  await tasks.work("reports", ({ progress }) => {
    progress(0.62);
    return aborted(closing);
  });
  await addAlbum(tasks);
  await tasks.add("reports", { month: "2026-11" });
  for (let i = 1; i <= 6; i++) await tasks.add("reminders", { cart: 900 + i }, { delayMs: i * 5_400_000 });
  await (await queues.open("thumbnails")).putAll(
    Array.from({ length: 240 }, (_, i) => ({ input: { image: `products/${i}.jpg` } })),
  );
  await tasks.pause("thumbnails");
  tasks.every("reports", "0 6 * * 1", { period: "week" }, { timeZone: "Europe/Vienna" });
  void (async () => {
    for (let order = 5_000; !closing.aborted; order++) {
      await tasks.add("mails", { order }).catch(() => {});
      await sleep(260 + 200 * Math.sin(order / 5));
    }
  })();
}

/** A flow with a failed child. */
async function addAlbum(tasks: Awaited<ReturnType<ClusterHandle["tasks"]>>): Promise<void> {
  await tasks.configure("resize", { attemptsMax: 2, backoffMs: 200 });
  await tasks.work<string, string>(
    "resize",
    async ({ input }) => {
      await sleep(150);
      if (input.endsWith(".heic"))
        throw new Error(`Cannot read ${input}`, { cause: new TypeError("Unknown format") });
      return `small/${input}`;
    },
    { onError: () => {}, concurrency: 4 },
  );
  const page = (input: number, photos: readonly string[]) => ({
    name: "album-page",
    input,
    children: photos.map((photo) => ({ name: "resize", input: photo })),
  });
  const children = [page(1, ["forum.jpg", "pantheon.heic"]), page(2, ["trevi.jpg"])];
  await tasks.addFlow({ name: "album", input: { title: "Rome" }, children });
}

/** Orders that are completed, wait for an approval, or have failed at their payment. */
async function addRuns(cluster: ClusterHandle): Promise<void> {
  const order = defineWorkflow({
    async run(run, { customer, cents }: { customer: string; cents: number }) {
      await run.step("reserve stock", () => sleep(400, { shelf: 7 }));
      await run.step("calculate tax", () => sleep(150, cents / 5));
      if (cents > 50_000) await run.waitForEvent("approved", { timeoutMs: 86_400_000 });
      async function chargeCard(): Promise<void> {
        await sleep(250);
        if (customer === "Grace") throw new Error("The card was declined");
      }
      await run.step("charge card", chargeCard, { attemptsMax: 3, backoffMs: 200 });
      return run.step("ship", () => sleep(300, "shipped"));
    },
  });
  const objects = await cluster.objects({ order });
  const orders = { Ada: 4_200, Alan: 98_000, Grace: 12_900, Edsger: 1_500 };
  for (const [i, [customer, cents]] of Object.entries(orders).entries())
    await objects.get("order", `order-${4_810 + i}`).start({ customer, cents });
}

async function addData(cluster: ClusterHandle): Promise<void> {
  const store = await cluster.store();
  await store.put("flags/new-checkout", "on");
  await store.put(
    "settings/shipping",
    JSON.stringify({ freeAboveCents: 5_000, countries: ["AT", "DE", "CH"] }, null, 2),
  );
  for (const [i, item] of ["apples", "pears", "plums", "quinces"].entries())
    await store.put(`stock/${item}`, `${40 - 9 * i}`);
  const text = createText({ replica: "shop" });
  text.insert(0, "Orders are shipped within two days.");
  const documents = await cluster.documents();
  for (const name of ["faq", "terms"]) await documents.import({ name, bytes: text.updateSince(new Map()) });
}

async function holdLocks(nodes: readonly ClusterHandle[], closing: AbortSignal): Promise<void> {
  for (const [i, name] of ["import/catalogue", "leader/reports", "leader/reports"].entries()) {
    const coordination = await nodes[i]!.coordination();
    coordination.lead(name, () => aborted(closing), { signal: closing }).catch(() => {});
  }
}
