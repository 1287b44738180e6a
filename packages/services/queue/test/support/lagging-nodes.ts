import { seededRandom } from "@coterie/host";
import { chooseOptions } from "@coterie/options";
import { LaggingLog } from "@coterie/service-kit/test/lagging-log";
import { ManualClock } from "@coterie/test-support";
import { connect, serve } from "../../simulation/clients.ts";
import { limits } from "../../src/core/limits.ts";
import { Machine } from "../../src/core/machine.ts";
import { QueuesNode } from "../../src/node/queues.ts";
import { queuesTable } from "../../src/options.ts";
import { addSessions } from "./log-sessions.ts";
import { throughClients } from "./roles.ts";

/** Returns a function that makes the transport of a host. Its messages take no time. */
function network() {
  const receivers = new Map();
  return (id) => ({
    open: () => ({
      receive: (listener) => receivers.set(id, listener),
      send: (to, bytes) => queueMicrotask(() => receivers.get(to)?.(id, bytes)),
      [Symbol.dispose]: () => receivers.delete(id),
    }),
  });
}

/** A frame leaves at the end of its turn. As with a real clock, that takes no time, so the test need not advance the clock. */
function endTurns(clock) {
  const wake = clock.wake.bind(clock);
  clock.wake = (at, act) => {
    const cancel = wake(at, act);
    const alarm = [...clock.alarms].at(-1);
    if (at <= clock.time) setImmediate(() => clock.alarms.delete(alarm) && act());
    return cancel;
  };
}

/**
 * Two nodes without a network, on a log that the test controls. Node `a` leads, and `queue` is its queue `q`. Through
 * clients, `a` and `b` are clients of these nodes. `member` is the log of the leader.
 */
export async function laggingNodes(queueOptions = {}, options = {}) {
  const [clock, log, warnings] = [new ManualClock(), new LaggingLog(), []];
  clock.wall = () => clock.time + 1e9;
  if (throughClients.isOn) endTurns(clock);
  const chosen = chooseOptions("test", { log() {}, voters: [], leaseMs: 3_000, ...options }, queuesTable);
  const transportOf = network();
  const hostOf = (id) => {
    const warn = (text) => warnings.push(`${id}: ${text}`);
    return {
      id,
      epoch: 1,
      clock,
      random: seededRandom(id),
      warn,
      measure: () => () => {},
      transport: transportOf(id),
    };
  };
  const [a, b] = ["a", "b"].map((id) => {
    const [host, machine] = [hostOf(throughClients.isOn ? `${id}-node` : id), new Machine()];
    const own = log.open(host, machine);
    if (throughClients.isOn) addSessions(own, machine);
    const node = new QueuesNode(host, machine, own, chosen);
    if (!throughClients.isOn) return node;
    serve(host, node);
    return connect(hostOf(id), [host.id], { leaseMs: 3_000, ...options }, 3_600_000);
  });
  const [member] = log.members.values();
  const until = (call) => clock.until(call);
  const queue = await until(a.open("q", queueOptions));
  const sent = (type) => log.proposed.filter((command) => command.type === type);
  return { clock, log, warnings, a, b, queue, until, sent, member, state: member.machine.state };
}

/** Resolves with "done", or with the name of the call's error. */
export const endOf = (call) =>
  call.then(
    () => "done",
    ({ name }) => name,
  );

export const never = () => new Promise(() => {});

/** Lowers limits of the group until the end of a test, which must be serial. */
export function lowerLimits(t, lower) {
  const before = { ...limits };
  Object.assign(limits, lower);
  t.teardown(() => Object.assign(limits, before));
}
