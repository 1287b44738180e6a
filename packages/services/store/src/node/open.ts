import { join } from "node:path";
import type { Candidate } from "@coterie/hashing";
import { hasLeftShard } from "@coterie/log-engine/internal";
import { type Closable, closable, type Host, requireHost, sleep } from "@coterie/node-kit";
import { createRpc } from "@coterie/node-kit/rpc";
import { refuseAsync } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import * as kit from "@coterie/service-kit/internal";
import type { Command, Query, Result } from "../core/commands.ts";
import { groupsMax } from "../core/keyspace/keyspace.ts";
import { Machine, type StoreMachine } from "../core/machine.ts";
import { type StateLimits, stateLimits } from "../core/state.ts";
import { StoreOptionError } from "../errors.ts";
import type { Store } from "../store.ts";
import { DiskMachine } from "./disk/disk-machine.ts";
import { presumeFloor } from "./floor.ts";
import { Group, type GroupParts } from "./group.ts";
import { recoveredShards, repairOwners } from "./shards/recovered-shards.ts";
import { shardNames } from "./shards/shard-views.ts";
import { type OpenedShard, Shards } from "./shards/shards.ts";
import { StoreNode } from "./store-node.ts";
import { ChangeFeed } from "./watches/change-feed.ts";

/** The options that the store passes to its log. */
export interface StoreLogOptions extends kit.GroupOptions<Command, Result, Query, Result> {}

/** Opens a member of a replicated log: `createRaft`, for instance. */
export type OpenLog = kit.OpenLog<Command, Result, Query, Result>;

/** Options of `createStore`. Other options are passed to the log. Every member must use the same options. */
export interface StoreOptions extends Partial<Omit<StoreLogOptions, "stateMachine">> {
  /** The consensus protocol: `createRaft`, or a function that calls it with more options. */
  readonly log: OpenLog;
  /** The initial members. */
  readonly voters: readonly NodeId[];
  /** The name of the store on its hosts. Default: `store`. */
  readonly group?: string;
  /**
   * The number of shards, 1 to 64, each a replicated group. The number can be increased later, but not reduced. With several, a
   * later change in another shard can have a lower revision, so watch from the revision of a `range`. Default: 1.
   */
  readonly groups?: number;
  /** The number of replicas of each shard. The first shard has a replica on every voter. Default: a replica on every voter. */
  readonly replicas?: number;
  /**
   * Returns the nodes that can hold replicas now: `() => membership.alive()`, for instance. Replicas move to new nodes, and
   * away from nodes that have left. Default: members change only through calls to the log.
   */
  readonly members?: () => readonly Candidate[];
  /**
   * Whether busy shards that have the same voters and share a journal get the same leader. Their writes then share messages and
   * disk syncs. Use `false` if the network link of one leader is too slow for all writes. Default: true.
   */
  readonly colocatesLeaders?: boolean;
  /**
   * The folder for the state. Use this option if the state is too large for memory. Set the option on
   * nodes without a vote too: these nodes then keep no copy of the store, and send their requests to members.
   */
  readonly folder?: string;
  /**
   * With `folder`: members still send a copy of the store to nodes without a vote, which then omit `folder`. Use this option to move
   * a store from memory to disk one member at a time. Not possible with `groups` or `members`. Default: false.
   */
  readonly servesCopies?: boolean;
  /** `false`: this node has no vote, keeps a copy of the store in memory, and sends its changes to members. Default: true. */
  readonly votes?: boolean;
}

/** Starts this host's member of a store. Throws `StoreOptionError`, and the log's errors. */
export async function createStore(host: Host, options: StoreOptions): Promise<Store & Closable> {
  const { log, ...rest } = options ?? {};
  if (typeof log !== "function")
    throw new StoreOptionError(
      "log must be a function that opens a replicated log, such as createRaft of @coterie/raft.",
    );
  if (!Array.isArray(rest.voters))
    throw new StoreOptionError(`voters must be a list of the initial members, not ${rest.voters}.`);
  const { groups = 1, voters = [], replicas = voters.length } = rest;
  demandCount("groups", groups, groupsMax);
  // A node that joins later starts without voters. With `members`, the store grows to `replicas` once there are enough nodes.
  const replicasMax = rest.members === undefined ? voters.length || groupsMax : groupsMax;
  if (rest.replicas !== undefined) demandCount("replicas", replicas, replicasMax);
  if (rest.folder !== undefined && (typeof rest.folder !== "string" || rest.folder === ""))
    throw new StoreOptionError(`folder must be the path of a folder, not ${String(rest.folder)}.`);
  if (rest.members !== undefined && typeof rest.members !== "function")
    throw new StoreOptionError("members must be a function that returns a list of nodes.");
  if (rest.colocatesLeaders !== undefined && typeof rest.colocatesLeaders !== "boolean")
    throw new StoreOptionError(
      `colocatesLeaders must be true or false, not ${String(rest.colocatesLeaders)}.`,
    );
  if (rest.servesCopies && (groups > 1 || rest.members || rest.votes === false))
    throw new StoreOptionError("servesCopies is only for members of a store without groups and members.");
  // A plan with no replicas would make a leader remove every member.
  if (rest.members && replicas === 0)
    throw new StoreOptionError("With members and no initial voters, set replicas, as on the other nodes.");
  refuseAsync("members", rest.members, StoreOptionError);
  requireHost("createStore", host);
  return closable(await openStore(host, log, { group: "store", ...rest }));
}

