import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";
import { warnOfSetting } from "@coterie/options";
import { ClusterOptionError } from "../errors.ts";

const defaultPort = 7201;
const everyInterface = /^tcp:\/\/(?:\*|0\.0\.0\.0|\[[0:]+\]):(\d+|\*)$/;

type Interface = Pick<NetworkInterfaceInfo, "address" | "family" | "internal">;

interface GivenAddresses {
  readonly listen: string | undefined;
  readonly advertise: string | undefined;
  readonly hasSecret: boolean;
}

/** Fills in the defaults of `listen` and `advertise`, so that both use the same IP version. Throws `ClusterOptionError`. */
export function addressesOf(
  given: GivenAddresses,
  interfaces: () => readonly Interface[] = () =>
    Object.values(networkInterfaces()).flatMap((all) => all ?? []),
): { readonly listen: string; readonly advertise: string | undefined } {
  const listen =
    given.listen ?? (given.hasSecret ? defaultListen(given.advertise, interfaces()) : "tcp://127.0.0.1:*");
  if (typeof listen !== "string" || !listen.includes("://"))
    throw new ClusterOptionError(
      `listen (COTERIE_LISTEN) must be an address such as tcp://127.0.0.1:7201, not ${JSON.stringify(listen)}.`,
    );
  const port = everyInterface.exec(listen)?.[1];
  if (port === undefined || port === "*") return { listen, advertise: given.advertise };
  if (given.advertise !== undefined) {
    if (isIPv6(given.advertise) && !isIPv6(listen))
      warnOfSetting(
        `This node advertises ${given.advertise}, but listens only on IPv4. Set COTERIE_LISTEN to tcp://[::]:${port}.`,
      );
    return { listen, advertise: given.advertise };
  }
  const own = ownAddress(interfaces().filter(({ family }) => family === "IPv4" || isIPv6(listen)));
  return {
    listen,
    advertise: own && `tcp://${own.family === "IPv6" ? `[${own.address}]` : own.address}:${port}`,
  };
}

const isIPv6 = (address: string): boolean => /^tcp:\/\/\[/.test(address);

/** A socket on `[::]` accepts IPv4 too, but a machine may have IPv6 switched off. */
function defaultListen(advertise: string | undefined, interfaces: readonly Interface[]): string {
  const needsIPv6 = isIPv6(advertise ?? "")
    ? interfaces.some(({ family }) => family === "IPv6")
    : ownAddress(interfaces)?.family === "IPv6";
  return `tcp://${needsIPv6 ? "[::]" : "0.0.0.0"}:${defaultPort}`;
}

/** The address at which other machines most likely reach this one. IPv6-only pods may have a link-local IPv4 address. */
function ownAddress(interfaces: readonly Interface[]): Interface | undefined {
  const external = interfaces.filter(({ internal }) => !internal);
  const routable = external.filter(({ address }) => !/^(?:169\.254\.|fe[89ab].:)/i.test(address));
  const isIPv4 = ({ family }: Interface): boolean => family === "IPv4";
  return routable.find(isIPv4) ?? routable[0] ?? external.find(isIPv4);
}
