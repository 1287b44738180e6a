import assert from "node:assert/strict";
import { type Simulation, simulateCluster, testCluster } from "@coterie/cluster/testing";
import { depth } from "@coterie/test-support";
import test from "ava";
import { createHttp } from "../src/http.ts";
import type { Providers } from "../src/providers.ts";
import { startShop } from "../src/shop.ts";
import { fakeProviders } from "./fakes.ts";

const [hour, day] = [3_600_000, 86_400_000];
const customer = "ada@example.com";

test("an order is shipped once, and appears in the export and in the nightly report [slow]", async (t) => {
  await using cluster = await testCluster({ now: new Date("2030-01-01T12:00Z") });
  const { providers, effects } = fakeProviders();
  const http = createHttp(cluster, await startShop(cluster, providers, "worker"));
  const put = async (body: object) =>
    (await http.inject({ method: "PUT", url: "/orders/o1", body })).statusCode;

  t.is((await http.inject("/metrics")).statusCode, 401);
  t.is(await put({ customer: "ada", product: "tea" }), 400);
  t.is((await http.inject("/orders/o1")).statusCode, 404);
  t.is(await put({ customer, product: "tea" }), 201);
  t.is(await put({ customer, product: "tea" }), 200);
  await cluster.advance(0);
  t.deepEqual((await http.inject("/orders/o1")).json(), { id: "o1", status: "shipped" });
  t.deepEqual((await http.inject(`/orders?customer=${customer}`)).json(), ["o1"]);

  const { id } = (await http.inject({ method: "POST", url: "/exports" })).json();
  await cluster.advance(day);
  const csv = `order,customer,cents\no1,${customer},450`;
  t.deepEqual((await http.inject(`/exports/${id}`)).json(), { status: "completed", rows: 1, csv });
  const mails = ["Order o1 is on its way.", "Sales on 2030-01-01: 450 cents"];
  t.deepEqual(effects(), { charges: [450], refunds: [], parcels: ["tea"], mails });
});

test("an order is refunded if the warehouse stays down", async (t) => {
  await using cluster = await testCluster();
  const { providers, effects } = fakeProviders();
  const warehouse = { ship: () => Promise.reject(new Error("The warehouse is down")) };
  const shop = await startShop(cluster, { ...providers, warehouse }, "worker");

  await shop.placeOrder("o1", { customer, product: "teapot" });
  await cluster.advance(0);
  t.like(effects(), { charges: [2_900], refunds: [] });
  await cluster.advance(hour);
  t.like(effects(), { charges: [2_900], refunds: [2_900] });
  t.is((await shop.findOrder("o1"))?.status, "refunded");
});

async function sellAndRefund(simulation: Simulation, change = (providers: Providers) => providers) {
  const { providers, effects } = fakeProviders();
  const { payments, warehouse, mailer } = change(providers);
  const outside = {
    payments: simulation.outside("payments", payments),
    warehouse: simulation.outside("warehouse", warehouse),
    mailer: simulation.outside("mailer", mailer),
  };
  const app = await simulation.start((cluster) => startShop(cluster, outside, "worker"));
  await app.call((shop) => shop.placeOrder("o1", { customer, product: "tea" }), { repeat: true });
  await app.call((shop) => shop.placeOrder("o2", { customer, product: "unicorn" }), { repeat: true });
  await app.settle();

  const mails = ["Order o1 is on its way.", "We cannot deliver order o2, and have refunded it."];
  assert.deepEqual(effects(), { charges: [450, 99_900], refunds: [99_900], parcels: ["tea"], mails });
  assert.equal((await app.call((shop) => shop.findOrder("o2")))?.status, "refunded");
}

test("no crash or partition loses or repeats a payment, a refund, a parcel or a mail", async (t) => {
  const { repeats } = await simulateCluster(sellAndRefund, { runs: Number(process.env.SEEDS ?? depth(12)) });
  t.true(repeats > 0);
});

test("the simulation would catch a charge without an idempotency key [slow]", async (t) => {
  const withoutKey = ({ payments, ...others }: Providers): Providers => ({
    ...others,
    payments: { ...payments, charge: (who, cents) => payments.charge(who, cents, crypto.randomUUID()) },
  });
  await t.throwsAsync(
    simulateCluster((simulation) => sellAndRefund(simulation, withoutKey)),
    { message: /Step "charge" of checkout "o\d" ran on node ., . crashed, and it ran again/ },
  );
});
