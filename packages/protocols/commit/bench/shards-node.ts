// One node of shards.bench.ts. Usage: node shards-node.ts ID FOLDER ADDRESSES
import { serveLines } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { createRaft, createRaftGroups } from "@coterie/raft";
import { createStack, type Part } from "@coterie/stack";
import { stateMachine } from "@coterie/state-machine";
import { createRpc } from "@coterie/transport";
import { commitAll, createCoordinator, participantsOf } from "../src/index.ts";
import { load } from "./load.ts";

export type Work = "plain" | "service" | "keys" | "shards" | "transfers";
type Order =
  | { readonly do: "status" | "plain-leader" }
  | { readonly do: "open-plain"; readonly voters: string[] }
  | { readonly do: "load"; readonly work: Work; readonly callers: number };

const accounts = stateMachine({
  initial: new Map<string, number>(),
  apply(balances, { account, amount }: { account: string; amount: number }) {
    balances.set(account, (balances.get(account) ?? 0) + amount);
  },
  query: (balances, { account }: { account: string }) => balances.get(account),
});

const [id, directory, listed] = process.argv.slice(2) as [string, string, string];
const addresses: Record<string, string> = JSON.parse(listed);
const host = await createHost({ id, listen: addresses[id]!, peers: addresses, directory });

async function bank(part: Part) {
  const options = { stateMachine: accounts, log: createRaftGroups };
  const one = await part.shards("one", options);
  const six = await part.shards("six", { ...options, count: 6, shardKey: ({ account }) => account });
  const coordinator = await createCoordinator(host, {
    participants: participantsOf(six),
    termination: "replicated",
    voters: [],
    log: (host, options) => part.group(options.group, (voters) => createRaft(host, { ...options, voters })),
  });
  return { one, six, coordinator };
}

const stack = await createStack(host, {
  name: "bench",
  rpc: createRpc(host),
  addresses,
  founds: true,
  parts: { bank },
});
await stack.join({ timeoutMs: Number.POSITIVE_INFINITY });
const { one, six, coordinator } = await stack.waitFor("bank");
const openPlain = (voters: string[]) => createRaft(host, { group: "plain", voters, stateMachine: accounts });
let plain: Awaited<ReturnType<typeof openPlain>> | undefined;
let calls = 0;

const change = (amount = 1) => ({ account: `account-${++calls % 10_000}`, amount });
const key = (): { key: string } => ({ key: `${id}-${calls}` });
const works: Readonly<Record<Work, () => Promise<unknown>>> = {
  plain: () => plain!.propose(change()),
  service: () => one.propose(change()),
  keys: () => one.propose(change(), key()),
  shards: () => six.propose(change()),
  transfers: () => commitAll(coordinator, [six.stage(change(-1)), six.stage(change())], key()),
};

await serveLines(async (order: Order) => {
  if (order.do === "load") return (await load(order.callers, works[order.work])).perSecond;
  if (order.do === "status") return stack.status();
  if (order.do === "open-plain") plain = await openPlain(order.voters);
  else return plain!.barrier().then(() => plain!.status().leader);
});
