// Helpers for the test cases.
import { ok } from "node:assert/strict";
import type { Channel, NodeId, Transport } from "@coterie/ports";
import type { NetworkUnderTest } from "./network.ts";

export type Heard = [from: NodeId, message: string][];

export function listen(channel: Channel<string>): Heard {
  const heard: Heard = [];
  channel.receive((from, message) => heard.push([from, message]));
  return heard;
}

export async function until(
  network: NetworkUnderTest,
  condition: () => boolean,
  what: string,
): Promise<void> {
  for (let waited = 0; waited < 10_000 && !condition(); waited += 10) await network.pass(10);
  ok(condition(), what);
}

export function introduce(...transports: Transport[]): void {
  for (const one of transports)
    for (const other of transports) if (one !== other) one.connect(other.id, other.address);
}

/** Two transports that are connected to each other. */
export async function pair(network: NetworkUnderTest): Promise<[Transport, Transport]> {
  const a = await network.transport("a");
  const b = await network.transport("b");
  introduce(a, b);
  return [a, b];
}

export function numbered(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `message ${i}`);
}
