import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import type { ListenerOptions } from "../options.ts";
import type { Listener } from "./broker.ts";
import { createSecureServer } from "./tls.ts";

/** Calls `admit` for each client. Disposing of the listener leaves the accepted connections open. */
export async function listen(
  { port, address, tls }: Required<ListenerOptions>,
  admit: (socket: Socket) => void,
): Promise<Listener> {
  const tcp = tls === null ? createServer(admit) : createSecureServer(tls, admit);
  tcp.listen(port, address);
  await once(tcp, "listening");
  const bound = tcp.address() as AddressInfo;
  return {
    address: `${bound.family === "IPv6" ? `[${bound.address}]` : bound.address}:${bound.port}`,
    [Symbol.asyncDispose]: async () => void tcp.close(),
  };
}
