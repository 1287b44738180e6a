import { deepEqual } from "node:assert/strict";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { createQueues } from "@coterie/queue";
import { sleep } from "@coterie/simulation/test/waiting";
import { outsideOn, roleWorld } from "./through-clients.ts";

/**
 * Runs `program` on one node, whose log is outside the world. `once` replaces the next command or read that matches a pattern, as
 * JSON. `instead` gets a function that makes the real call. That call must come.
 */
export async function run(program) {
  const [log, traps, warnings] = [new OutsideLog(), [], []];
  log.world = roleWorld({
    seed: "batches",
    count: 1,
    open: (host, voters) => createQueues(host, { log: outsideOn(log, host), voters }),
    start({ host, queues, tasks }) {
      Object.assign(host, { warn: (text) => warnings.push(text) });
      for (const name of ["propose", "read"]) {
        const real = queues.log[name].bind(queues.log);
        queues.log[name] = (...args) => {
          const index = traps.findIndex(({ pattern }) => pattern.test(JSON.stringify(args[0])));
          return index < 0 ? real(...args) : traps.splice(index, 1)[0].instead(() => real(...args));
        };
      }
      const once = (pattern, instead) => traps.push({ pattern, instead });
      return {
        host,
        queues,
        warnings,
        once,
        tasks,
        pause: (ms) => sleep(host, ms),
      };
    },
  });
  const result = await log.world.call("n1", program, 600_000);
  deepEqual([traps, log.world.failures], [[], []]);
  return result;
}
