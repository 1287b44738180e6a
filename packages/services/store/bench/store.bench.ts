// Three members and a node without a vote, each a process, on loopback with durable writes; beside them etcd, by npm etcd3.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, EtcdGroup, etcdVersion, type Figures, load } from "@coterie/bench";
import { freePort } from "@coterie/test-support";
import {
  batchOf,
  type Kind,
  keyOf,
  keysMax,
  kinds,
  nameOf,
  type Order,
  type Start,
  value,
  watchersMax,
} from "./load.ts";

export const peers: Readonly<Record<string, string>> = { etcd3: "1.1.2" };

/**
 * `--long`: three rounds of two seconds. `--quick`: fewer clients and groups. `--groups 1,3,9` says which stores are measured.
 * `--main`: only a lone put, and nine groups compared with one.
 */
export async function run(bench: Bench): Promise<void> {
  const [isQuick, isLong] = ["--quick", "--long"].map((name) => bench.args.includes(name));
  const at = bench.args.indexOf("--groups") + 1;
  const counts = at > 0 ? bench.args[at]!.split(",").map(Number) : isQuick ? [1, 3] : [1, 3, 9];
  const durationMs = isLong ? 2_100 : 900;
  const version = etcdVersion();
  const etcd3 = version === undefined ? undefined : await bench.peer("etcd3");
  bench.note(etcd3 === undefined ? "etcd is not measured: install it" : `etcd ${version}`);
  await using etcd = etcd3 && (await EtcdGroup.start(etcd3 as never));
  if (etcd) await fillEtcd(etcd);
  if (bench.args.includes("--main")) return await runMain(bench, etcd);
  for (const groups of counts) {
    await using members = await Members.start(groups);
    bench.note(
      `${groups} groups have ${(await members.sizes()).map((size) => (size / 2 ** 20).toFixed(1)).join(", ")} MiB`,
    );
    const name = groups === 1 ? "1 group" : `${groups} groups`;
    const ours = (from: From, kind: Kind, clients: number) => (): Promise<number> =>
      members.load(from, kind, clients, durationMs);
    const theirs = (kind: Exclude<Kind, "beneath">, clients: number) => ({
      etcd: etcd && (() => loadEtcd(etcd, kind, clients, durationMs)),
    });
    const clientCounts = isQuick ? [1, 64] : [1, 16, 64];
    for (const kind of kinds.filter((one) => one !== "watch"))
      for (const clients of clientCounts)
        for (const from of ["embedded", "remote"] as const) {
          const target = clients === 64 && kind === "put" ? { target: goals[from] } : {};
          await bench.compare({
            case: `${name}: ${kind}, ${clients} clients, ${from}`,
            unit: "calls/s",
            better: "higher",
            rounds: isLong || ("target" in target && groups === 1) ? 3 : 1,
            ours: ours(from, kind, clients),
            peers: theirs(kind, clients),
            ...target,
          });
        }
    const { ours: told } = await bench.compare({
      case: `${name}: changes told to ${watchersMax} watchers`,
      unit: "changes/s",
      better: "higher",
      rounds: isLong ? 3 : 1,
      ours: ours("embedded", "watch", 4),
      peers: theirs("watch", 4),
    });
    if (groups > 1) continue;
    const peers = { "the goal": goals.watchers };
    bench.report({ case: "the same", unit: "changes/s", better: "higher", ours: told, peers, target: 1 });
    await members.load("embedded", "beneath", 64, 3_000);
    for (const clients of clientCounts)
      await bench.compare({
        case: `put beside the log alone, ${clients} clients`,
        unit: "calls/s",
        better: "higher",
        rounds: 3,
        ours: ours("embedded", "put", clients),
        peers: { "the log alone": ours("embedded", "beneath", clients) },
        target: goals.beneath,
      });
  }
}

async function runMain(bench: Bench, etcd: EtcdGroup | undefined): Promise<void> {
  const durationMs = 1_200;
  const common = { unit: "calls/s", better: "higher", rounds: 5 } as const;
  await using one = await Members.start(1);
  if (etcd) await loadEtcd(etcd, "put", 16, 2_000);
  for (const from of ["embedded in the leader", "embedded", "remote"] as const) {
    // A client in the leader is compared with a client of etcd's leader.
    const server = etcd && from === "embedded in the leader" ? await leaderOf(etcd) : undefined;
    const put = (n: number) =>
      etcd!
        .client(server ?? n)
        .put(keyOf(n))
        .value(value);
    await bench.compare({
      ...common,
      case: `put, 1 client, ${from}`,
      ours: () => one.load(from, "put", 1, durationMs),
      peers: { etcd: etcd && (async () => (await load(1, durationMs, put)).perSecond) },
      target: from === "remote" ? goals.loneRemote : goals.loneEmbedded,
    });
  }
  await using nine = await Members.start(9);
  await bench.compare({
    ...common,
    case: "9 groups: put, 64 clients, embedded",
    ours: () => nine.load("embedded", "put", 64, 2 * durationMs),
    peers: { "1 group": () => one.load("embedded", "put", 64, 2 * durationMs) },
    target: goals.groups,
  });
  // The first transactions migrate their keys to one shard.
  for (const members of [one, nine]) await members.load("embedded", "watch", 4, 2 * durationMs);
  await bench.compare({
    ...common,
    case: `9 groups: changes told to ${watchersMax} watchers`,
    unit: "changes/s",
    rounds: 3,
    ours: () => nine.load("embedded", "watch", 4, 2 * durationMs),
    peers: { "1 group": () => one.load("embedded", "watch", 4, 2 * durationMs) },
    target: 1,
  });
}

