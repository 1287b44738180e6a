// The process of one server.
import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { serve } from "@coterie/bench";
import { contenderOf, type Server } from "./contenders/contender.ts";
import { memory } from "./memory.ts";

export type ServerOrder =
  | {
      readonly do: "start";
      readonly directory: string;
      readonly documents: number;
      readonly isBoard?: boolean;
    }
  | { readonly do: "characters"; readonly documents: number }
  | { readonly do: "memory" | "processor" | "traffic" | "idle" };

const [name, loader] = process.argv.slice(2);
let server: Server;
const sockets: Socket[] = [];

serve(async (order: ServerOrder) => {
  if (order.do === "start") {
    const { load } = await import(loader!);
    server = await (await contenderOf(name!)).serve(load, order.directory, order.documents, order.isBoard);
    if (order.isBoard)
      subscribe("net.server.socket", (event) => sockets.push((event as { socket: Socket }).socket));
    return server.port;
  }
  if (order.do === "characters") return server.characters(order.documents);
  if (order.do === "memory") {
    await server.flush?.();
    return memory();
  }
  if (order.do === "traffic")
    return {
      sent: sockets.reduce((sum, { bytesWritten }) => sum + bytesWritten, 0),
      received: sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0),
    };
  if (order.do === "idle") {
    while (server.open!() > 0) await sleep(10);
    return null;
  }
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
});
