import type { Host, NodeId, Wait } from "@coterie/host";
import type { FollowChannels, LogStatus, ReadOptions } from "@coterie/log-engine";
import { type Extent, extentOf } from "../core/balance.ts";
import type { Command, Query, Result, Transaction } from "../core/commands.ts";
import type { KeyRange } from "../core/key-range.ts";
import { versions } from "../core/machine.ts";
import type { OwnedRanges } from "../core/owned-ranges.ts";
import type { History, ShardSummary } from "../core/shard-summary.ts";
import type { State } from "../core/state.ts";
import { type Cost, costOf } from "../remote/costs.ts";
import { Group, type GroupParts } from "./group.ts";
import { noteLeftShard } from "./left-shards.ts";
import { openLinks, RemoteShard, type Service, serveRemoteShards } from "./remote-shard.ts";
import { type Changeable, hasLeft, isVoter, nextToLeave, settledAt, votersOf } from "./voters.ts";

export interface ShardReplicaParts {
  readonly host: Host;
  /** The name of the shard's Raft group. */
  readonly name: string;
  /** The initial members. */
  readonly voters: readonly NodeId[];
  readonly timeoutMs: number;
  /** Opens this node's replica; undefined if this node can never be a member. */
  readonly open?: () => Promise<GroupParts>;
}

/**
 * One node's access to a shard: through the local replica if the node is a member, otherwise through members on other nodes.
 * The node may join and leave the shard at any time.
 */
export class ShardReplica implements AsyncDisposable {
  readonly #parts: ShardReplicaParts;
  readonly #onChange: () => void;
  /** The nodes that get this node's requests when this node has no replica. */
  readonly #members: NodeId[] = [];
  #local: Group | undefined;
  #remote: RemoteShard | undefined;
  /** Whether requests use the local replica. */
  #isLocal: boolean;
  #isWanted = true;
  /** The number of running calls on the local replica and on remote members. */
  readonly #calls: Map<Group | RemoteShard, number> = new Map();
  #links: FollowChannels | undefined;
  #service: Service | undefined;
  #reconciling: Promise<void> | undefined;
  #isClosed = false;
  /** The nodes that should hold the shard's replicas; undefined without a plan. */
  planned: readonly NodeId[] | undefined;

  constructor(parts: ShardReplicaParts, opened: GroupParts | undefined, onChange: () => void) {
    this.#parts = parts;
    this.#onChange = onChange;
    this.#local = opened && this.#groupOf(opened);
    this.#isLocal = this.#isMember;
    this.update();
  }

