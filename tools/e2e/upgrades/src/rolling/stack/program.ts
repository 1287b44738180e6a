// A node of the manual's sharded bank, with a plain group in the stack, and one outside it that is destroyed again and again.
import { commitAll, createCoordinator, participantsOf } from "@coterie/commit";
import { createHost, type Host } from "@coterie/host";
import { createPaxos, createPaxosGroups } from "@coterie/paxos";
import { createRaft, createRaftGroups } from "@coterie/raft";
import { createStack, type Part } from "@coterie/stack";
import { type Emit, stateMachine } from "@coterie/state-machine";
import { createRpc } from "@coterie/transport";
import { createZab, createZabGroups } from "@coterie/zab";
import { exitOnFailure, type HealthReport, healthOf, logger } from "../health.ts";
import type { Place } from "../nodes.ts";
import { countDigests, type DigestCounts } from "./digests.ts";
import { type Booking, type Change, firstBalance, type Order, type Outcome, shards } from "./ledger.ts";

const protocols = {
  raft: { one: createRaft, many: createRaftGroups },
  paxos: { one: createPaxos, many: createPaxosGroups },
  zab: { one: createZab, many: createZabGroups },
};
export type Protocol = keyof typeof protocols;
export type ListName = "list" | "scratch";

const wait = { timeoutMs: 10_000 };
const longWait = { timeoutMs: 90_000 };
/** Each phase has snapshots, an empty folder needs one, and a restart still replays some entries. */
const snapshots = { snapshotEntries: 12, trailingEntries: 4 };

const accounts = stateMachine({
  initial: { balances: new Map<string, number>(), bookings: 0 },
  check({ balances }, { account, amount }: Change, prepared) {
    let left = (balances.get(account) ?? firstBalance) + amount;
    for (const other of prepared) if (other.account === account && other.amount < 0) left += other.amount;
    return amount < 0 && left < 0 ? `${account} lacks ${-left}.` : undefined;
  },
  apply(state, change, _at, emit: Emit<Booking>) {
    const balance = (state.balances.get(change.account) ?? firstBalance) + change.amount;
    state.balances.set(change.account, balance);
    emit({ ...change, number: ++state.bookings });
    return balance;
  },
  query: ({ balances }, { account }: { account: string }) => balances.get(account) ?? firstBalance,
});

const list = stateMachine({
  initial: { items: [] as string[] },
  apply: (state, item: string) => state.items.push(item),
  query: (state) => state.items,
});

const digests = await countDigests();
const taken = { shardSnapshots: 0, listSnapshots: 0, restores: 0 };
let host: Awaited<ReturnType<typeof createHost>>;
let voters: string[];
// The three protocols have the same calls.
let protocol: typeof protocols.raft;
let stack: Awaited<ReturnType<typeof openStack>>;
let bank: Awaited<ReturnType<typeof openBank>>;
const lists: Partial<Record<ListName, Awaited<ReturnType<typeof openList>>>> = {};
const feeds = new Map<number, { position: string | undefined; changes: AsyncIterator<FeedItem> }>();

export interface FeedItem {
  readonly position: string;
  readonly event: Booking;
}

function watched<Member extends { on(name: never, listener: () => void): unknown }>(
  member: Member,
  group: string,
  counter?: keyof typeof taken,
): Member {
  const on = (name: string, listener: () => unknown): unknown => member.on(name as never, listener);
  on("diverged", () => logger.error({}, `The group ${group} has emitted "diverged".`));
  on("restored", () => taken.restores++);
  if (counter) on("snapshot", () => taken[counter]++);
  return member;
}

async function openShardLogs(host: Host): ReturnType<typeof createRaftGroups> {
  const groups = await protocol.many(host);
  const open = groups.open.bind(groups);
  groups.open = (async (group: string, options: Parameters<typeof open>[1]) =>
    watched(await open(group, { ...options, ...snapshots }), group, "shardSnapshots")) as typeof open;
  return groups;
}

