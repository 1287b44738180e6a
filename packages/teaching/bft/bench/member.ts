// A process with some members of a measured group. Follows its parent's instructions: opens hosts, connects them, joins the
// group, and makes calls.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createHost, type Host } from "@coterie/host";
import type { ReplicatedLog } from "@coterie/log-engine";
import { createRaft } from "@coterie/raft";
import { bytes, type StateMachine } from "@coterie/state-machine";
import { createBft, type Keys } from "../src/index.ts";
import type { Answer, Load, Order } from "./orders.ts";

/** Stores nothing, since only the log is measured. */
class Nothing implements StateMachine<Uint8Array, Uint8Array, Uint8Array, Uint8Array> {
  readonly commands = bytes;
  readonly results = bytes;

  apply(): Uint8Array {
    return new Uint8Array();
  }

  query(query: Uint8Array): Uint8Array {
    return query;
  }

  snapshot(): Iterable<Uint8Array> {
    return [new Uint8Array(1)];
  }

  async restore(): Promise<void> {}
}

type Log = ReplicatedLog<Uint8Array, Uint8Array, Uint8Array, Uint8Array>;

const hosts: Host[] = [];
const logs: Log[] = [];
const wait = { timeoutMs: 60_000 };

/** For about a thousand connections on one machine, which would otherwise be busy with heartbeats. */
const patient = { heartbeatIntervalMs: 10_000, heartbeatTimeoutMs: 30_000, connectTimeoutMs: 30_000 };

function open(host: Host, protocol: "bft" | "raft", keys: Readonly<Record<string, Keys>>): Promise<Log> {
  const group = { group: "bench", stateMachine: new Nothing() };
  if (protocol === "raft") return createRaft(host, { ...group, voters: Object.keys(keys) });
  const validators = Object.entries(keys).map(([id, { publicKey }]) => ({ id, publicKey }));
  return createBft(host, { ...group, validators, privateKey: keys[host.id]!.privateKey });
}

/** Runs clients that make one call after another, on the members of this process in turn. The first quarter is not counted. */
async function load(clients: number, durationMs: number): Promise<Load> {
  const command = new Uint8Array(1_024);
  const began = performance.now();
  const waits: number[] = [];
  let next = 0;
  let done = 0;
  const client = async (): Promise<void> => {
    for (let now = began; now < began + durationMs;) {
      await logs[next++ % logs.length]!.propose(command, wait);
      const then = performance.now();
      done++;
      if (then >= began + durationMs / 4 && then <= began + durationMs) waits.push(then - now);
      now = then;
    }
  };
  const { user, system } = process.cpuUsage();
  // A process without clients waits too, so that the work of its members is counted.
  await Promise.all([sleep(durationMs), ...Array.from({ length: clients }, client)]);
  const used = process.cpuUsage({ user, system });
  return { done, waits, processorMs: (used.user + used.system) / 1_000 };
}

async function execute(order: Order): Promise<Answer> {
  if (order.do === "host") {
    for (const id of order.ids)
      hosts.push(
        await createHost({
          id,
          listen: "tcp://127.0.0.1:*",
          directory: join(order.directory, id),
          transport: order.ids.length > 2 ? patient : {},
        }),
      );
    return { addresses: Object.fromEntries(hosts.map(({ id, transport }) => [id, transport.address])) };
  }
  if (order.do === "join") {
    for (const { id, transport } of hosts)
      for (const [peer, address] of Object.entries(order.addresses))
        if (peer !== id) transport.connect(peer, address);
    for (const host of hosts) logs.push(await open(host, order.protocol, order.keys));
    return {};
  }
  if (order.do === "load") return await load(order.clients, order.durationMs);
  const { disk_syncs_total: syncs = 0, disk_sync_ms_total: syncMs = 0 } = logs[0]!.metrics();
  return { syncs, syncMs };
}

process.on("message", async (order: Order) => process.send!(await execute(order)));
process.on("disconnect", async () => {
  for (const one of [...logs, ...hosts]) await one[Symbol.asyncDispose]();
  process.exit();
});
