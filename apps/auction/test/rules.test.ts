import { testCluster } from "@coterie/cluster/testing";
import { runsOf } from "@coterie/objects/workflows";
import test from "ava";
import { definitions } from "../src/auction.ts";

test("the highest bid wins when the time is up, and is charged once, declined, or expires", async (t) => {
  await using cluster = await testCluster();
  const first = cluster.instance();
  let objects = await first.objects(definitions);
  const room = () => objects.get("room", "hall");
  const as = (user: string, method: string, argument: unknown) =>
    objects.call("room", "hall", method, [argument], { caller: { user } });
  const status = async () => (await room().lots())[0]?.status;

  await room().offer({ title: "Clock", seconds: 30 });
  await t.throwsAsync(room().offer({ title: "Vase", seconds: 30 }), { message: /current lot/ });
  await as("ada", "bid", { number: 1, amount: 100 });
  await t.throwsAsync(as("bob", "bid", { number: 1, amount: 100 }), { message: "Bid more than $100." });
  await cluster.advance(29_000);
  await as("bob", "bid", { number: 1, amount: 600 });
  await first.close();
  objects = await cluster.instance().objects(definitions);
  await cluster.advance(4_000);
  t.is(await status(), "open");
  await cluster.advance(1_000);
  await t.throwsAsync(as("ada", "bid", { number: 1, amount: 700 }), { message: "This lot is closed." });
  await t.throwsAsync(as("ada", "pay", 1), { message: /owe nothing/ });
  await Promise.all([as("bob", "pay", 1), as("bob", "pay", 1)]);
  t.is(await runsOf(objects).result("payment", "hall/1"), "paid");

  for (const [number, outcome] of [
    [2, "declined"],
    [3, "expired"],
  ] as const) {
    await room().offer({ title: "Vase", seconds: 30 });
    await as("bob", "bid", { number, amount: 401 });
    await cluster.advance(30_000);
    if (outcome === "declined") await as("bob", "pay", number);
    else await cluster.advance(60_000);
    await runsOf(objects).result("payment", `hall/${number}`);
    t.is(await status(), outcome);
  }
  t.is(await objects.get("account", "bob").balance(), 400);
});
