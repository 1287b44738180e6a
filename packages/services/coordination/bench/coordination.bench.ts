// Locks of three members, each a process, on loopback with durable writes; beside them those of etcd, ZooKeeper and Redis.
import { type Bench, EtcdGroup, etcdVersion, type Figures } from "@coterie/bench";
import { Members } from "./members.ts";
import { RedisGroup, redisVersion } from "./redis.ts";
import { hasZooKeeper, ZooKeeperGroup } from "./zookeeper.ts";

export const peers: Readonly<Record<string, string>> = {
  etcd3: "1.1.2",
  ioredis: "5.4.1",
  "node-zookeeper-client": "1.1.3",
  redlock: "4.2.0",
};

// Some peers need seconds for one lock on a busy machine.
const durationMs = 4_000;
/** As many as a group takes, beside those of its members. */
const sessions = 9_990;

/** A peer that has locks. */
interface Locks {
  locks(clients: number, durationMs: number, isShared: boolean): Promise<Figures>;
}

interface Case {
  readonly name: string;
  readonly kind: "lock" | "hand-over";
  readonly clients: number;
  readonly others: Readonly<Record<string, Locks | undefined>>;
  readonly target?: number;
}

/** `--quick`: one round. `--summary`: only one client that locks and releases. */
export async function run(bench: Bench): Promise<void> {
  const rounds = bench.args.includes("--quick") ? 1 : 5;
  await using group = await Members.start();
  await using etcd = await startEtcd(bench);
  await using zookeeper = await startZooKeeper(bench);
  await compareLoneClient(bench, rounds, group, { etcd, zookeeper });
  if (bench.args.includes("--summary")) return;
  await using redis = await startRedis(bench);
  for (const { name, kind, clients, others, target } of [
    { name: "lock and release, 16 clients", kind: "lock", clients: 16, others: { etcd, zookeeper } },
    {
      name: "lock and release, 64 clients",
      kind: "lock",
      clients: 64,
      others: { etcd, zookeeper },
      target: 5,
    },
    {
      name: "one lock that 8 clients want",
      kind: "hand-over",
      clients: 8,
      others: { etcd, zookeeper },
      target: 2,
    },
    // Apart from the others: it has nothing on a disk when it answers.
    { name: "lock and release, 64 clients, redlock", kind: "lock", clients: 64, others: { redis } },
    { name: "one lock that 8 clients want, redlock", kind: "hand-over", clients: 8, others: { redis } },
  ] as readonly Case[]) {
    const isShared = kind === "hand-over";
    const contenders = Object.entries<Locks | undefined>(others).map(
      ([name, other]) =>
        [name, other && (async () => (await other.locks(clients, durationMs, isShared)).perSecond)] as const,
    );
    await bench.compare({
      case: name,
      unit: "locks/s",
      better: "higher",
      rounds,
      ours: async () => (await group.load({ kind, clients, durationMs })).perSecond,
      peers: Object.fromEntries(contenders),
      ...(target !== undefined && { target }),
    });
  }
  for (const { name, kind, clients, unit } of [
    { name: "reads of a cached file, 64 clients", kind: "cached-read", clients: 64, unit: "reads/s" },
    { name: "writes of a file, 1 client", kind: "write", clients: 1, unit: "writes/s" },
    { name: "the same where three nodes cache it", kind: "cached-write", clients: 1, unit: "writes/s" },
  ] as const)
    await bench.compare({
      case: name,
      unit,
      better: "higher",
      rounds,
      ours: async () => (await group.load({ kind, clients, durationMs })).perSecond,
      peers: {},
    });
  await bench.compare({
    case: "until a lock is given after the group's leader was killed",
    unit: "ms",
    better: "lower",
    rounds,
    ours: () => group.failOver(),
    peers: { etcd: etcd && (() => etcd.failOver()) },
  });
  const { processorShare, bytesPerSecond, lost } = await group.keepSessions(sessions, 10_000);
  const kept = `${sessions} sessions kept alive:`;
  bench.report({
    case: `${kept} the leader's processor`,
    unit: "%",
    better: "lower",
    ours: 100 * processorShare,
  });
  bench.report({ case: `${kept} what it sends`, unit: "bytes/s", better: "lower", ours: bytesPerSecond });
  bench.report({ case: `${kept} lost`, unit: "sessions", better: "lower", ours: lost });
}

/** The peers' client uses the three servers in turn. */
async function compareLoneClient(
  bench: Bench,
  rounds: number,
  group: Members,
  others: Case["others"],
): Promise<void> {
  const roundMs = 1_500;
  // Java and Node.js are slow until they have compiled the code.
  for (const other of Object.values(others)) await other?.locks(16, 2 * roundMs, false);
  for (const role of ["leader", "follower"] as const) {
    await group.loadIn(role, { kind: "lock", clients: 16, durationMs: roundMs });
    const contenders = Object.entries(others).map(
      ([name, other]) =>
        [name, other && (async () => (await other.locks(1, roundMs, false)).perSecond)] as const,
    );
    await bench.compare({
      case: `lock and release, 1 client in ${role === "leader" ? "the" : "a"} ${role}`,
      unit: "locks/s",
      better: "higher",
      rounds,
      ours: async () =>
        (await group.loadIn(role, { kind: "lock", clients: 1, durationMs: roundMs })).perSecond,
      peers: Object.fromEntries(contenders),
    });
  }
}

async function startEtcd(bench: Bench): Promise<EtcdGroup | undefined> {
  if (etcdVersion() === undefined) return void bench.note("etcd is not measured: install it");
  bench.note(`etcd ${etcdVersion()}`);
  const etcd3 = await bench.peer("etcd3");
  return etcd3 && (await EtcdGroup.start(etcd3));
}

async function startZooKeeper(bench: Bench): Promise<ZooKeeperGroup | undefined> {
  if (!hasZooKeeper())
    return void bench.note("ZooKeeper is not measured: install Debian's package zookeeper");
  const client = await bench.peer("node-zookeeper-client");
  return client && (await ZooKeeperGroup.start(client));
}

async function startRedis(bench: Bench): Promise<RedisGroup | undefined> {
  if (redisVersion() === undefined) return void bench.note("Redis is not measured: install redis-server");
  const [ioredis, redlock] = [await bench.peer("ioredis"), await bench.peer("redlock")];
  return ioredis && redlock && (await RedisGroup.start(ioredis, redlock));
}
