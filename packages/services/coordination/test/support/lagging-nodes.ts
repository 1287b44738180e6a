import { LaggingLog } from "@coterie/service-kit/test/lagging-log";
import { ManualClock } from "@coterie/test-support";
import { limits } from "../../src/core/limits.ts";
import { coordinationMachine } from "../../src/core/machine.ts";
import { LocalLongPoll } from "../../src/node/clients/long-poll.ts";
import { CoordinationNode } from "../../src/node/coordination.ts";

/** Two members without a network, on a log that the test controls. Their leases last three seconds. */
export async function laggingNodes(before = () => undefined) {
  const [clock, log, warnings] = [new ManualClock(), new LaggingLog(), []];
  log.before = before;
  const options = { timeoutMs: 2_000, lockTimeoutMs: 6_000, leaseMs: 3_000, clockDriftMax: 0.1 };
  const [a, b] = ["a", "b"].map((id) => {
    const host = { id, clock, warn: (text) => warnings.push(text) };
    const names = ["granted", "changed", "awaited", "revoked", "applied"];
    const listener = Object.fromEntries(names.map((name) => [name, (told) => node.listener[name](told)]));
    const member = log.open(host, coordinationMachine(listener, clock.now));
    const node = new CoordinationNode(host, member, new LocalLongPoll(member, clock), options);
    return node;
  });
  await clock.pass(0);
  const until = (call) => clock.until(call);
  const sent = (type) => log.proposed.filter((command) => command.type === type);
  /** Ends a node's session in the group. The node learns of that with its next command. */
  const expire = ({ session }) => until(b.log.propose({ type: "close", session }));
  return { clock, log, warnings, a, b, until, sent, expire };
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
