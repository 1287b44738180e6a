import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { createZmqTransport, type Transport, type ZmqTransportOptions } from "@coterie/transport";
import type { ExecutionContext } from "ava";
import { Dealer } from "zeromq";

/** A transport on a free loopback port, closed with the test. */
export async function listenOnLoopback(
  t: ExecutionContext,
  id: string,
  options: Partial<ZmqTransportOptions> = {},
): Promise<Transport> {
  const transport = await createZmqTransport({ id, listen: "tcp://127.0.0.1:*", ...options });
  t.teardown(() => transport[Symbol.asyncDispose]());
  return transport;
}

/** A plain socket that can send anything, for hostile, broken or outdated peers. */
export function stranger(t: ExecutionContext, routingId: string, address: string): Dealer {
  const dealer = new Dealer({ routingId, linger: 0 });
  dealer.connect(address);
  t.teardown(() => dealer.close());
  return dealer;
}

/** A server that accepts connections and never answers, closed with the test. */
export async function silentServer(t: ExecutionContext): Promise<{ address: string; accepted: Socket[] }> {
  const accepted: Socket[] = [];
  const server = createServer((socket) => accepted.push(socket.on("error", () => {}).resume()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => {
    for (const socket of accepted) socket.destroy();
    server.close();
  });
  return { address: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`, accepted };
}

/** Waits until the condition is true. Fails the test after a time limit. */
export async function until(t: ExecutionContext, condition: () => boolean, what: string): Promise<void> {
  for (let i = 0; i < 6_000 && !condition(); i++) await sleep(5);
  t.true(condition(), what);
}

/** A free port on a loopback address of its own, so that no other test takes the port during a restart. macOS has only one. */
export const ownLoopback = (last: number): string =>
  `tcp://127.0.0.${process.platform === "darwin" ? 1 : last}:*`;
