// The machines of one simulated cluster, the program that they run, and the checks of what it does with its replicas.
import { type Coordinator, createCoordinator, participantsOf } from "@coterie/commit";
import { JumpHash } from "@coterie/hashing";
import { type Host, type NodeId, sleep, withHost } from "@coterie/host";
import type { Leadership, LeaderWork } from "@coterie/log-engine";
import type * as Raft from "@coterie/raft";
import { type Settings, type Stage, simulatedAddress } from "@coterie/simulation";
import { createStack, type Part, type Shards, type Stack } from "@coterie/stack";
import { createRpc } from "@coterie/transport";
import {
  type Answer,
  type Applied,
  accounts,
  type Code,
  type Command,
  type Event,
  type Query,
  type Result,
} from "./accounts.ts";
import { type Addition, type Logs, type Openers, openAddition } from "./additions.ts";
import { serveOutside } from "./gateway.ts";
import { ShardRecord } from "./shard-record.ts";

/** What the suite needs of Raft, Multi-Paxos or Zab. */
export interface Protocol extends Pick<typeof Raft, "readLog"> {
  readonly create: (host: Host, options: never) => Promise<unknown>;
  readonly createGroups: (host: Host, options: Raft.RaftGroupsOptions) => Promise<unknown>;
  readonly recoverGroups: (...all: Parameters<typeof Raft.recoverGroups>) => Promise<unknown>;
  readonly recoverQuorum: (...all: Parameters<typeof Raft.recoverQuorum>) => Promise<unknown>;
}

type Log = Awaited<ReturnType<Logs["open"]>>;

/** What a restart may change. */
export interface Release {
  readonly options: Options;
  readonly code: Code;
  /** What it runs next to the accounts. */
  readonly additions: readonly Addition[];
  /** Set if it serves clients outside the cluster: how many fields with a default its schema of commands has. */
  readonly defaults?: number;
}

export interface Options {
  readonly keyTimeoutMs: number;
  readonly keysMax: number;
  readonly eventsMax: number;
  readonly replicas: number;
}

export interface Machine {
  release: Release;
  zone: string | undefined;
  /** A replaced or restored folder gets a new object. */
  folder: Folder;
  /** Set while its release has another number of shards. */
  hasOtherCount?: boolean;
  /** Set while its program must not run, even if a fault restarts it. */
  isOff?: boolean;
  /** Set once it gets no more calls, before its removal. */
  isDrained?: boolean;
  isRemoved?: boolean;
  /** What its latest process has logged. */
  warnings?: readonly string[];
  /** Runs once on the folder, before the program. */
  repair?: ((host: Host) => Promise<unknown>) | undefined;
}

export interface Folder {
  /** The shards whose replicas it has deleted. */
  readonly deleted: Set<number>;
  hasJoined: boolean;
}

export const newFolder = (): Folder => ({ deleted: new Set(), hasJoined: false });

export interface Bank extends Partial<AsyncDisposable> {
  readonly ledger: Shards<Command, Result, Query, Answer, Event>;
  /** A program without transfers has none. */
  readonly coordinator?: Coordinator;
  /** The addition that takes part in transactions. */
  readonly participant?: unknown;
}

interface Replica {
  readonly log: Log;
  /** See `ShardRecord.onToken`. */
  tokenFloor: number;
}

/** A process. It has no stack while its machine is off. */
export interface ShardNode {
  /** The simulator's host, and the same with a logger. */
  readonly simulated: Host;
  readonly host: Host;
  release?: Release;
  stack?: Stack<{ bank: Bank } & Record<string, unknown>>;
  /** Set once the part can be read. */
  bank?: Bank;
  hasJoined?: boolean;
  /** Set once it has begun to stop cleanly. */
  isClosing?: boolean;
  logs?: Logs;
  work?: LeaderWork;
  readonly replicas: Map<number, Replica>;
  /** The shards whose `whileLeader` work runs here. */
  readonly runs: Set<number>;
}

