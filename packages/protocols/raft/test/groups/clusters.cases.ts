import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { createHost, type Host } from "@coterie/host";
import { stateMachine } from "@coterie/state-machine";
import { until } from "@coterie/test-support";
import { jsonCodec, type RefusedPeer } from "@coterie/transport";
import test from "ava";
import { createRaft, createRaftGroups, GroupStateError, type RaftGroups } from "../../src/index.ts";

const totals = stateMachine({
  initial: { total: 0 },
  apply: (state, { add }: { add: number }) => (state.total += add),
});

interface Node {
  readonly host: Host;
  readonly groups: RaftGroups;
  readonly refused: RefusedPeer[];
}

async function folder(use: (directory: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "coterie-raft-groups-"));
  try {
    await use(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** Nodes with shared groups that have committed something. */
async function startCluster(directory: string, ids: readonly string[]): Promise<readonly Node[]> {
  const nodes = await Promise.all(
    ids.map(async (id) => {
      const refused: RefusedPeer[] = [];
      const host = await createHost({
        id,
        listen: "tcp://127.0.0.1:*",
        directory: join(directory, id),
        transport: { onRefused: (peer) => refused.push(peer) },
      });
      return { host, groups: await createRaftGroups(host, smallJournal), refused };
    }),
  );
  for (const { host } of nodes)
    for (const { host: peer } of nodes)
      if (peer !== host) host.transport.connect(peer.id, peer.transport.address);
  const members = await Promise.all(
    nodes.map(({ groups }) => groups.open("totals", { voters: ids, stateMachine: totals })),
  );
  for (const member of members) await member.propose({ add: 1 }, { timeoutMs: 30_000 });
  return nodes;
}

async function stop(nodes: readonly Node[]): Promise<void> {
  for (const { groups } of nodes) await groups[Symbol.asyncDispose]();
  for (const { host } of nodes) await host[Symbol.asyncDispose]();
}

test("clusters that only run groups refuse each other's connections [slow]", (t) =>
  folder(async (directory) => {
    const one = await startCluster(directory, ["a", "b", "c"]);
    const other = await startCluster(directory, ["d", "e", "f"]);
    const [{ host, refused }] = one as [Node];
    const [{ host: stranger }] = other as [Node];
    const heard: string[] = [];
    stranger.transport.open("test", jsonCodec<string>()).receive((from) => void heard.push(from));
    const channel = host.transport.open("test", jsonCodec<string>());
    host.transport.connect(stranger.id, stranger.transport.address);
    for (let i = 0; i < 100 && refused.length + heard.length === 0; i++) {
      channel.send(stranger.id, "hello");
      await setTimeout(100);
    }
    t.deepEqual(heard, []);
    t.regex(refused[0]?.reason ?? "the link was made", /belongs to cluster coterie of/);
    await stop([...one, ...other]);
  }));

test("a group that createRaft has stored is refused by createRaftGroups instead of starting empty", (t) =>
  folder(async (directory) => {
    const options = { voters: ["a"], stateMachine: totals };
    await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
    {
      await using alone = await createRaft(host, { ...smallJournal, ...options, group: "totals" });
      await alone.propose({ add: 5 });
    }
    await using groups = await createRaftGroups(host, smallJournal);
    const error = await t.throwsAsync(groups.open("totals", options), { instanceOf: GroupStateError });
    t.regex(error.message, /Open it with createRaft/);
    await using another = await groups.open("others", options);
    t.is(await another.propose({ add: 1 }), 1);
    await using again = await createRaft(host, { ...smallJournal, ...options, group: "totals" });
    t.is(await again.propose({ add: 1 }), 6);
  }));

for (const kind of ["createRaft", "createRaftGroups"])
  test(`${kind}: a single founder dials its peers, and so does a node that waits to be added [slow]`, (t) =>
    folder(async (directory) => {
      const hostOf = (id: string, peers = {}): Promise<Host> =>
        createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(directory, id), peers });
      await using peer = await hostOf("peer");
      for (const voters of [[], ["founder"]]) {
        await using host = await hostOf(voters[0] ?? "joiner", { peer: peer.transport.address });
        await using groups = kind === "createRaft" ? undefined : await createRaftGroups(host, smallJournal);
        const options = { voters, stateMachine: totals };
        await using member = await (groups?.open("g", options) ??
          createRaft(host, { ...smallJournal, ...options, group: "g" }));
        if (voters.length > 0) await member.propose({ add: 1 }, { timeoutMs: 30_000 });
        // It asks which closed groups list it.
        else await until(() => /joiner/.test(peer.founderMarks!().join()));
      }
      t.regex(peer.founderMarks!().join(), /founder/);
    }));
