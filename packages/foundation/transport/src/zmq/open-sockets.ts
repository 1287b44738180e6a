import { isIP } from "node:net";
import { errorText, warnOfSetting } from "@coterie/node-kit";
import { InvalidOptionError } from "../errors.ts";
import { endpointOf } from "../zmtp/endpoint.ts";
import type { ZmqSettings } from "./options.ts";
import type { Reports, Sockets } from "./sockets.ts";

/** Loads the implementation that the settings select, and listens. Throws `AddressInUseError`, `InvalidAddressError`, `InvalidOptionError`. */
export async function openSockets(settings: ZmqSettings, reports: Reports): Promise<Sockets> {
  const libzmq = implementationFor(settings) === "libzmq" ? await libzmqOrFallback(settings) : undefined;
  if (libzmq) return libzmq.openLibzmqSockets(settings, reports);
  return (await import("../zmtp/sockets.ts")).openNetSockets(settings, reports);
}

/** Bundlers and Next.js leave out files of the addon. If no setting needs it, the node runs without it. */
async function libzmqOrFallback({ sockets, listen }: ZmqSettings) {
  try {
    return await loadLibzmq();
  } catch (error) {
    if (sockets !== "auto" || !canNetListen(listen)) throw error;
    warnOfSetting(
      `The package zeromq cannot be loaded, so this node uses the sockets of node:net, which encrypt more slowly. Set COTERIE_SOCKETS=net to choose them without this warning. The cause: ${errorText((error as Error).cause).split("\n")[0]}`,
    );
    return undefined;
  }
}

/** Throws `InvalidOptionError` if the addon cannot run here. */
export async function loadLibzmq(): Promise<{ readonly openLibzmqSockets: typeof openSockets }> {
  if (!runsAddon())
    throw new InvalidOptionError(
      'The sockets of libzmq work only on Node.js. Listen on an IP address, and set neither COTERIE_SOCKETS=libzmq nor the option sockets: "libzmq".',
    );
  return import("../libzmq/sockets.ts").catch((cause: unknown) => {
    throw new InvalidOptionError(
      `This node uses the sockets of libzmq, but the package zeromq cannot be loaded: ${errorText(cause)}. ` +
        'If you bundle your program, mark zeromq as external. Or set COTERIE_SOCKETS=net (the option sockets: "net").',
      { cause },
    );
  });
}

export function implementationFor({ sockets, listen, security, keepAlive }: ZmqSettings): "net" | "libzmq" {
  if (!canNetListen(listen)) return "libzmq";
  if (sockets !== "auto") return sockets;
  if (!runsAddon() || keepAlive === false) return "net";
  // A cipher in JavaScript is several times slower than libzmq's. Windows has not been measured.
  return security === undefined && process.platform !== "win32" ? "net" : "libzmq";
}

/** zeromq.js polls its sockets with libuv. Bun aborts the process at that call, and under Deno no message arrives. */
function runsAddon(): boolean {
  return process.versions.bun === undefined && process.versions.deno === undefined;
}

/** Only libzmq knows the names of interfaces, and special paths such as `ipc://*`. */
function canNetListen(address: string): boolean {
  const endpoint = endpointOf(address);
  if ("path" in endpoint) return endpoint.path.startsWith("/") && process.platform !== "win32";
  return isIP(endpoint.host) !== 0;
}
