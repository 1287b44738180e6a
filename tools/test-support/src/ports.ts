import { once } from "node:events";
import { createServer } from "node:net";

/** Below the ephemeral ports, one of which an outgoing connection could take before the server starts. */
const range = { from: 11_000, count: 21_000 };
/** Each process begins elsewhere. */
let next: number = process.pid * 101;

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, "127.0.0.1");
  if (!(await once(server, "listening").catch(() => false))) return false;
  await server[Symbol.asyncDispose]();
  return true;
}

/** Finds `count` free ports in a row on loopback, and returns the first. */
export async function freePortRange(count: number): Promise<number> {
  for (let tried = 0; tried < range.count; tried += count) {
    const first = range.from + (next % range.count);
    next += count;
    const free = await Promise.all(Array.from({ length: count }, (_, i) => isFree(first + i)));
    if (!free.includes(false)) return first;
  }
  throw new Error(`No ${count} ports in a row are free on loopback.`);
}

export const freePort = (): Promise<number> => freePortRange(1);

export const freePorts = (count: number): Promise<number[]> =>
  Promise.all(Array.from({ length: count }, freePort));
