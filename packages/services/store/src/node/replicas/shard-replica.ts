import {
  type FollowChannels,
  type LogStatus,
  TimeoutError as LogTimeoutError,
  type ReadOptions,
} from "@coterie/log-engine";
import {
  type Changeable,
  hasLeft,
  isVoter,
  nextToLeave,
  noteLeftShard,
  settledAt,
  votersOf,
} from "@coterie/log-engine/internal";
import { type Host, TimeoutError } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import type { Command, Query, Result, Transaction } from "../../core/commands.ts";
import type { KeyRange } from "../../core/key-range.ts";
import { versions } from "../../core/machine.ts";
import { type Extent, extentOf } from "../../core/shards/balance.ts";
import type { OwnedRanges } from "../../core/shards/owned-ranges.ts";
import type { History, ShardSummary } from "../../core/shards/shard-summary.ts";
import type { State } from "../../core/state.ts";
import { Group, type GroupParts } from "../group.ts";
import { type Cost, costOf } from "../request-costs.ts";
import { openLinks, RemoteShard, type Service, serveRemoteShards } from "./remote-shard.ts";
import { RunningCalls } from "./running-calls.ts";

/** A replica without a leader for this long asks other nodes whether it is still a member. */
const leaderlessMs = 1_000;
/** How much time a removed replica has to apply the writes that it has already received. */
const graceMs = 1_000;

type Target = Group | RemoteShard;

export interface ShardReplicaParts {
  readonly host: Host;
  /** The name of the shard's Raft group. */
  readonly name: string;
  /** The initial members. */
  readonly voters: readonly NodeId[];
  readonly timeoutMs: number;
  /** Whether the order of writes matters. Later writes would overtake one that waits for a silent member. */
  readonly endsAtSilence?: boolean;
  /** Whether the store has several groups. */
  readonly hasShards?: boolean;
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
  /** Whether this node's view of the shard comes from the local replica. */
  #isLocal: boolean;
  #isWanted = true;
  /** Whether the store has a plan that moves replicas. */
  #mayMove = false;
  /** When the local replica last knew a leader. */
  #ledAt: number;
  /** When this node learned that its removal is committed. */
  #leftAt: number | undefined;
  readonly #calls: RunningCalls<Target> = new RunningCalls();
  #links: FollowChannels | undefined;
  #service: Service | undefined;
  #reconciling: Promise<void> | undefined;
  #isClosed = false;
  /** The nodes that should hold the shard's replicas; undefined without a plan. */
  planned: readonly NodeId[] | undefined;

  constructor(parts: ShardReplicaParts, opened: GroupParts | undefined, onChange: () => void) {
    this.#parts = parts;
    this.#onChange = onChange;
    this.#ledAt = parts.host.clock.now();
    this.#local = opened && this.#groupOf(opened);
    this.#isLocal = this.#isMember;
    this.update();
  }

