import { until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { createBareServer } from "../../src/http/bare.ts";
import type { Bank } from "../../src/lab/bank/bank.ts";
import { onDemand } from "../../src/lab/bank/on-demand.ts";
import { bankRoutes } from "../../src/lab/bank/routes.ts";
import { Teller } from "../../src/lab/bank/teller.ts";
import type { Transfer } from "../../src/lab/bank/transfers.ts";

/** A node whose bank is a map. Each transfer loses `fee`. */
async function branch(
  t: ExecutionContext,
  fee: number,
): Promise<{ readonly url: string; readonly opened: () => number }> {
  const accounts = new Map<string, number>();
  const change = (name: string, cents: number) => accounts.set(name, (accounts.get(name) ?? 0) + cents);
  let opened = 0;
  const open = async (): Promise<Bank> => {
    opened++;
    return {
      steps: [],
      async transfer({ from, to, cents }: Transfer) {
        change(from, -cents);
        change(to, cents - fee);
      },
      sum: async (names) => names.reduce((sum, name) => sum + (accounts.get(name) ?? 0), 0),
      account: async () => ({ cents: 0, booked: [] }),
      [Symbol.asyncDispose]: async () => {},
    };
  };
  const server = createBareServer();
  bankRoutes(server, onDemand(open));
  t.teardown(() => server.close());
  return { url: await server.listen({ host: "127.0.0.1", port: 0 }), opened: () => opened };
}

for (const fee of [0, 1])
  test(`transfers run, and ${fee === 0 ? "the balances add up" : "missing money is reported"}`, async (t) => {
    const { url, opened } = await branch(t, fee);
    await using teller = new Teller(() => [url]);
    t.deepEqual([await teller.steps(), opened()], [[], 0], "the bank is not open yet");
    teller.on();
    const hasSeen = ({ sums, moved, missingCents }) =>
      sums > 0 && moved > 0 && (fee === 0 || missingCents !== 0);
    await until(() => hasSeen(teller.view));
    await teller.off();
    const { isOn, moved, missingCents } = teller.view;
    t.deepEqual([isOn, moved > 0, missingCents < 0, opened()], [false, true, fee > 0, 1]);
  });
