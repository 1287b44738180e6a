import type { Queue, Vhost } from "../../core/model.ts";
import { type Fields, jsonOf, short } from "../fields.ts";
import { badRequest, notFound } from "../http-error.ts";
import { listed, shown } from "../listing.ts";
import {
  type Caller,
  done,
  nodeName,
  type Reply,
  type Request,
  type Route,
  send,
  stored,
  vhostOf,
  vhostsOf,
} from "../route.ts";
import { consumerJson, peerOf } from "./clients.ts";

export const queuesOf = (vhosts: readonly Vhost[]): Queue[] =>
  vhosts.flatMap(({ queues }) => [...queues.values()]);

export function queueOf({ server, params }: Request): Queue {
  return vhostOf(server, params.vhost).queues.get(params.name) ?? notFound();
}

export function queueDefinition({ name, vhost, flags, settings }: Queue): object {
  return {
    name,
    vhost: vhost.name,
    durable: flags.durable,
    auto_delete: flags.autoDelete,
    arguments: { ...(jsonOf(flags.arguments) as object), "x-queue-type": settings.type },
  };
}

/** The fields that RabbitMQ has only for replicated queues. */
function replicaJson({ server }: Request, { settings: { type, deliveryLimit } }: Queue): object {
  if (type === "classic") return {};
  const { voters } = server.members;
  return {
    leader: server.leader === null ? null : nodeName(server.leader),
    members: voters.map(nodeName),
    online: voters.filter((id) => server.hasLease(id)).map(nodeName),
    ...(type === "quorum" && {
      delivery_limit: Number.isFinite(deliveryLimit) ? deliveryLimit : "unlimited",
    }),
  };
}

function queueJson(request: Request, queue: Queue): object {
  const { server, rates } = request;
  const { name, vhost, settings, owner, consumers, bytes } = queue;
  const { policy, operatorPolicy, definition } = server.machine.state.access.policies.of(
    vhost.name,
    name,
    settings.type,
  );
  const { totals, message_stats } = rates.of([queue], request.query);
  const [first] = consumers;
  return {
    ...queueDefinition(queue),
    // Terraform replaces a queue whose arguments differ from those that it has declared.
    arguments: jsonOf(queue.flags.arguments),
    type: settings.type,
    node: nodeName(server.leader ?? server.id),
    state: server.leader === null ? "minority" : "running",
    ...replicaJson(request, queue),
    exclusive: owner !== undefined,
    ...(owner !== undefined && { owner_pid_details: peerOf(owner) }),
    policy: policy ?? null,
    operator_policy: operatorPolicy ?? null,
    effective_policy_definition: definition,
    consumers: consumers.size,
    exclusive_consumer_tag: first?.exclusive ? first.tag : null,
    single_active_consumer_tag: queue.active?.tag ?? null,
    ...totals,
    message_bytes: bytes,
    message_bytes_ready: bytes,
    message_stats,
  };
}

export function declareQueue(caller: Caller, vhost: string, name: string, fields: Fields): Promise<unknown> {
  if (name === "") badRequest("A queue needs a name.");
  return send(caller, vhost, "queue.declare", {
    queue: short("The name", name),
    durable: fields.flag("durable"),
    autoDelete: fields.flag("auto_delete"),
    arguments: fields.table("arguments"),
    ...{ passive: false, exclusive: false, nowait: false },
  });
}

function listQueues(request: Request): Reply {
  const items = queuesOf(vhostsOf(request)).map((queue) => ({
    vhost: queue.vhost.name,
    name: queue.name,
    queue,
  }));
  return listed(request, items, ({ queue }) => queueJson(request, queue));
}

function showQueue(request: Request): Reply {
  const queue = queueOf(request);
  const consumers = [...queue.consumers].map(consumerJson);
  return shown(request, { ...queueJson(request, queue), consumer_details: consumers });
}

function putQueue(request: Request): Promise<Reply> {
  const { vhost, name } = request.params;
  const existed = vhostOf(request.server, vhost).queues.has(name);
  return stored(existed, () => declareQueue(request, vhost, name, request.body));
}

function deleteQueue(request: Request): Promise<Reply> {
  const { name: queue, vhost } = queueOf(request);
  const ifUnused = request.query.get("if-unused") === "true";
  const ifEmpty = request.query.get("if-empty") === "true";
  return done(send(request, vhost.name, "queue.delete", { queue, ifUnused, ifEmpty, nowait: false }));
}

function purgeQueue(request: Request): Promise<Reply> {
  const { name: queue, vhost } = queueOf(request);
  return done(send(request, vhost.name, "queue.purge", { queue, nowait: false }));
}

export const queueRoutes: readonly Route[] = [
  ["GET queues", "management", listQueues],
  ["GET queues/detailed", "management", listQueues],
  ["GET queues/:vhost", "management", listQueues],
  ["GET queues/:vhost/:name", "management", showQueue],
  ["PUT queues/:vhost/:name", "management", putQueue],
  ["DELETE queues/:vhost/:name", "management", deleteQueue],
  ["DELETE queues/:vhost/:name/contents", "management", purgeQueue],
];
