import { deleteOldest, errorText } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Encounter, Greeting } from "@coterie/transport";
import {
  type ClusterIdentity,
  founderIds,
  goesOn,
  includesMajority,
  isCopyOf,
  isGuestOf,
  isSameCluster,
  isUndecided,
  meet,
  refusalAfterRecovery,
} from "./cluster-identity.ts";

/** What a node tells the peer about itself on each new link, as JSON. */
interface Introduction {
  readonly cluster: string | undefined;
  readonly epoch: number;
  readonly lineage: ClusterIdentity;
  /** A random text that tells apart two starts with the same epoch. */
  readonly start?: string | undefined;
}

export interface ClusterGuardParts {
  readonly id: NodeId;
  /** Undefined for a node that belongs to its cluster without knowing the name. */
  readonly cluster: string | undefined;
  readonly epoch: number;
  /** A random text for this start. */
  readonly start?: string | undefined;
  /** The identity that is stored in the node's folder. */
  readonly lineage: ClusterIdentity;
  /** See the option of `createHost`. */
  readonly sameClusterOnly?: boolean | undefined;
  /** Called when the identity has changed, to store it for the node's next start. */
  readonly learned: (lineage: ClusterIdentity) => void;
  /** Called when a peer was admitted. */
  readonly met: () => void;
  /** Called when a copy has refused a node of its original cluster. It must now dial that node, to be admitted there. */
  readonly dialBack?: (peer: NodeId, address: string) => void;
  /** Sends `said` to peers that may not know this node's identity yet. */
  readonly announce: (peers: readonly NodeId[], said: string) => void;
}

/** What is known about an admitted peer. */
interface Met {
  /** The epoch of its last known start. */
  readonly epoch: number;
  readonly start: string | undefined;
  /** Undefined for a peer without a host. */
  readonly lineage: Pick<ClusterIdentity, "mark" | "copied" | "goesOn"> | undefined;
  readonly isUndecided: boolean;
}

/** The maximum number of peers whose last start is remembered. */
const rememberedMax = 10_000;

/** The refused node recognizes these words, so they belong to the wire format. */
const outdatedText = (id: NodeId, epoch: number): string =>
  `${id} runs on an older state of its folder: this is its start ${epoch},`;

/** Tells each peer which cluster this node belongs to, and admits only peers of the same cluster. */
export class ClusterGuard implements Greeting {
  readonly #parts: ClusterGuardParts;
  #identity: ClusterIdentity;
  /** The founders of the copy that this undecided node has met last. */
  #hostingFounders: readonly string[] | undefined;
  /** The nodes on copied folders whose guest this node is. */
  readonly #hostingCopies = new Set<NodeId>();
  readonly #met = new Map<NodeId, Met>();
  /** Peers that this node was configured to connect to. */
  readonly #configured = new Set<NodeId>();
  #electors: readonly NodeId[] = [];
  /** The other electors of all groups since this start. */
  readonly #voters = new Set<NodeId>();
  /** The addresses of the refused peers that run Coterie 1.x. The transport limits their number. */
  readonly #oldReleases = new Map<NodeId, string>();

  constructor(parts: ClusterGuardParts) {
    this.#parts = parts;
    this.#identity = parts.lineage;
  }

  /** What the node currently knows about its cluster. */
  get lineage(): ClusterIdentity {
    return this.#identity;
  }

