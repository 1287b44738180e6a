// Measures the HTTP API of three nodes on loopback, with the keys on one replicated group or on several, and compares it with
// three etcd servers. Takes two to three minutes.
//
//   npm run bench -- cluster [--quick]
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { Agent, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, EtcdGroup, etcdVersion, load } from "@coterie/bench";
import { StoreClient } from "@coterie/server/internal";
import type { LayoutOptions } from "../src/lab/supervisor/layout.ts";
import { Supervisor } from "../src/lab/supervisor/supervisor.ts";
import type { GroupView, OwnView } from "../src/lab/view/view.ts";

export const peers: Readonly<Record<string, string>> = {};

const clients = 64;
const nodes = 3;
const value = Buffer.alloc(100, "x");
const keysCount = 500;
/** 20 MB in total, because a group may keep up to a megabyte more than its share. */
const largeBytes = 20_000;
const largeCount = 1_000;
const keyOf = (n: number): string => String(n % keysCount).padStart(8, "0");
/** All contenders share this agent, which keeps one connection open per client. */
const agent = new Agent({ keepAlive: true, maxSockets: clients });

async function call(url: string, method: string, body?: Uint8Array | string): Promise<Buffer> {
  const asked = request(url, { method, agent });
  asked.end(body);
  const [answer] = await once(asked, "response");
  const content = await buffer(answer);
  if (answer.statusCode !== 200) throw new Error(`${method} ${url}: ${answer.statusCode} ${content}`);
  return content;
}

/** A client for `EtcdGroup` that uses etcd's JSON API instead of gRPC. */
class EtcdOverHttp {
  readonly #url: string;

  constructor(options: object) {
    this.#url = (options as { readonly hosts: string }).hosts;
  }

