import { createQueues } from "@coterie/queue";
import { withSessions } from "@coterie/queue/test/log-sessions";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { connect, serve } from "../../simulation/clients.ts";
import { createTasks } from "../../src/index.ts";

/** With `isOn`, the processes of a test are clients of one more process, and their connections are cut again and again. */
export const throughClients = { isOn: false };

/** For a test that looks at parts which only a node has. */
export const testOnNodes = (title, act) => throughClients.isOn || test(title, act);

/** Starts the gateway, or one of its clients. They fire their own schedules, as the processes that share a folder do. */
export async function startAround(gateway, host) {
  if (host.id !== gateway)
    return { host, ...connect(host, [gateway], { cutEveryMs: 700, storesSchedules: false }) };
  const queues = await createQueues(host, { log: createRaft, voters: [gateway] });
  serve(host, queues);
  return { host, queues };
}

/** The node that runs the queues of this process. */
export const nodeOf = (id) => (throughClients.isOn ? `${id}-node` : id);

/** The `log` option for a host whose log is outside the world. */
export const outsideOn = (log, host) => (throughClients.isOn ? withSessions(log.on(host)) : log.on(host));

/**
 * A world in which each process has queues and tasks. `open` opens the queues on a node, and `start` is the program. Through
 * clients, each process uses a node of its own, and its connection is cut again and again.
 */
export function roleWorld({ seed, count, open, start = (process) => process }) {
  const ids = Array.from({ length: count }, (_, i) => `n${i + 1}`);
  const nodes = ids.map(nodeOf);
  return new World({
    seed,
    nodes: [...new Set([...ids, ...nodes])],
    async start(host) {
      const options = { cutEveryMs: 1_370, storesSchedules: false };
      if (!nodes.includes(host.id)) return start({ host, ...connect(host, [nodeOf(host.id)], options) });
      const queues = await open(host, nodes);
      if (!throughClients.isOn) return start({ host, queues, tasks: createTasks(host, queues) });
      serve(host, queues);
      return { host, queues };
    },
  });
}
