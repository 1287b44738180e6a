// Keeps a list of strings in each package, without `openCluster`.
import assert from "node:assert/strict";
import { createCoordinator, openKeyValues } from "@coterie/commit";
import { type Document, schema, type Text } from "@coterie/crdt";
import { serveDocuments } from "@coterie/crdt-sync";
import { createDht } from "@coterie/dht";
import { createHost, type Host } from "@coterie/host";
import { createPaxos } from "@coterie/paxos";
import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { stateMachine } from "@coterie/state-machine";
import { until } from "@coterie/test-support";

/** Reads the stored list, appends the items, and resolves with what it has read. */
type Append = (host: Host, items: readonly string[], directory: string) => Promise<string[]>;

const snapshots = { snapshotEntries: 16, trailingEntries: 4 };

const inLog =
  (create: typeof createRaft | typeof createPaxos): Append =>
  async (host, items) => {
    await using log = await create(host, {
      ...snapshots,
      group: "list",
      voters: [host.id],
      stateMachine: stateMachine({
        initial: { items: [] as string[] },
        apply: (state, item: string) => state.items.push(item),
        query: (state) => state.items,
      }),
    });
    const found = await log.read(null);
    const { commitIndex } = log.status();
    for (const item of items) await log.propose(item);
    await until(() => log.status().snapshotIndex > commitIndex, 30_000);
    return found;
  };

const inQueue =
  (isOnDisk: boolean): Append =>
  async (host, items, directory) => {
    await using queues = await createQueues(host, {
      log: (host, options) => createRaft(host, { ...options, ...snapshots }),
      voters: [host.id],
      ...(isOnDisk && { folder: `${directory}/queues` }),
    });
    const queue = await queues.open<string>("list", { keepMs: 3_600_000 });
    const found: string[] = [];
    for (let message = await queue.poll(); message; message = await queue.poll()) {
      found.push(message.body);
      await message.acknowledge();
    }
    for (const item of [...found, ...items]) await queue.put(item, { key: "list" });
    // The next release must also find a message that was delivered and put back.
    await (await queue.get()).requeue({ delayMs: 0 });
    return found;
  };

/** Reads the keys 0, 1, 2 and so on, up to the first that is missing. */
async function readKeys(get: (key: string) => unknown): Promise<string[]> {
  const found: string[] = [];
  for (let item = await get("0"); item; item = await get(String(found.length))) found.push(item as string);
  return found;
}

const packages: Record<string, Append> = {
  raft: inLog(createRaft),
  paxos: inLog(createPaxos),
  async commit(host, items) {
    await using west = await openKeyValues(host, { name: "west" });
    await using east = await openKeyValues(host, { name: "east" });
    await using coordinator = await createCoordinator(host, { participants: [west, east] });
    const found = await readKeys((key) => west.peek(key));
    assert.deepEqual(await readKeys((key) => east.peek(key)), found);
    // The coordinator must remember the keys of earlier transactions, or these would overwrite the list.
    for (const key of found)
      await coordinator.transaction(async (tx) => tx.on(west).put("0", "repeated"), { key });
    for (const [i, item] of items.entries()) {
      const { status } = await coordinator.transaction(
        async (tx) => {
          for (const side of [west, east]) tx.on(side).put(String(found.length + i), item);
        },
        { key: item },
      );
      assert.equal(status, "committed");
    }
    return found;
  },
  async dht(host, items) {
    await using table = await createDht(host, { members: () => [host.id] });
    const found = await readKeys(async (key) => (await table.get(key)).value);
    for (const [i, item] of [...items, "deleted"].entries()) await table.put(String(found.length + i), item);
    await table.delete(String(found.length + items.length));
    return found;
  },
  async documents(host, items) {
    await using documents = await serveDocuments(host);
    const found = await documents.use("list", (text: Text) => text.toString().split("\n").slice(0, -1));
    for (const item of items) await documents.use("list", (text: Text) => text.update(`${text}${item}\n`));
    return found;
  },
  async boards(host, items) {
    const content = schema.record(schema.map({ title: schema.text(), rank: schema.lwwRegister<number>() }));
    await using documents = await serveDocuments(host, { content });
    return await documents.use("board", (board: Document<typeof content>) => {
      const cards = Object.values(board.value()).sort((a, b) => a.rank! - b.rank!);
      for (const [at, title] of items.entries()) board.assignAt([title], { title, rank: cards.length + at });
      return cards.map(({ title }) => title);
    });
  },
  queues: inQueue(false),
  "queues-on-disk": inQueue(true),
};

export const names = (): string[] => Object.keys(packages);

export async function append(name: string, directory: string, items: readonly string[]): Promise<string[]> {
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  return await packages[name]!(host, items, directory);
}
