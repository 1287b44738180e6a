import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { Access } from "@coterie/service-kit/internal/gateway";
import { World } from "@coterie/simulation";
import { connect, serve } from "../../simulation/clients.ts";
import { createTasks } from "../../src/index.ts";
import { nodeTasks } from "../../src/remote.ts";

// The simulator reads a stack trace each time that croner creates a date.
Error.stackTraceLimit = 4;

/**
 * The first processes are nodes, and the others are clients. `prefixes` limits the tokens of some clients to one prefix. The
 * nodes in `plain` have no gateway and no scheduler.
 */
export async function start({
  voters = 1,
  clients = 2,
  prefixes = {},
  scopes = {},
  plain = [],
  assign,
  cutEveryMs,
} = {}) {
  const nodes = Array.from({ length: voters }, (_, i) => `n${i + 1}`);
  const warnings = [];
  const accessOf = (id) =>
    new Access(
      id,
      id in prefixes ? [{ service: "queues", right: "write", prefix: prefixes[id] }] : (scopes[id] ?? "all"),
    );
  const world = new World({
    seed: "clients",
    nodes: voters + clients,
    start: async (host) => {
      Object.assign(host, { warn: (text) => text.includes("no worker takes") || warnings.push(text) });
      const gateways = nodes.filter((id) => !plain.includes(id));
      if (!nodes.includes(host.id)) return { host, ...connect(host, gateways, { cutEveryMs }) };
      const queues = await createQueues(host, { log: createRaft, voters: nodes });
      if (plain.includes(host.id)) return { host, queues, tasks: createTasks(host, queues) };
      const scheduler = serve(host, queues, accessOf);
      return { host, queues, scheduler, tasks: nodeTasks(host, queues, { assign }, scheduler) };
    },
  });
  const started = () => world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  await started();
  const ask = (at, act) => world.call(at, async (node) => act(node), 120_000);
  const restart = async (...ids) => {
    for (const id of ids) if (world.node(id)) world.crash(id);
    for (const id of ids) world.start(id);
    await world.until(() => ids.every((id) => world.node(id) !== undefined), 10_000);
  };
  const atNode = (act) =>
    ask(
      nodes.find((id) => world.node(id)),
      act,
    );
  const messages = (name) =>
    atNode(async ({ queues }) => (await (await queues.open(name)).list({ limit: 1_000 })).messages);
  const leading = () => nodes.find((id) => world.node(id)?.queues.log.status().leader === id);
  const leader = () => world.until(leading, 20_000).then(leading);
  await leader();
  return { world, nodes, warnings, ask, atNode, restart, messages, leader };
}
