import { once } from "node:events";
import { createServer } from "node:net";

/** Unused addresses on loopback, below the range of ephemeral ports. */
export async function freeAddresses(count: number): Promise<string[]> {
  const free = new Set<string>();
  while (free.size < count) {
    const port = 10_000 + Math.floor(Math.random() * 20_000);
    const server = createServer().listen(port, "127.0.0.1");
    try {
      await once(server, "listening");
    } catch {
      continue;
    }
    server.close();
    await once(server, "close");
    free.add(`tcp://127.0.0.1:${port}`);
  }
  return [...free];
}
