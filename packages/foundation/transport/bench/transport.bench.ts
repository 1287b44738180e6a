// Two processes over loopback TCP. A record counts when it was encoded, sent, received, decoded and passed to its receiver,
// as in an application.
import { randomBytes } from "node:crypto";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, type Contender, LinkProxy } from "@coterie/bench";
import { generateKeys, keysFromSecret } from "@coterie/transport";
import type { NearEnd } from "./contenders/contender.ts";
import { nearCoterie } from "./contenders/coterie.ts";
import { nearGrpc } from "./contenders/grpc.ts";
import { nearNet } from "./contenders/net.ts";
import { nearUndici } from "./contenders/undici.ts";
import { nearZeromq } from "./contenders/zeromq.ts";
import { type FarProcess, startFar } from "./far-process.ts";
import { lanes } from "./lanes.ts";
import { topics } from "./topics.ts";

export const peers: Readonly<Record<string, string>> = { "@grpc/grpc-js": "1.14.7", undici: "8.14.1" };

/** Records per second, from the first send to the last arrival. */
function oneWay(
  far: FarProcess,
  name: string,
  end: NearEnd,
  bytes: number,
  count: number,
  lent = false,
): Contender {
  return async () => {
    const { arrived } = await far.expect(name, count);
    const started = performance.now();
    await end.send!(bytes, count, lent);
    await arrived;
    return (count / (performance.now() - started)) * 1_000;
  };
}

/** Calls per second with this many in flight. */
function calls(end: NearEnd, bytes: number, inFlight: number, count: number): Contender {
  return async () => {
    let left = count;
    const started = performance.now();
    const caller = async (): Promise<void> => {
      while (left-- > 0) await end.call!(bytes);
    };
    await Promise.all(Array.from({ length: inFlight }, caller));
    return (count / (performance.now() - started)) * 1_000;
  };
}

/** Median of sequential round trips on an idle link, in microseconds. */
function roundTrip(end: NearEnd, bytes: number, count: number): Contender {
  return async () => {
    const micros = new Float64Array(count);
    for (let i = 0; i < count; i++) {
      const started = performance.now();
      await end.ping!(bytes);
      micros[i] = (performance.now() - started) * 1_000;
    }
    return micros.sort()[count >> 1]!;
  };
}

/** The same over a link with limited bandwidth, which everything sent to this process passes through. */
async function link(bench: Bench, far: FarProcess): Promise<void> {
  const megabits = 100;
  const socket = join(tmpdir(), `coterie-bench-${process.pid}`);
  using proxy = new LinkProxy();
  await proxy.shape({ megabits });
  const advertise = `tcp://127.0.0.1:${await proxy.front("narrow", socket)}`;
  const listen = `ipc://${socket}`;
  const end = await nearCoterie(far.addresses.coterie!, { id: "narrow", listen, advertise });
  await lanes(bench, end, `link of ${megabits} Mbit/s`, 64);
  await end.close();
}

/** The memory that it takes to send 10 million records to a peer that has stopped reading. */
async function memory(bench: Bench, far: FarProcess, end: NearEnd): Promise<void> {
  const stalledMs = 8_000;
  far.stall(stalledMs);
  const resumes = sleep(stalledMs);
  await sleep(500);
  const before = process.memoryUsage().rss;
  await end.flood!(10_000_000);
  const grown = (process.memoryUsage().rss - before) / 1024 ** 2;
  bench.report({
    case: "memory for 10 million records to a peer that stopped reading (72 is the bound)",
    unit: "MiB",
    better: "lower",
    ours: grown,
  });
  await resumes;
}

interface NearEnds {
  readonly coterie: NearEnd;
  readonly curve: NearEnd;
  readonly secret: NearEnd;
  readonly zeromq: NearEnd;
  readonly zeromqFresh: NearEnd;
  readonly net: NearEnd;
  readonly grpc: NearEnd | undefined;
  readonly undici: NearEnd | undefined;
}

async function throughput(bench: Bench, far: FarProcess, ends: NearEnds): Promise<void> {
  const { coterie, curve, zeromq, zeromqFresh, net } = ends;
  const sizes = [
    { name: "64 B", bytes: 64, count: 400_000, slow: 60_000, target: 10 },
    { name: "1 KiB", bytes: 1_024, count: 100_000, slow: 50_000, target: 4 },
    { name: "1 KiB, borrowed", bytes: 1_024, count: 100_000, slow: 50_000, lent: true },
    { name: "64 KiB", bytes: 65_536, count: 6_000, slow: 6_000 },
    { name: "64 KiB, lent and borrowed", bytes: 65_536, count: 6_000, slow: 6_000, lent: true, target: 0.95 },
  ];
  for (const { name, bytes, count, slow, lent, target } of sizes)
    await bench.compare({
      case: `one way, ${name}, against zeromq.js await send`,
      unit: "records/s",
      better: "higher",
      ours: oneWay(far, "coterie", coterie, bytes, count, lent),
      peers: {
        zeromq: oneWay(far, "zeromq", zeromq, bytes, slow),
        "zeromq, fresh buffers": oneWay(far, "zeromq", zeromqFresh, bytes, slow),
      },
      ...(target !== undefined && { target }),
    });
  await bench.compare({
    case: "one way, 64 B, against node:net corked per turn",
    unit: "records/s",
    better: "higher",
    ours: oneWay(far, "coterie", coterie, 64, 400_000),
    peers: { net: oneWay(far, "net", net, 64, 400_000) },
    target: 1,
  });
  await bench.compare({
    case: "one way, 64 B, ours with CURVE, zeromq.js without",
    unit: "records/s",
    better: "higher",
    ours: oneWay(far, "curve", curve, 64, 400_000),
    peers: { zeromq: oneWay(far, "zeromq", zeromq, 64, 60_000) },
    target: 5,
  });
}