const timeouts = { electionTimeoutMs: 800, heartbeatIntervalMs: 400 } as const;
/** The journals fill several segments. Worlds with large calls keep the defaults instead. */
const smallJournals = { journalSegmentBytes: 32_768, commandBytesMax: 4_096 } as const;
/** New replicas mostly begin with a snapshot. */
const snapshotOptions = { snapshotEntries: 30, trailingEntries: 10 } as const;
/** One of three leaders then has more shards than it moves at a time. */
const manyShards = 27;

export class Cluster {
  readonly stage: Stage<ShardNode>;
  readonly protocol: Protocol;
  readonly machines: Map<NodeId, Machine> = new Map();
  readonly shards: readonly ShardRecord[];
  /** The lowest limits that any process has had. */
  readonly lowest: { keyTimeoutMs: number; eventsMax: number } = {
    keyTimeoutMs: Number.POSITIVE_INFINITY,
    eventsMax: Number.POSITIVE_INFINITY,
  };
  /** The name of the coordinators' log. */
  decisionGroup = "";
  /** Whether new processes call `whileLeader`, which keeps the shards awake. */
  leads: boolean;
  /** The mistake of a release, until the cluster has recovered from it. */
  mistake: Code["mistake"];
  readonly settings: Settings;
  readonly #founders: readonly NodeId[];
  readonly #logOptions: Raft.RaftGroupsOptions;
  /** A key of each shard. */
  readonly #shardKeys: readonly number[];

