import { isIP } from "node:net";
import { endpointOf } from "../zmtp/endpoint.ts";
import type { ZmqSettings } from "./options.ts";
import type { Reports, Sockets } from "./sockets.ts";

/** Loads the implementation that the settings select, and listens. Throws `AddressInUseError` or `InvalidAddressError`. */
export async function openSockets(settings: ZmqSettings, reports: Reports): Promise<Sockets> {
  if (implementationFor(settings) === "net")
    return (await import("../zmtp/sockets.ts")).openNetSockets(settings, reports);
  return (await import("../libzmq/sockets.ts")).openLibzmqSockets(settings, reports);
}

export function implementationFor({ sockets, listen, security }: ZmqSettings): "net" | "libzmq" {
  if (!canNetListen(listen)) return "libzmq";
  if (sockets !== "auto") return sockets;
  // A cipher in JavaScript is several times slower than libzmq's. Windows has not been measured.
  return security === undefined && process.platform !== "win32" ? "net" : "libzmq";
}

/** Only libzmq knows the names of interfaces, and special paths such as `ipc://*`. */
function canNetListen(address: string): boolean {
  const endpoint = endpointOf(address);
  if ("path" in endpoint) return endpoint.path.startsWith("/") && process.platform !== "win32";
  return isIP(endpoint.host) !== 0;
}