  #groupOf(opened: GroupParts): Group {
    return new Group(this.#parts.host, opened, (at) => {
      this.#service?.onChange(at);
      this.#chooseSource();
      this.#onChange();
    });
  }

  // --- Local or remote ----------------------------------------------------------------------------------------------

  get #isMember(): boolean {
    return this.#local !== undefined && isVoter(this.#local, this.#parts.host.id);
  }

  /**
   * Must be called regularly. Nodes that are not `planned` delete their replicas once the planned nodes have the keys.
   * `candidates` are the nodes that can hold replicas.
   */
  update(planned?: readonly NodeId[], candidates: readonly NodeId[] = []): void {
    if (this.#isClosed) return;
    const { id } = this.#parts.host;
    const { log } = this;
    this.planned = planned;
    // A member that is no longer planned keeps using its replica until it is the next member to be removed.
    // Without a leader it also asks the others, because they may have removed it while it was away.
    const isLed = log !== undefined && log.status().leader !== null;
    const isStaying = isLed && this.#isMember && nextToLeave(log, planned ?? []) !== id;
    this.#isWanted = !planned || planned.includes(id) || isStaying;
    this.#updateMembers(planned ?? [], candidates);
    // A call that went to a replica without a vote might never be answered.
    if (!this.#isMember) this.#openRemote();
    this.#chooseSource();
    this.#reconciling ??= this.#reconcile()
      .catch((error: Error) => {
        if (!this.#isClosed) this.#parts.host.fail(error);
      })
      .finally(() => {
        this.#reconciling = undefined;
      });
  }

  #updateMembers(planned: readonly NodeId[], candidates: readonly NodeId[]): void {
    const { host, voters: first } = this.#parts;
    const voters = (this.#isLocal ? votersOf(this.#local!) : this.#remote?.summary.voters) ?? [];
    // Prefers members that stay, because members that are about to be removed will soon stop responding.
    const staying = voters.filter((voter) => planned.length === 0 || planned.includes(voter));
    const isKnown = voters.length > 0 && this.#remote?.status().leader !== null;
    const known = staying.length > 0 ? staying : voters;
    const all = isKnown ? known : [...new Set([...voters, ...planned, ...first])];
    // The only first voter may have left the shard. After a restart, it knows no member until it has a plan.
    const isLost = !this.#isMember && all.every((member) => member === host.id);
    const others = (isLost ? candidates : all).filter((member) => member !== host.id);
    if (others.length > 0) this.#members.splice(0, this.#members.length, ...others);
  }

  /** Switches between the local replica and remote members, but never to an older state. */
  #chooseSource(): void {
    // This runs after every command, and there is usually nothing to switch to.
    if (this.#isLocal && !this.#remote) return;
    const [local, remote] = [this.#local, this.#remote?.summary];
    const shouldBeLocal = this.#isMember && this.#isWanted;
    if (shouldBeLocal === this.#isLocal || !local) return;
    if (shouldBeLocal) this.#isLocal = local.revision >= (remote?.revision ?? 0);
    else if (remote && remote.voters.length > 0) this.#isLocal = remote.revision < local.revision;
  }

  /** Opens or closes the local replica as planned. Before its replica is closed, a node switches to remote members. */
  async #reconcile(): Promise<void> {
    const { host, open } = this.#parts;
    if (!open) return this.#local ? undefined : this.#openRemote();
    if (this.#isWanted) this.#local ??= this.#groupOf(await open());
    const local = this.#local;
    if (local && this.#isMember)
      this.#service ??= await serveRemoteShards(host, this.#parts.name, local, this.#openLinks());
    else this.#stopServing();
    if (this.#isMember && this.#isWanted) {
      if (!this.#isLocal || this.#isBusy(this.#remote)) return;
      await this.#remote?.[Symbol.asyncDispose]();
      this.#remote = undefined;
      return;
    }
    this.#openRemote();
    if (this.#isLocal || this.#isWanted || !local || this.#isBusy(local) || !this.#remote) return;
    if (!hasLeft(host.id, local.changeable?.status().membersIndex, this.#remote.summary)) return;
    this.#stopServing();
    this.#local = undefined;
    // A member may delete its stored votes only after it has learned that the others have removed it.
    if (this.#remote.summary.settled === undefined) return local[Symbol.asyncDispose]();
    await noteLeftShard(host, this.#parts.name);
    await local.destroy();
  }

  #stopServing(): void {
    this.#service?.[Symbol.dispose]();
    this.#service = undefined;
  }

  #openRemote(): void {
    const { host, name, timeoutMs, open } = this.#parts;
    if (this.#remote || this.#members.length === 0) return;
    // A node that can hold replicas knows the members from the placement.
    const parts = { timeoutMs, links: this.#openLinks(), onChange: this.#onChange, learnsMembers: !open };
    this.#remote = new RemoteShard(host, name, this.#members, parts);
  }

  #openLinks(): FollowChannels {
    this.#links ??= openLinks(this.#parts.host, this.#parts.name);
    return this.#links;
  }

  get #localGroup(): Group | undefined {
    return this.#isLocal || !this.#remote ? this.#local : undefined;
  }

  get #group(): Group | RemoteShard {
    return this.#localGroup ?? this.#remote!;
  }

  get name(): string {
    return this.#parts.name;
  }

  /** Empty until this node has heard of them. */
  get voters(): readonly NodeId[] {
    return (this.#localGroup ? votersOf(this.#localGroup) : this.#remote?.summary.voters) ?? [];
  }

  get summary(): ShardSummary {
    return this.#localGroup?.state ?? this.#remote!.summary;
  }

  /** The state of the local replica; undefined if requests do not use this replica. */
  get state(): State | undefined {
    return this.#localGroup?.state;
  }

  /** The state of the local replica, even if requests already go to remote members, until its removal is committed. */
  get held(): State | undefined {
    return this.#isMember || this.#mayBeNeeded ? this.#local!.state : undefined;
  }

  /** The other members may need the vote of a removed member until the change is committed. */
  get #mayBeNeeded(): boolean {
    const { log } = this;
    return (
      log !== undefined && settledAt(log) === null && !log.status().learners.includes(this.#parts.host.id)
    );
  }

  /** The local replica, even if this node is not a voter yet. */
  get local(): Group | undefined {
    return this.#local;
  }

  /** The local replica's log, if it supports membership changes. */
  get log(): Changeable | undefined {
    return this.#local?.changeable;
  }

  // --- Requests -----------------------------------------------------------------------------------------------------

  get revision(): number {
    return this.summary.revision;
  }

  get owned(): OwnedRanges {
    return this.summary.owned;
  }

  /** Counts the running calls of a group, because the group must not be closed before its calls have ended. */
  async #call<Answer>(call: (group: Group | RemoteShard) => Promise<Answer>): Promise<Answer> {
    const group = this.#group;
    this.#calls.set(group, (this.#calls.get(group) ?? 0) + 1);
    try {
      return await call(group);
    } finally {
      const left = this.#calls.get(group)! - 1;
      if (left > 0) this.#calls.set(group, left);
      else this.#calls.delete(group);
    }
  }

  #isBusy(group: Group | RemoteShard | undefined): boolean {
    return group !== undefined && this.#calls.has(group);
  }

  propose(command: Command, wait?: Wait): Promise<Result> {
    // Keys may leave the first shard only once all members have shards. A member without shards has a version above 1 too.
    const isFirstMigration = command.type === "give" && this.summary.reach === 0;
    const stated = isFirstMigration ? { ...command, version: versions.sharded } : command;
    return this.#call((group) => group.propose(stated, wait));
  }

  read(query: Query, options?: ReadOptions): Promise<Result> {
    return this.#call((group) => group.read(query, options));
  }

  /** Requests changes to these keys from members, if this node has no replica of the shard. */
  async history(keys: KeyRange, after: number): Promise<History> {
    return this.#remote ? this.#remote.history(keys, after) : { done: [], upTo: after };
  }

  async extent(keys: KeyRange, held: KeyRange, pieceBytes: number): Promise<Extent> {
    const local = this.#localGroup;
    if (!local) return this.#remote!.extent(keys, held, pieceBytes);
    return local.inspect((state) => extentOf(state, keys, held, pieceBytes));
  }

  /** What a client's transaction costs in this shard. Throws `StoreLimitError`. */
  cost(transaction: Transaction, wait: Wait): Promise<Cost> {
    return this.#call((group) =>
      group instanceof Group
        ? group.inspect(({ keyspace }) => costOf(keyspace, transaction), wait)
        : group.cost(transaction, wait),
    );
  }

  status(): LogStatus {
    return this.#group.status();
  }

  metrics(): Readonly<Record<string, number>> {
    return this.#group.metrics();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#reconciling;
    this.#stopServing();
    await this.#remote?.[Symbol.asyncDispose]();
    await this.#local?.[Symbol.asyncDispose]();
    this.#links?.[Symbol.dispose]();
  }
}