  /** The founders of the cluster in which this node works. */
  get founders(): readonly string[] {
    return (isUndecided(this.#identity) && this.#hostingFounders) || this.#identity.founders;
  }

  say(): Uint8Array {
    return new TextEncoder().encode(this.#introduction());
  }

  #introduction(): string {
    const { cluster, epoch, start } = this.#parts;
    const lineage = { ...this.#identity, voters: undefined, isAdopting: undefined };
    return JSON.stringify({ cluster, epoch, start, lineage } satisfies Introduction);
  }

  /** Handles an announcement that a peer has sent over an existing link. */
  onAnnouncement(peer: NodeId, said: string): void {
    this.judge(peer, new TextEncoder().encode(said), "admits");
  }

  judge(peer: NodeId, bytes: Uint8Array | undefined, how: Encounter, address = ""): string | undefined {
    let said: Introduction | undefined;
    try {
      said = bytes && read(bytes);
    } catch (error) {
      return `it cannot be read which cluster ${peer} belongs to: ${errorText(error)}`;
    }
    const refusal =
      this.#otherName(peer, said?.cluster) ??
      (said && (this.#outdated(peer, said) ?? this.#foreign(peer, said, how, address)));
    if (refusal !== undefined) return refusal;
    // A peer that `discover` found has not decided yet whether to admit this node, so the two have not met.
    if (how === "found") return undefined;
    this.#oldReleases.delete(peer);
    // The transport may still refuse a copy or a new folder because the original node is running, so that must stay known.
    const own = this.#identity;
    if (said === undefined || isSameCluster(own, said.lineage) || isGuestOf(said.lineage, own))
      this.#remember(peer, said);
    if (said?.lineage.copied && isSameCluster(own, said.lineage) && !(goesOn(own) && goesOn(said.lineage)))
      this.#separateIfAllCopied();
    this.#parts.met();
    this.#settle();
    return undefined;
  }

  /** Call this when the transport has refused a peer that runs Coterie 1.x. */
  metOldRelease(peer: NodeId, address: string): void {
    this.#oldReleases.set(peer, address);
  }

  /** Such a peer still counts after it has stopped, because the upgrade stops it. */
  foundingObstacle(): string | undefined {
    const [first] = this.#oldReleases;
    if (first === undefined || this.#identity.settled || this.#electors.length > 0) return undefined;
    return `${this.#parts.id} has met ${first[0]} at ${first[1]}, which runs Coterie 1.x and may hold the cluster's data. So it founds and restores nothing. Upgrade that node: see "From 1.x" in the manual's page on upgrades. If it belongs to another cluster, correct the address, and restart ${this.#parts.id}.`;
  }

  /** Call this when the node was told to connect to the peer or, with `isPeer` false, to disconnect from it. */
  told(peer: NodeId, isPeer = true): void {
    if (isPeer) this.#configured.add(peer);
    else this.#configured.delete(peer);
  }

  /** Introduces this node to these peers, for which the transport dials them. */
  contact(peers: readonly NodeId[]): void {
    this.#parts.announce(peers, this.#introduction());
  }

  /**
   * Call this when a majority of `electors` has committed a decision together with this node. The cluster's identity is fixed
   * once this node has also met all its configured peers: other groups in the cluster may also make decisions.
   */
  settle(electors: readonly NodeId[], leader?: NodeId): void {
    // A guest that follows a copy may be reading an old configuration. It gets the copy's identity once that node has decided.
    if (isUndecided(this.#identity) && leader !== undefined && this.#hostingCopies.has(leader)) return;
    if (goesOn(this.#identity) && leader !== undefined && this.#met.get(leader)?.lineage?.goesOn) return;
    this.#electors = electors;
    // Every new node may run a group of its own, so a single elector says nothing about the cluster.
    if (electors.length < 2) return;
    for (const id of electors)
      if (id !== this.#parts.id && this.#voters.size < rememberedMax) this.#voters.add(id);
    this.#learn({
      ...this.#identity,
      undecided: undefined,
      copied: false,
      isAdopting: undefined,
      voters: [...this.#voters].sort(),
    });
    this.#settle();
  }

  /** Call this when a group goes on from this folder alone. If the folder is a copy, new nodes then take its identity. */
  goOn(how: "recovered" | "adopted-itself"): void {
    const identity = this.#identity;
    // Every node may run a group of its own. That says nothing about a cluster with other voters or founders.
    const isAlone = (identity.voters ?? founderIds(identity)).every((id) => id === this.#parts.id);
    if (identity.copied && (how === "recovered" || isAlone)) this.#learn({ ...identity, goesOn: true });
  }

  /** Whether the peer has connected without a greeting. It then has only a transport, and no groups. */
  lacksHost(peer: NodeId): boolean {
    return this.#met.has(peer) && this.#met.get(peer)!.lineage === undefined;
  }

  /** Fixes the identity of a cluster that this node begins alone. Returns false if it has other founders, or an obstacle. */
  begin(): boolean {
    const { settled, founders, mark } = this.#identity;
    if (settled) return founders.every((founder) => founder === mark);
    if (this.foundingObstacle() !== undefined || this.#hostingFounders !== undefined) return false;
    // Nodes that it has only met may begin clusters of their own. A copied or adopted folder lacks its own mark.
    const isNew = isUndecided(this.#identity) && founders.includes(mark);
    this.#learn({
      ...this.#identity,
      founders: isNew ? [mark] : founders,
      settled: true,
      undecided: undefined,
    });
    return true;
  }

  /** Makes this node decided, and tells the other founders. Returns whether all of them have reported the same. */
  found(founders: readonly NodeId[]): boolean {
    this.#learn({ ...this.#identity, undecided: undefined });
    const others = founders.filter((id) => id !== this.#parts.id);
    this.contact(others);
    return others.every((id) => this.#met.get(id)?.isUndecided === false);
  }

  /** Copies of only some voters must be able to return to the others. Copies of all voters must not disturb the originals. */
  #separateIfAllCopied(): void {
    const identity = this.#identity;
    const voters = identity.voters ?? (identity.settled ? founderIds(identity) : []);
    // The cluster may have grown beyond its founders. A node that knows no voters, such as a client, lets the founders decide.
    if (identity.settled && !identity.voters && !voters.includes(this.#parts.id)) return;
    if (voters.every((id) => id === this.#parts.id || this.#met.get(id)?.lineage?.copied))
      this.#learn({ ...identity, copied: false });
  }

  #settle(): void {
    if (this.#identity.settled || this.#electors.length < 2) return;
    for (const peer of this.#configured) if (!this.#met.has(peer)) return;
    if (includesMajority(this.#identity, this.#electors)) this.#learn({ ...this.#identity, settled: true });
  }

  #otherName(peer: NodeId, name: string | undefined): string | undefined {
    const { id, cluster, sameClusterOnly } = this.#parts;
    if (cluster === undefined || name === cluster || sameClusterOnly === false) return undefined;
    if (name !== undefined)
      return `${id} belongs to cluster ${cluster}, but ${peer} to cluster ${name}. If an address was reused, there is nothing to do. Otherwise, correct the address, or give both hosts the same cluster name. A client or a bridge can keep its own name if both hosts have sameClusterOnly: false`;
    if (!sameClusterOnly) return undefined;
    return `${id} belongs to cluster ${cluster} and has sameClusterOnly: true, but ${peer} belongs to none. Correct the address, or remove that option`;
  }

  /** The reason for refusing a peer whose folder was reset to an earlier state, so that its later promises are lost. */
  #outdated(peer: NodeId, { epoch, start, lineage }: Introduction): string | undefined {
    const last = this.#met.get(peer);
    // A copy has skipped epochs, and the original may still be running.
    if (last?.lineage?.mark !== lineage.mark || last.lineage.copied || epoch > last.epoch) return undefined;
    if (epoch === last.epoch && start === last.start) return undefined;
    // If this cluster consists of copies, the peer may be the original of one of them.
    if (meet(this.#identity, lineage, false).same !== true) return undefined;
    return `${outdatedText(peer, epoch)} and start ${last.epoch} was heard before. It has forgotten what it promised since. It catches up at its next start, which openCluster makes by itself. If it is still refused, start it with an empty folder`;
  }

  /** Whether a peer's reason for refusing this node is that the peer has known a later start of this node. */
  provesOutdated(reason: string): boolean {
    return reason.includes(outdatedText(this.#parts.id, this.#parts.epoch));
  }

  #foreign(
    peer: NodeId,
    { cluster = this.#parts.cluster, lineage }: Introduction,
    how: Encounter,
    address: string,
  ): string | undefined {
    const { id, cluster: own = cluster } = this.#parts;
    const identity = this.#identity;
    const verdict = meet(identity, lineage, how !== "comes");
    if (cluster !== own) {
      // A node with its own cluster name is a client: it may connect to clusters but belongs to none of them.
      if (!identity.settled || !lineage.settled) return undefined;
    } else if (verdict.same === "unknown") {
      this.#parts.dialBack?.(peer, address);
      return `${id} runs on a copy of its folder, and accepts connections from its cluster only after a node of it has admitted this one. It now dials ${peer}. If the refusal lasts, check that ${id} can reach its peers or seeds, and that the original ${id} has stopped`;
    } else if (verdict.same) {
      if (how === "found") return undefined;
      if (isGuestOf(identity, lineage) && !isCopyOf(lineage, identity)) {
        this.#hostingFounders = lineage.founders;
        this.#hostingCopies.add(peer);
      } else this.#hostingCopies.delete(peer);
      this.#learn(verdict.identity);
      return undefined;
    }
    const recovery = cluster === own ? refusalAfterRecovery(identity, lineage) : undefined;
    if (recovery !== undefined) return recovery;
    const why = "why" in verdict ? verdict.why : "they have different names";
    const [here, there] = [identity, lineage].map((side) => founderIds(side).join(", "));
    // Both nodes report this text, each from its own point of view.
    return `${id} belongs to cluster ${own ?? "coterie"} of ${here}, and ${peer} to another, cluster ${cluster ?? "coterie"} of ${there}: ${why}. Correct the address; or, if ${peer} and ${id} belong together, start the one whose data is not needed on an empty folder`;
  }

  #learn(identity: ClusterIdentity): void {
    const before = this.#identity;
    if (JSON.stringify(before) === JSON.stringify(identity)) return;
    this.#identity = identity;
    this.#parts.learned(identity);
    // Peers with a link get no further greeting.
    const stateOf = (one: ClusterIdentity): string =>
      [one.settled, one.copied, goesOn(one), isUndecided(one)].join();
    if (stateOf(identity) !== stateOf(before)) this.contact([...this.#met.keys()]);
  }

  #remember(peer: NodeId, said: Introduction | undefined): void {
    this.#met.delete(peer);
    if (this.#met.size >= rememberedMax) deleteOldest(this.#met);
    this.#met.set(peer, {
      epoch: said?.epoch ?? 0,
      start: said?.start,
      lineage: said && {
        mark: said.lineage.mark,
        copied: said.lineage.copied,
        goesOn: goesOn(said.lineage) || undefined,
      },
      isUndecided: said !== undefined && isUndecided(said.lineage),
    });
  }
}

/** Throws if the bytes are not an introduction. */
function read(bytes: Uint8Array): Introduction {
  const said = JSON.parse(new TextDecoder().decode(bytes)) as Introduction;
  const { mark, founders } = said.lineage;
  if (typeof mark !== "string" || !Array.isArray(founders) || founders.length > 100)
    throw new TypeError("a mark or the founders are missing");
  return said;
}
