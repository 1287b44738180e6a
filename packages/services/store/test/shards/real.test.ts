import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost, type Host } from "@coterie/host";
import { createRaftGroups } from "@coterie/raft";
import test from "ava";
import { createStore, type Store } from "../../src/index.ts";

// Real transport, files and clock. The simulation tests check the guarantees.

const ids = ["a", "b", "c"] as const;

interface Member extends AsyncDisposable {
  readonly host: Host;
  readonly store: Promise<Store>;
}

/** As the manual says: several groups that share one journal. */
async function start(id: string, folder: string, others: Iterable<Host>): Promise<Member> {
  const stack = new AsyncDisposableStack();
  const host = stack.use(await createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(folder, id) }));
  for (const other of others) {
    host.transport.connect(other.id, other.transport.address);
    other.transport.connect(id, host.transport.address);
  }
  const raft = stack.use(await createRaftGroups(host));
  const store = createStore(host, {
    log: (_, { group, ...options }) => raft.open(group, options),
    voters: ids,
    groups: 3,
  });
  const close = async (): Promise<void> => {
    await (await store)[Symbol.asyncDispose]();
    await stack.disposeAsync();
  };
  return { host, store, [Symbol.asyncDispose]: close };
}

test("three members with several groups lose nothing while one is down [slow]", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "store-"));
  const members = new Map<string, Member>();
  const hosts = (): Host[] => [...members.values()].map(({ host }) => host);
  for (const id of ids) members.set(id, await start(id, folder, hosts()));
  const [a, b] = [await members.get("a")!.store, await members.get("b")!.store];

  const changes = b.watch({ prefix: "stock/" });
  await a.put("stock/apples", "3", { timeoutMs: 60_000 });
  t.is((await changes.next()).value?.entry?.value, "3");
  await using lease = await b.lease({ ttlMs: 60_000 });
  await b.put("up/b", "", { lease });

  await members.get("a")![Symbol.asyncDispose]();
  members.delete("a");
  await b.txn(
    {
      do: [
        { put: "stock/apples", value: "2" },
        { put: "stock/pears", value: "5" },
      ],
    },
    { timeoutMs: 60_000 },
  );

  members.set("a", await start("a", folder, hosts()));
  const back = await members.get("a")!.store;
  const { entries } = await back.range({}, { timeoutMs: 60_000 });
  t.deepEqual(
    entries.map(({ key, value }) => [key, value]),
    [
      ["stock/apples", "2"],
      ["stock/pears", "5"],
      ["up/b", ""],
    ],
  );
  for (const member of members.values()) await member[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});
