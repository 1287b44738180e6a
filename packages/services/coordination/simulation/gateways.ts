import type { Host, NodeId } from "@coterie/host";
import { type Access, Gateway } from "@coterie/service-kit/internal/gateway";
import type { Link } from "@coterie/service-kit/internal/remote";
import { serveSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import type { Coordination } from "../src/index.ts";
import { coordinationMethods } from "../src/remote.ts";

/** Lets a member serve clients. By default they may do everything. */
export function serveClients(
  host: Host,
  member: Coordination,
  accessOf?: (client: NodeId) => Access,
): Gateway {
  const gateway = new Gateway(host, {
    services: { coordination: async (gateway) => coordinationMethods(gateway, member) },
  });
  serveSimulated(gateway, accessOf);
  return gateway;
}

/** A link whose connection is cut again and again, after `meanMs` on average. */
export function unsteadyLink(host: Host, gateways: readonly NodeId[], meanMs: number): Link {
  const { link, cut } = simulatedLink(host, gateways);
  const cutLater = (): unknown =>
    host.clock.wake(host.clock.now() + meanMs * (0.5 + host.random.float()), () => {
      cut();
      cutLater();
    });
  if (meanMs < Number.POSITIVE_INFINITY) cutLater();
  return link;
}
