import { isIP } from "node:net";
import { networkInterfaces } from "node:os";

/** An address in the form that node:net takes. */
export type Endpoint = { readonly path: string } | { readonly host: string; readonly port: number };

/** Converts an address that the transport's options have already checked. */
export function endpointOf(address: string): Endpoint {
  const rest = address.slice("tcp://".length);
  // In ZeroMQ, an @ marks a name in Linux's abstract namespace.
  if (address.startsWith("ipc:")) return { path: rest.replace(/^@/, "\0") };
  const colon = rest.lastIndexOf(":");
  const host = rest.slice(0, colon).replace(/^\[|\]$/g, "");
  return {
    host: host === "*" ? "0.0.0.0" : host.replace(/(?<=%)\d+$/, interfaceName),
    port: Number(rest.slice(colon + 1)) || 0,
  };
}

/** Like `endpointOf`, but the name of an interface means its first IPv4 address, as in ZeroMQ. */
export function listenEndpointOf(address: string): Endpoint {
  const endpoint = endpointOf(address);
  if ("path" in endpoint || isIP(endpoint.host) !== 0) return endpoint;
  const own = Object.entries(networkInterfaces()).find(([name]) => name === endpoint.host)?.[1];
  return { ...endpoint, host: own?.find(({ family }) => family === "IPv4")?.address ?? endpoint.host };
}

/** ZeroMQ takes the zone of an IPv6 address as a number or a name. Node.js takes only names, except on Windows. */
function interfaceName(zone: string): string {
  if (process.platform === "win32") return zone;
  const all = Object.entries(networkInterfaces());
  return all.find(([, addresses]) => addresses?.some(({ scopeid }) => scopeid === Number(zone)))?.[0] ?? zone;
}

/** Whether the endpoint's host is a name that must be looked up. */
export function hasName(endpoint: Endpoint): endpoint is Extract<Endpoint, { host: string }> {
  return "host" in endpoint && isIP(endpoint.host) === 0;
}
