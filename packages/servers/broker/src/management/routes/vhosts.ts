import type { VhostReport } from "../../node/access/admin-types.ts";
import type { Fields } from "../fields.ts";
import { notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import {
  type Caller,
  done,
  hasRole,
  mayUse,
  nodeName,
  type Reply,
  type Request,
  type Route,
  stored,
  vhostOf,
} from "../route.ts";
import { queuesOf } from "./queues.ts";

export function vhostDefinition({
  name,
  description,
  tags,
  defaultQueueType = "classic",
}: VhostReport): object {
  const metadata = { description, tags, default_queue_type: defaultQueueType };
  return { name, ...metadata, metadata };
}

/** Monitoring users see all vhosts. */
export function visibleVhosts(request: Request): readonly VhostReport[] {
  const seesAll = hasRole(request.login, "monitoring");
  return request.server.admin.vhosts().filter(({ name }) => seesAll || mayUse(request, name));
}

function vhostJson({ server, rates, query }: Request, vhost: VhostReport): object {
  const { totals, message_stats } = rates.of(queuesOf([vhostOf(server, vhost.name)]), query);
  const states = server.members.voters.map((id) => [
    nodeName(id),
    server.hasLease(id) ? "running" : "nodedown",
  ]);
  return {
    ...vhostDefinition(vhost),
    tracing: false,
    protected_from_deletion: false,
    cluster_state: Object.fromEntries(states),
    ...totals,
    message_stats,
  };
}

export function putVhost({ server, wait }: Caller, name: string, given: Fields): Promise<void> {
  const metadata = given.object("metadata", {});
  const fields = given.withDefaults(metadata.json);
  const defaultQueueType = [metadata, given]
    .flatMap((part) => [part.text("default_queue_type", ""), part.text("defaultqueuetype", "")])
    // RabbitMQ exports a missing type as "undefined".
    .find((type) => type !== "" && type !== "undefined");
  const about = { description: fields.text("description", ""), tags: fields.names("tags", "") };
  return server.admin.putVhost({ name, ...about, defaultQueueType }, wait);
}

function findVhost({ server, params }: Request): VhostReport | undefined {
  return server.admin.vhosts().find(({ name }) => name === params.name);
}

/** As in RabbitMQ, the user that creates a vhost gets all permissions in it. */
function storeVhost(request: Request): Promise<Reply> {
  const { server, login, params, body, wait } = request;
  const existed = findVhost(request) !== undefined;
  return stored(existed, async () => {
    await putVhost(request, params.name, body);
    const everything = { configure: ".*", write: ".*", read: ".*" };
    if (!existed)
      await server.admin.putPermission({ user: login.user, vhost: params.name, ...everything }, wait);
  });
}

export const vhostRoutes: readonly Route[] = [
  [
    "GET vhosts",
    "management",
    (request) =>
      listed(
        request,
        visibleVhosts(request).map((vhost) => vhostJson(request, vhost)),
      ),
  ],
  [
    "GET vhosts/:name",
    "administrator",
    (request) => shown(request, vhostJson(request, findVhost(request) ?? notFound())),
  ],
  ["PUT vhosts/:name", "administrator", storeVhost],
  [
    "DELETE vhosts/:vhost",
    "administrator",
    ({ server, params, wait }) => done(server.admin.deleteVhost(params.vhost, wait)),
  ],
];
