// The process of one server.
import { setTimeout as sleep } from "node:timers/promises";
import { serve } from "@coterie/bench";
import { contenderOf, type Server } from "./contenders/contender.ts";

export type ServerOrder =
  | { readonly do: "start"; readonly directory: string; readonly documents: number }
  | { readonly do: "characters"; readonly documents: number }
  | { readonly do: "memory" | "processor" };

/** In bytes. `heap` includes buffers outside the JavaScript heap. */
export interface Memory {
  readonly rss: number;
  readonly heap: number;
}

const [name, loader] = process.argv.slice(2);
let server: Server;

async function memory(): Promise<Memory> {
  await server.flush?.();
  // Buffers outside the heap are released between turns of the event loop.
  for (let i = 0; i < 3; i++) {
    globalThis.gc!();
    await sleep(100);
  }
  const { rss, heapUsed, external } = process.memoryUsage();
  return { rss, heap: heapUsed + external };
}

serve(async (order: ServerOrder) => {
  if (order.do === "start") {
    const { load } = await import(loader!);
    server = await (await contenderOf(name!)).serve(load, order.directory, order.documents);
    return server.port;
  }
  if (order.do === "characters") return server.characters(order.documents);
  if (order.do === "memory") return memory();
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
});
