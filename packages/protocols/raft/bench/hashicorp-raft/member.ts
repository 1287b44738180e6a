// One of our members: member.ts CHECKOUT raft|paxos. It takes the same orders as main.go.
import { serveLines, turn } from "@coterie/bench";
import type { StateMachine } from "@coterie/state-machine";
import type { createRaft, Raft } from "../../src/index.ts";
import { importPackage } from "../import-package.ts";
import type { Workload } from "./embedded-group.ts";

interface Start {
  readonly do: "start";
  readonly id: string;
  readonly secret: string;
  readonly directory: string;
  readonly addresses: Readonly<Record<string, string>>;
}

type Order =
  | Start
  | (Workload & { readonly do: "load"; readonly durationMs: number; readonly first: number })
  | { readonly do: "status" };

const [checkout, protocol] = process.argv.slice(2) as [string, "raft" | "paxos"];

const { createHost } = await importPackage<typeof import("@coterie/host")>(checkout, "host");
const { bytes } = await importPackage<typeof import("@coterie/state-machine")>(checkout, "state-machine");
const { keysFromSecret } = await importPackage<typeof import("@coterie/transport")>(checkout, "transport");
const factories = await importPackage<Record<"createRaft" | "createPaxos", typeof createRaft>>(
  checkout,
  protocol,
);

/** A command begins with its key and its length, which have four bytes each. */
const headerBytes = 8;
const totalsBytes = 100;

function numberAt(data: Uint8Array, at: number): number {
  return data[at]! | (data[at + 1]! << 8) | (data[at + 2]! << 16) | (data[at + 3]! << 24);
}

/** Each value begins with the number of its write, which is also the result. */
class Store implements StateMachine<Uint8Array, Uint8Array, number, Uint8Array | undefined> {
  readonly commands = bytes;
  readonly results = bytes;
  readonly #values: Map<number, Uint8Array> = new Map();
  totals: { count: number; sum: number } = { count: 0, sum: 0 };

  apply(command: Uint8Array): Uint8Array {
    this.#values.set(numberAt(command, 0), command);
    this.totals.count++;
    this.totals.sum += numberAt(command, headerBytes);
    return command.subarray(headerBytes, headerBytes + 4);
  }

  query(key: number): Uint8Array | undefined {
    return this.#values.get(key);
  }

  snapshot(): Iterable<Uint8Array> {
    return [Buffer.from(JSON.stringify(this.totals).padEnd(totalsBytes)), ...this.#values.values()];
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(chunk);
    const all = Buffer.concat(parts);
    this.totals = JSON.parse(all.toString("utf8", 0, totalsBytes));
    for (let at = totalsBytes; at < all.length; at += numberAt(all, at + 4))
      this.#values.set(numberAt(all, at), all.subarray(at, at + numberAt(all, at + 4)));
  }
}

const store = new Store();
let member: Raft<Uint8Array, Uint8Array, number, Uint8Array | undefined>;

async function start({ id, secret, directory, addresses }: Start): Promise<void> {
  const transport = { security: keysFromSecret(secret) };
  const host = await createHost({ id, listen: `tcp://${addresses[id]}`, directory, transport });
  const voters = Object.keys(addresses);
  for (const peer of voters) if (peer !== id) host.transport.connect(peer, `tcp://${addresses[peer]}`);
  const create = protocol === "raft" ? factories.createRaft : factories.createPaxos;
  member = await create(host, { group: "bench", voters, stateMachine: store, timeoutMs: 60_000 });
}

async function write({ keys, valueBytes }: Workload, n: number): Promise<void> {
  const command = Buffer.allocUnsafe(headerBytes + valueBytes).fill(0);
  command.writeUInt32LE(n % keys, 0);
  command.writeUInt32LE(command.length, 4);
  command.writeUInt32LE(n, headerBytes);
  if (numberAt(await member.propose(command), 0) !== n) throw new Error(`write ${n} has a wrong result`);
}

await serveLines((order: Order) => {
  if (order.do === "start") return start(order);
  if (order.do === "status") return { leads: member.status().role === "leader", ...store.totals };
  let next = order.first;
  return turn(order, () => write(order, next++));
});
