import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { createTasks } from "../../src/index.ts";
import { startAround, throughClients } from "./through-clients.ts";

// The simulator reads a stack trace each time that croner creates a date.
Error.stackTraceLimit = 4;

/**
 * Processes in virtual time, of which only the first one has a vote. One of them may be without tasks. A single process has no
 * network that could fail, so it uses the cheaper log outside the world.
 */
export async function start(options = {}, nodes = 1, without = undefined) {
  const [warnings, outside] = [[], new OutsideLog()];
  const gateway = throughClients.isOn && !options.assign ? `n${nodes + 1}` : undefined;
  const world = new World({
    seed: "alone",
    nodes: gateway ? nodes + 1 : nodes,
    start: async (host) => {
      Object.assign(host, { warn: (text) => warnings.push(text) });
      if (gateway) return startAround(gateway, host);
      const votes = host.id === "n1";
      const log = nodes === 1 ? outside.on(host) : createRaft;
      const queues = await createQueues(host, { log, voters: ["n1"], votes, leaseMs: 3_000 });
      if (host.id === without) return { host, queues };
      return { host, queues, tasks: createTasks(host, queues, options[host.id] ?? options) };
    },
  });
  outside.world = world;
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  /** Starts something at a node. */
  const begin = (act, at = "n1") => {
    const ending = {};
    world.on(at, (node) => {
      (async () => act(node))().then(
        (value) => Object.assign(ending, { isOver: true, value }),
        (error) => Object.assign(ending, { isOver: true, error }),
      );
    });
    return ending;
  };
  const ask = async (act, at) => {
    const ending = begin(act, at);
    await world.until(() => ending.isOver, 60_000);
    if (!ending.isOver) throw new Error("it has not ended");
    if (ending.error) throw ending.error;
    return ending.value;
  };
  const sleep = (host, ms) => new Promise((resolve) => host.clock.wake(host.clock.now() + ms, resolve));
  return { world, ids: world.ids.slice(0, nodes), warnings, begin, ask, sleep };
}
