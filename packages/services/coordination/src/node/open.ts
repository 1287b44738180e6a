import { presumeVersion } from "@coterie/log-engine";
import { type Closable, closable, type Host, requireHost } from "@coterie/node-kit";
import { chooseOptions } from "@coterie/options";
import { openGroup } from "@coterie/service-kit/internal";
import { coordinationFloor, coordinationMachine } from "../core/machine.ts";
import { type CoordinationOptions, coordinationTable, membersOf, timesOf } from "../options.ts";
import { clientRequests } from "./clients/client-requests.ts";
import { LocalLongPoll, type LongPoll } from "./clients/long-poll.ts";
import { RemoteLog } from "./clients/remote-log.ts";
import { type Coordination, CoordinationNode } from "./coordination.ts";

/**
 * Starts this host's member of a coordination group. Resolves even if there is no majority yet; calls then wait for one. Throws
 * `OptionError`, and the log's errors.
 */
export async function createCoordination(
  host: Host,
  options: CoordinationOptions,
): Promise<Coordination & Closable> {
  requireHost("createCoordination", host);
  const chosen = chooseOptions("createCoordination", options, coordinationTable);
  const { log: openLog, voters, votes, group, timeoutMs, needsAllFounders } = chosen;
  const settings = timesOf(options, chosen);
  const isMember = membersOf(host.id, chosen);
  if (isMember?.(host.id) === false) {
    const log = new RemoteLog(host, group, voters, timeoutMs);
    const client = new CoordinationNode(host, log, log, settings);
    log.listen(() => client.session, client.listener);
    return closable(client);
  }
  if (isMember && host.transport.isSecured === false)
    host.warn(
      `Group ${group} has access rights, but nodes do not have to prove their names: give createHost keys, as transport.security.`,
    );
  let node: CoordinationNode | undefined;
  // When the log starts, it applies old entries again. They only concern ended sessions, so `node` is not needed yet.
  const stateMachine = coordinationMachine(
    {
      granted: (grant) => node?.listener.granted(grant),
      changed: (revision) => node?.listener.changed(revision),
      awaited: (session) => node?.listener.awaited(session),
      revoked: (session) => node?.listener.revoked?.(session),
      applied: (state) => node?.listener.applied?.(state),
    },
    () => host.clock.now(),
  );
  presumeVersion(stateMachine, coordinationFloor);
  let longPoll: LongPoll | undefined;
  const { log, followers } = await openGroup(
    host,
    openLog,
    { votes, group, voters, stateMachine, timeoutMs, needsAllFounders, ...(isMember && { isMember }) },
    (member) => {
      longPoll = new LocalLongPoll(member, host.clock);
      return clientRequests(member, host.clock, longPoll, isMember);
    },
  );
  node = new CoordinationNode(host, log, longPoll ?? new LocalLongPoll(log, host.clock), settings, followers);
  return closable(node);
}
