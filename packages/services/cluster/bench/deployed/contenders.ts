import { equal } from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  type Bench,
  EtcdGroup,
  etcdVersion,
  type Load,
  startBullMq,
  startPgBoss,
  type Turn,
  turn,
} from "@coterie/bench";
import type { Checkout } from "./checkout.ts";
import { newSecret, Processes } from "./processes.ts";
import { puts, type Work } from "./puts.ts";

/** A running system that does one kind of work. */
export interface System extends AsyncDisposable {
  /** The processes of its servers, callers and workers. */
  readonly pids: readonly number[];
  /** Makes all calls at the node 0, 1 or 2. A system with one server ignores the node. */
  turn(node: number, load: Load): Promise<Turn>;
}

/** A system that this process calls. */
function calledHere(servers: Omit<System, "turn">, workAt: (node: number) => Work): System {
  const works = [0, 1, 2].map(workAt);
  return {
    pids: [process.pid, ...servers.pids],
    async turn(node, load) {
      const work = works[node]!;
      const made = await turn(load, work.call);
      await work.verify?.();
      return made;
    },
    [Symbol.asyncDispose]: async () => await servers[Symbol.asyncDispose](),
  };
}

function throughEtcdClient(group: EtcdGroup, kind: "put" | "lock"): System {
  let calls = 0;
  return calledHere(group, (node) => {
    const client = group.client(node);
    if (kind === "put")
      return puts(
        (key, value) => client.put(key).value(value),
        (key) => client.get(key).string(),
      );
    return {
      async call() {
        const call = calls++;
        equal(await client.lock(`lock-${call % 100}`).do(() => call), call);
      },
    };
  });
}

/** Three etcd servers, whose links are not encrypted. */
export async function etcd(bench: Bench, kind: "put" | "lock"): Promise<System | undefined> {
  const version = etcdVersion();
  if (version === undefined)
    return void bench.note("etcd is not measured: install Debian's package etcd-server");
  bench.note(`etcd ${version}`);
  const etcd3 = await bench.peer("etcd3");
  return etcd3 && throughEtcdClient(await EtcdGroup.start(etcd3), kind);
}

/** Three servers of `@coterie/etcd` with a secret. */
export async function coterieEtcd(bench: Bench, checkout: Checkout): Promise<System | undefined> {
  const etcd3 = await bench.peer("etcd3");
  if (!etcd3) return undefined;
  // The servers read the secret when they start, so its file is needed only until then.
  await using files = new Processes();
  const secret = join(files.folder, "secret");
  await writeFile(secret, newSecret(), { mode: 0o600 });
  const server = join(checkout.etcd, "dist/run.main.bundle.js");
  return throughEtcdClient(
    await EtcdGroup.start(etcd3, [process.execPath, server, "--secret-file", secret]),
    "put",
  );
}

export async function bullMq(
  bench: Bench,
  sync: "always" | "default",
  kind: "job" | "object" | "workflow",
): Promise<System | undefined> {
  const peer = await startBullMq(bench, sync);
  if (!peer) return undefined;
  const call = { job: peer.job, object: () => peer.increment(999), workflow: peer.workflow }[kind];
  return calledHere(peer, () => ({ call }));
}

export async function pgBoss(bench: Bench): Promise<System | undefined> {
  const peer = await startPgBoss(bench);
  return peer && calledHere(peer, () => ({ call: peer.job, verify: peer.verify }));
}
