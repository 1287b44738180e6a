// What clients can call. A deposit is a command of the accounts, whose schema allows no debit and no invoice.
import type { Host } from "@coterie/host";
import { serveClients } from "@coterie/service-kit/clients";
import type { Stack } from "@coterie/stack";
import { z } from "zod";
import type { Billing } from "./billing.ts";

/** `app` and `admin` are the secrets of the tokens. */
type Settings = { listen: string; app: string; admin: string };

const account = z.string().min(1).max(64);
const amount = z.int().min(1).max(1e9);
const month = z.string().regex(/^\d{4}-\d\d$/);

export async function serveApi(host: Host, stack: Stack<{ billing: Billing }>, settings: Settings) {
  const { ledger, months, transfer, use, usageOf } = await stack.waitFor("billing");
  return serveClients(host, {
    listen: settings.listen,
    tokens: [
      { name: "app", secret: settings.app, scopes: ["accounts:write", "transfer", "use", "usage"] },
      {
        name: "admin",
        secret: settings.admin,
        scopes: ["accounts:read", "invoice", "status", "remove"],
      },
    ],
    groups: [{ group: ledger, command: z.object({ account, amount }), query: z.object({ account }) }],
    methods: {
      transfer: {
        input: z.object({ from: account, to: account, amount, key: z.string() }),
        isRepeatable: true,
        isAtomic: true,
        run: ({ from, to, amount, key }, { wait, keyOf }) =>
          transfer(from, to, amount, { ...wait, key: keyOf(key) }),
      },
      use: {
        input: z.object({ month, account, units: amount }),
        run: ({ month, account, units }, { wait }) => use(month, account, units, wait),
      },
      usage: { input: month, isRepeatable: true, run: (month, { wait }) => usageOf(month, wait) },
      invoice: {
        input: month,
        isRepeatable: true,
        run: (month, { wait }) => months.propose(["add", month], wait),
      },
      status: { input: z.null(), isRepeatable: true, run: () => stack.status() },
      remove: { input: z.string(), isRepeatable: true, run: (id, { wait }) => stack.remove(id, wait) },
    },
  });
}
export type Api = Awaited<ReturnType<typeof serveApi>>;
