import type { Host } from "@coterie/node-kit";
import { syncResult } from "@coterie/options";
import type { Cancel } from "@coterie/ports";
import { changeMembers, type MemberChange } from "@coterie/service-kit/internal";
import { type Candidate, placeReplicas } from "../../core/shards/placement.ts";
import { StoreOptionError } from "../../errors.ts";
import type { ShardReplica } from "./shard-replica.ts";
import { type Changeable, nextToLeave } from "./voters.ts";

/** The nodes that may hold shards, and the number of replicas of each shard. */
export interface PlacementPlan {
  readonly members: () => readonly Candidate[];
  readonly replicas: number;
}

const updateEveryMs = 250;
/** Replicas move only after the set of nodes has been stable for this long. So a restarting node keeps its replicas. */
const steadyMs = 5_000;
/** How much time a member has to finish its own calls before it is removed from a shard. */
const noticeMs = 2_000;
const changeMs = 120_000;

/** Moves the replicas of the shards that this node leads to the planned nodes, one member at a time. */
export class ReplicaPlacement {
  readonly #host: Host;
  readonly #replicas: readonly ShardReplica[];
  readonly #names: readonly string[];
  readonly #plan: PlacementPlan | undefined;
  #nodes: readonly Candidate[] = [];
  #changedAt = 0;
  #placement: readonly (readonly string[])[] | undefined;
  /** For each shard, the next member to be removed (`what`), and when its removal was decided. */
  readonly #notices: WeakMap<Changeable, { readonly what: string; readonly at: number }> = new WeakMap();
  /** For each shard, the log index of the latest membership change that the removed nodes have learned of. */
  readonly #notified: Map<ShardReplica, number> = new Map();
  /** For each shard that this node must hand over, the index of the entry that shows which members respond. */
  readonly #probes: WeakMap<Changeable, number> = new WeakMap();
  #isMoving = false;
  /** The latest step, and the nodes that were planned for its shard when it began. */
  #running: { readonly shard: number; readonly wanted: string; readonly stop: AbortController } | undefined;
  #isClosed = false;
  #cancel: Cancel = () => {};

  constructor(
    host: Host,
    replicas: readonly ShardReplica[],
    names: readonly string[],
    plan: PlacementPlan | undefined,
  ) {
    this.#host = host;
    this.#replicas = replicas;
    this.#names = names;
    this.#plan = plan;
    this.#update();
  }

  #update(): void {
    const { clock } = this.#host;
    if (this.#plan) this.#replan(this.#plan);
    const candidates = this.#nodes.map(({ id }) => id);
    for (const [i, replica] of this.#replicas.entries()) replica.update(this.#placement?.[i], candidates);
    // The step may be waiting for a node that is lost, and no longer planned.
    const running = this.#running;
    if (running && running.wanted !== String(this.#placement![running.shard])) running.stop.abort();
    if (this.#placement && !this.#isMoving) {
      this.#isMoving = true;
      void this.#move().finally(() => (this.#isMoving = false));
    }
    if (!this.#isClosed) this.#cancel = clock.wake(clock.now() + updateEveryMs, () => this.#update());
  }

  #replan({ members, replicas }: PlacementPlan): void {
    const now = this.#host.clock.now();
    const nodes = [...syncResult("members", members(), StoreOptionError)].sort((a, b) =>
      a.id < b.id ? -1 : 1,
    );
    const isSame = String(nodes.map(({ id }) => id)) === String(this.#nodes.map(({ id }) => id));
    if (!isSame) this.#changedAt = now;
    this.#nodes = nodes;
    // A node that sees only a few other nodes may be disconnected from the rest, and must not move replicas.
    if (now - this.#changedAt >= steadyMs && nodes.length >= replicas)
      this.#placement = placeReplicas(this.#names, nodes, replicas);
  }

  async #move(): Promise<void> {
    for (const [i, replica] of this.#replicas.entries()) {
      const { log } = replica;
      if (this.#isClosed || log?.status().leader !== this.#host.id) continue;
      const [wanted, stop] = [this.#placement![i]!, new AbortController()];
      this.#running = { shard: i, wanted: String(wanted), stop };
      // This fails if this node is no longer the leader, or if others do not respond. The next update tries again.
      await this.#step(replica, log, wanted, stop.signal)
        .then(() => this.#notify(replica, log))
        .catch(() => {});
    }
  }

  /** A removed member learns of its removal with the next command. The tick ensures that there is a next command. */
  async #notify(replica: ShardReplica, log: Changeable): Promise<void> {
    const { membersIndex } = log.status();
    if (this.#notified.get(replica) === membersIndex) return;
    await replica.propose({ type: "tick" });
    this.#notified.set(replica, membersIndex);
  }

  /** Makes the next membership change, if one is needed. A leader that must leave first hands over to a voter that stays. */
  async #step(
    replica: ShardReplica,
    log: Changeable,
    wanted: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const staying = log.status().voters.filter((id) => wanted.includes(id));
    if (!wanted.includes(this.#host.id) && staying.length > 0) {
      const successor = await this.#successor(replica, log, staying);
      if (successor !== undefined) return log.transferLeadership(successor, { timeoutMs: changeMs, signal });
    }
    const change = this.#next(log, wanted);
    const addressOf = (id: string): string | undefined => this.#nodes.find((node) => node.id === id)?.address;
    if (change) await changeMembers(log, change, { timeoutMs: changeMs, signal, addressOf });
  }

  /** Writes wait during a transfer, so only a member that has acknowledged a new entry may take over. */
  async #successor(
    replica: ShardReplica,
    log: Changeable,
    staying: readonly string[],
  ): Promise<string | undefined> {
    if (!this.#probes.has(log)) {
      await replica.propose({ type: "tick" });
      this.#probes.set(log, log.status().commitIndex);
    }
    const furthest = furthestOf(log, staying);
    if (log.inspect && log.inspect().matchIndex(furthest) < this.#probes.get(log)!) return undefined;
    this.#probes.delete(log);
    return furthest;
  }

  #next(log: Changeable, wanted: readonly string[]): MemberChange | undefined {
    const { voters, learners } = log.status();
    // Learners that are no longer planned as members are removed first.
    const unwanted = learners.find((id) => !wanted.includes(id));
    if (unwanted !== undefined) return { type: "remove", node: unwanted };
    const joining = wanted.find((id) => !voters.includes(id));
    if (joining !== undefined && !learners.includes(joining)) return { type: "add", node: joining };
    const leaving = nextToLeave(log, wanted);
    // A leader that removed itself would not learn the results of its last writes. It hands over to the new voter instead.
    if (leaving === undefined || leaving === this.#host.id)
      return joining === undefined ? undefined : { type: "promote", node: joining };
    if (!this.#hasNotice(log, leaving)) return undefined;
    return joining === undefined ? { type: "remove", node: leaving } : { type: "replace", leaving, joining };
  }

  #hasNotice(log: Changeable, leaving: string): boolean {
    const now = this.#host.clock.now();
    const what = `${leaving} after ${log.status().membersIndex}`;
    const notice = this.#notices.get(log);
    if (notice?.what === what) return now - notice.at >= noticeMs;
    this.#notices.set(log, { what, at: now });
    return false;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }
}

/** The member with the most complete log, because calls wait until the new leader has the whole log. */
function furthestOf(log: Changeable, members: readonly string[]): string {
  const matchOf = (id: string): number => log.inspect?.().matchIndex(id) ?? 0;
  return members.reduce((best, id) => (matchOf(id) > matchOf(best) ? id : best));
}
