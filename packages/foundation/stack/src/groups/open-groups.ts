import type { NodeId, Wait } from "@coterie/host";
import { MembershipError } from "../errors.ts";
import type { Link } from "../link.ts";
import type { StoredRoster } from "../roster/roster.ts";
import type { Census } from "./census.ts";
import type { Founding } from "./founding.ts";

/** What the stack needs of a group's member. The results of `createRaft`, `createPaxos` and `createZab` have it. */
export interface Group {
  addVoter(id: NodeId, address?: string, wait?: Wait): Promise<void>;
  removeVoter(id: NodeId, wait?: Wait): Promise<void>;
  barrier(wait?: Wait): Promise<void>;
  on(event: "lost-disk", listener: () => void): unknown;
  destroy?(): Promise<void>;
  status(): {
    readonly leader: NodeId | null;
    readonly voters: readonly NodeId[];
    readonly learners: readonly NodeId[];
    readonly lastIndex?: number;
    readonly lostDiskSeenBy?: readonly NodeId[];
  };
}

/** The groups that are open on this node. */
export interface Groups {
  readonly all: readonly Group[];
  /** Throws unless this node votes in each group that all nodes run, and has caught up with a leader that has a majority. */
  checkReady(wait?: Wait): Promise<void>;
}

/** How long a node may take to catch up with the groups, unless its caller says otherwise. */
const admitMs = 30_000;

/** Keeps the voters of each group equal to the roster's nodes. */
export class OpenGroups implements Groups {
  readonly #link: Link;
  readonly #roster: StoredRoster;
  readonly #founding: Founding;
  readonly #census: Census;
  readonly #open: Map<string, Group> = new Map();

  constructor(link: Link, roster: StoredRoster, founding: Founding, census: Census) {
    this.#link = link;
    this.#roster = roster;
    this.#founding = founding;
    this.#census = census;
  }

  get all(): Group[] {
    return [...this.#open.values()];
  }

  get names(): string[] {
    return [...this.#open.keys()];
  }

  add(name: string, group: Group): void {
    // Without a listener, the protocol would report an error.
    group.on("lost-disk", () =>
      this.#link.host.warn(
        `This node has lost its data of group "${name}". It is ready once it has its vote back.`,
      ),
    );
    this.#open.set(name, group);
  }

  drop(names: readonly string[]): void {
    for (const name of names) this.#open.delete(name);
  }

  /** A new group does not count until it has begun, and none counts during a rollout or a rollback. */
  #required(): Group[] {
    const counts = (name: string): boolean =>
      (this.#founding.isOfFirstStart(name) || this.#census.hasBegun(name)) &&
      this.#roster.peers().every((peer) => this.#census.runsGroup(peer, name) !== false);
    return [...this.#open].flatMap(([name, group]) => (counts(name) ? [group] : []));
  }

  #votes(group: Group): boolean {
    const { voters, lostDiskSeenBy } = group.status();
    return voters.includes(this.#link.host.id) && lostDiskSeenBy === undefined;
  }

  async checkReady(wait: Wait = {}): Promise<void> {
    const required = this.#required();
    await Promise.all(required.map((group) => group.barrier(wait)));
    for (const [name, group] of this.#open)
      if (required.includes(group) && !this.#votes(group))
        throw new MembershipError(`${this.#link.host.id} has no vote yet in group "${name}".`);
  }

  /** Resolves once this node's vote counts, also after a new address. An empty folder first asks `sources` to add it. */
  async join(sources: readonly NodeId[], wait: Wait): Promise<void> {
    const isEmpty = !this.#roster.hasData;
    // A group may begin during these calls. This node has not voted there, and `reconcile` takes care of it.
    const names = this.names.filter((name) => this.#founding.standingOf(name).chosen !== undefined);
    if (isEmpty) await this.#askForVotes(names, sources, wait);
    const groups = isEmpty ? names.flatMap((name) => this.#open.get(name) ?? []) : this.#required();
    await Promise.all(groups.map((group) => group.addVoter(this.#link.host.id, undefined, wait)));
    const voted = isEmpty ? names.filter((name) => this.#open.has(name)) : [];
    await Promise.all(voted.map((name) => this.#founding.update(name, { hasVoted: true })));
  }

  /** Only a member of a group can add a node. */
  async #askForVotes(names: readonly string[], sources: readonly NodeId[], wait: Wait): Promise<void> {
    const { host, rpc, methods } = this.#link;
    const ask = (name: string): Promise<void> => {
      const able = sources.filter((peer) => this.#census.runsGroup(peer, name));
      if (able.length === 0) throw new MembershipError(`No node with the data of group "${name}" answers.`);
      // The chosen node may itself be waiting for its vote, so the next attempt should ask another one.
      const source = able[host.random.between(0, able.length - 1)]!;
      return rpc.call(source, methods.admit, [name], { retryMs: 1_000, timeoutMs: admitMs, ...wait });
    };
    await Promise.all(names.map(async (name) => ask(name)));
  }

  /** Serves `admit`. */
  async admit(id: NodeId, names: readonly string[], wait: Wait): Promise<void> {
    this.#roster.checkStays(id);
    const groups = names.map((name) => {
      if (this.#open.has(name)) return this.#open.get(name)!;
      throw new MembershipError(`${this.#link.host.id} has not opened group "${name}" yet.`);
    });
    try {
      await Promise.all(groups.map((group) => group.addVoter(id, undefined, wait)));
    } finally {
      // A removal at the same time may have missed a group.
      if (!this.#roster.stays(id)) await this.remove(id, {});
    }
  }

  async remove(id: NodeId, wait: Wait): Promise<void> {
    await Promise.all(this.all.map((group) => group.removeVoter(id, wait)));
  }

  /** Makes up for the changes of members that a group has missed, because it was beginning or because a node did not run it. */
  async reconcile(): Promise<void> {
    const { host, closed: signal } = this.#link;
    const voteless: string[] = [];
    for (const [name, group] of this.#open) {
      const { leader, voters, learners } = group.status();
      if (!voters.includes(host.id)) voteless.push(name);
      else if (leader !== null && this.#votes(group)) await this.#founding.update(name, { hasVoted: true });
      const removed = [...voters, ...learners].find((id) => this.#roster.stateOf(id) === "removed");
      if (leader === host.id && removed !== undefined) await group.removeVoter(removed, { signal });
    }
    if (voteless.length === 0 || !this.#roster.hasData || !this.#roster.stays(host.id)) return;
    // A node that has missed its own removal must stay out.
    const copies = await this.#roster.confirm({ signal });
    this.#roster.checkStays(host.id);
    await this.#askForVotes(voteless, [...copies.keys()], { signal });
  }
}
