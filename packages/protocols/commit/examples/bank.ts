// Moves money between accounts on two PostgreSQL servers and a store that is replicated on three nodes.
//
//   node bank.ts postgres://user:password@west/bank postgres://user:password@east/bank
//
// Each server needs `max_prepared_transactions` above 0.
import { createCoordinator, openReplicatedKeyValues, postgres } from "@coterie/commit";
import { createHost, type Host } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { Pool } from "pg";

const urls = process.argv.slice(2);
if (urls.length !== 2) {
  console.error("usage: node bank.ts WEST_URL EAST_URL");
  process.exit(1);
}

const pools = urls.map((connectionString) => new Pool({ connectionString }));
for (const pool of pools) {
  // A lost connection emits an event; transactions handle the failure themselves.
  pool.on("error", (error) => console.error(error.message));
  await pool.query("CREATE TABLE IF NOT EXISTS account (id int PRIMARY KEY, money int CHECK (money >= 0))");
  await pool.query("INSERT INTO account VALUES (1, 100) ON CONFLICT DO NOTHING");
}

{
  await using stack = new AsyncDisposableStack();
  // Three nodes in one process. On separate machines, pass each node the addresses of its peers.
  const voters = ["a", "b", "c"];
  const hosts: Host[] = [];
  for (const id of voters)
    hosts.push(
      stack.use(await createHost({ id, listen: "tcp://127.0.0.1:*", directory: `data/bank/${id}` })),
    );
  for (const host of hosts)
    for (const peer of hosts) host.transport.connect(peer.id, peer.transport.address!);

  const common = { log: createRaft, voters };
  const [west, east] = pools.map((pool, i) => postgres({ name: ["west", "east"][i]!, pool }));
  const start = async (host: Host) => {
    const savings = stack.use(await openReplicatedKeyValues(host, { ...common, name: "savings" }));
    // Only the first node uses the databases. All three store the savings and the decisions.
    const participants = host === hosts[0] ? [savings, west!, east!] : [savings];
    const options = { ...common, termination: "replicated", participants } as const;
    return { savings, coordinator: stack.use(await createCoordinator(host, options)) };
  };
  const [{ coordinator, savings }] = (await Promise.all(hosts.map(start))) as [
    Awaited<ReturnType<typeof start>>,
  ];

  // The third transfer fails for lack of money and changes nothing anywhere.
  for (const number of [1, 2, 3]) {
    const outcome = await coordinator.transaction(async (tx) => {
      await tx.on(west!).query("UPDATE account SET money = money - 40 WHERE id = 1");
      await tx.on(east!).query("UPDATE account SET money = money + 30 WHERE id = 1");
      await tx.on(savings).put("money", ((await tx.on(savings).get<number>("money")) ?? 0) + 10);
    });
    console.log(number, outcome.status, outcome.status === "aborted" ? String(outcome.error) : "");
  }
  console.log("savings:", await savings.get("money"));
}
for (const pool of pools) {
  console.log((await pool.query("SELECT money FROM account")).rows[0].money);
  await pool.end();
}
