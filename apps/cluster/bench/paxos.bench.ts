// Compares Paxos with Raft and with etcd. Paxos and Raft differ only in their elections. Each group has three members on
// loopback, in separate processes. Writes have 100 bytes and are durable.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, EtcdGroup, etcdVersion, type Figures, Group, median } from "@coterie/bench";
import { Links, type Pair } from "../chaos/links.ts";

export const peers: Readonly<Record<string, string>> = { etcd3: "1.1.2" };

const member = join(import.meta.dirname, "../../../packages/protocols/raft/bench/member.ts");
const logs = {
  paxos: import.meta.resolve("./open-paxos.ts"),
  raft: import.meta.resolve("./open-raft.ts"),
} as const;
type Name = keyof typeof logs;

/** The target ratio to Raft's throughput and latency. */
const target = 0.9;
/** The length of a turn. Turns are short, so that other load on the machine affects all contenders equally. */
const durationMs = 400;
const turns = 25;

export async function run(bench: Bench): Promise<void> {
  const quick = bench.args.includes("--quick");
  if (!bench.args.includes("--bridges")) await measureWrites(bench, quick ? 3 : turns);
  if (!bench.args.includes("--writes")) await measureBridges(bench, quick ? 1 : 5);
}

async function measureWrites(bench: Bench, rounds: number): Promise<void> {
  // Two groups of each protocol take turns, because two groups of one protocol may differ more than the protocols do.
  await using stack = new AsyncDisposableStack();
  const groups: Record<Name, Group[]> = { paxos: [], raft: [] };
  for (const name of ["paxos", "raft", "raft", "paxos"] as const)
    groups[name].push(stack.use(await Group.start({ member, log: logs[name] })));
  const next = (name: Name): Group => {
    groups[name].push(groups[name].shift()!);
    return groups[name][0]!;
  };
  const etcd = await startEtcd(bench);
  if (etcd) stack.use(etcd);
  for (const clients of [1, 16, 64]) {
    const seen: Record<string, Figures[]> = { paxos: [], raft: [], etcd: [] };
    const contender = (name: string, load: () => Promise<Figures>) => async (): Promise<number> => {
      const figures = await load();
      seen[name]!.push(figures);
      return figures.perSecond;
    };
    const name = `writes, ${clients} ${clients === 1 ? "client" : "clients"}`;
    await bench.compare({
      case: name,
      unit: "calls/s",
      better: "higher",
      rounds,
      target,
      ours: contender("paxos", () => next("paxos").load("leader", "write", clients, durationMs)),
      peers: {
        raft: contender("raft", () => next("raft").load("leader", "write", clients, durationMs)),
        etcd: etcd && contender("etcd", () => etcd.load("write", clients, durationMs)),
      },
    });
    for (const share of ["p50Ms", "p99Ms"] as const) {
      const of = (name: string): number => median(seen[name]!.map((figures) => figures[share]));
      bench.report({
        case: `${name}, ${share.slice(0, 3)}`,
        unit: "ms",
        better: "lower",
        target,
        ours: of("paxos"),
        peers: { raft: of("raft"), etcd: etcd && of("etcd") },
      });
    }
  }
  await bench.compare({
    case: "no answer after SIGKILL of the leader",
    unit: "ms",
    better: "lower",
    rounds: Math.min(rounds, 9),
    ours: () => next("paxos").failOver(),
    peers: { raft: () => next("raft").failOver() },
  });
}

/** The time limit of a write while links are cut. */
const writeMsMax = 10_000;

/**
 * Cuts all links between five members except the links of one follower, which is then the only member that reaches a majority.
 * Measures how long a write on this follower takes. `behind`: it lacks the last writes, and cannot reach the leader.
 */
async function measureBridges(bench: Bench, rounds: number): Promise<void> {
  await using paxos = await Bridged.start("paxos");
  await using raft = await Bridged.start("raft");
  for (const behind of [false, true])
    await bench.compare({
      case: `one of five reaches a majority${behind ? ", lacks the last writes, and cannot reach the leader" : ""}: until a write is done (${writeMsMax} ms: never)`,
      unit: "ms",
      better: "lower",
      rounds,
      ours: () => paxos.recovery(behind),
      peers: { raft: () => raft.recovery(behind) },
    });
}

/** Five members whose links can be cut. */
class Bridged implements AsyncDisposable {
  readonly #group: Group;
  readonly #links: Links;

  private constructor(group: Group, links: Links) {
    this.#group = group;
    this.#links = links;
  }

  static async start(name: Name): Promise<Bridged> {
    const links = new Links();
    const voters = ["a", "b", "c", "d", "e"];
    const group = await Group.start({ member, log: logs[name], voters, between: links.between });
    return new Bridged(group, links);
  }

  async recovery(behind: boolean): Promise<number> {
    const group = this.#group;
    const leader = await group.leader();
    const bridge = group.voters.find((id) => id !== leader)!;
    const pairs = group.voters.flatMap((from) =>
      group.voters.filter((to) => to !== from).map((to): Pair => [from, to]),
    );
    const its = pairs.filter((pair) => pair.includes(bridge));
    const others = pairs.filter((pair) => !pair.includes(bridge));
    if (behind) {
      this.#links.cut(its);
      await group.write(leader, writeMsMax);
    }
    this.#links.cut(others);
    if (behind)
      this.#links.heal(
        its.filter((pair) => !pair.includes(leader)),
        true,
      );
    const tookMs = await group.write(bridge, writeMsMax);
    this.#links.heal(pairs, true);
    // Links that were cut for a long time have to reconnect before the next case.
    await sleep(3_000);
    return tookMs ?? writeMsMax;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#group[Symbol.asyncDispose]();
    await this.#links[Symbol.asyncDispose]();
  }
}

async function startEtcd(bench: Bench): Promise<EtcdGroup | undefined> {
  const version = etcdVersion();
  const client = await bench.peer("etcd3");
  if (version === undefined || client === undefined) {
    bench.note(
      "no etcd on the PATH (Debian: etcd-server), or no etcd3 from npm: only Paxos and Raft are measured",
    );
    return undefined;
  }
  bench.note(`etcd ${version}, three servers on loopback, called through npm etcd3 from a fourth process`);
  return EtcdGroup.start(client.default ?? client);
}
