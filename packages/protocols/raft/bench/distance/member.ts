// One of our members: member.ts SETTINGS. Its parent kills it if an order takes too long.
import { equal } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { serveLines } from "@coterie/bench";
import type { StateMachine } from "@coterie/state-machine";
import { importPackage } from "../import-package.ts";
import { firstSuccess, latencyMs, mebibyte, mebibytesPerSecond, warmUp } from "./timing.ts";

export interface Settings {
  readonly checkout: string;
  readonly id: string;
  readonly secret: string;
  readonly directory: string;
  readonly listen: string;
  /** The members' addresses at the proxy. */
  readonly peers: Readonly<Record<string, string>>;
}

const { checkout, id, secret, directory, listen, peers } = JSON.parse(process.argv[2]!) as Settings;
const { createHost } = await importPackage<typeof import("@coterie/host")>(checkout, "host");
const { bytes } = await importPackage<typeof import("@coterie/state-machine")>(checkout, "state-machine");
const { createStreams, keysFromSecret } = await importPackage<typeof import("@coterie/transport")>(
  checkout,
  "transport",
);
const { createRaft } = await importPackage<typeof import("../../src/index.ts")>(checkout, "raft");

const value = randomBytes(100);
const block = randomBytes(mebibyte);
let blocks: Uint8Array[] = [];
let onRestored = (_bytes: number): void => {};

async function lengthOf(chunks: AsyncIterable<Uint8Array>): Promise<number> {
  let length = 0;
  for await (const chunk of chunks) length += chunk.length;
  return length;
}

/** It has no state, and its snapshots are only a payload. */
const stateMachine: StateMachine<Uint8Array, Uint8Array, null, Uint8Array> = {
  commands: bytes,
  results: bytes,
  apply: (command) => command.subarray(0, 4),
  query: () => value,
  snapshot: () => blocks,
  restore: (chunks) => lengthOf(chunks).then((length) => onRestored(length)),
};

const transport = { security: keysFromSecret(secret), advertise: peers[id]! };
const host = await createHost({ id, listen, directory, peers, transport });
const streams = createStreams(host);
// The leader keeps almost no entries before a snapshot, so a follower that has missed some needs the snapshot.
const retention = { trailingEntries: 1, catchUpBytesMax: 1 };
const open = () =>
  createRaft(host, {
    group: "bench",
    voters: Object.keys(peers),
    stateMachine,
    timeoutMs: 60_000,
    ...retention,
  });
let member = await open();
const calls = { write: () => member.propose(value), read: () => member.read(null) };

streams.offer("blocks", function* (offset) {
  yield block.subarray(offset % mebibyte);
  yield* blocks.slice(Math.floor(offset / mebibyte) + 1);
});

const orders = {
  leads: () => member.status().role === "leader",
  warmUp: () => warmUp(calls),
  latencyMs: (call: keyof typeof calls) => latencyMs(calls[call]),
  firstWrite: () => firstSuccess(calls.write),
  write: async () => void (await calls.write()),
  close: () => member.close(),
  setPayload(mebibytes: number) {
    blocks = Array(mebibytes).fill(block);
  },
  async takeSnapshot() {
    await Promise.all(Array.from({ length: 100 }, calls.write));
    await member.takeSnapshot();
  },
  /** Opens the closed member. The time runs from the arrival of the first chunk until the snapshot is restored. */
  async receiveSnapshot(mebibytes: number) {
    member = await open();
    const restored = new Promise<number>((resolve) => {
      onRestored = resolve;
    });
    const received = (): number => host.transport.metrics().bytesReceived!;
    for (const before = received(); received() - before < 16_384;) await sleep(2);
    const began = performance.now();
    equal(await restored, mebibytes * mebibyte);
    return mebibytesPerSecond(mebibytes, began);
  },
  async receiveStream(mebibytes: number, from: string) {
    const began = performance.now();
    equal(await lengthOf(streams.fetch(from, "blocks", { borrow: true })), mebibytes * mebibyte);
    return mebibytesPerSecond(mebibytes, began);
  },
};

export type Orders = typeof orders;

await serveLines((order: { do: keyof Orders; args: unknown[] }) =>
  Reflect.apply(orders[order.do], orders, order.args),
);
