import type { Host, NodeId } from "@coterie/host";
import { type Access, Gateway } from "@coterie/service-kit/internal/gateway";
import { serveSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import type { Queues } from "../src/index.ts";
import {
  type QueuesMethodsOptions,
  queuesMethods,
  type RemoteQueuesOptions,
  remoteQueues,
} from "../src/remote.ts";

/** Makes a member a gateway. */
export function serve(
  host: Host,
  queues: Queues,
  { accessOf, ...options }: QueuesMethodsOptions & { readonly accessOf?: (client: NodeId) => Access } = {},
): Gateway {
  const gateway = new Gateway(host, {
    services: { queues: async (own) => queuesMethods(own, queues, options) },
  });
  serveSimulated(gateway, accessOf);
  return gateway;
}

/** The queues of a client whose connection is cut at a fixed interval. */
export function connect(
  host: Host,
  gateways: readonly NodeId[],
  options: RemoteQueuesOptions,
  cutEveryMs: number,
): Queues {
  const { link, cut } = simulatedLink(host, gateways);
  const cutLater = (): void =>
    void host.clock.wake(host.clock.now() + cutEveryMs, () => {
      cut();
      cutLater();
    });
  cutLater();
  return remoteQueues(host, link, options);
}
