// Records when each machine had which fault. It reads the world's state, so a fault that hits nothing leaves no record.
import type { NodeId } from "@coterie/host";
import type { World } from "@coterie/simulation";
import { floorOf } from "../../src/core/disk-budget.ts";
import type { Process } from "./processes.ts";
import { Roles } from "./roles.ts";
import { clients, thinLink } from "./settings.ts";

export interface Outage {
  readonly kind:
    | "down"
    | "paused"
    | "cut"
    | "slow link"
    | "lossy link"
    | "slow disk"
    | "failing disk"
    | "full disk"
    | "almost full disk"
    | "overload"
    | "stalled-transfer";
  /** One machine, both ends of a link, or none. */
  readonly machines: readonly NodeId[];
  readonly from: number;
  to: number;
  /** Those of the machines that have led a group meanwhile, and until when. */
  readonly leaders: Map<NodeId, number>;
  /** The last time at which a group had no majority meanwhile. */
  noMajorityAt: number;
}

/** The time to elect a leader, to connect and to catch up. */
export const recoveryMs = 3_000;
/** The roles are read this often, and whenever an outage begins. */
const rolesMs = 250;
const everyMs = 50;
/** A call can take dozens of messages and syncs, one after the other. */
const slowMs = 20;

export class Outages {
  readonly all: Outage[] = [];
  /** Machines that the operator of a healthy cluster restarts or adds. That is no fault. */
  readonly planned: Set<NodeId> = new Set();
  /** Machines that make more calls than their links can carry. */
  readonly overloaded: Set<NodeId> = new Set();
  /** The operator's running calls that move the leaders, and whether a minority has left during each. */
  readonly transfers: Set<{ mayStall: boolean }> = new Set();
  readonly roles: Roles;
  /** The node that has lost data, until it is ready again. Its vote may not count. */
  rebuilding: NodeId | undefined;
  readonly #world: World<Process>;
  readonly #machines: () => readonly NodeId[];
  #open: Map<string, Outage> = new Map();
  #processes: Map<NodeId, Process | undefined> = new Map();
  #dueAt = 0;
  #rolesAt = 0;

  /** `machines` returns those that should run. */
  constructor(world: World<Process>, machines: () => readonly NodeId[]) {
    this.#world = world;
    this.#machines = machines;
    this.roles = new Roles(world);
  }

  /** Call this after each event. */
  observe(): void {
    if (this.#world.now >= this.#dueAt) this.#record();
  }

  /** The outages that have lasted until this time, or longer. */
  since(time: number): Outage[] {
    this.#record();
    return this.all.filter(({ to }) => to >= time);
  }

  #record(): void {
    const { now } = this.#world;
    const [before, count] = [this.#open, this.all.length];
    const current = [...this.#current()];
    [this.#open, this.#dueAt] = [new Map(), now + everyMs];
    for (const outage of before.values()) outage.to = now;
    for (const [kind, ...machines] of current) {
      const name = `${kind} ${machines}`;
      if (this.#open.has(name)) continue;
      if (!before.has(name))
        this.all.push({
          kind,
          machines,
          from: now - everyMs,
          to: now,
          leaders: new Map(),
          noMajorityAt: Number.NEGATIVE_INFINITY,
        });
      this.#open.set(name, before.get(name) ?? this.all.at(-1)!);
    }
    const pauseMs = this.#open.size > 0 ? rolesMs : 4 * rolesMs;
    if (this.all.length > count || now >= this.#rolesAt + pauseMs) this.#recordRoles();
  }

  #recordRoles(): void {
    const [{ now }, { roles }, lastAt] = [this.#world, this, this.#rolesAt];
    this.#rolesAt = now;
    roles.observe(this.#machines());
    const recent = this.all.filter(
      ({ to, machines }) =>
        to + recoveryMs >= now && machines.length > 0 && !machines.some((id) => id in clients),
    );
    const absent = [...this.planned, ...(this.rebuilding ? [this.rebuilding] : [])].map((id) => [id]);
    const hasMajorities = roles.hasMajorities([...absent, ...recent.map(({ machines }) => machines)]);
    for (const outage of recent) {
      if (!hasMajorities) outage.noMajorityAt = now + rolesMs;
      if (outage.to < lastAt) continue;
      for (const id of outage.machines)
        if ((roles.ledAt.get(id) ?? -1) >= lastAt) outage.leaders.set(id, now + rolesMs);
    }
  }

  *#current(): Generator<[Outage["kind"], ...NodeId[]]> {
    const [world, machines] = [this.#world, this.#machines()];
    for (const { mayStall } of this.transfers) if (mayStall) yield ["stalled-transfer"];
    for (const [id, process] of this.#processes)
      if (process?.cluster && !process.isClosing && world.node(id) !== process) {
        // A coup ends a leader before any other node knows it.
        if (process.node?.tokenKeeper.record.status().leader === id) this.roles.ledAt.set(id, world.now);
        yield ["down", id];
      }
    this.#processes = new Map(machines.map((id) => [id, world.node(id)]));
    for (const [id, process] of this.#processes) {
      const { full, freeBytes, sizeBytes, failingSyncs, model } = world.platter(id);
      if (process?.cluster && !process.isClosing) this.planned.delete(id);
      else if (!this.planned.has(id)) yield ["down", id];
      if (world.isPaused(id)) yield ["paused", id];
      if (this.overloaded.has(id)) yield ["overload", id];
      if (full || freeBytes < 2 ** 20) yield ["full disk", id];
      else if (freeBytes < floorOf(sizeBytes)) yield ["almost full disk", id];
      if (failingSyncs > 0) yield ["failing disk", id];
      if (process?.node && Math.max(model.sync.meanMs, model.read.meanMs) >= slowMs) yield ["slow disk", id];
      for (const other of machines) {
        const kind = other !== id && this.#faultOfLink(id, other);
        if (kind) yield [kind, ...[id, other].sort()];
      }
    }
  }

  #faultOfLink(from: NodeId, to: NodeId): Outage["kind"] | undefined {
    const { factor, model, isOpening } = this.#world.network.conditionOf([from, to])!;
    if (factor === Number.POSITIVE_INFINITY) return "cut";
    if (model.loss > 0) return "lossy link";
    // A handshake that has begun on a bad link keeps its pace.
    const wasBad = ["slow", "lossy"].some((how) => this.#open.has(`${how} link ${[from, to].sort()}`));
    if (isOpening && this.#world.isUp(to) && wasBad) return "slow link";
    const isNarrow = [model.bytesPerMs, model.uplinkBytesPerMs].some(
      (rate) => rate && rate < thinLink.bytesPerMs,
    );
    return isNarrow || factor * model.delay.meanMs >= slowMs ? "slow link" : undefined;
  }
}
