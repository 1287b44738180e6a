import { simulate, simulatedAddress } from "@coterie/simulation";
import { createStack } from "@coterie/stack";
import { depth } from "@coterie/test-support";
import { createRpc } from "@coterie/transport";
import test from "ava";
import { openBilling } from "../src/billing.ts";

const accounts = ["a", "b", "c", "d"];
const [deposit, transfer] = [10, 7];

/** Returns each account's balance with the events that lead to it. */
async function audit({ ledger }, wait) {
  const auditOne = async (account) => {
    const { answer: balance, position } = await ledger.readAt({ account }, wait);
    const events = [];
    if (!position.endsWith("/0/0/0"))
      for await (const change of ledger.changes({ ...wait, shard: ledger.shardOf({ account }) })) {
        if (change.event.account === account) events.push(change.event);
        if (change.position === position) break;
      }
    return { account, balance, events };
  };
  return Promise.all(accounts.map(auditOne));
}

const operations = {
  deposit: ({ ledger }, { account, key }, wait) =>
    ledger.propose({ account, amount: deposit }, { ...wait, key }),
  transfer: (billing, { account, to, key }, wait) =>
    billing.transfer(account, to, transfer, { ...wait, key }).then(
      () => "moved",
      (error) => (error.reason === "no-funds" ? error.reason : Promise.reject(error)),
    ),
  use: (billing, { month, account }, wait) => billing.use(month, account, 1, wait),
  invoice: ({ months }, { month }, wait) => months.propose(["add", month], wait),
  audit: async (billing, _, wait) => ({
    due: await billing.months.read(null, wait),
    books: await audit(billing, wait),
  }),
};

/** Returns what is wrong with an audit. */
function faultOf({ due, books }, history) {
  if (due.length > 0) return `The invoices of ${due} have not been run.`;
  for (const { account, balance, events } of books) {
    let sum = 0;
    for (const event of events) {
      sum += event.amount;
      if (event.balance !== sum) return `The feed of ${account} has a gap.`;
      if (event.amount < 0 && sum < 0 && !event.invoice && !events.some((one) => one.invoice))
        return `A transfer has overdrawn ${account}.`;
    }
    if (sum !== balance) return `${account} has ${balance}, but its feed adds up to ${sum}.`;
    const months = events.flatMap(({ invoice }) => invoice?.month ?? []);
    if (new Set(months).size < months.length) return `${account} was billed twice.`;
  }
  const count = (amount) =>
    books.flatMap(({ events }) => events).filter((one) => one.amount === amount).length;
  if (count(transfer) !== count(-transfer)) return "A transfer was applied on one side only.";
  for (const [op, amount] of Object.entries({ deposit, transfer })) {
    const calls = history.filter(({ input, output }) => input.op === op && output !== "no-funds");
    const keys = (some) => new Set(some.map(({ input }) => input.key)).size;
    const [least, most] = [keys(calls.filter(({ output }) => output !== undefined)), keys(calls)];
    if (count(amount) < least || count(amount) > most)
      return `${count(amount)} of ${op} were applied, not ${least} to ${most}.`;
  }
  return undefined;
}

const suite = {
  name: "billing",
  nodes: 4,
  async node(host, nodes) {
    const addresses = Object.fromEntries(nodes.map((id) => [id, simulatedAddress(id)]));
    const parts = { billing: (part) => openBilling(host, part) };
    const stack = await createStack(host, {
      name: "billing",
      rpc: createRpc(host),
      addresses,
      founds: true,
      parts,
    });
    // It rejects only if the host fails, which the simulator reports.
    stack.join({ timeoutMs: Number.POSITIVE_INFINITY }).catch(() => {});
    return stack;
  },
  workload: {
    draw(random) {
      const pick = (list) => list[random.between(0, list.length - 1)];
      const op = pick(["deposit", "deposit", "transfer", "transfer", "transfer", "use", "use", "invoice"]);
      const [account, to, month] = [pick(accounts), pick(accounts), pick(["2027-01", "2027-02"])];
      // There are few keys, so that calls are repeated.
      return {
        op,
        account,
        to,
        month,
        key: `${op} ${account} ${op === "transfer" ? to : ""} ${random.between(0, 4)}`,
      };
    },
    perform: async (stack, call, wait) =>
      operations[call.op](await stack.waitFor("billing", wait), call, wait),
    final: { calls: [{ op: "audit" }], afterMs: 20_000 },
    judge: (history) =>
      history
        .filter(({ input, output }) => input.op === "audit" && output)
        .map(({ output }) => faultOf(output, history))
        .find(Boolean),
  },
  heals: "all",
  startMs: () => 6_000,
  intensity: 0.3,
};

for (let seed = 1; seed <= depth(5); seed++)
  test.serial(`the books are right after faults, seed ${seed}`, async (t) => {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
    t.log(report.story.match(/answered.*/)[0]);
  });
