import { closable, type Host, requireHost } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import { type AllowUndefined, chooseOptions, type OptionRule, type OptionTable } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import type { DefinedStateMachine } from "@coterie/state-machine";
import { type ServiceMachine, serviceMachine } from "@coterie/state-machine/internal";
import { KnownMembers } from "../follow/known-members.ts";
import { type GroupClient, groupClient } from "./group-client.ts";
import { type ServiceOptions, serviceTable } from "./options.ts";
import { ServedReplicas, type ServiceLog } from "./replicas.ts";
import { Route } from "./route.ts";
import { ShardClient } from "./shard-client.ts";
import { openServiceCalls } from "./wire.ts";

export interface ServeGroupOptions<Command, Result, Query, Answer, Event> extends ServiceOptions {
  /** The group's name: 1 to 64 characters of `[A-Za-z0-9._-]`. */
  readonly group: string;
  /** The first voters, as for the protocol. */
  readonly voters: readonly NodeId[];
  /** A result of `stateMachine()`. */
  readonly stateMachine: DefinedStateMachine<Command, Result, Query, Answer, Event>;
  /** Opens this host's member: `createRaft`, `createPaxos`, `createZab`, or a function that calls one with more options. */
  readonly log: (
    host: Host,
    options: {
      readonly group: string;
      readonly voters: readonly NodeId[];
      readonly stateMachine: ServiceMachine;
    },
  ) => Promise<ServiceLog>;
}

export interface ConnectGroupOptions<Command, Result, Query, Answer, Event> {
  readonly group: string;
  /** This release's state machine. The client uses only its types and `versionOf`. */
  readonly stateMachine: DefinedStateMachine<Command, Result, Query, Answer, Event>;
  /** Some of the group's members. The host must be able to reach them. The client learns of the others. */
  readonly members: readonly NodeId[];
}

/** A client that has its own channel. */
export interface ConnectedGroup<Command, Result, Query, Answer, Event>
  extends GroupClient<Command, Result, Query, Answer, Event>,
    AsyncDisposable {
  close(): Promise<void>;
}

/** A member of a group that is a service, and a client of that group. */
export interface ServedGroup<Command, Result, Query, Answer, Event>
  extends ConnectedGroup<Command, Result, Query, Answer, Event> {
  /** The protocol's handle, for `status`, `addVoter`, `whileLeader` and so on. */
  readonly member: Omit<ServiceLog, "propose" | "read" | "openSession">;
}

const group: OptionRule<string> = {
  is: [isNodeId, "be 1 to 64 characters of [A-Za-z0-9._-]"],
};
const areIds = (ids: unknown): ids is NodeId[] => Array.isArray(ids) && ids.every(isNodeId);

const serveTable: OptionTable<ServeGroupOptions<never, unknown, never, unknown, unknown>> = {
  group,
  voters: { is: [areIds, "be a list of node ids"] },
  stateMachine: {},
  log: { is: [(log) => typeof log === "function", "be a function such as createRaft"] },
  ...serviceTable,
};

const connectTable: OptionTable<ConnectGroupOptions<never, unknown, never, unknown, unknown>> = {
  stateMachine: {},
  group,
  members: { is: [(ids) => areIds(ids) && ids.length > 0, "list at least one node id"] },
};

/**
 * Opens this host's member of a group, and serves the group's clients. The group gets idempotency keys, a change feed and
 * transactions. It must be new, or have been a service from its start. Throws `OptionError`, and the errors of `log`.
 */
export async function serveGroup<Command, Result, Query, Answer, Event>(
  host: Host,
  options: AllowUndefined<ServeGroupOptions<Command, Result, Query, Answer, Event>>,
): Promise<ServedGroup<Command, Result, Query, Answer, Event>> {
  requireHost("serveGroup", host);
  const { group, voters, stateMachine, log, ...limits } = chooseOptions(
    "serveGroup",
    options as never,
    serveTable,
  );
  await using opened = new AsyncDisposableStack();
  const calls = opened.use(openServiceCalls(host, group));
  const replicas = opened.use(new ServedReplicas(host, calls, stateMachine, limits));
  const member = opened.use(
    await replicas.open(group, (served) => log(host, { group, voters, stateMachine: served })),
  );
  const route = opened.use(
    new Route(host, calls, { group, candidates: () => [host.id, ...member.status().voters] }),
  );
  const shard = new ShardClient(host, {
    name: group,
    route,
    machine: serviceMachine(stateMachine),
    preparedHere: () => replicas.prepared(group),
  });
  return Object.assign(handleOf<Command, Result, Query, Answer, Event>(shard, opened.move()), { member });
}

/** Returns a client of a group that other nodes serve. It has a member's rights, but neither a vote nor the state. Throws `OptionError`. */
export function connectGroup<Command, Result, Query, Answer, Event>(
  host: Host,
  options: ConnectGroupOptions<Command, Result, Query, Answer, Event>,
): ConnectedGroup<Command, Result, Query, Answer, Event> {
  requireHost("connectGroup", host);
  const { group, members, stateMachine } = chooseOptions("connectGroup", options as never, connectTable);
  const machine = serviceMachine(stateMachine);
  const opened = new AsyncDisposableStack();
  const calls: Rpc = opened.use(openServiceCalls(host, group));
  const known = new KnownMembers(host, group, members, () => {});
  opened.defer(() => known.idle);
  const parts = { group, candidates: () => [...known.current, ...members], learn: known.learn.bind(known) };
  const route = opened.use(new Route(host, calls, parts));
  const shard = new ShardClient(host, { name: group, route, machine, preparedHere: async () => [] });
  return handleOf(shard, opened);
}

function handleOf<Command, Result, Query, Answer, Event>(
  shard: ShardClient,
  opened: AsyncDisposableStack,
): ConnectedGroup<Command, Result, Query, Answer, Event> {
  const client = groupClient<Command, Result, Query, Answer, Event>(shard.name, [shard], () => 0);
  let closed: Promise<void> | undefined;
  return closable(Object.assign(client, { [Symbol.asyncDispose]: () => (closed ??= opened.disposeAsync()) }));
}
