import type { NodeId, Wait } from "@coterie/ports";
import { MembershipError, wayOut } from "../errors.ts";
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
  destroy?(options?: { readonly rejoins?: boolean }): Promise<void>;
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
  /** Throws if a group has stopped. In each group that all nodes run, this node must also vote, and catch up with a leader. */
  checkReady(wait?: Wait): Promise<void>;
}

/** How long a node may take to catch up with the groups, unless its caller says otherwise. */
const admitMs = 30_000;

/** Throws if the member has stopped, and waits for no leader. A listener of `failed` would keep the error from stopping the host. */
async function checkRuns(group: Group): Promise<void> {
  const signal = AbortSignal.abort();
  await group.barrier({ signal }).catch((error: unknown) => {
    if (error !== signal.reason) throw error;
  });
}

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

  forget(names: readonly string[]): void {
    for (const name of names) this.#open.delete(name);
  }

  /** A new group does not count until it has begun, and none counts during a rollout or a rollback. */
  #required(): string[] {
    const counts = (name: string): boolean =>
      (this.#founding.isOfFirstStart(name) || this.#census.hasBegun(name)) &&
      this.#roster.peers().every((peer) => this.#census.runsGroup(peer, name) !== false);
    return this.names.filter(counts);
  }

  #votes(group: Group): boolean {
    const { voters, lostDiskSeenBy } = group.status();
    return voters.includes(this.#link.host.id) && lostDiskSeenBy === undefined;
  }

  async checkReady(wait: Wait = {}): Promise<void> {
    const required = this.#required();
    await Promise.all(
      [...this.#open].map(([name, group]) =>
        required.includes(name) ? group.barrier(wait) : checkRuns(group),
      ),
    );
    for (const [name, group] of this.#open)
      if (required.includes(name) && !this.#votes(group))
        throw new MembershipError(`${this.#link.host.id} has no vote yet in group "${name}".`);
  }

  /**
   * Resolves once this node's vote counts, also after a new address. An empty folder first asks `sources` to add it. Returns the
   * groups that it has waited for. Another group may begin during these calls, and `reconcile` takes care of that one.
   */
  async join(sources: readonly NodeId[], wait: Wait): Promise<string[]> {
    const { hasData, isNew } = this.#roster;
    const begun = this.names.filter((name) => this.#founding.standingOf(name).chosen !== undefined);
    const names = isNew ? begun : this.#required();
    const vote = async (name: string): Promise<void> => {
      if (!hasData) await this.#askForVote(name, sources, wait);
      await this.#open.get(name)?.addVoter(this.#link.host.id, undefined, wait);
      if (!hasData && this.#open.has(name)) await this.#founding.update(name, { hasVoted: true });
    };
    await Promise.all(names.map((name) => this.#explained(name, vote(name), wait)));
    return names.filter((name) => this.#open.has(name));
  }

  /** A group that other nodes have rolled back only times out, which names no way out. */
  async #explained(name: string, call: Promise<void>, { signal }: Wait): Promise<void> {
    try {
      await call;
    } catch (cause) {
      const lacking = this.#roster.peers().filter((peer) => this.#census.runsGroup(peer, name) === false);
      if (lacking.length === 0 || signal?.aborted || this.#link.closed.aborted) throw cause;
      throw new MembershipError(
        `Group "${name}" cannot change its voters, and does not run on ${lacking.join(", ")}. ${wayOut(name)}`,
        { cause },
      );
    }
  }

  /** Only a member of a group can add a node. */
  async #askForVote(name: string, sources: readonly NodeId[], wait: Wait): Promise<void> {
    const { host, rpc, methods } = this.#link;
    const able = sources.filter((peer) => this.#census.runsGroup(peer, name));
    if (able.length === 0) throw new MembershipError(`No node with the data of group "${name}" answers.`);
    // The chosen node may itself be waiting for its vote, so the next attempt should ask another one.
    const source = able[host.random.between(0, able.length - 1)]!;
    await rpc.call(source, methods.admit, [name], { retryMs: 1_000, timeoutMs: admitMs, ...wait });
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
    await Promise.all(
      [...this.#open].map(([name, group]) => this.#explained(name, group.removeVoter(id, wait), wait)),
    );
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
    await Promise.all(voteless.map((name) => this.#askForVote(name, [...copies.keys()], { signal })));
  }
}
