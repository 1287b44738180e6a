import type { Host } from "@coterie/host";
import { World } from "@coterie/simulation";
import test from "ava";
import {
  ConflictError,
  createCoordinator,
  keyValues,
  type Outcome,
  type Transaction,
} from "../../src/index.ts";

/** One node with two stores. */
async function shop() {
  const stock = keyValues({ name: "stock" });
  const orders = keyValues({ name: "orders" });
  const start = async (host: Host) => {
    const coordinator = await createCoordinator(host, { participants: [stock, orders] });
    return { coordinator, host, [Symbol.asyncDispose]: () => coordinator[Symbol.asyncDispose]() };
  };
  const world = new World({ seed: 1, nodes: 1, start });
  await world.runFor(100);
  const { coordinator, host } = world.node("n1")!;
  const sleep = (ms: number) =>
    new Promise<void>((resolve) => void host.clock.wake(host.clock.now() + ms, resolve));
  async function all(...calls: Parameters<typeof coordinator.transaction>[]): Promise<Outcome<unknown>[]> {
    let outcomes: Outcome<unknown>[] | undefined;
    world.on("n1", () => {
      void Promise.all(calls.map((call) => coordinator.transaction(...call))).then(
        (ended) => (outcomes = ended),
      );
    });
    await world.until(() => outcomes !== undefined, 60_000);
    return outcomes!;
  }
  /** An older transaction that takes the lock on the apples from the transaction that follows it. */
  const rival = (apples: number) => async (tx: Transaction) => {
    await sleep(10);
    await tx.on(stock).put("apples", apples);
  };
  await all([(tx) => tx.on(stock).put("apples", 50)]);
  return { stock, orders, coordinator, sleep, all, rival };
}

for (const { pauseMs, options, callsMax } of [
  { pauseMs: 1, options: {}, callsMax: 50 },
  { pauseMs: 60, options: { attemptsMax: 5 }, callsMax: 150 },
])
  test(`50 decrements of one key that take ${pauseMs} ms each need at most ${callsMax} calls`, async (t) => {
    const { stock, orders, sleep, all } = await shop();
    let calls = 0;
    const buy = async (tx: Transaction) => {
      const order = `order ${calls++}`;
      const left = (await tx.on(stock).get<number>("apples"))!;
      await sleep(pauseMs);
      tx.on(stock).put("apples", left - 1);
      tx.on(orders).put(order, 1);
    };
    await all(...Array.from({ length: 50 }, (): [typeof buy, object] => [buy, options]));
    t.deepEqual([stock.peek("apples"), orders.size], [0, 50]);
    t.true(calls <= callsMax, `${calls} calls`);
  });

test("slow readers of one key still run at the same time", async (t) => {
  const { stock, sleep, all } = await shop();
  const read = (tx: Transaction) =>
    tx
      .on(stock)
      .get("apples")
      .then(() => sleep(6_000));
  const outcomes = await all([read], [read], [read]);
  t.deepEqual(
    outcomes.map(({ status }) => status),
    ["committed", "committed", "committed"],
  );
});

test("a write does not overtake a read that waits for its turn", async (t) => {
  const { stock, all } = await shop();
  const swap = (apples: number) => async (tx: Transaction) => {
    const [before] = await Promise.all([tx.on(stock).get("apples"), tx.on(stock).put("apples", apples)]);
    return before;
  };
  t.like(await all([swap(1)], [swap(2)], [swap(3)]), [{ result: 50 }, { result: 1 }, { result: 2 }]);
});

test("by default, the work is called once, and continues in a retry only if it has seen the same results", async (t) => {
  for (const [apples, status, left] of [
    [50, "committed", 49],
    [7, "aborted", 7],
  ] as const) {
    const { stock, orders, sleep, all, rival } = await shop();
    const log: unknown[] = [];
    const buy = async (tx: Transaction) => {
      log.push("called");
      await tx.on(orders).put("order", 1);
      const seen = (await tx.on(stock).get<number>("apples"))!;
      await sleep(20);
      await tx
        .on(stock)
        .put("apples", seen - 1)
        .catch((error: Error) => log.push(error.name));
      log.push(tx.signal.aborted);
    };
    const [, outcome] = await all([rival(apples)], [buy]);
    t.like(outcome, status === "aborted" ? { status, reason: "conflict" } : { status });
    t.deepEqual([stock.peek("apples"), orders.size], [left, status === "committed" ? 1 : 0]);
    t.deepEqual(log.slice(0, 2), ["called", status === "committed" ? false : "ConflictError"]);
  }
});

test("operations are not replayed if they could differ from those of the work function", async (t) => {
  const values: Record<string, (tx: Transaction, put: (value: unknown) => Promise<void>) => Promise<void>> = {
    "the transaction's id": (tx, put) => put(tx.id),
    "an instance of a class": (_, put) => put(new URL("http://localhost")),
    "a large value": (_, put) => put("x".repeat(300_000)),
    "a value that is changed later": async (_, put) => {
      const order = { paid: false };
      await put(order);
      order.paid = true;
    },
  };
  for (const [name, write] of Object.entries(values)) {
    const { stock, sleep, all, rival } = await shop();
    const work = (tx: Transaction) =>
      write(tx, (value) => tx.on(stock).put("apples", value)).then(() => sleep(20));
    t.like((await all([rival(7)], [work]))[1], { status: "aborted", reason: "conflict" }, name);
  }
});

test("a key lets the work be called again, and attemptsMax: 1 prevents all retries", async (t) => {
  const { stock, sleep, all, rival } = await shop();
  const buy = async (tx: Transaction) => {
    const seen = (await tx.on(stock).get<number>("apples"))!;
    await sleep(20);
    await tx.on(stock).put("apples", seen - 1);
  };
  t.like((await all([rival(50)], [buy, { attemptsMax: 1 }]))[1], { reason: "conflict" });
  await all([rival(7)], [buy, { key: "order 1" }]);
  t.is(stock.peek("apples"), 6);
});

test("retries end after 20 attempts by default", async (t) => {
  const { stock, coordinator, all } = await shop();
  stock.commitAlone = (id) => stock.abort(id).then(() => Promise.reject(new ConflictError("stock")));
  t.like(await all([(tx) => tx.on(stock).put("apples", 1)]), [{ status: "aborted", reason: "conflict" }]);
  t.is(coordinator.metrics().aborted_total, 20);
});
