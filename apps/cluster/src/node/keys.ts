import type { Clock, Host } from "@coterie/host";
import { type Consensus, hastenFirstElection } from "@coterie/log-engine";
import { sleep } from "@coterie/node-kit";
import { VoteKeeper } from "@coterie/service-kit/internal";
import { type Group, type RunningNode, whyNotReady } from "@coterie/service-kit/internal/node";
import type { StateMachine } from "@coterie/state-machine";
import type { OpenLog } from "@coterie/store";
import {
  type Base,
  type Command,
  Machine,
  openStore,
  type Query,
  type Result,
} from "@coterie/store/internal/face";
import type { Logger } from "pino";
import { keyBytesMax, valueBytesMax } from "../store/limits.ts";
import { move, StoreMigration, storeLimits } from "../store/migration.ts";
import {
  groupName,
  heartbeatIntervalMs,
  keyGroup,
  keyGroupIndex,
  protocols,
  type StoreLog,
} from "./consensus.ts";
import { checkEveryMs, checkMs, followMembers } from "./leader-tasks.ts";
import type { NodeSettings } from "./settings.ts";

/** Overhead of a command in the log, in addition to key and value. A command may contain the key several times. */
const overheadBytes = 8 * 1024;

/** Twice the size of the largest write, because keys move between groups in commands of up to half this size. */
const commandBytesMax: number = 2 * (keyBytesMax + valueBytesMax + overheadBytes);

/**
 * Limits for the bytes of pending writes, on each node and on the leader. Writes beyond a limit are rejected, and clients
 * retry. The limits must be well below the journal's own limit, or a burst of large values would stop the leader.
 */
const pendingBytesMax: number = 16 * 1024 * 1024;
const uncommittedBytesMax: number = 32 * 1024 * 1024;

type DrivenStore = StateMachine<Command, Result, Query, Result>;

/** The keys: a store on one replicated group, or on several. */
export interface Keys extends AsyncDisposable {
  readonly store: Base;
  readonly groups: readonly KeyGroup[];
  /** The first group's log, for the commands that `@coterie/store` does not have. */
  readonly log: StoreLog;
  /** The state machine of the first group. */
  readonly migration: StoreMigration;
  /** Why this node must get no clients; undefined if it is ready. */
  whyNotReady(): Promise<string | undefined>;
}

export interface KeyGroup {
  readonly name: string;
  readonly log: Group;
  /** The group's state on this node. */
  readonly machine: Machine;
}

/** Opens this node's replica of each group. All groups have the same members as the first group. */
export async function openKeys(
  node: RunningNode,
  host: Host,
  { consensus, voters, groups: asked }: NodeSettings,
  logger: Logger,
): Promise<Keys> {
  await using parts = new AsyncDisposableStack();
  // All groups except the first share a journal, so that their writes share disk syncs.
  const hasSeveral = asked > 1 || (await host.disk.list(`${consensus}-groups/journal`)).length > 0;
  const others = hasSeveral
    ? parts.use(await protocols[consensus].openGroups(host, { commandBytesMax }))
    : undefined;
  // The number of groups never decreases, because all groups store keys.
  const count = Math.max(asked, ...(others?.stored ?? []).map((group) => keyGroupIndex(group) + 1));
  const machines = Array.from(
    { length: count },
    (_, i) => new Machine(storeLimits, count === 1 ? undefined : i),
  );
  let migration: StoreMigration | undefined;
  const open: OpenLog = async (on, { group, stateMachine }) => {
    const options = { voters, pendingBytesMax, uncommittedBytesMax };
    const first = (): Promise<Consensus<Command, Result, Query, Result>> => {
      migration = new StoreMigration(machines[0]!, stateMachine as DrivenStore);
      // `StoreMigration` accepts the store's commands as well as its own commands.
      const driven = migration as unknown as DrivenStore;
      return node.logs(protocols[consensus].open)(on, {
        ...options,
        group,
        commandBytesMax,
        heartbeatIntervalMs,
        stateMachine: driven,
      });
    };
    const other = async (): Promise<Consensus<Command, Result, Query, Result>> =>
      others!.open(group, { ...options, ...(await node.founding(voters)), stateMachine });
    const log = await (group === groupName ? first() : other());
    node.groups.set(group, log);
    logEvents(group, log, logger);
    return log;
  };
  const options = { group: groupName, voters, groups: count, commandBytesMax };
  const store = parts.use(await openStore(host, open, options, (i = 0) => machines[i]!));

  const groups = machines.map((machine, i) => ({
    name: keyGroup(i),
    log: node.groups.get(keyGroup(i))!,
    get machine() {
      return i === 0 ? migration!.machine : machine;
    },
  }));
  const log = groups[0]!.log as unknown as StoreLog;
  for (const group of groups.slice(1)) parts.defer(followMembers(host, group.name, group.log, log, logger));
  const keeper = parts.use(VoteKeeper.open(host, log, { group: groupName })!);
  const votes = {
    get awaitsVote() {
      const awaits = (group: Group): boolean =>
        group.inspect().isUnconfirmed || group.status().learners.includes(host.id);
      return keeper.awaitsVote || [...node.groups.values()].some(awaits);
    },
  };
  // Only the first group: the leaders of the other groups should be spread over the nodes.
  parts.defer(hastenFirstElection(host, log));
  parts.use(log.whileLeader(({ signal }) => migrate(host.clock, log, migration!, logger, signal)));
  const opened = parts.move();
  return {
    store: store.base,
    groups,
    log,
    migration: migration!,
    whyNotReady: () => whyNotReady(host, log, votes),
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}

/** Migrates the keys to the store after a start or a restore, without waiting for a write. */
async function migrate(
  clock: Clock,
  log: StoreLog,
  migration: StoreMigration,
  logger: Logger,
  signal: AbortSignal,
): Promise<void> {
  const waits = (error: Error): void => {
    signal.throwIfAborted();
    logger.info({ reason: error.message }, "keys are not migrated to the store yet");
  };
  while (!signal.aborted) {
    if (!migration.isDone) await log.propose(move, { timeoutMs: checkMs, signal }).catch(waits);
    await sleep(clock, checkEveryMs, signal);
  }
}

function logEvents(group: string, log: Group, logger: Logger): void {
  log.on("role", (event) => logger.info({ group, ...event }, "role"));
  log.on("disagreement", (event) =>
    logger.error({ group, ...event }, "another node was started with different initial peers"),
  );
  log.on("snapshot", (event) => logger.info({ group, ...event }, "snapshot taken"));
  log.on("restored", (event) => logger.info({ group, ...event }, "restored from the leader's snapshot"));
}
