import { until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { createBareServer } from "../../src/http/bare.ts";
import type { Bank } from "../../src/lab/bank/bank.ts";
import { bankRoutes } from "../../src/lab/bank/routes.ts";
import { Teller } from "../../src/lab/bank/teller.ts";
import type { Transfer } from "../../src/lab/bank/transfers.ts";

/** A node whose bank is a map. Each transfer loses `fee`. */
async function branch(t: ExecutionContext, fee: number): Promise<string> {
  const accounts = new Map([
    ["from an earlier run", -5],
    ["Ann", 5],
  ]);
  const change = (name: string, cents: number) => accounts.set(name, (accounts.get(name) ?? 0) + cents);
  const bank: Bank = {
    steps: [],
    async transfer({ from, to, cents }: Transfer) {
      change(from, -cents);
      change(to, cents - fee);
    },
    sum: async () => accounts.values().reduce((sum, cents) => sum + cents),
    account: async () => ({ cents: 0, booked: [] }),
    [Symbol.asyncDispose]: async () => {},
  };
  const server = createBareServer();
  bankRoutes(server, bank);
  t.teardown(() => server.close());
  return server.listen({ host: "127.0.0.1", port: 0 });
}

for (const fee of [0, 1])
  test(`transfers run, and ${fee === 0 ? "the balances add up" : "missing money is reported"}`, async (t) => {
    const url = await branch(t, fee);
    await using teller = new Teller(() => [url]);
    teller.on();
    const hasSeen = ({ sums, moved, missingCents }) =>
      sums > 0 && moved > 0 && (fee === 0 || missingCents !== 0);
    await until(() => hasSeen(teller.view));
    await teller.off();
    const { isOn, moved, missingCents } = teller.view;
    t.deepEqual([isOn, moved > 0, missingCents < 0], [false, true, fee > 0]);
  });

test("an invalid request does not reach the bank", async (t) => {
  const url = await branch(t, 0);
  const statusOf = async (path: string, body: unknown): Promise<number> =>
    (await fetch(`${url}/bank/${path}`, { method: "POST", body: JSON.stringify(body) })).status;
  const valid = { id: "1", from: "Ann", to: "Bob", cents: 5 };
  t.is(await statusOf("transfer", valid), 200);
  for (const change of [{ id: 1 }, { from: "" }, { to: "Ann" }, { cents: "5" }, { cents: 0.5 }])
    t.is(await statusOf("transfer", { ...valid, ...change }), 400);
  for (const body of [null, { name: "Ann" }]) t.is(await statusOf("account", body), 400);
});
