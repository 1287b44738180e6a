import { equal } from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import {
  type Bench,
  EtcdGroup,
  etcdVersion,
  type Load,
  type Standbys,
  startBullMq,
  startDbos,
  startPgBoss,
  type Turn,
  turn,
} from "@coterie/bench";
import type { Checkout } from "./checkout.ts";
import { Deployment, type Setup } from "./coterie.ts";
import type { Kind } from "./process.ts";
import { newSecret, Processes } from "./processes.ts";
import { puts, type Work } from "./puts.ts";

/** A running system. */
export interface System extends AsyncDisposable {
  /** The processes of its servers, callers and workers. */
  readonly pids: readonly number[];
  /** Chooses the work of the next turns, if the system has several kinds. */
  open?(kind: Kind): Promise<void>;
  /** Makes all calls at the node 0, 1 or 2. A system with one server ignores the node. */
  turn(node: number, load: Load): Promise<Turn>;
}

/** Nodes of `openCluster`. With `fillsHistory`, the work that uses the store finds its history full. */
export async function coterie(
  checkout: Checkout,
  setup: Setup,
  size: 1 | 3,
  fillsHistory: boolean,
): Promise<System> {
  const deployment = await Deployment.start(checkout, setup, size);
  return {
    pids: deployment.pids,
    async open(kind) {
      if (fillsHistory && ["put", "object", "workflow"].includes(kind)) await deployment.fillHistory();
      await deployment.open(kind);
    },
    turn: (node, load) => deployment.turn(node, load),
    [Symbol.asyncDispose]: () => deployment[Symbol.asyncDispose](),
  };
}

/** A system that this process calls. */
function calledHere(
  servers: Omit<System, "turn">,
  kinds: Partial<Record<Kind, (node: number) => Work>>,
): System {
  let works: Work[] = [];
  return {
    pids: [process.pid, ...servers.pids],
    async open(kind) {
      works = [0, 1, 2].map(kinds[kind]!);
    },
    async turn(node, load) {
      const work = works[node]!;
      const made = await turn(load, work.call);
      await work.verify?.();
      return made;
    },
    [Symbol.asyncDispose]: async () => await servers[Symbol.asyncDispose](),
  };
}

function throughEtcdClient(group: EtcdGroup): System {
  let calls = 0;
  return calledHere(group, {
    put: (node) =>
      puts(
        (key, value) => group.client(node).put(key).value(value),
        (key) => group.client(node).get(key).string(),
      ),
    lock: (node) => ({
      async call() {
        const call = calls++;
        const lock = group.client(node).lock(`lock-${call % 100}`);
        equal(await lock.do(() => call), call);
      },
    }),
  });
}

/** Three etcd servers, whose links are not encrypted. */
export async function etcd(bench: Bench): Promise<System | undefined> {
  const version = etcdVersion();
  if (version === undefined)
    return void bench.note("etcd is not measured: install Debian's package etcd-server");
  bench.note(`etcd ${version}`);
  const etcd3 = await bench.peer("etcd3");
  return etcd3 && throughEtcdClient(await EtcdGroup.start(etcd3));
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
  return throughEtcdClient(await EtcdGroup.start(etcd3, [process.execPath, server, "--secret-file", secret]));
}

export async function bullMq(bench: Bench, sync: "always" | "default"): Promise<System | undefined> {
  const peer = await startBullMq(bench, sync);
  if (!peer) return undefined;
  return calledHere(peer, {
    job: () => ({ call: peer.job }),
    object: () => ({ call: () => peer.increment(999) }),
    workflow: () => ({ call: peer.workflow }),
  });
}

export async function pgBoss(bench: Bench, standbys: Standbys): Promise<System | undefined> {
  const peer = await startPgBoss(bench, standbys);
  return peer && calledHere(peer, { job: () => ({ call: peer.job, verify: peer.verify }) });
}

export async function dbos(bench: Bench, standbys: Standbys): Promise<System | undefined> {
  const peer = await startDbos(bench, standbys);
  return peer && calledHere(peer, { workflow: () => ({ call: peer.workflow }) });
}
