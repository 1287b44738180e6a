import { placeReplicas } from "@coterie/hashing";
import type { NodeId } from "@coterie/ports";
import type { Roster } from "../roster/roster.ts";

/** The first voters must not depend on anything that a release or a node can change. The moves then follow `replicas` and the zones. */
const firstReplicas = 3;

/** Where the shards of one service belong. The plan is a pure function of the roster, so there is no directory. */
export class Plan {
  /** The names of the shards' logs. After a drop, they differ from those of the dropped shards. */
  readonly logs: readonly string[];
  readonly firstVoters: readonly (readonly NodeId[])[];
  readonly #roster: Pick<Roster, "nodes">;
  readonly #replicas: number;
  #latest = { basis: "", places: [] as readonly (readonly NodeId[])[] };

  constructor(
    logs: readonly string[],
    founders: readonly NodeId[],
    roster: Pick<Roster, "nodes">,
    replicas: number,
  ) {
    this.logs = logs;
    this.firstVoters = placeReplicas(
      logs,
      founders.map((id) => ({ id })),
      firstReplicas,
    ).map((ids) => ids.toSorted());
    this.#roster = roster;
    this.#replicas = replicas;
  }

  /** The planned voters of each shard. A member that is down keeps its place until it is removed. */
  get places(): readonly (readonly NodeId[])[] {
    const members = this.#roster
      .nodes()
      .flatMap(({ id, zone, state }) => (state === "member" ? [{ id, zone }] : []));
    const basis = JSON.stringify(members);
    if (basis !== this.#latest.basis)
      this.#latest = { basis, places: placeReplicas(this.logs, members, this.#replicas) };
    return this.#latest.places;
  }
}

export function logsOf(name: string, count: number, drops: number): string[] {
  return Array.from({ length: count }, (_, shard) => `${name}.${shard}${drops > 0 ? `.g${drops}` : ""}`);
}

/** Whether a stored log belongs to shards of this name that were dropped. */
export function isDropped(log: string, name: string, drops: number): boolean {
  const [, owner, generation = 0] = /^([\w-]+)\.\d+(?:\.g(\d+))?$/.exec(log) ?? [];
  return owner === name && Number(generation) < drops;
}