function demandCount(name: string, count: number, max: number): void {
  if (Number.isSafeInteger(count) && count >= 1 && count <= max) return;
  throw new StoreOptionError(`${name} must be a whole number from 1 to ${max}, not ${String(count)}.`);
}

type Layout = {
  readonly [Name in "groups" | "members" | "folder" | "servesCopies"]?: StoreOptions[Name] | undefined;
};

const isUndivided = ({ groups = 1, members, folder, servesCopies = false }: Layout): boolean =>
  groups === 1 && !members && (!folder || servesCopies);

function diskMachine(
  host: Host,
  folder: string,
  group: string,
  limits: StateLimits,
  shard?: number,
): DiskMachine {
  return new DiskMachine(join(folder, `${group}.sqlite`), limits, shard, host.stateDisk, host);
}

/** New state machines by group, as a member with these options has them. Opens no file yet. */
export function storeMachines(host: Host, group: string, layout: Layout): Map<string, Machine | DiskMachine> {
  const machines = new Map<string, Machine | DiskMachine>();
  for (const [i, name] of shardNames(group, layout.groups ?? 1).entries()) {
    const shard = isUndivided(layout) ? undefined : i;
    const machine = layout.folder
      ? diskMachine(host, layout.folder, name, stateLimits, shard)
      : new Machine(stateLimits, shard);
    machine.pause = () => sleep(host.clock, 0);
    machines.set(name, machine);
  }
  return machines;
}

type GroupOptions = Omit<StoreLogOptions, "stateMachine">;
type ShardsOptions = GroupOptions &
  Pick<
    StoreOptions,
    "colocatesLeaders" | "folder" | "groups" | "members" | "replicas" | "servesCopies" | "votes"
  >;

/**
 * Creates the `Machine` of a group; `group` is the index of a shard. The type omits `state`, whose members may change between
 * releases.
 */
export type MakeMachine = (
  group?: number,
) => Omit<Machine, "state" | "pause" | "prepareApply" | "commitEachBatch">;