async function openBank(part: Part) {
  const ledger = await part.shards("accounts", {
    stateMachine: accounts,
    log: openShardLogs,
    count: shards,
    shardKey: ({ account }) => account,
  });
  // This group takes no snapshot, so each start replays all its entries.
  const coordinator = await createCoordinator(host, {
    participants: participantsOf(ledger),
    termination: "replicated",
    voters: [],
    log: (host, options) =>
      part.group(options.group, async (voters) =>
        watched(await protocol.one(host, { ...options, voters }), options.group),
      ),
  });
  return { ledger, coordinator, [Symbol.asyncDispose]: () => coordinator.close() };
}

async function openList(group: ListName, voters: readonly string[]) {
  const member = await protocol.one(host, { group, voters, stateMachine: list, ...snapshots });
  return watched(member, group, group === "list" ? "listSnapshots" : undefined);
}

const openStack = (addresses: Place["addresses"]) =>
  createStack(host, {
    name: "bank",
    rpc: createRpc(host),
    addresses,
    founds: true,
    parts: { bank: openBank, list: (part) => part.group("list", (voters) => openList("list", voters)) },
  });

export async function open({ id, directory, addresses }: Place, name: Protocol): Promise<void> {
  protocol = protocols[name] as typeof protocol;
  voters = Object.keys(addresses);
  host = await createHost({ id, listen: addresses[id]!, peers: addresses, directory, logger });
  exitOnFailure(host);
  stack = await openStack(addresses);
  await stack.join({ timeoutMs: Number.POSITIVE_INFINITY });
  bank = await stack.waitFor("bank");
  lists.list = await stack.waitFor("list");
}

export async function openScratch(): Promise<void> {
  lists.scratch = await openList("scratch", voters);
}

export async function destroyScratch(): Promise<void> {
  await lists.scratch!.destroy();
  delete lists.scratch;
}

/** What a readiness probe asks. Resolves with the reason why the node is not ready. */
export async function whyNotReady(): Promise<string | undefined> {
  try {
    await stack.checkReady(wait);
    await lists.scratch?.barrier(wait);
    return lists.scratch?.status().lostDiskSeenBy && "The group scratch has not returned this node's vote.";
  } catch (error) {
    return String(error);
  }
}

export async function submit({ key, changes }: Order): Promise<Outcome> {
  const { ledger, coordinator } = bank;
  try {
    if (changes.length === 1) return { balance: await ledger.propose(changes[0]!, { key, ...wait }) };
    const staged = changes.map((change) => ledger.stage(change));
    await commitAll(coordinator, staged, { key, ...wait });
    return {};
  } catch (error) {
    if ((error as Error).name !== "RefusedError") throw error;
    return { refusal: (error as { reason: string }).reason };
  }
}

/** The next event of a shard. While the consumer stays with this node, it reads from one iterator. */
export async function next(shard: number, after: string | undefined): Promise<FeedItem> {
  let feed = feeds.get(shard);
  if (feed === undefined || feed.position !== after) {
    const changes = bank.ledger.changes({ shard, ...(after !== undefined && { after }) });
    feed = { position: after, changes: changes[Symbol.asyncIterator]() };
    feeds.set(shard, feed);
  }
  const { value } = await feed.changes.next();
  feed.position = value.position;
  return value;
}

export const shardOf = (account: string): number => bank.ledger.shardOf({ account });
export const balance = (account: string): Promise<number> => bank.ledger.read({ account }, longWait);
export const append = (name: ListName, item: string): Promise<number> => lists[name]!.propose(item, wait);
export const items = (name: ListName): Promise<string[]> => lists[name]!.read(null, longWait);
export const health = (): HealthReport => healthOf(host);
export const counts = (): DigestCounts & typeof taken => ({ ...digests, ...taken });

export async function close(): Promise<void> {
  await lists.scratch?.close();
  await stack.close();
  await host.close();
}