async function rpc(bench: Bench, { coterie, zeromq, grpc }: NearEnds): Promise<void> {
  for (const { inFlight, count, slow, target } of [
    { inFlight: 64, count: 60_000, slow: 3_000, target: 25 },
    { inFlight: 1_024, count: 200_000, slow: 4_000, target: 100 },
  ])
    await bench.compare({
      case: `calls, 64 B, ${inFlight} in flight`,
      unit: "calls/s",
      better: "higher",
      ours: calls(coterie, 64, inFlight, count),
      peers: { "grpc-js": grpc && calls(grpc, 64, inFlight, slow) },
      target,
    });
  await bench.compare({
    case: "round trip on an idle link, 64 B, p50",
    unit: "us",
    better: "lower",
    ours: roundTrip(coterie, 64, 3_000),
    peers: { zeromq: roundTrip(zeromq, 64, 3_000) },
    target: 1 / 1.2,
  });
}

/** The transport as it is deployed. undici has the same encryption, and the other peers have none. */
async function withSecret(
  bench: Bench,
  far: FarProcess,
  { secret, zeromq, grpc, undici }: NearEnds,
): Promise<void> {
  const [ours, theirs] = [calls(secret, 64, 1, 2_000), grpc && calls(grpc, 64, 1, 500)];
  // A lone caller would need long to get the code compiled.
  for (const end of [secret, grpc, undici]) if (end) await calls(end, 64, 64, 10_000)();
  await bench.compare({
    case: "with a secret: calls, 64 B, 1 in flight",
    unit: "calls/s",
    better: "higher",
    ours,
    peers: { "undici, TLS": undici && calls(undici, 64, 1, 2_000), "grpc-js": theirs },
    rounds: 9,
  });
  await bench.compare({
    case: "with a secret: one way, 64 B",
    unit: "records/s",
    better: "higher",
    ours: oneWay(far, "secret", secret, 64, 400_000),
    peers: { zeromq: oneWay(far, "zeromq", zeromq, 64, 60_000) },
  });
}

const partNames = ["memory", "throughput", "rpc", "secret", "lanes", "link", "topics"];

/** Runs all parts, or those that are named. */
export async function run(bench: Bench): Promise<void> {
  const unknown = bench.args.filter((arg) => !partNames.includes(arg));
  if (unknown.length > 0) throw new Error(`no part "${unknown[0]}"; there are: ${partNames.join(", ")}`);
  const asked = (part: string): boolean => bench.args.length === 0 || bench.args.includes(part);
  const withGrpc = (await bench.peer("@grpc/grpc-js")) !== undefined;
  const undici = await bench.peer("undici");
  const keys = { near: generateKeys(), far: generateKeys() };
  const trusted = new Map(Object.entries(keys).map(([id, { publicKey }]) => [id, publicKey]));
  const secret = randomBytes(32).toString("hex");
  using far = await startFar(bench.peersFolder, withGrpc, keys, secret);
  const { addresses } = far;
  const ends: NearEnds = {
    coterie: await nearCoterie(addresses.coterie!),
    curve: await nearCoterie(addresses.curve!, { security: { ...keys.near, peers: trusted } }),
    secret: await nearCoterie(addresses.secret!, { security: keysFromSecret(secret) }),
    zeromq: await nearZeromq(addresses.zeromq!, false),
    zeromqFresh: await nearZeromq(addresses.zeromq!, true),
    net: await nearNet(addresses.net!),
    grpc: withGrpc ? await nearGrpc(addresses.grpc!, bench.peersFolder) : undefined,
    undici: undici && nearUndici(undici.Client, addresses.https!, secret),
  };
  // Runs first, before other parts have used memory.
  if (asked("memory")) await memory(bench, far, ends.coterie);
  if (asked("throughput")) await throughput(bench, far, ends);
  if (asked("rpc")) await rpc(bench, ends);
  if (asked("secret")) await withSecret(bench, far, ends);
  if (asked("lanes")) await lanes(bench, ends.coterie, "loopback", 1_024);
  if (asked("link")) await link(bench, far);
  if (asked("topics")) await topics(bench);
  for (const end of Object.values(ends) as (NearEnd | undefined)[]) await end?.close();
}
