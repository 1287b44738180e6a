import { equal } from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  BareGroup,
  type Bench,
  EtcdGroup,
  etcdVersion,
  rate,
  startBullMq,
  startPgBoss,
} from "@coterie/bench";
import type { Checkout } from "./checkout.ts";
import { newSecret, Processes } from "./processes.ts";
import { puts, type Work } from "./puts.ts";

/** A running system that does one kind of work. */
export interface System extends AsyncDisposable {
  /** Calls per second, with all callers at the node 0, 1 or 2. A system with one server ignores the node. */
  rate(node: number, callers: number, durationMs: number): Promise<number>;
}

/** A system that this process calls. */
function calledHere(servers: AsyncDisposable, workAt: (node: number) => Work): System {
  const works = [0, 1, 2].map(workAt);
  return {
    async rate(node, callers, durationMs) {
      const work = works[node]!;
      const perSecond = await rate(callers, durationMs, work.call);
      await work.verify?.();
      return perSecond;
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

/** Three processes that only send, write, sync and answer. The node 0 is their leader. */
export async function bare(): Promise<System> {
  const group = await BareGroup.start();
  return {
    rate: async (node, callers, durationMs) =>
      (await group.load(node === 0 ? "leader" : "follower", callers, durationMs)).perSecond,
    [Symbol.asyncDispose]: () => group[Symbol.asyncDispose](),
  };
}
