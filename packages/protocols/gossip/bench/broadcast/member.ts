// One node of the benchmark in compare.ts.
import { setTimeout as sleep } from "node:timers/promises";
import { serveLines } from "@coterie/bench";
import { createHost, type Host } from "@coterie/host";
import { jsonCodec, keysFromSecret } from "@coterie/transport";
import {
  createBroadcast,
  createFlooding,
  type GossipChannelHandle,
  ringNeighbours,
} from "../../src/index.ts";

export type Protocol = "broadcast" | "flooding";

interface Counts {
  readonly messages: number;
  readonly duplicates: number;
}

export interface Received extends Counts {
  /** One for each measured message that has arrived. */
  readonly delaysMs: readonly number[];
}

interface Message {
  readonly toldMs: number;
  readonly isMeasured: boolean;
}

type Order =
  | { readonly do: "start"; readonly id: string; readonly secret: string; readonly directory: string }
  | { readonly do: "connect"; readonly addresses: Readonly<Record<string, string>> }
  | { readonly do: "open"; readonly protocol: Protocol; readonly name: string }
  | { readonly do: "tell"; readonly rate: number; readonly durationMs: number; readonly isMeasured: boolean }
  | { readonly do: "count" | "received" | "close" };

/** All processes of a machine share this clock. */
const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;
/** By message id, so that a repeated delivery cannot hide a missing message. */
const delaysMs = new Map<string, number>();
let host: Host;
let nodes: readonly string[];
let channel: GossipChannelHandle<Message>;
let countsBefore: Counts;

function counts(): Counts {
  const { heard_total, repeated_total, known_total } = channel.metrics();
  return { messages: heard_total!, duplicates: repeated_total ?? known_total! };
}

function open(protocol: Protocol, name: string): void {
  const create = protocol === "broadcast" ? createBroadcast : createFlooding;
  const neighbours = ringNeighbours(nodes, host.id);
  channel = create<Message>(host, { name, neighbours, codec: jsonCodec<Message>() });
  delaysMs.clear();
  channel.receive(({ toldMs, isMeasured }, { id }) => {
    if (isMeasured && !delaysMs.has(id)) delaysMs.set(id, nowMs() - toldMs);
  });
}

/** Sends `rate` messages per second as a Poisson process, and resolves with their number. */
async function tell(rate: number, durationMs: number, isMeasured: boolean): Promise<number> {
  countsBefore = counts();
  const gapMs = (): number => (-Math.log(1 - Math.random()) * 1_000) / rate;
  const endMs = nowMs() + durationMs;
  let told = 0;
  // The times are absolute, so that late timers do not lower the rate.
  for (let dueMs = nowMs() + gapMs(); dueMs < endMs; dueMs += gapMs(), told++) {
    if (dueMs > nowMs()) await sleep(dueMs - nowMs());
    channel.tell({ toldMs: nowMs(), isMeasured });
  }
  return told;
}

function received(): Received {
  const { messages, duplicates } = counts();
  return {
    delaysMs: [...delaysMs.values()],
    messages: messages - countsBefore.messages,
    duplicates: duplicates - countsBefore.duplicates,
  };
}

await serveLines(async (order: Order) => {
  switch (order.do) {
    case "start": {
      const { id, directory, secret } = order;
      const transport = { security: keysFromSecret(secret) };
      host = await createHost({ id, directory, listen: "tcp://127.0.0.1:*", transport });
      return host.transport.address;
    }
    case "connect":
      nodes = Object.keys(order.addresses);
      for (const id of nodes) if (id !== host.id) host.transport.connect(id, order.addresses[id]!);
      return;
    case "open":
      return open(order.protocol, order.name);
    case "tell":
      return tell(order.rate, order.durationMs, order.isMeasured);
    case "count":
      return delaysMs.size;
    case "received":
      return received();
    case "close":
      return channel.close();
  }
});
