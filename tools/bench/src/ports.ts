import { once } from "node:events";
import { createServer } from "node:net";

/** Below the ephemeral ports, one of which an outgoing connection could take before the server starts. */
const range = { from: 11_000, count: 21_000 };
/** Each process begins elsewhere. */
let next: number = process.pid * 101;

/** Finds free ports on loopback. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let tried = 0; ports.length < count; tried++) {
    if (tried > range.count) throw new Error(`No ${count} ports are free on loopback.`);
    const port = range.from + (next++ % range.count);
    const server = createServer().listen(port, "127.0.0.1");
    if (!(await once(server, "listening").catch(() => false))) continue;
    await server[Symbol.asyncDispose]();
    ports.push(port);
  }
  return ports;
}
