import type { Member, Membership } from "@coterie/gossip";
import { nextInstant } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import type { Cancel, NodeId, Wait } from "@coterie/ports";
import type { Group, GroupStatus } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";
import { placeReplicas, type ShardView, shardNames, shardsOf } from "@coterie/store/internal/face";
import type { KnownNode, VoterSettings } from "../../core/next-change.ts";
import type { RecordLog } from "../../core/record.ts";
import { nextShardNodes, type ShardCounts, type Sharding } from "../../core/shard-nodes.ts";
import { isUp, publish } from "../../peers/metadata.ts";
import type { DecisionLog } from "./decision-log.ts";

const checkEveryMs = 250;
const noIndexes = { term: 0, commitIndex: 0, appliedIndex: 0, lastIndex: 0, snapshotIndex: 0 };

export interface ShardKeeperParts {
  readonly host: Host;
  readonly membership: Membership;
  /** The keeper adds the shards that this node holds, and removes them again. */
  readonly groups: Map<string, Group>;
  readonly record: RecordLog;
  readonly log: DecisionLog;
  /** What this node's options ask for. */
  readonly wanted: ShardCounts | undefined;
  /** Undefined unless the store has shards. */
  readonly sharding: () => Sharding | undefined;
}

/**
 * Connects the shards of the store with the cluster. The leader of the record decides which nodes hold shards. The store then moves
 * the replicas, so the `MemberKeeper` leaves these groups alone.
 */
export class ShardKeeper implements Disposable {
  readonly #parts: ShardKeeperParts;
  /** Empty until the store is open, and for a store without shards. */
  shards: readonly ShardView[] = [];
  #placed: { readonly nodes: string; readonly places: readonly (readonly NodeId[])[] } | undefined;
  #isPlanning = false;
  #hasCaughtUp = false;
  #isClosed = false;
  #cancel: Cancel = () => {};

  constructor(parts: ShardKeeperParts) {
    this.#parts = parts;
  }

  get sharding(): Sharding | undefined {
    return this.#parts.sharding();
  }

  /** The names of the shards' groups. */
  get names(): readonly string[] {
    return shardNames("store", this.sharding?.shards ?? 0);
  }

  /** The nodes that should hold each shard. */
  get places(): readonly (readonly NodeId[])[] {
    const { nodes = [], replicas = 0 } = this.sharding ?? {};
    const text = JSON.stringify(nodes);
    if (this.#placed?.nodes !== text)
      this.#placed = {
        nodes: text,
        places: nodes.length === 0 ? [] : placeReplicas(this.names, nodes, replicas),
      };
    return this.#placed.places;
  }

  /** The other nodes that vote in a shard, or that are about to. Even one of two voters can lead it, and commit with this node's help. */
  get otherHolders(): readonly NodeId[] {
    const { host, record } = this.#parts;
    // After a recovery, the plan still names the lost nodes.
    const members = record.inspect().members.all;
    const planned = this.places.flat().filter((id) => members.includes(id));
    const holders = new Set([...planned, ...this.shards.flatMap(({ voters }) => voters)]);
    return [...holders].filter((id) => id !== host.id);
  }

  /** Called when the store has opened. */
  start(store: Store): void {
    const { host, wanted } = this.#parts;
    const { shards, replicas } = this.sharding ?? {};
    if (wanted && (wanted.shards !== shards || wanted.replicas !== replicas))
      host.warn(
        `The store already has ${shards ? `${shards} shards with ${replicas} replicas each` : "no shards"}, so the options store.shards and store.replicas have no effect. ${wanted.shards < (shards ?? 1) ? "The number of shards cannot be lowered. Copy the keys to a new cluster instead." : "To change that, restore a backup with these options."}`,
      );
    if (this.sharding === undefined || this.#isClosed) return;
    this.shards = shardsOf(store);
    this.#check();
  }

  #check(): void {
    const { host, membership, groups } = this.#parts;
    this.#cancel = host.clock.wake(nextInstant(host.clock.now(), checkEveryMs), () => this.#check());
    for (const { name, log, isHeld } of this.shards)
      if (isHeld) groups.set(name, log as unknown as Group);
      else groups.delete(name);
    const isEmpty = !this.#isPlanned(host.id) && !this.shards.some(({ isHeld }) => isHeld);
    const { metadata } = membership.self;
    const shards = isEmpty ? "none" : "some";
    if (metadata.shards !== shards) publish(membership, { ...metadata, shards });
  }

  #isPlanned(id: NodeId): boolean {
    return this.sharding?.nodes.some((node) => node.id === id) === true;
  }

  /** A node that leaves must stay in the record's group until it has passed on its shards. It would otherwise miss the plan. */
  mayLeave(id: NodeId, member: Member | undefined): boolean {
    if (this.sharding === undefined) return true;
    return !this.#isPlanned(id) && (!isUp(member) || member?.metadata.shards === "none");
  }

  /** Whether the shards would have too few nodes without this one. `others` are the nodes that stay. */
  needs(id: NodeId, others: number): boolean {
    return this.#isPlanned(id) && others < this.sharding!.replicas;
  }

  /** The first shard that this node should hold and does not hold yet. */
  get missing(): string | undefined {
    const { nodes = [], replicas = 0 } = this.sharding ?? {};
    const { host, groups } = this.#parts;
    const isPlanned = (i: number): boolean => nodes.length >= replicas && this.places[i]!.includes(host.id);
    // A shard that is about to move away needs this node's vote until then.
    return this.names.find(
      (name, i) => !groups.has(name) && (isPlanned(i) || this.shards[i]?.voters.includes(host.id)),
    );
  }

  /** The first call waits for all shards, so that this node knows the owners of all keys. Later calls wait for its own shards. */
  async catchUp(wait: Wait): Promise<void> {
    const needed = this.shards.filter(({ isHeld }) => isHeld || !this.#hasCaughtUp);
    await Promise.all(needed.map((shard) => shard.catchUp(wait)));
    this.#hasCaughtUp = true;
  }

  /** The shards that only other nodes hold. This node has no log of them. */
  elsewhere(): Record<string, GroupStatus> {
    const others = this.shards.filter(({ name }) => !this.#parts.groups.has(name));
    const statusOf = ({ leader, voters }: ShardView): GroupStatus => ({
      leader,
      voters,
      learners: [],
      isChanging: false,
      role: "follower",
      ...noIndexes,
    });
    return Object.fromEntries(others.map((shard) => [shard.name, statusOf(shard)]));
  }

  /** Called regularly on the leader of the record, with the members of its group. */
  plan(nodes: readonly KnownNode[], settings: VoterSettings): void {
    const next = this.sharding && !this.#isPlanning && nextShardNodes(this.sharding, nodes, settings);
    if (!next) return;
    const { record, log } = this.#parts;
    this.#isPlanning = true;
    void record
      .propose({ type: "place", nodes: next.nodes })
      .then(() =>
        log.write(
          `The store's shards are placed on ${next.nodes.map(({ id }) => id).join(", ")}, because ${next.reason}.`,
        ),
      )
      // After a failure, the next call tries again.
      .catch(() => {})
      .finally(() => {
        this.#isPlanning = false;
      });
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#cancel();
  }
}
