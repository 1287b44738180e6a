// The program of `LinkProxy`.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { serve } from "../group/orders.ts";
import { ownerOf } from "./owner.ts";
import { packetBytes, type Shape, Wire } from "./wire.ts";

export type ProxyOrder =
  | { readonly do: "front"; readonly node: string; readonly target: number | string }
  | { readonly do: "refuse" | "reopen"; readonly node: string }
  | { readonly do: "identify"; readonly node: string; readonly pid: number }
  | { readonly do: "shape"; readonly node: string | undefined; readonly shape: Shape };

const pids = new Map<string, number>();
const shapes = new Map<string | undefined, Shape>();
const fronts = new Map<string, { readonly server: Server; readonly port: number }>();
const wires = new Map<string, Wire>();
const options = { noDelay: true, highWaterMark: 4 * packetBytes };

function shapeOf(from: string, to: string): Shape {
  const shape = shapes.get(from) ?? shapes.get(to) ?? shapes.get(undefined) ?? {};
  // A closed port refuses at once, and not after a round trip. To make up for that, its connections end a round trip later.
  const refuses = fronts.get(from)?.server.listening === false;
  return refuses ? { ...shape, roundTripMs: 3 * (shape.roundTripMs ?? 0) } : shape;
}

function wireOf(from: string, to: string): Wire {
  const name = `${from}>${to}`;
  if (!wires.has(name)) wires.set(name, new Wire(() => shapeOf(from, to)));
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
  if (order.do === "shape" && order.node === undefined) shapes.clear();
  if (order.do === "shape") shapes.set(order.node, order.shape);
  if (order.do === "refuse") fronts.get(order.node)!.server.close();
  if (order.do === "reopen") {
    const { server, port } = fronts.get(order.node)!;
    await once(server.listen(port, "127.0.0.1"), "listening");
  }
  if (order.do !== "front") return 0;
  const server = createServer(options, (caller) => void accept(caller, order.node, order.target));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  fronts.set(order.node, { server, port });
  return port;
});
