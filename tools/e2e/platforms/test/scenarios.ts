// Runs in Node.js, and as a bundle in Chromium.
import { createHost, type Host, type NodeId, systemClock } from "@coterie/host";
import { FastWriter } from "@coterie/node-kit/wire";
import { createPaxos } from "@coterie/paxos";
import { compareBytes, concatBytes, utf8Length } from "@coterie/ports";
import { createRaft } from "@coterie/raft";
import { collectionSizes, registers, type Suite, simulate, World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import { crc32, fileDisk } from "@coterie/storage";
import { createZmqTransport, jsonCodec, memoryNetwork } from "@coterie/transport";
import { createZab } from "@coterie/zab";
import { suite as commit } from "../../../../packages/protocols/commit/simulation/commit.suite.ts";
import { suite as dht } from "../../../../packages/protocols/dht/simulation/dht-siblings.suite.ts";
import { suite as gossip } from "../../../../packages/protocols/gossip/simulation/gossip.suite.ts";

const values = stateMachine({
  initial: {} as Record<string, number>,
  apply: (state, { key, value }: { key: string; value: number }) => {
    state[key] = value;
  },
  query: (state, key: string) => state[key] ?? null,
});

function logSuite(name: string, create: typeof createRaft) {
  const node = (host: Host, voters: readonly NodeId[]) =>
    create(host, { group: "values", voters, stateMachine: values, snapshotEntries: 10 });
  const workload = registers<Awaited<ReturnType<typeof node>>>({
    get: (log, key, wait) => log.read(key, wait),
    put: (log, key, value, wait) => log.propose({ key, value }, wait),
  });
  return { name, nodes: 3, node, workload, faults: "everything" };
}

const suites = [
  logSuite("raft", createRaft),
  logSuite("paxos", createPaxos),
  logSuite("zab", createZab),
  commit,
  gossip,
  dht,
] as Suite<unknown, unknown>[];

export async function simulations(seed = 1) {
  const runs = [];
  for (const suite of suites) {
    const report = await simulate({ ...suite, nodes: 3, durationMs: 4_000, seed });
    const answered = report.history.filter(({ outcome }) => outcome === "ok").length;
    runs.push({ name: suite.name, digest: report.digest, faults: report.faults.size, answered });
  }
  return runs;
}

/** The results of the code that has one path for Node.js and another for browsers. */
export async function foundations() {
  const text = "ä€😀\ud800".repeat(20);
  const writer = new FastWriter().string(text).float(0.1).double(-Math.PI);
  const network = memoryNetwork();
  const [a, b] = [network.transport("a"), network.transport("b")];
  const received = new Promise((resolve) =>
    b.open(text.slice(0, 2), jsonCodec()).receive((_, m) => resolve(m)),
  );
  a.connect("b", b.address);
  a.open(text.slice(0, 2), jsonCodec()).send("b", "hello");
  await new Promise<void>((resolve) => systemClock({ keepAlive: true }).wake(performance.now() + 1, resolve));
  const arrays = [[], [1], [1, 0], [1, 200], [2]].map((bytes) => Uint8Array.from(bytes));
  // Long arrays are compared in words. These differ within a word, and after the last whole word.
  for (const [at, byte] of [
    [0, 0],
    [1_020, 1],
    [1_021, 2],
    [1_025, 1],
  ])
    arrays.push(new Uint8Array(1_026).fill(byte, at, at + 1));
  return {
    order: arrays.map((one) => arrays.map((other) => compareBytes(one, other))),
    joined: [...concatBytes(arrays)],
    length: utf8Length(text),
    written: [...writer.finish()],
    checksums: [crc32(text), crc32(new Uint8Array(1_001).fill(7), 5)],
    received: await received,
  };
}

/** Runs a world whose node misbehaves, while the page's own tasks use the real time. */
export async function guards() {
  const seen = { ambient: "", pageTasks: 0, pageErrors: 0 };
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => {
    seen.pageTasks++;
    try {
      Date.now();
    } catch {
      seen.pageErrors++;
    }
    port2.postMessage(0);
  };
  port2.postMessage(0);
  const node = ({ clock }: Host) => {
    for (let at = 1; at < 2_000; at++) clock.wake(clock.now() + at, () => {});
    try {
      Date.now();
    } catch (error) {
      seen.ambient = (error as Error).name;
    }
    clock.wake(clock.now() + 2_000, () => void Promise.reject(new Error("unhandled")));
    return {};
  };
  const world = new World({ seed: 1, nodes: 1, start: node });
  await world.runFor(2_001);
  port1.close();
  return { ...seen, failures: world.failures.map(({ error }) => (error as Error).message) };
}

export function nodeOnlyErrors(): Promise<string[]> {
  const calls = [
    () => createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory: "data" }),
    () => createZmqTransport({ id: "a", listen: "tcp://127.0.0.1:*" }),
    () => fileDisk("data"),
    () => collectionSizes({}),
  ];
  return Promise.all(
    calls.map((call) => Promise.try(call).then(String, ({ code, message }) => `${code}: ${message}`)),
  );
}
