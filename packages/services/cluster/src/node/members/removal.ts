import { allowingForLinks, type Deadline, TimeoutError } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Group } from "@coterie/service-kit/internal/node";
import type { ClusterHandle } from "../../cluster.ts";
import type { ClusterRecord, RecordLog } from "../../core/record.ts";
import { ClusterMemberError } from "../../errors.ts";
import { hasDisk, processOf } from "../../peers/metadata.ts";
import type { NodeLife } from "../node-life.ts";
import type { DecisionLog } from "./decision-log.ts";
import type { ShardKeeper } from "./shard-keeper.ts";

const proposeMs = 3_000;

export interface RemovalParts {
  readonly cluster: Pick<ClusterHandle, "host" | "membership" | "status" | "reports">;
  readonly groups: ReadonlyMap<string, Group>;
  readonly shards: Pick<ShardKeeper, "names" | "needs" | "sharding">;
  readonly record: RecordLog;
  readonly log: DecisionLog;
  readonly leaving: () => ClusterRecord["leaving"];
  readonly synchronizeDocuments: (deadline: Deadline, leaves: boolean) => Promise<unknown>;
  readonly life: NodeLife;
  /** Called when this node has left all groups. */
  readonly removed: () => void;
}

/** Removes a node from the cluster, and notices when this node was removed. */
export class Removal {
  readonly #parts: RemovalParts;
  readonly #id: NodeId;
  /** The groups of which this node is no longer a member. */
  readonly #left: Set<string> = new Set();

  constructor(parts: RemovalParts) {
    this.#parts = parts;
    this.#id = parts.cluster.host.id;
  }

  /** Resolves once other nodes have the node's votes and data. Throws like `Cluster.remove`. */
  async remove(id: NodeId, deadline: Deadline): Promise<void> {
    const { cluster, shards, synchronizeDocuments, life } = this.#parts;
    const { membership } = cluster;
    const isAlive = (node: NodeId): boolean => membership.alive().some((one) => one.id === node);
    const isSelf = id === this.#id;
    const { members } = cluster.status();
    const member = members.find((one) => one.id === id);
    // A call may be repeated after its effect, as by a client that was connected to the removed node.
    if (member === undefined && !Object.hasOwn(this.#parts.leaving(), id))
      throw new ClusterMemberError(
        `${String(id)} is not a member. The members are ${members.map((one) => one.id).join(", ")}.`,
      );
    if (member && !member.isLeaving && !(isSelf && this.#parts.life.isRemoved)) {
      const inMemory = (node: NodeId): boolean => hasDisk(membership.member(node)) === false;
      const needsDisk = members.some((one) => hasDisk(membership.member(one.id))) && member.votes;
      const others = members.filter(
        (one) => one.id !== id && !one.isLeaving && !(needsDisk && inMemory(one.id)),
      );
      if (others.length === 0)
        throw new ClusterMemberError(
          `No other node could take the data of ${id}. Start another node${needsDisk ? " with a disk" : ""} first.`,
        );
      if (shards.needs(id, others.filter((one) => !inMemory(one.id) || inMemory(id)).length))
        throw new ClusterMemberError(
          `The store's shards need ${shards.sharding!.replicas} nodes besides ${id}. Start another node first.`,
        );
      // Right after a start, gossip may not have found the others yet.
      while (!others.some((one) => isAlive(one.id)))
        await deadline.pause(`No other node is up that could take the data of ${id}.`);
      if (isAlive(id)) await synchronizeDocuments(deadline, isSelf);
    }
    for (;;) {
      // Repeated if the node has restarted, or if gossip knew only its earlier process.
      await this.#proposeLeave(id, processOf(membership.member(id)), deadline);
      if (isSelf ? this.#parts.life.isRemoved : await this.#isOut(id, deadline)) break;
      const text = `Node ${id} could not pass on its votes and data within ${deadline.timeoutMs} ms. Are the other nodes up? It is still leaving: call again.`;
      await deadline.pause(text, true);
      life.demandOpen();
    }
    if (!isSelf) return;
    await synchronizeDocuments(deadline, true);
    await membership.leave(deadline.rest(5_000));
  }

  /** This node may be removed before it learns that its own command was committed, so it also watches for the effect. */
  async #proposeLeave(node: NodeId, epoch: number, deadline: Deadline): Promise<void> {
    while (this.#parts.leaving()[node] !== epoch && !(node === this.#id && this.#left.size > 0)) {
      try {
        await this.#parts.record.propose({ type: "leave", node, epoch }, deadline.rest(proposeMs));
        return;
      } catch (error) {
        if (!(error instanceof TimeoutError)) throw error;
        await deadline.pause(`Node ${node} could not begin to leave. Are most voters up?`, true);
      }
    }
  }

  /** Whether the leaders of all groups have committed members without this node. */
  async #isOut(id: NodeId, deadline: Deadline): Promise<boolean> {
    const { cluster, record } = this.#parts;
    const answerMs = allowingForLinks(cluster.host.transport, record.status().voters, 1_000, 2);
    const reports = [...(await cluster.reports(deadline.rest(answerMs))).values()];
    return [...this.#parts.groups.keys(), ...this.#parts.shards.names].every((name) =>
      reports.some(({ groups }) => {
        const { role, isChanging, voters = [], learners = [] } = groups[name] ?? {};
        return role === "leader" && !isChanging && ![...voters, ...learners].includes(id);
      }),
    );
  }

  /** Must be called when this node is no longer a member of a group. */
  onLeft(group: string): void {
    this.#left.add(group);
    if (this.#parts.life.isRemoved || ![...this.#parts.groups.keys()].every((name) => this.#left.has(name)))
      return;
    this.#parts.life.isRemoved = true;
    this.#parts.log.write(
      `${this.#id} is no longer a member, and can be stopped. If it is started again, it joins again.`,
    );
    this.#parts.removed();
  }
}
