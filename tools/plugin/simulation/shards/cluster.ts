// The machines of one simulated cluster, the program that they run, and the checks of what it does with its replicas.
import { type Coordinator, createCoordinator, participantsOf } from "@coterie/commit";
import { type Host, type NodeId, sleep } from "@coterie/host";
import type { Leadership, LeaderWork } from "@coterie/log-engine";
import type * as Raft from "@coterie/raft";
import { type Settings, type Stage, simulatedAddress } from "@coterie/simulation";
import { createStack, type Part, type Shards, type ShardsOptions, type Stack } from "@coterie/stack";
import { createRpc } from "@coterie/transport";
import { accounts, type Command, type Query } from "./accounts.ts";
import { ShardRecord } from "./shard-record.ts";

/** What the suite needs of Raft, Multi-Paxos or Zab. */
export interface Protocol extends Pick<typeof Raft, "readLog"> {
  readonly create: (host: Host, options: never) => Promise<unknown>;
  readonly createGroups: (host: Host, options: Raft.RaftGroupsOptions) => Promise<unknown>;
  readonly recoverGroups: (...all: Parameters<typeof Raft.recoverGroups>) => Promise<unknown>;
  readonly recoverQuorum: (...all: Parameters<typeof Raft.recoverQuorum>) => Promise<unknown>;
}

type Logs = Awaited<ReturnType<ShardsOptions<Command, string, Query, string, string>["log"]>>;
type Log = Awaited<ReturnType<Logs["open"]>>;

/** The options that a restart may change. */
export interface Release {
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
  isRemoved?: boolean;
  /** Runs once on the folder, before the program. */
  repair?: ((host: Host) => Promise<unknown>) | undefined;
}

export interface Folder {
  /** The shards whose replicas it has deleted. */
  readonly deleted: Set<number>;
  hasJoined: boolean;
}

export const newFolder = (): Folder => ({ deleted: new Set(), hasJoined: false });

export interface Bank {
  readonly ledger: Shards<Command, string, Query, string, string>;
  readonly coordinator: Coordinator;
  readonly decisions: Pick<Log, "status">;
}

interface Replica {
  readonly log: Log;
  /** See `ShardRecord.onToken`. */
  tokenFloor: number;
}

/** A process. It has no stack while its machine is off. */
export interface ShardNode {
  readonly host: Host;
  stack?: Stack<{ bank: Bank }>;
  /** Set once the part can be read. */
  bank?: Bank;
  hasJoined?: boolean;
  logs?: Logs;
  work?: LeaderWork;
  readonly replicas: Map<number, Replica>;
  /** The shards whose `whileLeader` work runs here. */
  readonly runs: Set<number>;
}

