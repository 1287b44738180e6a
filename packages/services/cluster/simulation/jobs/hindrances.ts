// Records when a fault has kept each process from working with the cluster. It reads the world's state, not the plan.
import type { NodeId } from "@coterie/host";
import type { World } from "@coterie/simulation";
import { isLeader, type Process } from "./application.ts";
import { type Cause, causes } from "./history.ts";

const everyMs = 50;
/** A call can take dozens of messages and syncs, one after the other. */
const slowMs = 20;

export class Hindrances {
  readonly #world: World<Process>;
  readonly #nodes: readonly NodeId[];
  readonly #seen: { readonly machine: NodeId; readonly cause: Cause; readonly at: number }[] = [];
  /** At the previous look, so that a quick restart is noticed. */
  readonly #before = new Map<
    NodeId,
    { readonly incarnation: number; readonly gateway: NodeId | undefined }
  >();
  /** A leader keeps its role here until it has a successor. */
  #leaders: readonly NodeId[] = [];

  constructor(world: World<Process>, nodes: readonly NodeId[]) {
    this.#world = world;
    this.#nodes = nodes;
    this.#look();
  }

  /** What has hindered one of these machines within this time. */
  find(machines: readonly NodeId[], from: number, to: number): Cause | undefined {
    const seen = this.#seen.filter(
      ({ machine, at }) => machines.includes(machine) && at >= from && at <= to + everyMs,
    );
    return causes.find((cause) => seen.some((one) => one.cause === cause));
  }

  #look(): void {
    const world = this.#world;
    for (const machine of world.ids) {
      const cause = this.#causeOf(machine);
      if (cause) this.#seen.push({ machine, cause, at: world.now });
    }
    for (const id of world.ids)
      this.#before.set(id, { incarnation: world.incarnationOf(id), gateway: world.node(id)?.gateway });
    const leaders = this.#nodes.filter((id) => world.node(id) && isLeader(world.node(id)!));
    if (leaders.length > 0) this.#leaders = leaders;
    world.at(world.now + everyMs, () => this.#look());
  }

  #causeOf(id: NodeId): Cause | undefined {
    if (!this.#works(id)) return "process";
    const gateway = this.#before.get(id)?.gateway ?? id;
    if (!this.#reaches(id, gateway)) return "gateway";
    if (this.#leaders.some((leader) => !this.#reaches(gateway, leader))) return "leader";
    const hasMajority = (leader: NodeId): boolean =>
      2 * this.#nodes.filter((node) => this.#reaches(leader, node)).length > this.#nodes.length;
    return this.#leaders.every(hasMajority) ? undefined : "majority";
  }

  #works(id: NodeId): boolean {
    const world = this.#world;
    const incarnation = world.incarnationOf(id);
    if (!world.isUp(id) || world.isPaused(id) || world.node(id)?.isClosing) return false;
    if (incarnation !== (this.#before.get(id)?.incarnation ?? 1)) return false;
    if (!this.#nodes.includes(id)) return true;
    const { sync, read } = world.platter(id).model;
    const isRestarting = incarnation > 1 && !world.node(id)?.queues;
    return !isRestarting && Math.max(sync.meanMs, read.meanMs) < slowMs;
  }

  #reaches(from: NodeId, to: NodeId): boolean {
    return this.#works(to) && (from === to || (this.#carries(from, to) && this.#carries(to, from)));
  }

  #carries(from: NodeId, to: NodeId): boolean {
    const { factor, model } = this.#world.network.conditionOf([from, to])!;
    return model.loss === 0 && factor * model.delay.meanMs < slowMs;
  }
}
