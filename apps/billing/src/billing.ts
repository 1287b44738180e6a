// What each node runs: the accounts, the usage counters and the invoice run.
import { commitAll, createCoordinator, participantsOf } from "@coterie/commit";
import { schema } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { type Host, sleep, type Wait } from "@coterie/host";
import { createRaft, createRaftGroups as log } from "@coterie/raft";
import type { Part } from "@coterie/stack";
import { stateMachine } from "@coterie/state-machine";
import { accounts } from "./accounts.ts";

const centsPerUnit = 2;
/** Stands for rendering an invoice. */
const renderMs = 200;

const dueMonths = stateMachine({
  initial: { due: new Set<string>() },
  apply: ({ due }, [op, month]: ["add" | "delete", string]) => void due[op](month),
  query: ({ due }, _: null) => [...due],
});

export async function openBilling(host: Host, part: Part) {
  await using opening = new AsyncDisposableStack();
  const shardKey = ({ account }: { account: string }) => account;
  const ledger = await part.shards("accounts", { stateMachine: accounts, log, count: 6, shardKey });
  const months = await part.shards("months", { stateMachine: dueMonths, log });
  const coordinator = await createCoordinator(host, {
    participants: participantsOf(ledger),
    termination: "replicated",
    voters: [],
    log: (own, options) => part.group(options.group, (voters) => createRaft(own, { ...options, voters })),
  });
  opening.use(coordinator);

  // Each month is a CRDT document with a counter for each account, so a node can count without a majority.
  const content = schema.map({ units: schema.record(schema.counter()) });
  const usage = opening.use(await serveDocuments(host, { content, peers: part.peers }));
  part.onJoin((ids, wait) => usage.synchronize({ ...wait, except: (peer) => !ids.includes(peer) }));
  part.onRemove((id, wait) => usage.synchronize({ ...wait, except: (peer) => peer !== id }));

  async function usageOf(month: string, wait?: Wait) {
    await using document = await usage.open(month, wait);
    return document.read(({ units }) => new Map(units.keys().map((key) => [key, units.at(key).value])));
  }

  months.whileLeader(async ({ token, signal }) => {
    for (; ; await sleep(host.clock, 1_000, signal))
      for (const month of await months.read(null, { signal })) {
        await usage.synchronize({ signal, timeoutMs: 5_000 }).catch((error) => host.warn(error.message));
        for (const [account, units] of await usageOf(month, { signal })) {
          signal.throwIfAborted();
          host.info?.(`renders the invoice of ${account} with token ${token}`);
          await sleep(host.clock, renderMs);
          // This node may have been replaced by now, without knowing it. The shard then refuses the token.
          const charge = { account, amount: -units * centsPerUnit, invoice: { month, token } };
          await ledger.propose(charge).catch((error) => {
            host.warn(`The charge of ${account} with token ${token} has failed. ${error.message}`);
            throw error;
          });
        }
        await months.propose(["delete", month], { signal });
      }
  });

  const opened = opening.move();
  return {
    ledger,
    months,
    usageOf,
    transfer(from: string, to: string, amount: number, options: Wait & { key: string }) {
      const debit = ledger.stage({ account: from, amount: -amount });
      return commitAll(coordinator, [debit, ledger.stage({ account: to, amount })], options);
    },
    async use(month: string, account: string, count: number, wait?: Wait) {
      await using document = await usage.open(month, wait);
      // A removal fetches this node's counters only once.
      part.roster.checkStays(host.id);
      await document.change(({ units }) => void units.at(account).add(count), wait);
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}
export type Billing = Awaited<ReturnType<typeof openBilling>>;
