import type { Members } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { Advantage } from "./comparison.ts";
import type { Evidence } from "./evidence.ts";

/** A voter that should take over, and why. */
export interface Choice extends Advantage {
  readonly to: NodeId;
}

/** The groups that have the same members in the same roles. One decision holds for all of them. */
export interface Lineup<Group> {
  readonly key: string;
  readonly members: Members;
  /** The other voters that can lead. */
  readonly successors: readonly NodeId[];
  readonly groups: Set<Group>;
  /** The groups that this node leads. */
  readonly led: Set<Group>;
  readonly evidence: Map<NodeId, Evidence>;
  /** Rises in each round in which a quorum needs a busy link, and falls in the others. */
  busyRounds: number;
  /** The better voters, best first. The decision lasts for a while, because transfers take time and may fail. */
  decision?: { readonly choices: readonly Choice[]; readonly until: number } | undefined;
}

/** Sorts a node's groups by their members, so that the work of a round does not grow with the number of groups. */
export class Lineups<Group> {
  readonly #id: NodeId;
  readonly #byKey: Map<string, Lineup<Group>> = new Map();
  readonly #byGroup: Map<Group, Lineup<Group>> = new Map();

  constructor(id: NodeId) {
    this.#id = id;
  }

  get all(): Lineup<Group>[] {
    return [...this.#byKey.values()];
  }

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  of(group: Group): Lineup<Group> | undefined {
    return this.#byGroup.get(group);
  }

  set(group: Group, members: Members, leads: boolean): void {
    const key = keyOf(members);
    if (this.of(group)?.key !== key) this.delete(group);
    const lineup: Lineup<Group> = this.#byKey.get(key) ?? {
      key,
      members,
      successors: members.isJoint
        ? []
        : members.voters.filter((id) => id !== this.#id && !members.isWitness(id)),
      groups: new Set(),
      led: new Set(),
      evidence: new Map(),
      busyRounds: 0,
    };
    this.#byKey.set(key, lineup);
    this.#byGroup.set(group, lineup);
    lineup.groups.add(group);
    if (leads) lineup.led.add(group);
    else lineup.led.delete(group);
  }

  delete(group: Group): void {
    const lineup = this.of(group);
    if (lineup === undefined) return;
    this.#byGroup.delete(group);
    lineup.groups.delete(group);
    lineup.led.delete(group);
    if (lineup.groups.size === 0) this.#byKey.delete(lineup.key);
  }
}

function keyOf({ configuration, learners, outgoing, commitQuorum }: Members): string {
  const voters = configuration.voters.map(({ id, witness, priority, set, weight }) =>
    [id, Boolean(witness), priority ?? 0, set, weight].join(" "),
  );
  return [voters.sort(), [...learners].sort(), outgoing, commitQuorum].join("\n");
}

/** All members of these lineups. */
export function membersOf(lineups: readonly Lineup<unknown>[]): Set<NodeId> {
  return new Set(lineups.flatMap(({ members }) => members.all));
}
