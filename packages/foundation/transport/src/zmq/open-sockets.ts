import { isIP } from "node:net";
import { errorText } from "@coterie/node-kit";
import { warnOfSetting } from "@coterie/options";
import { InvalidOptionError } from "../errors.ts";
import type { ZmqSettings } from "../options.ts";
import { sharedKeysOf } from "../security/keys.ts";
import type { Reports, Sockets } from "../sockets.ts";
import { endpointOf, listenEndpointOf } from "../zmtp/endpoint.ts";

/** Loads the implementation that the settings select, and listens. Throws `AddressInUseError`, `InvalidAddressError`, `InvalidOptionError`. */
export async function openSockets(settings: ZmqSettings, reports: Reports): Promise<Sockets> {
  const implementation = implementationFor(settings);
  checkSupport(settings, implementation);
  const libzmq = implementation === "libzmq" ? await libzmqOrFallback(settings) : undefined;
  if (libzmq) return libzmq.openLibzmqSockets(settings, reports);
  return (await import("../zmtp/sockets.ts")).openNetSockets(settings, reports, usesTls(settings));
}

/** Throws `InvalidOptionError` if the settings need something that this implementation or runtime lacks. */
function checkSupport(settings: ZmqSettings, implementation: "net" | "libzmq"): void {
  const { security, certificates, curve } = settings;
  const secrets = sharedKeysOf(security).length;
  const refuse = (need: string, advice: string): never => {
    throw new InvalidOptionError(`${need}. ${advice}.`);
  };
  const useNet = `Listen on an IP address, and set neither COTERIE_SOCKETS=libzmq nor the option sockets: "libzmq"`;
  if (secrets > 1 && implementation === "libzmq")
    refuse("The sockets of libzmq accept only one secret", useNet);
  if (certificates === undefined && (curve || security === undefined)) return;
  const need = certificates
    ? "Certificates need TLS"
    : "CURVE is switched off (COTERIE_CURVE), so this node needs TLS";
  if (certificates === undefined && secrets === 0)
    refuse(need, "Use a secret or certificates instead of keys for single nodes");
  if (!runsTls()) refuse(need, "Run the node on Node.js, or use a secret with CURVE");
  if (implementation === "libzmq") refuse(`${need}, which the sockets of libzmq lack`, useNet);
}

function usesTls({ security, certificates }: ZmqSettings): boolean {
  return runsTls() && (certificates !== undefined || sharedKeysOf(security).length > 0);
}

/** Pre-shared keys for TLS 1.3 need OpenSSL, which Bun, Deno and Electron do not have. */
function runsTls(): boolean {
  return runsAddon() && process.versions.electron === undefined;
}

/** Bundlers and Next.js leave out files of the addon. If no setting needs it, the node runs without it. */
async function libzmqOrFallback(settings: ZmqSettings) {
  try {
    return await loadLibzmq();
  } catch (error) {
    if (settings.sockets !== "auto" || !canNetListen(settings)) throw error;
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

export function implementationFor(settings: ZmqSettings): "net" | "libzmq" {
  const { sockets, security, keepAlive } = settings;
  if (!canNetListen(settings)) return "libzmq";
  if (sockets !== "auto") return sockets;
  if (!runsAddon() || keepAlive === false || usesTls(settings) || sharedKeysOf(security).length > 1)
    return "net";
  // CURVE in JavaScript is several times slower than libzmq's. Windows has not been measured.
  return security === undefined && process.platform !== "win32" ? "net" : "libzmq";
}

/** zeromq.js polls its sockets with libuv. Bun aborts the process at that call, and under Deno no message arrives. */
function runsAddon(): boolean {
  return process.versions.bun === undefined && process.versions.deno === undefined;
}

/** Special paths such as `ipc://*` are left to libzmq. So are the names of interfaces, unless the node uses TLS. */
function canNetListen(settings: ZmqSettings): boolean {
  const endpoint = (usesTls(settings) ? listenEndpointOf : endpointOf)(settings.listen);
  if ("path" in endpoint) return endpoint.path.startsWith("/") && process.platform !== "win32";
  return isIP(endpoint.host) !== 0;
}
