// The program of `LinkProxy`.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { serve } from "../group/orders.ts";
import { ownerOf } from "./owner.ts";
import { packetBytes, type Shape, Wire } from "./wire.ts";

export type ProxyOrder =
  | { readonly do: "front"; readonly node: string; readonly target: number | string }
  | { readonly do: "identify"; readonly node: string; readonly pid: number }
  | { readonly do: "shape"; readonly node: string | undefined; readonly shape: Shape };

const pids = new Map<string, number>();
const shapes = new Map<string | undefined, Shape>();
const wires = new Map<string, Wire>();
const options = { noDelay: true, highWaterMark: 4 * packetBytes };

function wireOf(from: string, to: string): Wire {
  const name = `${from}>${to}`;
  if (!wires.has(name))
    wires.set(name, new Wire(() => shapes.get(from) ?? shapes.get(to) ?? shapes.get(undefined) ?? {}));
  return wires.get(name)!;
}

async function accept(caller: Socket, node: string, target: number | string): Promise<void> {
  caller.on("error", () => {});
  const from = ownerOf(caller, pids) ?? "";
  // TCP's handshake takes a round trip.
  await sleep(2 * wireOf(from, node).delayMs);
  if (caller.destroyed) return;
  const address = typeof target === "string" ? { path: target } : { host: "127.0.0.1", port: target };
  const callee = connect({ ...options, ...address }).on("error", () => {});
  wireOf(from, node).carry(caller, callee);
  wireOf(node, from).carry(callee, caller);
}

serve(async (order: ProxyOrder) => {
  if (order.do === "identify") pids.set(order.node, order.pid);
  if (order.do === "shape") shapes.set(order.node, order.shape);
  if (order.do !== "front") return 0;
  const server = createServer(options, (caller) => void accept(caller, order.node, order.target));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
});
