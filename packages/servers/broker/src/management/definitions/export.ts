import type { Policy } from "../../core/access/records.ts";
import type { Vhost } from "../../core/model.ts";
import { clusterName, rabbitVersion } from "../../node/access/handshake.ts";
import type { Server } from "../../node/server.ts";
import { vhostOf } from "../route.ts";
import { bindingDefinition, declaredBindings } from "../routes/bindings.ts";
import { product } from "../routes/cluster.ts";
import { exchangeDefinition } from "../routes/exchanges.ts";
import { globalParameters } from "../routes/parameters.ts";
import { policyJson } from "../routes/policies.ts";
import { queueDefinition, queuesOf } from "../routes/queues.ts";
import { userJson } from "../routes/users.ts";
import { vhostDefinition } from "../routes/vhosts.ts";

/** RabbitMQ exports an operator policy as a parameter. */
function operatorPolicyJson({ vhost, name, pattern, definition, priority, applyTo }: Policy): object {
  return {
    vhost,
    component: "operator_policy",
    name,
    value: { pattern, definition, priority, "apply-to": applyTo },
  };
}

/** Leaves out exclusive queues, which end with their connection, and the predeclared exchanges. */
function contentsOf(server: Server, vhosts: readonly Vhost[]): Record<string, readonly object[]> {
  const names = new Set(vhosts.map(({ name }) => name));
  const policies = server.admin.policies().filter(({ vhost }) => names.has(vhost));
  return {
    parameters: policies.filter(({ isOperator }) => isOperator).map(operatorPolicyJson),
    policies: policies.filter(({ isOperator }) => !isOperator).map(policyJson),
    queues: queuesOf(vhosts)
      .filter(({ owner }) => owner === undefined)
      .map(queueDefinition),
    exchanges: vhosts.flatMap(({ name: vhost, exchanges }) =>
      [...exchanges.values()]
        .filter(({ name }) => name !== "" && !name.startsWith("amq."))
        .map((exchange) => exchangeDefinition(vhost, exchange)),
    ),
    bindings: vhosts.flatMap((vhost) =>
      declaredBindings(vhost)
        .filter(
          ({ type, destination }) => type !== "queue" || vhost.queues.get(destination)?.owner === undefined,
        )
        .map(bindingDefinition),
    ),
  };
}

export function exportCluster(server: Server): object {
  const { admin } = server;
  const vhosts = admin.vhosts();
  return {
    rabbit_version: rabbitVersion,
    ...product,
    rabbitmq_definition_format: "cluster",
    original_cluster_name: clusterName(server.machine.state.access),
    users: admin.users().map(userJson),
    vhosts: vhosts.map(vhostDefinition),
    permissions: admin.permissions(),
    topic_permissions: admin.topicPermissions(),
    global_parameters: globalParameters(server),
    ...contentsOf(
      server,
      vhosts.map(({ name }) => vhostOf(server, name)),
    ),
  };
}

/** The items have no field `vhost`, so they can be imported into any vhost. */
export function exportVhost(server: Server, name: string): object {
  const lists = Object.entries(contentsOf(server, [vhostOf(server, name)])).map(([kind, items]) => [
    kind,
    items.map((item) => ({ ...item, vhost: undefined })),
  ]);
  return {
    rabbit_version: rabbitVersion,
    ...product,
    rabbitmq_definition_format: "single_virtual_host",
    original_vhost_name: name,
    ...vhostDefinition(server.admin.vhosts().find((vhost) => vhost.name === name)!),
    name: undefined,
    limits: [],
    ...Object.fromEntries(lists),
  };
}
