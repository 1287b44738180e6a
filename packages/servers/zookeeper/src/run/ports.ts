import type { ZooKeeperOptions } from "../options.ts";
import type { Endpoint } from "./configuration.ts";
import type { Flags } from "./flags.ts";
import type { Properties } from "./properties.ts";
import type { Machine } from "./sources.ts";
import { tlsOf } from "./tls-settings.ts";

const loopback = "127.0.0.1";
const everywhere = "0.0.0.0";

export interface PortSources {
  readonly flags: Flags;
  readonly properties: Properties;
  readonly isZooCfg: boolean;
  /** The client port and the secure client port in this server's line `server.N`. */
  readonly listed: readonly (Endpoint | undefined)[];
}

/** Decides which ports the server opens, and on which addresses. */
export async function portsOf(
  sources: PortSources,
  machine: Machine,
): Promise<Pick<ZooKeeperOptions, "port" | "address" | "plain" | "tls" | "admin" | "prometheus">> {
  const { flags, properties, isZooCfg, listed } = sources;
  const endpointOf = (key: string, inList: Endpoint | undefined) => {
    const written = { port: properties.whole(key), address: properties.text(`${key}Address`) || undefined };
    const port = inList?.port ?? written.port;
    const unnamed = isZooCfg && port !== undefined ? everywhere : loopback;
    return { port, address: flags.address ?? inList?.address ?? written.address ?? unnamed };
  };
  const clear = endpointOf("clientPort", listed[0]);
  const secure = endpointOf("secureClientPort", listed[1]);
  const port = flags.port ?? clear.port;
  const plain = port !== undefined || secure.port === undefined;
  // The HTTP ports have no login, so by default they are no easier to reach than the client port.
  const { address } = plain ? clear : secure;
  return {
    ...(port !== undefined && { port }),
    address,
    plain,
    tls:
      secure.port === undefined
        ? null
        : { port: secure.port, address: secure.address, ...(await tlsOf(properties, machine)) },
    admin: adminOf(sources, address),
    prometheus: prometheusOf(sources, address),
  };
}

function adminOf({ flags, properties, isZooCfg }: PortSources, address: string) {
  const written = properties.whole("admin.serverPort");
  const isEnabled = properties.flag("admin.enableServer") ?? (isZooCfg || written !== undefined);
  // The admin server has no login, so it stays on loopback unless a setting asks for it.
  const isAskedFor = (flags.adminPort ?? written ?? properties.flag("admin.enableServer")) !== undefined;
  const admin = {
    port: flags.adminPort ?? written ?? 8_080,
    address: properties.text("admin.serverAddress") || (isAskedFor ? address : "127.0.0.1"),
    path: properties.text("admin.commandURL") || "/commands",
    // Several servers on one machine often share the default port.
    optional: (flags.adminPort ?? written) === undefined,
  };
  return isEnabled || flags.adminPort !== undefined ? admin : null;
}

function prometheusOf({ flags, properties }: PortSources, address: string) {
  const [provider] = properties.keys(/^metricsProvider\.className$/);
  const prometheus = {
    port: properties.whole("metricsProvider.httpPort") ?? 7_000,
    address: properties.text("metricsProvider.httpHost") || address,
  };
  const name = provider && properties.text(provider);
  if (flags.metricsPort !== undefined) return { ...prometheus, port: flags.metricsPort };
  return name?.endsWith(".PrometheusMetricsProvider") ? prometheus : null;
}
