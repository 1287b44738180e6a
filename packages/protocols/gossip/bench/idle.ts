import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Bench } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { freePort } from "@coterie/test-support";
import { keysFromSecret } from "@coterie/transport";
import { createMembership, type GossipMembership } from "../src/index.ts";
import { forward, type Traffic } from "./traffic.ts";

const settleMs = 40_000;
const measureMs = 30_000;
const secret = "5b0f7c1e9a3d48629c7e1f04b8a6d2357e9c0a1b";

/**
 * The traffic of idle members with default settings, over TLS on real sockets. A proxy in front of each member counts all bytes,
 * including handshakes, but not the headers of TCP and IP. Numbers among the arguments replace the cluster sizes.
 */
export async function idle(bench: Bench): Promise<void> {
  const named = bench.args.map(Number).filter((size) => size > 1);
  const usual = bench.args.includes("short") ? [10] : [10, 40];
  for (const size of named.length > 0 ? named : usual) await measure(bench, size);
}

async function measure(bench: Bench, size: number): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const folder = await mkdtemp(join(tmpdir(), "coterie-idle-"));
  stack.defer(() => rm(folder, { recursive: true, force: true }));
  const traffic: Traffic = { bytes: 0, connections: 0, open: new Set() };
  const security = keysFromSecret(secret);
  const hosts: Awaited<ReturnType<typeof createHost>>[] = [];
  stack.defer(async () => void (await Promise.all(hosts.map((host) => host[Symbol.asyncDispose]()))));
  for (let i = 0; i < size; i++) {
    const proxy = stack.adopt(createServer({ noDelay: true }), (server) => void server.close());
    const advertise = `tcp://127.0.0.1:${await listen(proxy)}`;
    const port = await freePort();
    proxy.on("connection", (client) => forward(client, port, traffic));
    const id = `n${i}`;
    const transport = { advertise, security };
    hosts.push(
      await createHost({ id, listen: `tcp://127.0.0.1:${port}`, directory: join(folder, id), transport }),
    );
  }
  const seeds = [hosts[0]!.transport.address];
  const members: GossipMembership[] = hosts.map((host) => stack.use(createMembership(host, { seeds })));
  await Promise.all(members.map((member) => member.ready({ members: size, timeoutMs: 600_000 })));
  await sleep(settleMs);
  const suspicions = (): number =>
    members.reduce((sum, member) => sum + member.metrics().suspicions_total!, 0);
  const before = { ...traffic, suspicions: suspicions(), at: performance.now() };
  await sleep(measureMs);
  const seconds = (performance.now() - before.at) / 1_000;
  const report = (what: string, unit: string, total: number): void =>
    bench.report({ case: `${size} idle members: ${what}`, unit, better: "lower", ours: total / size });
  report("a member sends", "bytes/s", (traffic.bytes - before.bytes) / seconds);
  report("a member opens", "connections/s", (traffic.connections - before.connections) / seconds);
  report("a member holds", "sockets", traffic.open.size);
  if (suspicions() > before.suspicions) bench.note(`${size} members were not idle: the machine is too busy.`);
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