  #ask(what: string, question: Readonly<Record<string, string>>): Promise<Buffer> {
    const encoded = Object.entries(question).map(([name, text]) => [
      name,
      Buffer.from(text).toString("base64"),
    ]);
    return call(`${this.#url}/v3/kv/${what}`, "POST", JSON.stringify(Object.fromEntries(encoded)));
  }

  put(key: string): object {
    return { value: (content: Buffer | string) => this.#ask("put", { key, value: String(content) }) };
  }

  get(key: string): object {
    return { buffer: () => this.#ask("range", { key }) };
  }

  close(): void {}
}

type Kind = "write" | "read";

/** A running cluster. */
class Cluster implements AsyncDisposable {
  readonly #supervisor: Supervisor;
  readonly #directory: string;

  private constructor(supervisor: Supervisor, directory: string) {
    this.#supervisor = supervisor;
    this.#directory = directory;
  }

  static async start(options: Pick<LayoutOptions, "consensus" | "groups">): Promise<Cluster> {
    const directory = await mkdtemp(join(tmpdir(), "coterie-bench-"));
    const layout = { nodes, cluster: "bench", directory, port: 0, locks: false, ...options };
    const supervisor = await Supervisor.create(layout);
    await supervisor.start();
    const cluster = new Cluster(supervisor, directory);
    await cluster.#write();
    return cluster;
  }

  call(kind: Kind, n: number): Promise<Buffer> {
    const { url } = this.#supervisor.members[n % nodes]!;
    return kind === "write"
      ? call(`${url}/kv/${keyOf(n)}?timeoutMs=60000`, "PUT", value)
      : call(`${url}/kv/${keyOf(n)}?timeoutMs=60000`, "GET");
  }

  async #write(): Promise<void> {
    const urls = this.#supervisor.running.map(({ url }) => url);
    await new StoreClient(urls, { timeoutMs: 60_000, retryMs: 1, repeatWrites: true }).put("after", "it");
  }

  /** The time from killing the leader to the next acknowledged write. */
  async failOver(): Promise<number> {
    const leader = this.#supervisor.member((await this.#supervisor.leader()).id);
    const began = performance.now();
    await this.#supervisor.kill(leader);
    await this.#write();
    const tookMs = performance.now() - began;
    await this.#supervisor.startMember(leader);
    // Lets the restarted node catch up before the next leader is killed.
    await sleep(1_000);
    return tookMs;
  }

  async #groups(): Promise<readonly GroupView[]> {
    const view: OwnView = JSON.parse(String(await call(`${this.#supervisor.members[0]!.url}/report`, "GET")));
    return view.report.groups;
  }

  /** Writes many keys to one group. Then measures the time until each group has its share of the keys. */
  async rebalance(): Promise<number> {
    const { url } = this.#supervisor.members[0]!;
    const large = Buffer.alloc(largeBytes, "x");
    await Promise.all(
      Array.from({ length: largeCount }, (_, i) =>
        call(`${url}/kv/large-${i}?timeoutMs=60000`, "PUT", large),
      ),
    );
    const began = performance.now();
    const isEven = (groups: readonly GroupView[]): boolean =>
      groups.every(({ keys, leaving }) => leaving === undefined && keys > largeCount / groups.length / 2);
    while (!isEven(await this.#groups())) await sleep(20);
    return performance.now() - began;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#supervisor.stop();
    await rm(this.#directory, { recursive: true, force: true });
  }
}

export async function run(bench: Bench): Promise<void> {
  const quick = bench.args.includes("--quick");
  const [rounds, durationMs] = quick ? [1, 1_000] : [7, 1_000];
  await using stack = new AsyncDisposableStack();
  stack.defer(() => agent.destroy());
  const raft = stack.use(await Cluster.start({ groups: 1 }));
  const three = stack.use(await Cluster.start({ groups: 3 }));
  const nine = stack.use(await Cluster.start({ groups: 9 }));
  const paxos = stack.use(await Cluster.start({ consensus: "paxos" }));
  const version = etcdVersion();
  bench.note(
    version
      ? `etcd ${version}`
      : "no etcd on the PATH (Debian: etcd-server): only Raft and Paxos are measured",
  );
  const etcd = version ? stack.use(await EtcdGroup.start({ Etcd3: EtcdOverHttp })) : undefined;
  const callEtcd = (kind: Kind, n: number): Promise<Buffer> =>
    kind === "write" ? etcd!.client(n).put(keyOf(n)).value(value) : etcd!.client(n).get(keyOf(n)).buffer();

  const contenders = {
    raft: (kind: Kind, n: number) => raft.call(kind, n),
    "3 groups": (kind: Kind, n: number) => three.call(kind, n),
    "9 groups": (kind: Kind, n: number) => nine.call(kind, n),
    paxos: (kind: Kind, n: number) => paxos.call(kind, n),
    ...(etcd && { etcd: callEtcd }),
  };
  // Writes all keys before the reads begin.
  for (const ask of Object.values(contenders))
    for (let n = 0; n < keysCount; n += clients)
      await Promise.all(Array.from({ length: clients }, (_, i) => ask("write", n + i)));
  await bench.compare({
    case: "until 20 MB are distributed to all groups",
    unit: "ms",
    better: "lower",
    rounds: 1,
    ours: () => three.rebalance(),
    peers: { "9 groups": () => nine.rebalance() },
  });
  for (const kind of ["write", "read"] as const) {
    const measure = (ask: (kind: Kind, n: number) => Promise<Buffer>) => async (): Promise<number> =>
      (await load(clients, durationMs!, (n) => ask(kind, n))).perSecond;
    const { raft: ours, ...others } = contenders;
    await bench.compare({
      case: `${kind}s of 100 bytes through HTTP, ${clients} clients`,
      unit: "calls/s",
      better: "higher",
      rounds: rounds!,
      ours: measure(ours),
      peers: Object.fromEntries(Object.entries(others).map(([name, ask]) => [name, measure(ask)])),
    });
  }
  await bench.compare({
    case: "no write after SIGKILL of the leader",
    unit: "ms",
    better: "lower",
    rounds: quick ? 1 : 3,
    ours: () => raft.failOver(),
    peers: { paxos: () => paxos.failOver() },
  });
}
