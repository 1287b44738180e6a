// The whole application, for any cluster: a real one, `testCluster`, or a simulated node.
import { type ClusterHandle, connectTasks, runsOf, storeView } from "@coterie/cluster";
import type { z } from "zod";
import { dayOf, defineCheckout, type order, type Sale } from "./checkout.ts";
import { exportSales, reportSales, sendMail } from "./jobs.ts";
import type { Providers } from "./providers.ts";

export type Shop = Awaited<ReturnType<typeof startShop>>;

/** A web process only starts work and looks it up. A worker also does it. */
export async function startShop(cluster: ClusterHandle, providers: Providers, role: "web" | "worker") {
  const { store, tasks } = await cluster.services(["store", "tasks"]);
  const sales = storeView<Sale>(store, "sales/");
  const checkout = defineCheckout(providers, sales);
  const objects = await cluster.objects({ checkout }, { runs: role === "worker" });
  const runs = runsOf(objects);

  if (role === "worker") {
    await connectTasks(objects, tasks);
    await tasks.work(
      sendMail,
      ({ input, idempotencyKey }) => providers.mailer.send(input.to, input.text, idempotencyKey),
      {
        concurrency: 5,
      },
    );
    await tasks.work(exportSales, async ({ progress, signal }) => {
      const lines = ["order,customer,cents"];
      for await (const { value } of sales.entries()) {
        signal.throwIfAborted();
        progress(lines.push(`${value.order},${value.customer},${value.cents}`) - 1);
      }
      return lines.join("\n");
    });
    await tasks.work(reportSales, async ({ scheduledAt }) => {
      const day = dayOf((scheduledAt?.getTime() ?? Date.now()) - 86_400_000);
      let cents = 0;
      for await (const { value } of sales.entries({ prefix: day })) cents += value.cents;
      const text = `Sales on ${day}: ${cents} cents`;
      await tasks.add(sendMail, { to: "owner@example.com", text }, { id: `report ${day}` });
    });
    tasks.every(reportSales, "0 2 * * *", null, { timeZone: "UTC", catchUp: "all" });
  }

  return {
    /** The caller chooses the id, so that a repeated request places no second order. Returns whether the order is new. */
    placeOrder: (id: string, input: z.input<typeof order>) =>
      objects.get("checkout", id).start(input, { tags: [input.customer] }),
    async findOrder(id: string) {
      const run = await runs.get("checkout", id);
      return run && { id, status: run.output ?? run.status };
    },
    async ordersOf(customer: string) {
      return (await runs.search({ tags: [customer] })).runs.map(({ id }) => id);
    },
    startExport: () => tasks.add(exportSales, null),
    async findExport(id: number) {
      const job = await tasks.get(exportSales, id);
      return job && { status: job.status, rows: job.progress, csv: job.output };
    },
  };
}
