import type { Host, NodeId } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import { queuesMethods, remoteQueues } from "@coterie/queue/internal/remote";
import { type Access, Gateway } from "@coterie/service-kit/internal/gateway";
import type { Link } from "@coterie/service-kit/internal/remote";
import { serveSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import type { TasksHandle } from "../src/index.ts";
import { type RemoteTasksParts, remoteTasks, Scheduler, tasksMethods } from "../src/remote.ts";

/** Makes a member a gateway that fires the stored schedules. */
export function serve(host: Host, queues: Queues, accessOf?: (client: NodeId) => Access): Scheduler {
  const scheduler = new Scheduler(host, queues);
  const services = {
    queues: async (gateway: Gateway) => queuesMethods(gateway, queues),
    tasks: async () => tasksMethods(queues, scheduler),
  };
  serveSimulated(new Gateway(host, { services }), accessOf);
  return scheduler;
}

export interface ClientOptions extends RemoteTasksParts {
  /** Cuts the connection at this interval. */
  readonly cutEveryMs?: number;
}

export function connect(
  host: Host,
  gateways: readonly NodeId[],
  { cutEveryMs, ...parts }: ClientOptions = {},
): { readonly link: Link; readonly queues: Queues; readonly tasks: TasksHandle } {
  const { link, cut } = simulatedLink(host, gateways);
  const cutLater = (ms: number): void =>
    void host.clock.wake(host.clock.now() + ms, () => {
      cut();
      cutLater(ms);
    });
  if (cutEveryMs !== undefined) cutLater(cutEveryMs);
  const queues = remoteQueues(host, link, { leaseMs: 3_000 });
  return { link, queues, tasks: remoteTasks(host, link, queues, {}, parts) };
}