const logOptions = {
  electionTimeoutMs: 800,
  heartbeatIntervalMs: 400,
  journalSegmentBytes: 32_768,
  commandBytesMax: 4_096,
} as const;
/** New replicas mostly begin with a snapshot. */
const snapshotOptions = { snapshotEntries: 30, trailingEntries: 10 } as const;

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
  readonly #founders: readonly NodeId[];

  constructor(stage: Stage<ShardNode>, protocol: Protocol, settings: Settings) {
    this.stage = stage;
    this.protocol = protocol;
    this.leads = settings.leads === true;
    this.#founders = stage.world.ids.slice(0, Number(settings.founders));
    this.shards = Array.from(
      { length: Number(settings.shards) },
      (_, at) => new ShardRecord(stage as never, at),
    );
  }

  /** The machines that belong to the cluster, or are meant to. */
  get ids(): NodeId[] {
    return [...this.machines].flatMap(([id, { isRemoved }]) => (isRemoved ? [] : [id]));
  }

  /** False once the process has crashed. It still runs to the end of its event. */
  isAlive({ host }: ShardNode): boolean {
    return this.stage.world.host(host.id) === host;
  }

  async start(host: Host): Promise<ShardNode> {
    const node: ShardNode = { host, replicas: new Map(), runs: new Set() };
    const machine = this.machines.get(host.id);
    if (machine === undefined || machine.isOff) return node;
    await machine.repair?.(host);
    machine.repair = undefined;
    const { folder, hasOtherCount } = machine;
    const isFirstStart = this.shards.every(({ leaders }) => leaders.size === 0);
    const listed = isFirstStart && this.#founders.includes(host.id) ? this.#founders : [host.id, ...this.ids];
    const stack = await createStack(host, {
      name: "app",
      rpc: createRpc(host),
      addresses: Object.fromEntries(listed.map((id) => [id, simulatedAddress(id)])),
      founds: listed === this.#founders,
      zone: machine.zone,
      parts: { bank: (part) => this.#open(node, { ...machine }, part) },
    }).catch((error: Error) => {
      if (!hasOtherCount || !error.message.includes("which cannot change")) throw error;
      this.stage.count("other count is refused");
    });
    if (stack === undefined) return node;
    node.stack = stack;
    // A removed node keeps running, so that it deletes its replicas.
    const join = async (): Promise<void> => {
      await stack.join({ timeoutMs: Number.POSITIVE_INFINITY });
      await stack.waitFor("bank");
      if (!this.isAlive(node)) return;
      if (!folder.hasJoined) this.#checkVotes(node);
      node.hasJoined = folder.hasJoined = true;
    };
    join().catch(() => {});
    stack.waitFor("bank").then(
      (bank) => (node.bank = bank),
      (error: Error) => {
        if (!hasOtherCount && this.isAlive(node) && error.name !== "MembershipError")
          this.stage.violate("part fails", `${host.id}: ${error}`);
      },
    );
    return node;
  }

  async #open(node: ShardNode, { release, folder, hasOtherCount }: Machine, part: Part): Promise<Bank> {
    const { host } = node;
    this.lowest.keyTimeoutMs = Math.min(this.lowest.keyTimeoutMs, release.keyTimeoutMs);
    this.lowest.eventsMax = Math.min(this.lowest.eventsMax, release.eventsMax);
    const ledger = await part.shards("accounts", {
      ...release,
      count: this.shards.length + (hasOtherCount ? 1 : 0),
      shardKey: ({ account }) => account,
      stateMachine: accounts((applied) => {
        if (this.isAlive(node)) this.recordOf(applied).onApply(host.id, applied);
      }),
      log: () => {
        if (hasOtherCount) this.stage.violate("other count", `${host.id} opens another number of shards`);
        return this.#openLogs(node, folder);
      },
    });
    if (this.leads) this.lead(node, ledger);
    let decisions: Bank["decisions"] | undefined;
    const coordinator = await createCoordinator(host, {
      participants: participantsOf(ledger),
      termination: "replicated",
      voters: [],
      log: async (_, options) => {
        this.decisionGroup = options.group;
        const create = (voters: readonly NodeId[]): Promise<never> =>
          this.protocol.create(host, { ...options, ...logOptions, voters } as never) as Promise<never>;
        decisions = await part.group(options.group, create);
        return decisions as never;
      },
    });
    return { ledger, coordinator, decisions: decisions! };
  }

  /** Calls name their shard, so that the checks know it without the product's hash. */
  recordOf({ account }: Query): ShardRecord {
    return this.shards[account % this.shards.length]!;
  }

  /** Opens the protocol's groups, and watches what the stack does with them. */
  async #openLogs(node: ShardNode, folder: Folder): Promise<Logs> {
    const { host } = node;
    const logs = (await this.protocol.createGroups(host, logOptions)) as Logs;
    const open = logs.open.bind(logs);
    logs.open = async (name, options) => {
      const shard = this.shards.find((one) => one.name === name)!;
      if (options.voters.length > 0 && folder.deleted.has(shard.number))
        this.stage.violate("founds again", `${host.id} has deleted ${name}, and opens it with first voters`);
      const log = await open(name, { ...options, ...snapshotOptions });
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
    log.on("diverged", ({ index }) =>
      this.stage.violate("two histories", `the replicas of ${shard.name} differ at index ${index}`),
    );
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
