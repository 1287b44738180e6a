import { type Configuration, flags, mainOfServer, peerList, recoverServer } from "../configuration.ts";
import type { Node, Request } from "../node.ts";
import { limitMs } from "../waiting.ts";

const headers = { authorization: `Basic ${btoa("guest:guest")}` };
const queue = "queues/%2F/values";

async function api(node: Node, path: string, request: Request = {}) {
  return JSON.parse((await node.text("admin", `/api/${path}`, { ...request, headers })) || "null");
}

export const broker: Configuration = {
  name: "broker",
  main: mainOfServer("broker"),
  start: (node) =>
    flags({
      id: node.name,
      data: node.directory,
      port: node.ports.client,
      management: node.ports.admin,
      http: node.ports.metrics,
      peers: peerList(node),
      join: node.joins,
    }),
  recover: recoverServer,
  probePort: "admin",
  metricsPort: "metrics",
  panels: ["Broker queues", "Broker exchanges", "Broker connections"],
  async write(node, payload) {
    await api(node, queue, { method: "PUT", body: { durable: true } });
    const message = { routing_key: "values", payload, payload_encoding: "string" };
    const body = { ...message, properties: { delivery_mode: 2 } };
    const { routed } = await api(node, "exchanges/%2F/amq.default/publish", { body });
    if (!routed) throw new Error("The message has reached no queue.");
  },
  async read(node) {
    const body = { count: 1_000, ackmode: "ack_requeue_true", encoding: "auto" };
    // A request that is given up holds its messages for a moment, so the next one would miss them.
    return (await api(node, `${queue}/get`, { body, timeoutMs: limitMs })).map(({ payload }) => payload);
  },
  voters: async (node) => (await api(node, "nodes")).map(({ name }) => name.replace("rabbit@", "")),
  isLeader: async (node) => (await api(node, queue)).node === `rabbit@${node.name}`,
  add: async (_, joining) => joining.start(),
  remove: (node, { name }) => api(node, `nodes/rabbit@${name}`, { method: "DELETE", timeoutMs: limitMs }),
};
