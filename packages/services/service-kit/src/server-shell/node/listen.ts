import { once } from "node:events";
import type { AddressInfo, Server } from "node:net";

/** Lets a server listen. Resolves with its `HOST:PORT`. Throws the system's error if the port is in use. */
export async function listenOn(server: Server, port: number, address: string): Promise<string> {
  await once(server.listen(port, address), "listening");
  const bound = server.address() as AddressInfo;
  return `${bound.family === "IPv6" ? `[${bound.address}]` : bound.address}:${bound.port}`;
}
