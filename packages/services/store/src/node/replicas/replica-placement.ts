import { type Candidate, placeReplicas } from "@coterie/hashing";
import { type Changeable, ReplicaMoves } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import { syncResult } from "@coterie/options";
import type { Cancel } from "@coterie/ports";
import { StoreOptionError } from "../../errors.ts";
import type { ShardReplica } from "./shard-replica.ts";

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

/** Moves the replicas of the shards that this node leads to the planned nodes, one member at a time. */
export class ReplicaPlacement {
  readonly #host: Host;
  readonly #replicas: readonly ShardReplica[];
  readonly #names: readonly string[];
  readonly #plan: PlacementPlan | undefined;
  #nodes: readonly Candidate[] = [];
  #changedAt = 0;
  #placement: readonly (readonly string[])[] | undefined;
  readonly #moves: ReplicaMoves;
  /** For each shard, the log index of the latest membership change that the removed nodes have learned of. */
  readonly #notified: Map<ShardReplica, number> = new Map();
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
    const addressOf = (id: string): string | undefined => this.#nodes.find((node) => node.id === id)?.address;
    this.#moves = new ReplicaMoves({ id: host.id, clock: host.clock, noticeMs, addressOf });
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
      await this.#moves
        .step({ log, planned: wanted, tick: () => replica.propose({ type: "tick" }) }, stop.signal)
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

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }
}
