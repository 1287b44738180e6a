import { createServer, type Socket } from "node:net";
import { createServer as createSecureServer } from "node:tls";
import { type ListenerCertificates, listenOn } from "@coterie/service-kit/internal/node";
import type { ListenerOptions } from "../../options.ts";
import type { Listener } from "../broker.ts";
import { secureOptions } from "./tls.ts";

/** Calls `admit` for each client. Disposing of the listener leaves the accepted connections open. */
export async function listen(
  { port, address, tls }: Required<ListenerOptions>,
  certificates: ListenerCertificates,
  admit: (socket: Socket) => void,
): Promise<Listener> {
  const tcp =
    tls === null
      ? createServer(admit)
      : certificates.secure(tls, secureOptions(tls), (all) => createSecureServer(all, admit));
  return { address: await listenOn(tcp, port, address), [Symbol.asyncDispose]: async () => void tcp.close() };
}