async function leaderOf(etcd: EtcdGroup): Promise<number> {
  const all = await Promise.all([0, 1, 2].map((n) => etcd.client(n).maintenance.status()));
  return all.findIndex(({ header, leader }) => header.member_id === leader);
}

type From = "embedded" | "embedded in the leader" | "remote";

/** How many times as much as etcd, as the log beneath or as one group, and changes a second. */
const goals = {
  embedded: 8,
  remote: 5.6,
  loneEmbedded: 3,
  loneRemote: 1.5,
  beneath: 0.9,
  groups: 0.8,
  watchers: 1_000_000,
};

async function fillEtcd(etcd: EtcdGroup): Promise<void> {
  for (let i = 0; i < keysMax; i += 100) {
    const client = etcd.client(0);
    const puts = Array.from({ length: 100 }, (_, j) => client.put(nameOf(i + j)).value(value));
    await client
      .if(nameOf(i), "Version", "!=", -1)
      .then(...puts)
      .commit();
  }
}

async function loadEtcd(
  etcd: EtcdGroup,
  kind: Exclude<Kind, "beneath">,
  clients: number,
  durationMs: number,
): Promise<number> {
  if (kind === "watch") return watchEtcd(etcd, clients, durationMs);
  const acts = {
    put: (n: number) => etcd.client(n).put(keyOf(n)).value(value),
    get: (n: number) => etcd.client(n).get(keyOf(n)).string(),
    "range of 100": (n: number) => etcd.client(n).getAll().prefix(keyOf(n).slice(0, -2)).strings(),
    transaction: (n: number) => {
      const client = etcd.client(n);
      return client
        .if(keyOf(n), "Version", ">", 0)
        .then(client.put(keyOf(n)).value(value), client.get(keyOf(n)))
        .commit();
    },
  };
  return (await load(clients, durationMs, acts[kind])).perSecond;
}

async function watchEtcd(etcd: EtcdGroup, clients: number, durationMs: number): Promise<number> {
  let told = 0;
  const watchers = await Promise.all(
    Array.from({ length: watchersMax }, (_, i) => etcd.client(i).watch().prefix("key/").create()),
  );
  for (const watcher of watchers)
    watcher.on("data", ({ events }: { events: unknown[] }) => (told += events.length));
  await load(clients, durationMs, (n) => {
    const client = etcd.client(n);
    const puts = batchOf(n).map((key) => client.put(key).value(value));
    return client
      .if(batchOf(n)[0], "Version", "!=", -1)
      .then(...puts)
      .commit();
  });
  for (const watcher of watchers) await watcher.cancel();
  return (told / durationMs) * 1_000;
}

/** Three members and a node without a vote. */
class Members implements AsyncDisposable {
  readonly #processes: ReadonlyMap<string, ChildProcess>;
  readonly #directory: string;

  private constructor(processes: ReadonlyMap<string, ChildProcess>, directory: string) {
    this.#processes = processes;
    this.#directory = directory;
  }

  /** Resolves when the keys are there, no more of them move, and the processes are warm. */
  static async start(groups: number): Promise<Members> {
    const root = await mkdtemp(join(tmpdir(), "coterie-bench-store-"));
    const voters = ["a", "b", "c"];
    const addresses: Record<string, string> = {};
    for (const id of [...voters, "remote"]) addresses[id] = `tcp://127.0.0.1:${await freePort()}`;
    const processes = new Map<string, ChildProcess>();
    for (const id of Object.keys(addresses)) {
      const start: Start = { id, directory: join(root, id), addresses, voters, groups };
      const options = { execArgv: ["--conditions=@coterie/source"] };
      processes.set(id, fork(new URL("./member.ts", import.meta.url), [JSON.stringify(start)], options));
    }
    await Promise.all([...processes.values()].map((process) => once(process, "message")));
    const members = new Members(processes, root);
    await members.#ask("a", { do: "fill" });
    for (let before = ""; ; await sleep(1_500)) {
      const sizes = String(await members.sizes());
      if (sizes === before) break;
      before = sizes;
    }
    await members.#warmUp();
    return members;
  }

  async #ask(id: string, order: Order): Promise<unknown> {
    const process = this.#processes.get(id)!;
    process.send(order);
    return (await once(process, "message"))[0];
  }

  async sizes(): Promise<number[]> {
    return (await this.#ask("a", { do: "sizes" })) as number[];
  }

  /**
   * Calls per second. `embedded`: the clients run in each member in turn, for a third of the time, as etcd's clients use each
   * server in turn. A follower forwards each write to the leader, so a single member would give a figure that depends on its role.
   */
  async load(from: From, kind: Kind, clients: number, durationMs: number): Promise<number> {
    const leader = (await this.#ask("a", { do: "leader" })) as string;
    const ids = { embedded: ["a", "b", "c"], "embedded in the leader": [leader], remote: ["remote"] }[from];
    const order: Order = { do: "load", kind, clients, durationMs: durationMs / ids.length };
    let sum = 0;
    for (const id of ids) sum += ((await this.#ask(id, order)) as Figures).perSecond;
    return sum / ids.length;
  }

  /** Without this, the first rows would measure code that is not compiled yet, and leaders that are still moving. */
  async #warmUp(): Promise<void> {
    for (const clients of [64, 1]) {
      await this.load("embedded", "put", clients, 4_500);
      await this.load("remote", "put", clients, 1_500);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const process of this.#processes.values()) {
      process.kill();
      await once(process, "exit");
    }
    await rm(this.#directory, { recursive: true, force: true });
  }
}
