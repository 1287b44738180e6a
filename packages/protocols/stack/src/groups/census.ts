import type { NodeId } from "@coterie/ports";
import { MembershipError, NotBegunError } from "../errors.ts";
import type { Link } from "../link.ts";
import { quickCall } from "../methods.ts";
import type { StoredRoster } from "../roster/roster.ts";
import type { Founding } from "./founding.ts";
import type { Facts, List } from "./records.ts";

type Release = Pick<Facts, "parts" | "groups">;

/** How long a new folder waits for the lists. Without them, its parts open once a peer has told its facts. */
const listsMs = 5_000;
/** Any other folder only looks for a drop that it has missed, and must not delay the restart of a whole cluster. */
const dropsMs = 400;

/** Knows which parts and groups the other nodes run. Nodes tell each other at each start, and when their digests differ. */
export class Census {
  readonly #link: Link;
  readonly #roster: StoredRoster;
  readonly #founding: Founding;
  readonly #own: () => Release;
  /** The latest facts of each peer. */
  readonly #peers: Map<NodeId, Facts> = new Map();
  /** The peers that have not answered their latest call. */
  readonly #silent: Set<NodeId> = new Set();

  constructor(link: Link, roster: StoredRoster, founding: Founding, own: () => Release) {
    this.#link = link;
    this.#roster = roster;
    this.#founding = founding;
    this.#own = own;
  }

  get facts(): Facts {
    const [chosen, accepted] = [this.#founding.lists("chosen"), this.#founding.lists("accepted")];
    const { drops, voted } = this.#founding;
    return { founders: this.#roster.founders, ...this.#own(), drops, chosen, accepted, voted };
  }

  /** Throws unless the node belongs to this cluster. A removed node may claim groups that it has founded by itself. */
  checkSender(from: NodeId): void {
    if (from !== this.#link.host.id && !this.#roster.peers().includes(from))
      throw new MembershipError(`${from} is not in the roster of ${this.#link.host.id}.`);
  }

  async receive(from: NodeId, facts: Facts): Promise<void> {
    this.#roster.checkFounders(from, facts.founders);
    this.checkSender(from);
    this.#peers.set(from, facts);
    this.#silent.delete(from);
    await this.#learn(facts);
  }

  async #learn({ drops, chosen }: Pick<Facts, "drops" | "chosen">): Promise<void> {
    const counts = new Map(drops);
    await Promise.all([
      ...drops.map(([group, count]) => this.#founding.learnDrops(group, count)),
      ...chosen.map(([group, list]) => this.#founding.learn(group, list, counts.get(group))),
    ]);
  }

  /** False if the facts describe a dropped group of this name. */
  #isCurrent({ drops }: Pick<Facts, "drops">, group: string): boolean {
    return (drops.find(([name]) => name === group)?.[1] ?? 0) === this.#founding.dropsOf(group);
  }

  /** Exchanges facts with peers. Returns those that have told theirs. */
  async ask(
    peers: readonly NodeId[],
    signal: AbortSignal | undefined = this.#link.closed,
  ): Promise<NodeId[]> {
    const { rpc, methods } = this.#link;
    const askOne = async (peer: NodeId): Promise<NodeId[]> => {
      try {
        await this.receive(peer, await rpc.call(peer, methods.facts, this.facts, { signal, ...quickCall }));
        return [peer];
      } catch {
        this.#silent.add(peer);
        return [];
      }
    };
    return (await Promise.all(peers.map(askOne))).flat();
  }

  /** Called before the parts open. Waits for one complete answer, or else until all calls have ended. */
  async fetchLists(signal: AbortSignal): Promise<void> {
    const { rpc, methods } = this.#link;
    const timeoutMs = this.#roster.isNew ? listsMs : dropsMs;
    const fetch = async (peer: NodeId): Promise<void> => {
      const begun = await rpc.call(peer, methods.begun, null, { signal, ...quickCall, timeoutMs });
      this.#roster.checkFounders(peer, begun.founders);
      this.checkSender(peer);
      // An old folder without lists must first see which groups it has opened.
      await this.#learn(this.#roster.hasData ? { ...begun, chosen: [] } : begun);
      if (!begun.isComplete) throw new MembershipError(`${peer} may not know all groups.`);
    };
    await Promise.any(this.#roster.peers().map(fetch)).catch(() => {});
    signal.throwIfAborted();
  }

  /** Undefined unless the peer has said so. */
  runsPart(peer: NodeId, part: string): boolean | undefined {
    return this.#peers.get(peer)?.parts.includes(part);
  }

  /** Undefined if the peer has never answered. */
  runsGroup(peer: NodeId, group: string): boolean | undefined {
    return this.#peers.get(peer)?.groups.includes(group);
  }

  /** Whether this folder or a peer has voted in the group. */
  hasBegun(group: string): boolean {
    const all = [this.#founding, ...this.#peers.values()];
    return all.some((facts) => facts.voted.includes(group) && this.#isCurrent(facts, group));
  }

  /** The peers that keep a group from beginning. */
  missingFor(group: string): NodeId[] {
    return (
      this.#roster.awaited ??
      this.#roster.peers().filter((peer) => this.#silent.has(peer) || !this.runsGroup(peer, group))
    );
  }

  /** An empty folder may not know yet that the group has begun, so it blames no peer before its first call to that peer has ended. */
  notBegun(group: string): NotBegunError {
    const isKnown = (peer: NodeId): boolean =>
      this.#roster.hasData || this.#roster.isClaiming || this.#peers.has(peer) || this.#silent.has(peer);
    return new NotBegunError(group, this.missingFor(group).filter(isKnown));
  }

  /** The lists that some node has accepted, for groups whose chosen list this node does not know. Such a group may have begun. */
  undecided(): (readonly [group: string, List])[] {
    const all = [this.facts, ...this.#roster.peers().map((peer) => this.#peers.get(peer))];
    return all
      .flatMap((facts) => facts?.accepted.filter(([group]) => this.#isCurrent(facts, group)) ?? [])
      .filter(([group]) => !this.#founding.standingOf(group).chosen);
  }

  /** The lists of all groups that have begun or may have, as far as the nodes have told. */
  mayHaveBegun(): (readonly [group: string, List])[] {
    return [...this.#founding.lists("chosen"), ...this.undecided()];
  }

  /** What this node and a peer agree on once they have exchanged their facts. */
  summaryFor(pair: readonly NodeId[]): unknown[] {
    const releases = pair.map((id) => (id === this.#link.host.id ? this.#own() : this.#peers.get(id)));
    const chosen = this.#founding.lists("chosen").map(([group]) => group);
    return [
      chosen.sort(),
      this.#founding.drops.sort(),
      releases.map((release) => [release?.parts, release?.groups]),
    ];
  }
}
