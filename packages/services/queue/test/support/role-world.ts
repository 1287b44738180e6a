import { World } from "@coterie/simulation";
import { connect, serve } from "../../simulation/clients.ts";
import { throughClients } from "./roles.ts";

/** The node that runs the queues of this process. */
export const nodeOf = (id) => (throughClients.isOn ? `${id}-node` : id);

/**
 * A world in which each process has queues. `open` opens them on a node, and `start` is the program. Through clients, each
 * process uses the queues of a node of its own, and its connection is cut again and again.
 */
export function roleWorld({ seed, ids, open, start = (queues) => queues, options = {} }) {
  const nodes = ids.map(nodeOf);
  return new World({
    seed,
    nodes: [...new Set([...ids, ...nodes])],
    async start(host) {
      if (!nodes.includes(host.id)) return start(connect(host, [nodeOf(host.id)], options, 1_370), host);
      const queues = await open(host, nodes, ids[nodes.indexOf(host.id)]);
      if (!throughClients.isOn) return start(queues, host);
      serve(host, queues);
      return { host, queues };
    },
  });
}
