import type { NodeId } from "@coterie/host";
import { MembershipError, NotBegunError } from "../errors.ts";
import type { Link } from "../link.ts";
import { quickCall } from "../methods.ts";
import type { StoredRoster } from "../roster/roster.ts";
import type { Founding } from "./founding.ts";
import type { Facts, List } from "./records.ts";

type Release = Pick<Facts, "parts" | "groups">;

/** How long an empty folder waits for the lists. Without them, its parts open once a peer has told its facts. */
const listsMs = 5_000;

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
    return { founders: this.#roster.founders, ...this.#own(), chosen, accepted, voted: this.#founding.voted };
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
    await Promise.all(facts.chosen.map(([group, list]) => this.#founding.learn(group, list)));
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

  /** For an empty folder, before it opens its parts. Waits for one complete answer, or else until all calls have ended. */
  async fetchLists(signal: AbortSignal): Promise<void> {
    const { rpc, methods } = this.#link;
    const fetch = async (peer: NodeId): Promise<void> => {
      const begun = await rpc.call(peer, methods.begun, null, { signal, ...quickCall, timeoutMs: listsMs });
      this.#roster.checkFounders(peer, begun.founders);
      this.checkSender(peer);
      await Promise.all(begun.chosen.map(([group, list]) => this.#founding.learn(group, list)));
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
    return all.some(({ voted }) => voted.includes(group));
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
      .flatMap((facts) => facts?.accepted ?? [])
      .filter(([group]) => !this.#founding.standingOf(group).chosen);
  }

  /** What this node and a peer agree on once they have exchanged their facts. */
  summaryFor(pair: readonly NodeId[]): unknown[] {
    const releases = pair.map((id) => (id === this.#link.host.id ? this.#own() : this.#peers.get(id)));
    const chosen = this.#founding.lists("chosen").map(([group]) => group);
    return [chosen.sort(), releases.map((release) => [release?.parts, release?.groups])];
  }
}
