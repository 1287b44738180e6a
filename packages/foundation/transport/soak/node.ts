// One process of the soak test. It sends the time to each peer ten times a second, and records when it first receives a time
// later than a given one from each peer. All processes read the same monotonic clock.
import { readdirSync } from "node:fs";
import { createZmqTransport, jsonCodec, type KeyPair } from "@coterie/transport";

export interface Start {
  readonly id: string;
  readonly listen: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly keys: Readonly<Record<string, KeyPair>> | undefined;
}

export type Order = { readonly stallMs: number } | { readonly since: number } | { readonly report: true };

export interface Report {
  /** When the first message arrived from each peer that was sent after the given time. */
  readonly heard: Readonly<Record<string, number>>;
  readonly files: number;
  readonly memory: number;
  readonly reconnects: number;
}

/** Milliseconds, the same in all processes of this machine. */
const now = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

const { id, listen, peers, keys }: Start = JSON.parse(process.argv[2]!);
const security = keys && {
  ...keys[id]!,
  peers: new Map(Object.entries(keys).map(([peer, { publicKey }]) => [peer, publicKey])),
};
const transport = await createZmqTransport({ id, listen, insecure: true, ...(security && { security }) });
for (const [peer, address] of Object.entries(peers)) transport.connect(peer, address);
const channel = transport.open("time", jsonCodec<{ at: number; payload: string }>());
let since = 0;
let heard: Record<string, number> = {};
channel.receive((from, { at }) => {
  if (at > since) heard[from] ??= now();
});
const payload = "x".repeat(1_000);
setInterval(() => {
  for (const peer of Object.keys(peers)) channel.send(peer, { at: now(), payload });
}, 100);

process.on("message", (order: Order) => {
  if ("stallMs" in order) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, order.stallMs);
  else if ("since" in order) {
    since = order.since;
    heard = {};
  } else
    process.send!({
      heard,
      files: readdirSync("/proc/self/fd").length,
      memory: process.memoryUsage.rss(),
      reconnects: transport.metrics().reconnects!,
    } satisfies Report);
});
process.on("disconnect", () => process.exit(0));