  constructor(stage: Stage<ShardNode>, protocol: Protocol, settings: Settings) {
    this.stage = stage;
    this.protocol = protocol;
    this.settings = settings;
    this.#logOptions = { ...timeouts, ...((settings.sizes ?? "small") === "small" && smallJournals) };
    this.leads = settings.leads === true;
    this.#founders = stage.world.ids.slice(0, Number(settings.founders));
    this.shards = Array.from(
      { length: settings.sizes === "shards" ? manyShards : Number(settings.shards) },
      (_, at) => new ShardRecord(stage as never, at),
    );
    const hash = new JumpHash(this.shards.map(({ number }) => String(number)));
    this.#shardKeys = this.shards.map(({ number }) => {
      for (let key = 0; ; key++) if (hash.owner(key) === String(number)) return key;
    });
  }

  /** The machines that belong to the cluster, or are meant to. */
  get ids(): NodeId[] {
    return [...this.machines].flatMap(([id, { isRemoved }]) => (isRemoved ? [] : [id]));
  }

  /** The machines that a node's configuration lists. */
  get peers(): NodeId[] {
    return this.settings.listsRemoved ? [...this.machines.keys()] : this.ids;
  }

  /** The processes that get calls. */
  get serving(): Required<ShardNode>[] {
    const nodes = this.ids.flatMap((id) =>
      this.machines.get(id)!.isDrained ? [] : this.stage.world.node(id),
    );
    return nodes.filter(
      (node): node is Required<ShardNode> => !!node?.bank && !!node.hasJoined && !node.isClosing,
    );
  }

  shardsLedBy(id: NodeId): number {
    const replicas = [...(this.stage.world.node(id)?.replicas.values() ?? [])];
    return replicas.filter(({ log }) => log.status().role === "leader").length;
  }

  /** False once the process has crashed. It still runs to the end of its event. */
  isAlive({ host, simulated }: ShardNode): boolean {
    return this.stage.world.host(host.id) === simulated;
  }

  async start(simulated: Host): Promise<ShardNode> {
    const warnings: string[] = [];
    const warn = (text: string): void => {
      warnings.push(text);
      simulated.warn(text);
    };
    const host = withHost(simulated, { warn, info: () => {} });
    const node: ShardNode = { simulated, host, replicas: new Map(), runs: new Set() };
    const machine = this.machines.get(host.id);
    if (machine === undefined || machine.isOff) return node;
    machine.warnings = warnings;
    await machine.repair?.(host);
    machine.repair = undefined;
    const { folder, hasOtherCount, release } = machine;
    node.release = release;
    const log = (): Promise<Logs> => {
      if (hasOtherCount) this.stage.violate("other count", `${host.id} opens another number of shards`);
      return this.#openLogs(node, folder);
    };
    const create = (options: object): Promise<never> =>
      this.protocol.create(host, { ...options, ...this.#logOptions } as never) as Promise<never>;
    const ownParts = release.additions
      .filter((name) => name !== "participant")
      .map((name) => [name, (part: Part) => openAddition(name, part, { log, create })] as const);
    const isFirstStart = this.shards.every(({ leaders }) => leaders.size === 0);
    const listed =
      isFirstStart && this.#founders.includes(host.id) ? this.#founders : [host.id, ...this.peers];
    const stack = await createStack(host, {
      name: "app",
      rpc: createRpc(host),
      addresses: Object.fromEntries(listed.map((id) => [id, simulatedAddress(id)])),
      founds: listed === this.#founders,
      zone: machine.zone,
      parts: {
        bank: (part: Part) => this.#open(node, { ...machine, release }, part, { log, create }),
        ...Object.fromEntries(ownParts),
      },
    }).catch((error: Error) => {
      if (!hasOtherCount || !error.message.includes("which cannot change")) throw error;
      this.stage.count("other count is refused");
    });
    if (stack === undefined) return node;
    node.stack = stack;
    // A removed node keeps running, so that it deletes its replicas.
    const join = async (): Promise<void> => {
      await stack.join({ timeoutMs: Number.POSITIVE_INFINITY });
      const bank = await stack.waitFor("bank");
      if (release.defaults !== undefined) await serveOutside(host, bank, release.defaults);
      if (!this.isAlive(node)) return;
      if (!folder.hasJoined) this.#checkVotes(node);
      node.hasJoined = folder.hasJoined = true;
    };
    join().catch(() => {});
    stack.waitFor("bank").then(
      (bank) => (node.bank = bank),
      (error: Error) => {
        const isExcused = hasOtherCount || release.code.mistake || node.isClosing;
        if (!isExcused && this.isAlive(node) && error.name !== "MembershipError")
          this.stage.violate("part fails", `${host.id}: ${error}`);
      },
    );
    return node;
  }

  async #open(
    node: ShardNode,
    { release, hasOtherCount }: Machine,
    part: Part,
    openers: Openers,
  ): Promise<Bank> {
    const { host } = node;
    const { options, code, additions } = release;
    this.lowest.keyTimeoutMs = Math.min(this.lowest.keyTimeoutMs, options.keyTimeoutMs);
    this.lowest.eventsMax = Math.min(this.lowest.eventsMax, options.eventsMax);
    const shift = code.mistake?.is === "changedShardKey" ? 1 : 0;
    const ledger = await part.shards("accounts", {
      ...options,
      count: this.shards.length + (hasOtherCount ? 1 : 0),
      shardKey: ({ account }) => this.#shardKeys[(account + shift) % this.shards.length]!,
      stateMachine: accounts(code, (applied) => {
        if (this.isAlive(node)) this.#onApply(host.id, applied);
      }),
      log: openers.log,
    });
    if (this.leads) this.lead(node, ledger);
    if (this.settings.transfers === false) return { ledger };
    const participant =
      additions.includes("participant") && (await openAddition("participant", part, openers));
    const coordinator = await createCoordinator(host, {
      participants: participant ? participantsOf(ledger, participant) : participantsOf(ledger),
      termination: "replicated",
      voters: [],
      log: (_, logOptions) => {
        this.decisionGroup = logOptions.group;
        return part.group(logOptions.group, (voters) => openers.create({ ...logOptions, voters }));
      },
    });
    return { ledger, coordinator, participant, [Symbol.asyncDispose]: () => coordinator.close() };
  }

  #onApply(id: NodeId, applied: Applied): void {
    const shard = this.recordOf(applied);
    const other = this.shards.find((one) => one !== shard && one.byName.has(applied.after));
    if (other) this.stage.violate("wrong shard", `${other.name} applies ${applied.name} of ${shard.name}`);
    shard.onApply(id, applied);
  }

  /** The shard that has an account. */
  recordOf({ account }: Query): ShardRecord {
    return this.shards[account % this.shards.length]!;
  }

  /** Opens the protocol's groups, and watches what the stack does with them. */
  async #openLogs(node: ShardNode, folder: Folder): Promise<Logs> {
    const { host } = node;
    const logs = (await this.protocol.createGroups(host, this.#logOptions)) as Logs;
    const open = logs.open.bind(logs);
    logs.open = async (name, options) => {
      const shard = this.shards.find((one) => one.name === name);
      if (shard === undefined) return open(name, options);
      if (options.voters.length > 0 && folder.deleted.has(shard.number))
        this.stage.violate("founds again", `${host.id} has deleted ${name}, and opens it with first voters`);
      const log = await open(name, { ...options, ...(this.settings.snapshots !== false && snapshotOptions) });
      this.#watch(node, folder, shard, {
        log,
        tokenFloor: shard.highestToken,
      });
      return log;
    };
    node.logs = logs;
    return logs;
  }

  #watch(node: ShardNode, folder: Folder, shard: ShardRecord, replica: Replica): void {
    const { id } = node.host;
    const { log } = replica;
    node.replicas.set(shard.number, replica);
    log.on("role", () => (replica.tokenFloor = shard.highestToken));
    log.on("diverged", ({ index }) => {
      if (!this.mistake)
        this.stage.violate("two histories", `the replicas of ${shard.name} differ at index ${index}`);
    });
    const propose = log.propose.bind(log);
    log.propose = (command, options) => {
      const waitMs = shard.commitsWaitUntilMs - this.stage.world.now;
      if (command.op !== "commit" || waitMs <= 0) return propose(command, options);
      return sleep(node.host.clock, waitMs).then(() => propose(command, options));
    };
    const destroy = log.destroy.bind(log);
    log.destroy = () => {
      if (!this.isAlive(node)) return destroy();
      this.stage.count("delete replica");
      if (this.#hasVote(node, shard))
        this.stage.violate("voter deleted", `${id} deletes ${shard.name}, whose voters are ${shard.voters}`);
      folder.deleted.add(shard.number);
      node.replicas.delete(shard.number);
      return destroy();
    };
  }

  #hasVote({ host, replicas }: ShardNode, shard: ShardRecord): boolean {
    const folder = replicas.get(shard.number)?.log.inspect().folder;
    return shard.voters.includes(host.id) && folder !== undefined && shard.members!.lists(host.id, folder);
  }

  /** The operator takes a node that has joined as leave to replace the next one. */
  #checkVotes(node: ShardNode): void {
    const { id } = node.host;
    this.observe(node);
    for (const shard of this.shards)
      if (shard.voters.includes(id) && !this.#hasVote(node, shard))
        this.stage.violate("ready without a vote", `${id} has joined, but has no vote in ${shard.name}`);
  }

  /** Called after each event of a node. */
  observe({ replicas }: ShardNode): void {
    for (const [number, { log }] of replicas) {
      const shard = this.shards[number]!;
      if (shard.observe(log.inspect())) this.checkRemoved(shard);
    }
  }

  checkRemoved({ name, voters }: ShardRecord): void {
    const removed = voters.find((id) => this.machines.get(id)!.isRemoved);
    if (removed)
      this.stage.violate("removed node votes", `${removed} was removed, but is a voter of ${name}`);
  }

  lead(node: ShardNode, ledger: Bank["ledger"]): void {
    const { id, clock } = node.host;
    node.work ??= ledger.whileLeader(async ({ shard, token, signal }: Leadership & { shard: number }) => {
      if (!this.isAlive(node)) return;
      const replica = node.replicas.get(shard)!;
      this.shards[shard]!.onToken(id, replica, token, replica.tokenFloor);
      if (node.runs.has(shard)) this.stage.violate("token", `two runs for shard ${shard} overlap on ${id}`);
      node.runs.add(shard);
      await sleep(clock, Number.POSITIVE_INFINITY, signal).catch(() => sleep(clock, 300));
      node.runs.delete(shard);
    });
  }
}