/** Tests pass state machines with smaller limits. */
export async function openStore(
  host: Host,
  openLog: OpenLog,
  {
    colocatesLeaders = true,
    folder,
    groups = 1,
    members,
    replicas,
    servesCopies,
    votes = true,
    ...options
  }: ShardsOptions,
  machineOf: MakeMachine = (group) => new Machine(stateLimits, group),
  limits: StateLimits = stateLimits,
): Promise<StoreNode> {
  const feed = new ChangeFeed(host.clock);
  if (isUndivided({ groups, members, folder, servesCopies })) {
    const parts = await (folder
      ? openFollowedOnDisk(host, openLog, options, diskMachine(host, folder, options.group, limits))
      : openInMemory(host, openLog, { ...options, votes }, machineOf() as Machine));
    const own = {
      ...parts,
      commandBytesMax: options.commandBytesMax,
      timeoutMs: options.timeoutMs,
      endsAtSilence: !votes,
    };
    const base = new Group(host, own, () => feed.onChange());
    return new StoreNode(host, base, feed);
  }
  const { group, voters, timeoutMs = 10_000, commandBytesMax = 2 ** 20 } = options;
  const names = shardNames(group, groups);
  const opening = names.map(async (name, i): Promise<OpenedShard> => {
    // A node without a vote asks all first voters, because the shard may have moved among them.
    const first = votes ? firstVoters(voters, i, replicas) : voters;
    const replica = {
      host,
      name,
      voters: first,
      timeoutMs,
      endsAtSilence: groups === 1,
      hasShards: groups > 1,
    };
    const own = { ...options, group: name, voters: first };
    if (!votes)
      return {
        replica,
        opened: folder
          ? undefined
          : await openInMemory(host, openLog, { ...own, votes }, machineOf(i) as Machine),
      };
    // A node that is not an initial member of a shard may join later. Such a node opens the shard without voters.
    if (!members && voters.includes(host.id) && !first.includes(host.id))
      return { replica, opened: undefined };
    const openWith = (founding: Pick<GroupOptions, "voters" | "needsAllFounders">): Promise<GroupParts> =>
      folder === undefined
        ? openInMemory(host, openLog, { ...own, ...founding, votes }, machineOf(i) as Machine)
        : openOnDisk(host, openLog, { ...own, ...founding }, diskMachine(host, folder, name, limits, i));
    const open = async (): Promise<GroupParts> => {
      if (!first.includes(host.id)) return openWith({ voters: [] });
      // Its empty log must not let another first voter with an empty folder begin the shard again.
      if (await hasLeftShard(host, name)) return openWith({ voters: [], needsAllFounders: false });
      return openWith({ voters: first });
    };
    return { replica: { ...replica, open }, opened: await open() };
  });
  const plan = members && { members, replicas: replicas ?? voters.length };
  const shards = await allOrNone(opening);
  try {
    if (groups > 1 && (await recoveredShards(group).isSet(host.disk))) {
      const all = shards.map(({ opened }) => opened!);
      await repairOwners(host, all, commandBytesMax / 2);
      await recoveredShards(group).clear(host.disk);
    }
  } catch (error) {
    await closeAll(shards);
    throw error;
  }
  const calls = createRpc(host, { channel: `${group}/groups`, answersMax: 64 });
  const settings = { timeoutMs, commandBytesMax, plan, colocatesLeaders, calls };
  return new StoreNode(host, new Shards(host, shards, feed, settings), feed);
}

/** The first shard uses all voters, like a store without shards. Each other shard uses `replicas` of them, in rotation. */
function firstVoters(
  voters: readonly NodeId[],
  index: number,
  replicas: number = voters.length,
): readonly NodeId[] {
  if (index === 0) return voters;
  const all = [...voters].sort();
  return Array.from({ length: Math.min(replicas, all.length) }, (_, i) => all[(index + i) % all.length]!);
}

async function allOrNone(opening: readonly Promise<OpenedShard>[]): Promise<OpenedShard[]> {
  const opened = await Promise.allSettled(opening);
  const shards = opened.flatMap((one) => (one.status === "fulfilled" ? [one.value] : []));
  const failed = opened.find(({ status }) => status === "rejected") as PromiseRejectedResult | undefined;
  if (!failed) return shards;
  await closeAll(shards);
  throw failed.reason;
}

async function closeAll(shards: readonly OpenedShard[]): Promise<void> {
  for (const { opened: parts } of shards) {
    parts?.followers?.[Symbol.dispose]();
    await parts?.log[Symbol.asyncDispose]();
  }
}

function prepare(host: Host, machine: StoreMachine): void {
  machine.pause = () => sleep(host.clock, 0);
  presumeFloor(machine);
}

async function openInMemory(
  host: Host,
  openLog: OpenLog,
  options: GroupOptions & { readonly votes: boolean },
  machine: Machine,
): Promise<GroupParts> {
  prepare(host, machine);
  return { machine, ...(await kit.openGroup(host, openLog, { ...options, stateMachine: machine })) };
}

/** A state on disk may be too large for memory. So nodes without a vote get no copy, and send their requests to members. */
async function openOnDisk(
  host: Host,
  openLog: OpenLog,
  options: GroupOptions,
  machine: DiskMachine,
): Promise<GroupParts> {
  prepare(host, machine);
  const open = (): ReturnType<OpenLog> => openLog(host, { ...options, stateMachine: machine });
  return { machine, log: await machine.openWith(open) };
}

/** Other nodes cannot tell such a member from a member with its state in memory. */
async function openFollowedOnDisk(
  host: Host,
  openLog: OpenLog,
  options: GroupOptions,
  machine: DiskMachine,
): Promise<GroupParts> {
  prepare(host, machine);
  const open: OpenLog = (_, followed) => machine.openWith(() => openLog(host, followed));
  return {
    machine,
    ...(await kit.openGroup(host, open, { ...options, votes: true, stateMachine: machine })),
  };
}
