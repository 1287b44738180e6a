import { chooseOptions, seededRandom } from "@coterie/host";
import { LaggingLog } from "../../../foundation/service-kit/test/lagging-log.ts";
import { limits } from "../src/core/limits.ts";
import { Machine } from "../src/core/machine.ts";
import { QueuesNode } from "../src/node/queues.ts";
import { queuesTable } from "../src/options.ts";
import { ManualClock } from "./manual-clock.ts";

/** Two nodes without a network, on a log that the test controls. Node `a` leads, and `queue` is its queue `q`. */
export async function laggingNodes(queueOptions = {}, options = {}) {
  const [clock, log, warnings] = [new ManualClock(), new LaggingLog(), []];
  clock.wall = () => clock.time + 1e9;
  const chosen = chooseOptions("test", { log() {}, voters: [], leaseMs: 3_000, ...options }, queuesTable);
  const [a, b] = ["a", "b"].map((id) => {
    const warn = (text) => warnings.push(`${id}: ${text}`);
    const [host, machine] = [{ id, epoch: 1, clock, random: seededRandom(id), warn }, new Machine()];
    return new QueuesNode(host, machine, log.open(host, machine), chosen);
  });
  const until = (call) => clock.until(call);
  const queue = await until(a.open("q", queueOptions));
  const sent = (type) => log.proposed.filter((command) => command.type === type);
  return { clock, log, warnings, a, b, queue, until, sent, state: a.log.machine.state };
}

/** Resolves with "done", or with the name of the call's error. */
export const endOf = (call) =>
  call.then(
    () => "done",
    ({ name }) => name,
  );

export const never = () => new Promise(() => {});

export const behind = () => Object.assign(new Error("A member is behind."), { name: "MembersBehindError" });

/** Lowers limits of the group until the end of a test, which must be serial. */
export function lowerLimits(t, lower) {
  const before = { ...limits };
  Object.assign(limits, lower);
  t.teardown(() => Object.assign(limits, before));
}