  #groupOf(opened: GroupParts): Group {
    const { host, timeoutMs, hasShards = false } = this.#parts;
    return new Group(host, { ...opened, timeoutMs, hasShards }, (at) => {
      this.#service?.onChange(at);
      this.#onNews();
    });
  }

  #onNews(): void {
    this.#chooseSource();
    this.#onChange();
  }

  // --- Local or remote ----------------------------------------------------------------------------------------------

  get #isMember(): boolean {
    if (!this.#local || !isVoter(this.#local, this.#parts.host.id)) return false;
    // No leader tells a replica of its removal if all the members that it knows have left too.
    return this.#remote?.summary.settled === undefined || !this.#hasLeft;
  }

  /** Whether the remote members report that they have removed this node. */
  get #hasLeft(): boolean {
    const reported = this.#remote?.summary;
    return reported !== undefined && hasLeft(this.#parts.host.id, this.log?.status().membersIndex, reported);
  }

  /** Whether the local replica takes new calls. It stops before its removal, because it would not learn their results afterwards. */
  get #takesCalls(): boolean {
    return this.#isWanted && this.#isMember;
  }

  /** Whether the others may have removed this node while it was away. */
  get #isInDoubt(): boolean {
    return this.#mayMove && this.#parts.host.clock.now() - this.#ledAt >= leaderlessMs;
  }

  /**
   * Must be called regularly. Nodes that are not `planned` delete their replicas once the planned nodes have the keys.
   * `candidates` are the nodes that can hold replicas.
   */
  update(planned?: readonly NodeId[], candidates: readonly NodeId[] = []): void {
    if (this.#isClosed) return;
    const { id, clock } = this.#parts.host;
    const { log } = this;
    this.planned = planned;
    this.#mayMove = log !== undefined && candidates.length > 0;
    const leader = log?.status().leader ?? null;
    if (leader !== null) this.#ledAt = clock.now();
    // A member that is no longer planned keeps using its replica until it is the next follower to be removed.
    // Without a leader it also asks the others, because they may have removed it while it was away.
    const isStaying =
      leader !== null && this.#isMember && (leader === id || nextToLeave(log!, planned ?? []) !== id);
    this.#isWanted = !planned || planned.includes(id) || isStaying;
    if (this.#local) this.#local.isDraining = !this.#isWanted || (this.#mayMove && !this.#isMember);
    this.#updateMembers(planned ?? [], candidates);
    // A call that went to a replica without a vote might never be answered.
    if (!this.#isMember) this.#openRemote();
    const wasLocal = this.#isLocal;
    this.#chooseSource();
    if (this.#isLocal !== wasLocal) this.#onChange();
    this.#abandonCalls();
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
    const isLed = this.#isMember && this.#local!.status().leader !== null;
    const voters = (isLed ? votersOf(this.#local!) : this.#remote?.summary.voters) ?? [];
    const leader = (this.#remote ?? this.#local)?.status().leader ?? null;
    // Prefers members that stay, because members that are about to be removed refuse calls. The leader never does.
    const staying = voters.filter((voter) => planned.length === 0 || planned.includes(voter));
    // A member that leaves begins with its leader, because it knows that the leader is up.
    const preferred = !this.#remote ? [] : staying.length > 0 ? staying : voters;
    // If no member reports a leader, the shard may have moved to any node.
    const all =
      leader === null || voters.length === 0
        ? [...voters, ...this.voters, ...planned, ...first, ...candidates]
        : [...preferred, leader];
    // Calls that began before this node joined may find no other member.
    const asked = [...new Set(all)].filter((member) => member !== host.id || (isLed && this.#isWanted));
    if (asked.length > 0) this.#members.splice(0, this.#members.length, ...asked);
  }

  /** Ends the calls that the local replica may never answer. */
  #abandonCalls(): void {
    const now = this.#parts.host.clock.now();
    this.#leftAt = this.#hasLeft ? (this.#leftAt ?? now) : undefined;
    if (!this.#local || this.#target === this.#local) return;
    this.#calls.abandon(this.#local, now - (this.#leftAt ?? now) >= graceMs ? "all" : "reads");
  }

  /** Switches between the local replica and remote members, but never to an older state. */
  #chooseSource(): void {
    // This runs after every command, and there is usually nothing to switch to.
    if (this.#isLocal && !this.#remote) return;
    const [local, remote] = [this.#local, this.#remote?.summary];
    const shouldBeLocal = this.#takesCalls;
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
    if (this.#takesCalls && !this.#isInDoubt) {
      const remote = this.#remote;
      if (!remote || !this.#isLocal || this.#calls.has(remote)) return;
      this.#remote = undefined;
      return remote[Symbol.asyncDispose]();
    }
    this.#openRemote();
    if (this.#isLocal || this.#isWanted || !local || this.#calls.has(local) || !this.#hasLeft) return;
    this.#stopServing();
    this.#local = undefined;
    // A member may delete its stored votes only after it has learned that the others have removed it.
    if (this.#remote!.summary.settled === undefined) return local[Symbol.asyncDispose]();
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
    const parts = {
      timeoutMs,
      links: this.#openLinks(),
      onChange: () => this.#onNews(),
      learnsMembers: !open,
    };
    this.#remote = new RemoteShard(host, name, this.#members, parts);
  }

  #openLinks(): FollowChannels {
    this.#links ??= openLinks(this.#parts.host, this.#parts.name);
    return this.#links;
  }

  get #localGroup(): Group | undefined {
    return this.#isLocal || !this.#remote ? this.#local : undefined;
  }

  /** Where new calls go. A busy replica is always ahead of the remote members' reports, so calls leave it before the view does. */
  get #target(): Target {
    return this.#remote && !this.#takesCalls ? this.#remote : this.#group;
  }

  get #group(): Target {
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

  /** Returns a function that gives the remaining time of a call that begins now. */
  #restOf({ signal, timeoutMs = this.#parts.timeoutMs }: Wait): () => Wait {
    const { clock } = this.#parts.host;
    const deadline = clock.now() + timeoutMs;
    return () => ({ signal, timeoutMs: Math.max(0, deadline - clock.now()) });
  }

  /** Makes a call that changes nothing. If the local replica leaves meanwhile, the remote members get the call. */
  async #ask<Answer>(
    ask: (target: Target, wait: Wait) => Promise<Answer>,
    wait: Wait,
    target: Target = this.#target,
  ): Promise<Answer> {
    const rest = this.#restOf(wait);
    const instead = (): Promise<Answer> => this.#ask(ask, rest());
    return this.#calls.add({ target, isWrite: false, instead }, ask(target, wait));
  }

  #write(command: Command, wait: Wait): Promise<Result> {
    const { clock } = this.#parts.host;
    const [target, begun] = [this.#target, clock.now()];
    const instead = async (): Promise<never> => {
      const what = `A proposal to a replica that has left ${this.name}`;
      throw new LogTimeoutError(
        `${what} in group "${this.status().group}"`,
        clock.now() - begun,
        this.status().leader,
        true,
      );
    };
    const options = this.#parts.endsAtSilence ? { ...wait, endsAtSilence: true } : wait;
    return this.#calls.add({ target, isWrite: true, instead }, target.propose(command, options));
  }

  /** A replica without a leader may have been removed. It gets no write, because a write cannot be repeated elsewhere. */
  async #writeOnceLed(command: Command, wait: Wait): Promise<Result> {
    const rest = this.#restOf(wait);
    try {
      await this.#ask(async (target, left) => target instanceof Group && target.log.barrier(left), wait);
    } catch (error) {
      const { timeoutMs = this.#parts.timeoutMs } = wait;
      if (error instanceof TimeoutError && !wait.signal?.aborted)
        error.message = new LogTimeoutError(
          `A proposal in group "${this.status().group}"`,
          timeoutMs,
          this.status().leader,
          false,
        ).message;
      throw error;
    }
    return this.#write(command, rest());
  }

  propose(command: Command, wait: Wait = {}): Promise<Result> {
    // Keys may leave the first shard only once all members have shards. A member without shards has a version above 1 too.
    const isFirstMigration = command.type === "give" && this.summary.reach === 0;
    const stated = isFirstMigration ? { ...command, version: versions.sharded } : command;
    const mayBeRemoved = this.#mayMove && this.#local?.status().leader === null;
    return mayBeRemoved ? this.#writeOnceLed(stated, wait) : this.#write(stated, wait);
  }

  read(query: Query, options: ReadOptions = {}): Promise<Result> {
    // A remote member may be behind the state that this node has seen.
    const first = options.consistency === "stale" ? this.#group : this.#target;
    return this.#ask((target, wait) => target.read(query, { ...options, ...wait }), options, first);
  }

  /** Requests changes to these keys from members, if this node has no replica of the shard. */
  async history(keys: KeyRange, after: number): Promise<History> {
    return this.#remote ? this.#remote.history(keys, after) : { done: [], upTo: after };
  }

  extent(keys: KeyRange, held: KeyRange, pieceBytes: number): Promise<Extent> {
    const ask = (target: Target): Promise<Extent> =>
      target instanceof Group
        ? target.inspect((state) => extentOf(state, keys, held, pieceBytes))
        : target.extent(keys, held, pieceBytes);
    return this.#ask(ask, {});
  }

  /** What a client's transaction costs in this shard. Throws `StoreLimitError`. */
  cost(transaction: Transaction, wait: Wait): Promise<Cost> {
    const ask = (target: Target, left: Wait): Promise<Cost> =>
      target instanceof Group
        ? target.inspect(({ keyspace }) => costOf(keyspace, transaction), left)
        : target.cost(transaction, left);
    return this.#ask(ask, wait);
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
    await this.#service?.drain();
    this.#stopServing();
    await this.#remote?.[Symbol.asyncDispose]();
    await this.#local?.[Symbol.asyncDispose]();
    this.#links?.[Symbol.dispose]();
  }
}
